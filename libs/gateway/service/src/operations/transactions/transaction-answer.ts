/**
 * The answer to `Transaction`. It is written as JSON or protobuf from the results that the storage
 * sent, without building a message object for each result.
 *
 * Invariant: both encodings equal what the general codecs produce from `message()`.
 */
import {
  type Draft,
  JsonWriter,
  literal,
  PIECE_BYTES_MIN,
  ProtoWriter,
  type ReplyOf,
  SLICE_BYTES,
  type ValueForm,
  type TransactionResult,
  writeEntryFields,
  writeEntryJson,
} from '@kvstore/api';
import type { KvEntry } from '@kvstore/cluster-client';
import type { OperationResult, TransactionOutcome } from '@kvstore/state-machine';
import { writeLongEntry } from '../../answers/long-entry.ts';
import { entryOf } from '../entry.ts';

/** An operation that was carried out. */
export interface ExecutedOperation {
  readonly key: string;
  readonly result: OperationResult;
  /** The entry that a get has found. */
  entry: KvEntry | undefined;
}

const TYPES = { put: 'put', added: 'add', deleted: 'delete', got: 'get' } as const;
const SUCCEEDED = literal('{"succeeded":true,"revision":');
const FAILED = literal('{"succeeded":false,"revision":');
const RESULTS = literal(',"results":[');
const TYPE = literal('{"type":');
const NEXT_TYPE = literal(',{"type":');
const KEY = literal(',"key":');
const VERSION = literal(',"version":');
const NUMBER = literal(',"number":');
const EXISTED = literal(',"existed":true');
const DID_NOT_EXIST = literal(',"existed":false');
const ENTRY = literal(',"entry":');
const RESULT_END = literal('}');
const END = literal(']}');

/** All answers share these writers, so their output must be taken before each `yield` or `await`. */
const json = new JsonWriter();
const proto = new ProtoWriter();

export class TransactionAnswer {
  readonly revision: number;
  readonly #succeeded: boolean;
  readonly #namespace: string;
  readonly #operations: readonly ExecutedOperation[];

  constructor(
    namespace: string,
    { succeeded, revision }: Pick<TransactionOutcome, 'succeeded' | 'revision'>,
    operations: readonly ExecutedOperation[],
  ) {
    this.revision = revision;
    this.#succeeded = succeeded;
    this.#namespace = namespace;
    this.#operations = operations;
  }

  message(): ReplyOf<'Transaction'> {
    const results = this.#operations.map(({ key, result, entry }): Draft<TransactionResult> => ({
      type: TYPES[result.kind],
      key,
      version: 'version' in result ? result.version : undefined,
      existed: result.kind === 'deleted' ? result.existed : undefined,
      number: result.kind === 'added' ? result.value : undefined,
      entry: entry && entryOf(this.#namespace, key, entry),
    }));
    return { succeeded: this.#succeeded, revision: this.revision, results };
  }

  *jsonPieces(form: ValueForm = 'text'): Generator<Buffer> {
    json
      .clear()
      .literal(this.#succeeded ? SUCCEEDED : FAILED)
      .int(this.revision)
      .literal(RESULTS);
    let resultStart = TYPE;
    for (const { key, result, entry } of this.#operations) {
      if (json.length >= PIECE_BYTES_MIN) {
        yield json.finish();
        json.clear();
      }
      json.literal(resultStart).text(TYPES[result.kind]).literal(KEY).text(key);
      if (result.kind === 'deleted') json.literal(result.existed ? EXISTED : DID_NOT_EXIST);
      else if (result.kind !== 'got') json.literal(VERSION).int(result.version);
      if (result.kind === 'added') json.literal(NUMBER).int(result.value);
      if (entry !== undefined) {
        json.literal(ENTRY);
        // The fast path writes only short values as text. `writeLongEntry` uses the general codec,
        // which also handles the form `json` (JSON values shown inline) at any length.
        if (form === 'text' && entry.value.length <= SLICE_BYTES)
          writeEntryJson(json, this.#namespace, key, entry);
        else yield* writeLongEntry(json, entryOf(this.#namespace, key, entry), form);
      }
      json.literal(RESULT_END);
      resultStart = NEXT_TYPE;
    }
    yield json.literal(END).finish();
  }

  /**
   * Field numbers are those of `TransactionResponse` and `TransactionResult`. `entryInt` and
   * `entryBool` write their field even if it is 0 or false. Their names do not refer to `entry`.
   */
  protobuf(): Buffer {
    proto.clear().bool(1, this.#succeeded).uint(2, this.revision);
    for (const { key, result, entry } of this.#operations) {
      // Most entries need a two-byte length prefix. Reserving the right size avoids moving the
      // bytes later.
      const prefixBytes = entry === undefined ? 1 : 2;
      const start = proto.open(3, prefixBytes);
      proto.text(1, TYPES[result.kind]).text(2, key);
      if (result.kind === 'deleted') proto.entryBool(4, result.existed);
      else if (result.kind !== 'got') proto.entryInt(3, result.version);
      if (result.kind === 'added') proto.entryInt(5, result.value);
      if (entry !== undefined) {
        const entryStart = proto.open(6, prefixBytes);
        writeEntryFields(proto, this.#namespace, key, entry);
        proto.close(entryStart, prefixBytes);
      }
      proto.close(start, prefixBytes);
    }
    return proto.finish();
  }
}
