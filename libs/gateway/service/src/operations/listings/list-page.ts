/**
 * The answer to `List`. Its entries stay in the buffers that the storages sent, and are encoded
 * from there as JSON or protobuf. In JSON, an entry is decoded first if it is long, or if values
 * are shown inline. `message` and `lazyMessage` return the entries as objects instead, and
 * `jsonLinesOf` encodes a single storage answer as lines.
 *
 * Invariant: both encodings equal what the general codecs produce from `message()`.
 */
import {
  type Draft,
  encodeJson,
  encodeMessage,
  type Entry,
  JsonWriter,
  literal,
  operationOf,
  PIECE_BYTES_MIN,
  type ProtoWriter,
  type ReplyOf,
  SLICE_BYTES,
  type ValueForm,
  writeEntryFields,
  writeEntryJson,
  writeKeyFields,
  writeKeyJson,
} from '@kvstore/api';
import { RangeItemCursor, type RangeResult, type ReadPoint } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';
import { writeLongEntry } from '../../answers/long-entry.ts';
import { decodeKey, entryOf } from '../entry.ts';

/** All fields of the reply that follow its entries. */
type Summary = Omit<ReplyOf<'List'>, 'entries'> & { readonly revision: number };

/**
 * A reply with the extra field `stored`: the entries as the storages sent them. An encoder can read
 * these bytes instead of building `entries`.
 */
export type ListMessage = ReplyOf<'List'> & {
  readonly stored?: StoredEntries;
  readonly readPoint?: ReadPoint | undefined;
};

export interface StoredEntries {
  readonly namespace: string;
  readonly parts: readonly RangeResult[];
}

const REPLY = operationOf('List').reply;
/** The protobuf field number of `entries`. */
const ENTRIES_FIELD = 1;
const BEGIN = literal('{"entries":[');
const COMMA = literal(',');
const NEWLINE = literal('\n');

/** All pages share this writer, so its output must be taken before each `yield` or `await`. */
const json = new JsonWriter();

export class ListPage {
  readonly #namespace: string;
  /** The storages' answers that make up the page, in order. */
  readonly #parts: readonly RangeResult[];
  readonly #summary: Summary;
  readonly #readPoint: ReadPoint | undefined;

  constructor(
    namespace: string,
    parts: readonly RangeResult[],
    summary: Summary,
    readPoint = parts[0]?.at,
  ) {
    this.#namespace = namespace;
    this.#parts = parts;
    this.#summary = summary;
    this.#readPoint = readPoint;
  }

  get revision(): number {
    return this.#summary.revision;
  }

