/**
 * A page of the stored definitions, in the order of their ids. Definitions have no history, so each
 * page shows the current state.
 *
 *   query:  u8 parts × u8+text · u16+resume at (empty: the first page)
 *   result: u16 definitions × (definition · u16+state) · u16+resume at (empty: the last page)
 *
 * `state` is the definition's current status, as encoded by its kind. Some kinds have none.
 */
import {
  type ByteReader,
  type ByteWriter,
  compareBytes,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
} from '@kvstore/std';
import { DefinitionKinds } from '../features/definition-kinds.ts';
import {
  decodeDefinition,
  type FoundDefinition,
  readDefinition,
  writeDefinition,
} from '../features/definition-table.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { definitionBounds } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';

export interface DefinitionsQuery {
  readonly kind: 'definitions';
  /**
   * The leading parts of the ids to match. An id has three parts: kind, namespace and name. An
   * empty list matches all definitions.
   */
  readonly prefix: readonly string[];
  readonly resumeAt: Uint8Array | undefined;
}

export interface DefinitionsResult {
  readonly definitions: readonly FoundDefinition[];
  readonly resumeAt: Uint8Array | undefined;
}

const PARTS_MAX = 3;
/** A page ends after the definition that reaches one of these limits, so it fits a frame. */
const PAGE = { definitions: 500, bytes: 128 * 1024 } as const;
const NOTHING = new Uint8Array(0);

export function runDefinitions(
  store: OrderedStore,
  keyspace: Keyspace,
  query: DefinitionsQuery,
  writer: ByteWriter,
): void {
  const { from: prefixStart, to } = definitionBounds(query.prefix);
  const { resumeAt = prefixStart } = query;
  const from = compareBytes(resumeAt, prefixStart) > 0 ? resumeAt : prefixStart;
  const page: FoundDefinition[] = [];
  let next: Uint8Array = NOTHING;
  let bytes = 0;
  for (const pair of compareBytes(from, to) < 0 ? store.scan({ from, to }) : []) {
    if (page.length === PAGE.definitions || bytes >= PAGE.bytes) {
      next = pair.key;
      break;
    }
    const definition = decodeDefinition(pair.value);
    const { id } = definition;
    const state =
      keyspace.featureTable(DefinitionKinds).byName(id.kind).encodeStatus?.(keyspace, id) ??
      NOTHING;
    page.push({ ...definition, state });
    bytes += pair.value.length + state.length;
  }
  writer.u16(page.length);
  for (const definition of page) {
    writeDefinition(writer, definition);
    writer.bytes16(definition.state);
  }
  writer.bytes16(next);
}

export function writeDefinitionsQuery(writer: ByteWriter, query: DefinitionsQuery): void {
  writer.u8(query.prefix.length);
  for (const part of query.prefix) writer.bytes8(encodeUtf8(part));
  writer.bytes16(query.resumeAt ?? NOTHING);
}

export function readDefinitionsQuery(reader: ByteReader): DefinitionsQuery {
  const parts = reader.u8();
  if (parts > PARTS_MAX) throw new DecodeError('an id has three parts');
  const prefix = reader.list(parts, () => decodeUtf8(reader.bytes8()));
  return { kind: 'definitions', prefix, resumeAt: readResumeAt(reader) };
}

export function readDefinitionsResult(reader: ByteReader): DefinitionsResult {
  const definitions = reader.list(reader.u16(), () => ({
    ...readDefinition(reader),
    state: reader.bytes16(),
  }));
  return { definitions, resumeAt: readResumeAt(reader) };
}

function readResumeAt(reader: ByteReader): Uint8Array | undefined {
  const bytes = reader.bytes16();
  return bytes.length === 0 ? undefined : bytes;
}
