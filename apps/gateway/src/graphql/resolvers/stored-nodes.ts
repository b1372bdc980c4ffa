/**
 * A fast path for the GraphQL field `nodes`, which holds the entries of one page of a listing. The
 * JSON is written straight from the stored records while the answer is sent, as a REST listing is.
 * The ordinary resolvers are used instead if the query selects a field that is not in `WRITERS`.
 *
 * Invariants
 *   1. The JSON equals what the resolvers of `Entry` produce. A seeded test compares them.
 *   2. Its size is bounded by that of the page, whose memory is reserved: a page is written this way
 *      only once, and with a limited selection.
 */
import { isUtf8 } from 'node:buffer';
import {
  type Encoding,
  isoTime,
  type JsonWriter,
  type Literal,
  literal,
  PIECE_BYTES_MIN,
} from '@kvstore/api';
import { decodeKey, type StoredEntries } from '@kvstore/service';
import { RangeItemCursor } from '@kvstore/state-machine';
import { takePiece, writeValue } from '../deferred-json.ts';
import { EncodableList, type RawJson } from '../execution/execute.ts';
import type { PlannedField } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { entryId } from './entry-identity.ts';

/**
 * Appends one field of the current entry. `item` is a cursor over the entries, and has no `record`
 * if the listing read only keys.
 */
type FieldWriter = (json: JsonWriter, item: RangeItemCursor, namespace: string) => void;
type Answer = Pick<GraphqlContext, 'text' | 'tryCountValues'>;

interface Column {
  /** The field's name, with its punctuation. */
  readonly label: Literal;
  /** A field that shows the value has its encoding instead of a writer. */
  readonly content: FieldWriter | Encoding;
}

/** With aliases, a selection can be far larger than an entry. The resolvers count its memory. */
const FIELDS_MAX = 16;
const LABEL_CHARACTERS_MAX = 64;
const BEGIN_LIST = literal('[');
const END_LIST = literal(']');
const FIRST_OBJECT = literal('{');
const NEXT_OBJECT = literal(',{');
const END_OBJECT = literal('}');
const NULL = literal('null');

const WRITERS = new Map<string, Column['content']>([
  ['__typename', (json) => writeText(json, 'Entry')],
  [
    'id',
    (json, { key }, namespace) => writeText(json, entryId({ namespace, key: decodeKey(key) })),
  ],
  ['namespace', (json, _item, namespace) => writeText(json, namespace)],
  ['key', writeKey],
  ['text', 'utf8'],
  ['value', 'base64'],
  ['contentType', (json, { record }) => writeText(json, record?.contentType)],
  ['version', (json, { version }) => writeInteger(json, version)],
  ['createRevision', (json, { record }) => writeInteger(json, record?.createRevision)],
  ['modRevision', (json, { modRevision }) => writeInteger(json, modRevision)],
  ['createdAt', (json, { record }) => writeTime(json, record?.createdAt)],
  ['updatedAt', (json, { record }) => writeTime(json, record?.updatedAt)],
  ['expiresAt', (json, { record }) => writeTime(json, record?.expiresAt)],
]);

export class StoredNodes extends EncodableList {
  readonly items: () => readonly unknown[];
  readonly #stored: StoredEntries;
  readonly #answer: Answer;
  #wasEncoded = false;

  /**
   * `items` returns the same entries as objects, for the fallback to the resolvers. If the query
   * selects `id`, the entries must be the current versions of their keys. Past versions have a
   * different form of id, which this class does not write.
   */
  constructor(stored: StoredEntries, items: () => readonly unknown[], answer: Answer) {
    super();
    this.items = items;
    this.#stored = stored;
    this.#answer = answer;
  }

  /** Returns a placeholder for the list, or undefined to fall back to the resolvers. */
  encode(fields: readonly PlannedField[]): RawJson | undefined {
    const columns = this.#wasEncoded ? undefined : columnsOf(fields);
    if (columns === undefined) return undefined;
    // The resolvers report which values exceed the limit of an answer.
    if (!this.#answer.tryCountValues(this.#valueBytes(columns))) return undefined;
    this.#wasEncoded = true;
    return this.#answer.text.placeholderFor((json) => this.#write(json, columns));
  }

  #valueBytes(columns: readonly Column[]): number {
    let bytes = 0;
    for (const { content } of columns) {
      if (typeof content === 'function') continue;
      for (const { items } of this.#stored.parts) {
        for (const item = new RangeItemCursor(items); item.nextEntry();) {
          bytes += shownValue(item, content)?.length ?? 0;
        }
      }
    }
    return bytes;
  }

  *#write(json: JsonWriter, columns: readonly Column[]): Generator<Buffer> {
    const { namespace, parts } = this.#stored;
    let opening = FIRST_OBJECT;
    json.literal(BEGIN_LIST);
    for (const { items } of parts) {
      for (const item = new RangeItemCursor(items); item.nextEntry(); opening = NEXT_OBJECT) {
        json.literal(opening);
        for (const { label, content } of columns) {
          json.literal(label);
          if (typeof content === 'function') {
            content(json, item, namespace);
          } else {
            const value = shownValue(item, content);
            if (value === undefined) json.literal(NULL);
            else yield* writeValue(json, value, content);
          }
          if (json.length >= PIECE_BYTES_MIN) yield* takePiece(json);
        }
        json.literal(END_OBJECT);
      }
    }
    json.literal(END_LIST);
  }
}

function columnsOf(fields: readonly PlannedField[]): readonly Column[] | undefined {
  if (fields.length > FIELDS_MAX) return undefined;
  const columns: Column[] = [];
  for (const { jsonPrefix, info } of fields) {
    const content = WRITERS.get(info.fieldName);
    if (content === undefined || jsonPrefix.length > LABEL_CHARACTERS_MAX) return undefined;
    columns.push({ label: literal(jsonPrefix), content });
  }
  return columns;
}

/** Undefined for a value in chunks, which a listing omits, and for bytes that are not text. */
function shownValue({ record }: RangeItemCursor, encoding: Encoding): Uint8Array | undefined {
  if (record === undefined || record.chunks !== undefined) return undefined;
  const { value } = record;
  return encoding === 'base64' || isUtf8(value) ? value : undefined;
}

function writeKey(json: JsonWriter, item: RangeItemCursor): void {
  // The key lies in `item.bytes`, between `from` and `to`. `tryUtf8` writes nothing and returns false
  // if the bytes are not valid UTF-8.
  const wasWritten = json.tryUtf8(item.bytes, item.from, item.to);
  if (!wasWritten) json.text(decodeKey(item.key));
}

function writeText(json: JsonWriter, text: string | undefined): void {
  if (text === undefined) json.literal(NULL);
  else json.text(text);
}

function writeInteger(json: JsonWriter, value: number | undefined): void {
  if (value === undefined) json.literal(NULL);
  else json.int(value);
}

function writeTime(json: JsonWriter, timeMs: number | undefined): void {
  writeText(json, timeMs === undefined ? undefined : isoTime(timeMs));
}