  message(): ReplyOf<'List'> {
    return { entries: this.#entries(), ...this.#summary };
  }

  /**
   * Returns a reply whose entries are rebuilt on each access. Entries built in advance would stay
   * alive while a promise holds the reply. The garbage collector would then copy them, which costs
   * more than building them.
   */
  lazyMessage(): ListMessage {
    const entries = () => this.#entries();
    return {
      get entries() {
        return entries();
      },
      stored: { namespace: this.#namespace, parts: this.#parts },
      readPoint: this.#readPoint,
      ...this.#summary,
    };
  }

  #entries(): Draft<Entry>[] {
    const entries: Draft<Entry>[] = [];
    for (const part of this.#parts) {
      const bytes = Buffer.from(part.items.buffer, part.items.byteOffset, part.items.length);
      for (const cursor = new RangeItemCursor(part.items); cursor.nextEntry();) {
        const { version, modRevision, record } = cursor;
        // `from` and `to` are the offsets of the current entry's key. In a keys-only listing, the
        // entry has no `record`.
        const key = bytes.toString('utf8', cursor.from, cursor.to);
        if (record === undefined) entries.push({ key, version, mod_revision: modRevision });
        else entries.push(entryOf(this.#namespace, key, record.toRecord()));
      }
    }
    return entries;
  }

  /**
   * Encodes the page as one JSON object, and yields it in pieces. Each piece but the last has at
   * least `PIECE_BYTES_MIN` bytes.
   */
  *jsonPieces(form: ValueForm = 'text'): Generator<Buffer> {
    let count = 0;
    json.clear().literal(BEGIN);
    for (const part of this.#parts) {
      for (const cursor = new RangeItemCursor(part.items); cursor.nextEntry();) {
        if (json.length >= PIECE_BYTES_MIN) {
          yield json.finish();
          json.clear();
        }
        if (count > 0) json.literal(COMMA);
        count += 1;
        if (canWriteDirectly(cursor, form)) writeJsonDirectly(this.#namespace, cursor);
        else yield* writeDecodedJson(this.#namespace, cursor, form);
      }
    }
    // Close the array of entries. The summary's JSON, without its opening brace, supplies the rest
    // of the object.
    yield json.raw(`],${encodeJson(REPLY, this.#summary).slice('{'.length)}`).finish();
  }

  /** Drops the buffers. Call it after the last encoding (see `RangeResult.release`). */
  release(): void {
    for (const part of this.#parts) part.release();
  }

  /** Encodes the page as protobuf, and releases the buffers. */
  protobuf(): Buffer {
    const writeFields = (to: ProtoWriter, cursor: RangeItemCursor): void => {
      // The cursor is passed twice, because it provides both the key and the version.
      if (cursor.record === undefined) writeKeyFields(to, cursor, cursor);
      else writeEntryFields(to, this.#namespace, cursor, cursor.record);
    };
    // The general codec encodes the summary, and the callback writes the entries.
    return encodeMessage(REPLY, this.#summary, (to) => {
      for (const part of this.#parts) {
        for (const cursor = new RangeItemCursor(part.items); cursor.nextEntry();) {
          to.entryMessage(ENTRIES_FIELD, writeFields, cursor);
        }
        part.release();
      }
    });
  }
}

/**
 * The first `limit` entries as lines of JSON, in pieces. There is at least one piece, which may be
 * empty.
 */
export function* jsonLinesOf(
  namespace: string,
  part: RangeResult,
  limit: number,
  form: ValueForm = 'text',
): Generator<Buffer> {
  const cursor = new RangeItemCursor(part.items);
  json.clear();
  for (let count = 0; count < limit && cursor.nextEntry(); count++) {
    if (json.length >= PIECE_BYTES_MIN) {
      yield json.finish();
      json.clear();
    }
    if (canWriteDirectly(cursor, form)) writeJsonDirectly(namespace, cursor);
    else yield* writeDecodedJson(namespace, cursor, form);
    json.literal(NEWLINE);
  }
  yield json.finish();
}

function writeJsonDirectly(namespace: string, cursor: RangeItemCursor): void {
  // The cursor is passed twice, because it provides both the key and the version.
  if (cursor.record === undefined) writeKeyJson(json, cursor, cursor);
  else writeEntryJson(json, namespace, cursor, cursor.record);
}

/**
 * Whether the entry can be written as JSON straight from its buffer. Other entries go through
 * `writeDecodedJson`.
 */
function canWriteDirectly(cursor: RangeItemCursor, form: ValueForm): boolean {
  // The form `json` shows JSON values inline, which the direct path cannot do. So only an entry
  // without a record qualifies, as in a keys-only listing.
  if (form !== 'text') return cursor.record === undefined;
  const recordBytes = cursor.itemEnd - cursor.to;
  return recordBytes <= SLICE_BYTES;
}

/**
 * Decodes the entry and appends it to the shared writer. Yields the writer's content whenever a
 * piece is full.
 */
function writeDecodedJson(
  namespace: string,
  { key, record }: RangeItemCursor,
  form: ValueForm,
): Generator<Buffer> {
  assert(record !== undefined, 'a long item has no record');
  return writeLongEntry(json, entryOf(namespace, decodeKey(key), record.toRecord()), form);
}
