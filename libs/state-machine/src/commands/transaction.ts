/**
 * Evaluates comparisons, then carries out one of two lists of operations. All of it happens in one
 * revision.
 *
 *   once · u16 compares × compare · u16 operations × operation, twice: then, else
 *   compare:   u16+key · u8 target · u8 relation · value: u32+bytes, others: u64
 *   operation: u8 kind · u16+key · put: content · more · add: integer
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  DecodeError,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { invalidContent, invalidKey } from '../command-validity.ts';
import { type Compare, compareLevel, holds, readCompare, writeCompare } from '../compare.ts';
import type { KeyAtHand, Keyspace } from '../keyspace.ts';
import {
  type FailedCompare,
  type OperationResult,
  type Outcome,
  rejected,
  RejectCode,
} from '../outcome.ts';
import { refusedByLease } from '../leased-keys.ts';
import { type Growth, growthOf, refusedByQuota } from '../quotas.ts';
import type { ValueRecord } from '../stored-record.ts';
import type { Write } from './write.ts';
import type { Content } from './content.ts';
import {
  contentBytesMax,
  contentLevel,
  digestOf,
  onKeyBytesMax,
  readContent,
  readInteger,
  readKey,
  readMore,
  readOnce,
  writeContent,
  writeInteger,
  writeMore,
  writeOnce,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NUMBER = 7;
/** Limit for the operations of both lists together, and for the comparisons. */
const OPERATIONS_MAX = 512;
/**
 * Upper bounds for the size of an outcome: of a failed comparison, of a result, and of all records
 * that gets have read.
 */
const FAILED_BYTES = 18;
const RESULT_BYTES = 50;
const RECORDS_BYTES_MAX = 16 * 1024;
/**
 * A larger record is not stored with the outcome on every replica. The gateway reads it instead.
 */
const RECORD_BYTES_MAX = 1024;
const OperationKind = { put: 1, delete: 2, get: 3, add: 4 } as const;

export type Operation =
  | ({ readonly kind: 'put'; readonly key: Uint8Array } & Content)
  | { readonly kind: 'delete'; readonly key: Uint8Array }
  /** Sees the effects of the operations before it. */
  | { readonly kind: 'get'; readonly key: Uint8Array }
  /**
   * Adds to a decimal integer in the value. A missing key counts as 0. Other attributes of the key
   * stay.
   */
  | { readonly kind: 'add'; readonly key: Uint8Array; readonly by: number };

