/**
 * A page of the stored definitions, in the order of their ids. Definitions have no history, so each
 * page shows the current state.
 */
import {
  type ByteWriter,
  checked,
  compareBytes,
  constant,
  emptyAsNone,
  Field,
  list,
  struct,
  type ValueOf,
} from '@kvstore/std';
import { DefinitionKinds } from '../features/definition-kinds.ts';
import {
  decodeDefinition,
  FOUND_DEFINITION,
  type FoundDefinition,
} from '../features/definition-table.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { definitionBounds } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';

const PARTS_MAX = 3;
const PART_COUNT = checked(Field.u8, (count) =>
  count > PARTS_MAX ? 'an id has three parts' : undefined,
);

export type DefinitionsQuery = ValueOf<typeof DEFINITIONS_QUERY>;
export const DEFINITIONS_QUERY = struct({
  kind: constant('definitions'),
  /**
   * The leading parts of the ids to match. An id has three parts: kind, namespace and name. An
   * empty list matches all definitions.
   */
  prefix: list(PART_COUNT, Field.text8),
  /** Undefined for the first page. */
  resumeAt: emptyAsNone(Field.bytes16),
});

export type DefinitionsResult = ValueOf<typeof DEFINITIONS_RESULT>;
export const DEFINITIONS_RESULT = struct({
  definitions: list(Field.u16, FOUND_DEFINITION),
  /** Undefined after the last page. */
  resumeAt: emptyAsNone(Field.bytes16),
});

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
  let next: Uint8Array | undefined;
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
  DEFINITIONS_RESULT.write(writer, { definitions: page, resumeAt: next });
}
