/**
 * A fast path for the GraphQL field `nodes`, which holds the entries of one page of a listing. The
 * JSON is written straight from the stored records, without creating an object for each entry. The
 * ordinary resolvers are used instead if the page is large, or if the query selects a field that is
 * not in `WRITERS`.
 *
 * Invariant: the JSON equals what the resolvers of `Entry` produce. A seeded test compares them.
 */
import { isoTime, JsonWriter, literal } from '@kvstore/api';
import { decodeKey, type StoredEntries } from '@kvstore/service';
import { RangeItemCursor } from '@kvstore/state-machine';
import { EncodableList } from '../execution/execute.ts';
import type { PlannedField } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { entryId } from './entry-identity.ts';

/**
 * Appends one field of the current entry to `json`. `item` is a cursor over the entries, and has no
 * `record` if the listing read only keys. The writers of `text` and `value` return the size of the
 * value; all others return undefined.
 */
type FieldWriter = (item: RangeItemCursor, namespace: string) => number | undefined;
type ValueCounter = Pick<GraphqlContext, 'valueBytes' | 'countValue'>;

/**
 * This fast path copies every value, so it is used only if the stored records, plus the values
 * already in the answer, are within this size. The JSON may grow to twice that. Larger answers go
 * through the resolvers, which avoid the copies (see `AnswerText`).
 */
const BYTES_MAX = 64 * 1024;
const FIRST_OBJECT = literal('{');
const NEXT_OBJECT = literal(',{');
const NULL = literal('null');
const END = literal('}');

/** One writer is shared by all requests, which is safe because `encode` is synchronous. */
const json = new JsonWriter();

const WRITERS: ReadonlyMap<string, FieldWriter> = new Map<string, FieldWriter>([
  ['__typename', () => writeText('Entry')],
  ['id', (item, namespace) => writeText(entryId({ namespace, key: decodeKey(item.key) }))],
  ['namespace', (_item, namespace) => writeText(namespace)],
  ['key', writeKey],
  ['text', writeValueAsText],
  ['value', writeValueAsBase64],
  ['contentType', ({ record }) => writeText(record?.contentType)],
  ['version', ({ version }) => writeInteger(version)],
  ['createRevision', ({ record }) => writeInteger(record?.createRevision)],
  ['modRevision', ({ modRevision }) => writeInteger(modRevision)],
  ['createdAt', ({ record }) => writeTime(record?.createdAt)],
  ['updatedAt', ({ record }) => writeTime(record?.updatedAt)],
  ['expiresAt', ({ record }) => writeTime(record?.expiresAt)],
]);

export class StoredNodes extends EncodableList {
  readonly length: number;
  readonly items: () => readonly unknown[];
  readonly #stored: StoredEntries;
  readonly #counter: ValueCounter;

  /**
   * `items` returns the same entries as objects, for the fallback to the resolvers. If the query
   * selects `id`, the entries must be the current versions of their keys. Past versions have a
   * different form of id, which this class does not write.
   */
  constructor(stored: StoredEntries, items: () => readonly unknown[], counter: ValueCounter) {
    super();
    this.length = stored.parts.reduce((sum, { count }) => sum + count, 0);
    this.items = items;
    this.#stored = stored;
    this.#counter = counter;
  }

  /** Returns the list as JSON, or undefined to fall back to the resolvers. */
  encode(fields: readonly PlannedField[]): string | undefined {
    const { namespace, parts } = this.#stored;
    // A part is the result of one range query. Its `items` are the encoded entries, as bytes.
    const storedBytes = parts.reduce((sum, { items }) => sum + items.length, 0);
    if (this.length === 0 || this.#counter.valueBytes + storedBytes > BYTES_MAX) return undefined;
    const columns = [];
    for (const { jsonPrefix, info } of fields) {
      const writeField = WRITERS.get(info.fieldName);
      if (writeField === undefined) return undefined;
      columns.push({ label: literal(jsonPrefix), write: writeField });
    }
    let valueBytes = 0;
    json.clear();
    for (const part of parts) {
      for (const item = new RangeItemCursor(part.items); item.nextEntry();) {
        json.literal(json.length === 0 ? FIRST_OBJECT : NEXT_OBJECT);
        for (const { label, write: writeField } of columns) {
          // The JSON can be much larger than the stored records, because of escapes, and because
          // GraphQL aliases can select a field many times.
          if (json.length > 2 * BYTES_MAX) return undefined;
          json.literal(label);
          valueBytes += writeField(item, namespace) ?? 0;
        }
        json.literal(END);
      }
    }
    this.#counter.countValue(valueBytes);
    return `[${json.finish().toString()}]`;
  }
}

function writeKey(item: RangeItemCursor): undefined {
  // The key lies in `item.bytes`, between `from` and `to`. `tryUtf8` writes nothing and returns false
  // if the bytes are not valid UTF-8.
  const wasWritten = json.tryUtf8(item.bytes, item.from, item.to);
  if (!wasWritten) json.text(decodeKey(item.key));
}

function writeValueAsText(item: RangeItemCursor): number | undefined {
  const value = inlineValue(item);
  if (value === undefined) return writeNull();
  const wasWritten = json.tryUtf8(value, 0, value.length);
  return wasWritten ? value.length : writeNull();
}

function writeValueAsBase64(item: RangeItemCursor): number | undefined {
  const value = inlineValue(item);
  if (value === undefined) return writeNull();
  json.base64(value);
  return value.length;
}

/** A listing omits values that are stored in chunks. */
function inlineValue({ record }: RangeItemCursor): Uint8Array | undefined {
  return record?.chunks === undefined ? record?.value : undefined;
}

function writeText(text: string | undefined): undefined {
  if (text === undefined) writeNull();
  else json.text(text);
}

function writeInteger(value: number | undefined): undefined {
  if (value === undefined) writeNull();
  else json.int(value);
}

function writeTime(timeMs: number | undefined): undefined {
  writeText(timeMs === undefined ? undefined : isoTime(timeMs));
}

function writeNull(): undefined {
  json.literal(NULL);
}