export interface TransactionCommand extends Write {
  readonly kind: 'transaction';
  /** If all of them hold, `success` is carried out, otherwise `failure`. */
  readonly compares: readonly Compare[];
  /** A list writes each key at most once. */
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export const transaction: WriteType<TransactionCommand> = {
  number: NUMBER,
  level: ({ compares, success, failure }) => {
    const levels = [...success, ...failure].map((each) =>
      each.kind === 'put' ? contentLevel(each) : 2,
    );
    return Math.max(2, ...levels, ...compares.map(compareLevel));
  },
  bytesMax({ compares, success, failure }) {
    let bytes = onKeyBytesMax(new Uint8Array(0), []);
    for (const { key, operand } of compares) {
      const operandBytes = typeof operand === 'number' ? 0 : operand.length;
      bytes += Math.max(12 + key.length + operandBytes, FAILED_BYTES);
    }
    let recordsBytes = 0;
    for (const operation of [...success, ...failure]) {
      const contentBytes = operation.kind === 'put' ? contentBytesMax(operation) : 0;
      bytes += Math.max(12 + operation.key.length + contentBytes, RESULT_BYTES);
      if (operation.kind === 'get') recordsBytes += RECORD_BYTES_MAX;
    }
    return bytes + Math.min(recordsBytes, RECORDS_BYTES_MAX);
  },
  encode(writer, { idempotencyKey, compares, success, failure }) {
    writeOnce(writer, idempotencyKey);
    writer.u16(compares.length);
    for (const each of compares) writeCompare(writer, each);
    for (const operations of [success, failure]) {
      writer.u16(operations.length);
      for (const each of operations) writeOperation(writer, each);
    }
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readOnce(reader);
    const start = reader.offset;
    const compares = reader.list(reader.u16(), () => readCompare(reader, level));
    const success = reader.list(reader.u16(), () => readOperation(reader, level));
    const failure = reader.list(reader.u16(), () => readOperation(reader, level));
    const digest = digestOf(reader, start, NUMBER, { namespace, idempotencyKey });
    const write = { namespace, principal, idempotencyKey, digest };
    return { kind: 'transaction', ...write, compares, success, failure };
  },
  invalidReason({ compares, success, failure }) {
    const operations = success.length + failure.length;
    if (Math.max(operations, compares.length) > OPERATIONS_MAX) {
      return `a transaction has at most ${OPERATIONS_MAX} operations and as many compares`;
    }
    return invalidOperations(success) ?? invalidOperations(failure);
  },
  apply(keyspace, { namespace, compares, success, failure }) {
    const failed: FailedCompare[] = [];
    for (const [place, compare] of compares.entries()) {
      const at = keyspace.touch(namespace, compare.key);
      if (holds(compare, at.live, (length) => keyspace.valueUpTo(at, length))) continue;
      const { modRevision = 0 as Revision, version = 0 } = at.live ?? {};
      failed.push({ place, modRevision, version });
    }
    const succeeded = failed.length === 0;
    return carryOut(keyspace, namespace, succeeded ? success : failure, failed);
  },
};

/**
 * Checks all operations before the first write. So if one of them is impossible, none has an
 * effect.
 */
function carryOut(
  keyspace: Keyspace,
  namespace: string,
  operations: readonly Operation[],
  failed: readonly FailedCompare[],
): Outcome {
  // Why first: an expired key is removed here, with its own revision before that of the
  // transaction.
  const places = operations.map(({ key }) => keyspace.touch(namespace, key));
  const leased = operations.map((each, place) => ({
    at: places[place] as KeyAtHand,
    lease: each.kind === 'put' ? each.lease : undefined,
  }));
  const refusal = refusedByLease(keyspace, namespace, leased);
  if (refusal !== undefined) return refusal;
  const steps: Step[] = [];
  for (const [place, operation] of operations.entries()) {
    const at = places[place] as KeyAtHand;
    const step = stepOf(keyspace, namespace, operation, at);
    if (typeof step === 'string') {
      const detail = `operation ${place}: ${step}`;
      return rejected(RejectCode.notAnInteger, keyspace.revision, detail, at.live);
    }
    steps.push(step);
  }
  if (keyspace.quotas.has(namespace)) {
    const excess = refusedByQuota(keyspace, namespace, netGrowth(steps, places));
    if (excess !== undefined) return excess;
  }
  const results = withinBounds(keyspace.atOnce(() => steps.map(({ run }) => run())));
  const succeeded = failed.length === 0;
  return { kind: 'transaction', revision: keyspace.revision, succeeded, failed, results };
}

function netGrowth(steps: readonly Step[], places: readonly KeyAtHand[]): Growth {
  let [keys, bytes] = [0, 0];
  for (const [place, { leaves }] of steps.entries()) {
    if (leaves === 'unchanged') continue;
    const growth = growthOf(places[place] as KeyAtHand, leaves === 'deleted' ? undefined : leaves);
    keys += growth.keys;
    bytes += growth.bytes;
  }
  return { keys, bytes };
}

/** Leaves out records for which the earlier ones have left no room. */
function withinBounds(results: readonly OperationResult[]): readonly OperationResult[] {
  let room = RECORDS_BYTES_MAX;
  return results.map((result) => {
    if (result.kind !== 'got' || result.record === undefined) return result;
    const { length } = result.record;
    if (length > room) return { kind: 'got', modRevision: result.modRevision };
    room -= length;
    return result;
  });
}

interface Step {
  /** What becomes of the key: the size of its new value, if it gets one. */
  readonly leaves: number | 'deleted' | 'unchanged';
  readonly run: () => OperationResult;
}

/** What carries out one operation, or the reason why that is impossible. */
function stepOf(
  keyspace: Keyspace,
  namespace: string,
  operation: Operation,
  at: KeyAtHand,
): Step | string {
  switch (operation.kind) {
    case 'put':
      return { leaves: operation.value.length, run: () => keyspace.put(at, operation) };
    case 'delete':
      return {
        leaves: 'deleted',
        run: () => ({ kind: 'deleted', existed: keyspace.delete(at).existed }),
      };
    case 'get':
      return { leaves: 'unchanged', run: () => get(keyspace, namespace, operation.key) };
    case 'add': {
      const before = keyspace.recordOf(at);
      const sum = (before === undefined ? 0 : integerOf(before)) + operation.by;
      if (!Number.isSafeInteger(sum)) {
        return 'the value, or the sum, is no integer between -(2^53-1) and 2^53-1';
      }
      const { contentType, tags } = before ?? { contentType: 'text/plain', tags: [] };
      const value = encodeUtf8(String(sum));
      const run = (): OperationResult => ({
        ...keyspace.put(at, { value, contentType, tags, ttlMs: 'keep' }),
        kind: 'added',
        value: sum,
      });
      return { leaves: value.length, run };
    }
    default:
      return assertNever(operation);
  }
}

function get(keyspace: Keyspace, namespace: string, key: Uint8Array): OperationResult {
  const now = keyspace.touch(namespace, key);
  const stored = keyspace.storedOf(now);
  const modRevision = now.live?.modRevision ?? (0 as Revision);
  if (stored === undefined || stored.length > RECORD_BYTES_MAX) return { kind: 'got', modRevision };
  // Why a copy: later operations write to the store, which ends the view.
  return { kind: 'got', modRevision, record: stored.slice() };
}

const INTEGER = /^-?\d{1,16}$/;

/** NaN if the value is not an integer. */
function integerOf({ value, contentEncoding }: ValueRecord): number {
  if (value.length > 17 || contentEncoding !== undefined) return NaN;
  // Why not decoded as UTF-8: bytes that are not valid must not throw.
  const text = String.fromCharCode(...value);
  const number = INTEGER.test(text) ? Number(text) : NaN;
  // Why: above 2^53-1 the number was rounded, and a small sum would hide that.
  return Number.isSafeInteger(number) ? number : NaN;
}

function invalidOperations(operations: readonly Operation[]): string | undefined {
  const written = new Set<string>();
  for (const [place, operation] of operations.entries()) {
    const reason = operation.kind === 'put' ? invalidContent(operation) : undefined;
    const invalid = reason ?? invalidKey(operation.key);
    if (invalid !== undefined) return `operation ${place}: ${invalid}`;
    if (operation.kind === 'get') continue;
    const key = operation.key.join();
    if (written.has(key)) return `operation ${place} writes a key that another one writes`;
    written.add(key);
  }
  return undefined;
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  writer.u8(OperationKind[operation.kind]).bytes16(operation.key);
  if (operation.kind === 'put') {
    writeContent(writer, operation);
    writeMore(writer, operation);
  } else if (operation.kind === 'add') {
    writeInteger(writer, operation.by);
  }
}

function readOperation(reader: ByteReader, level: number): Operation {
  const kind = reader.u8();
  const key = readKey(reader);
  switch (kind) {
    case OperationKind.put:
      return { kind: 'put', key, ...readMore(reader, readContent(reader), level) };
    case OperationKind.delete:
      return { kind: 'delete', key };
    case OperationKind.get:
      return { kind: 'get', key };
    case OperationKind.add:
      return { kind: 'add', key, by: readInteger(reader) };
    default:
      throw new DecodeError(`unknown kind of operation ${kind}`);
  }
}
