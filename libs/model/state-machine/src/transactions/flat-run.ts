/**
 * Applies a flat transaction, which has no nested branches: evaluates all comparisons, looks up the
 * keys of the chosen operations, and commits them (`commit.ts`). The outcome has a result for each
 * operation.
 */
import { encodeUtf8, type Revision } from '@kvstore/std';
import type { Content } from '../commands/content.ts';
import { BOUNDED_COMPARES_LEVEL, JSON_COUNTERS_LEVEL } from '../feature-level.ts';
import { type Compare, comparisonHolds, holdsByLength } from '../keys/compare.ts';
import type { LoadedKey, NewValue } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { SpanReader } from '../nested/span-reader.ts';
import {
  type FailedCompare,
  type OperationResult,
  type Outcome,
  RejectCode,
  type Rejected,
  rejected,
} from '../outcomes/outcome.ts';
import { stampTags } from '../records/stamps.ts';
import type { ValueRecord } from '../records/stored-record.ts';
import { isRejected, UploadedValues } from '../uploads/uploaded-values.ts';
import { commitTransaction } from './commit.ts';
import { earlierWrites } from './earlier-writes.ts';
import { type FlatTransaction, isUploaded, type Operation, uploadsOf } from './operation.ts';
import { failureOfRange, type RangeCondition, summarizeRange } from './range-condition.ts';
import { currentSummaries, type RangeScan } from './range-scan.ts';

/**
 * The size limit of a record that a get returns in the outcome. The limit is low, because every
 * replica stores the outcome. The gateway fetches a larger record with a separate read.
 */
export const RECORD_BYTES_MAX = 1024;
/** The limit for all records in one outcome. */
export const TOTAL_RECORD_BYTES_MAX = 16 * 1024;
/** The limit on the stored values that the comparisons of one transaction read. */
const COMPARED_BYTES_MAX = 32 * 1024 ** 2;
/** The index in `earlierWrites` for an operation whose key no earlier operation writes. */
const NO_EARLIER_WRITE = -1;

export function runFlatTransaction(
  keyspace: Keyspace,
  namespace: string,
  { ranges, scan, compares, success, failure }: FlatTransaction,
): Outcome {
  const failed = ranges === undefined ? [] : failedRanges(keyspace, namespace, ranges, scan);
  if (!Array.isArray(failed)) return failed;
  const failedOnKeys = failedCompares(keyspace, namespace, compares, ranges?.length ?? 0);
  if (!Array.isArray(failedOnKeys)) return failedOnKeys;
  failed.push(...failedOnKeys);
  const succeeded = failed.length === 0;
  const operations = succeeded ? success : failure;
  const referencedUploads = uploadsOf(success, failure);
  const uploads = referencedUploads && new UploadedValues(keyspace, namespace, referencedUploads);
  // Look up all keys before the first write. A lookup removes a key that has expired, and that
  // removal takes its own revision, which must come before the transaction's revision.
  const steps = operations.map((operation) => loadStep(keyspace, namespace, operation));
  // The commit first fills in the missing values (`resolveValues`) and checks the `changes`. It
  // calls `write` only if nothing was refused.
  return commitTransaction(keyspace, namespace, steps, {
    uploads,
    resolveValues: () =>
      resolveSums(keyspace, steps) ?? (uploads && resolveUploads(uploads, steps)),
    changes: () => steps.map(stepIfWrite),
    // With several operations, a refusal says which one caused it.
    namesOperations: steps.length > 1,
    write: () => {
      const results = runSteps(keyspace, steps, earlierWrites(operations));
      return { kind: 'transaction', revision: keyspace.revision, succeeded, failed, results };
    },
  });
}

function failedRanges(
  keyspace: Keyspace,
  namespace: string,
  ranges: readonly RangeCondition[],
  scan: RangeScan | undefined,
): FailedCompare[] | Rejected {
  const { revision } = keyspace;
  const spans = new SpanReader(keyspace, namespace);
  const summaries =
    scan === undefined
      ? ranges.map((range) => summarizeRange(spans, range))
      : currentSummaries(keyspace, namespace, ranges, scan);
  if (summaries === undefined) {
    const detail = 'too many keys were written while the ranges of if_unchanged were checked';
    return rejected(RejectCode.scanOutdated, revision, detail);
  }
  const failed = summaries.flatMap(
    (summary, place) =>
      failureOfRange(ranges[place] as RangeCondition, place, summary, revision) ?? [],
  );
  return spans.refusalOfScanLimit() ?? failed;
}

function failedCompares(
  keyspace: Keyspace,
  namespace: string,
  compares: readonly Compare[],
  firstPlace: number,
): FailedCompare[] | Rejected {
  const isBounded = keyspace.featureLevel >= BOUNDED_COMPARES_LEVEL;
  const failed: FailedCompare[] = [];
  let comparedBytes = 0;
  for (const [index, compare] of compares.entries()) {
    const loadedKey = keyspace.loadForWrite(namespace, compare.key);
    const readValue = (length: number): Uint8Array | undefined => {
      const value = keyspace.valueUpTo(loadedKey, length);
      comparedBytes += value?.length ?? 0;
      return value;
    };
    const holds =
      (isBounded ? holdsByLength(compare, loadedKey.live?.valueLength) : undefined) ??
      comparisonHolds(compare, loadedKey.live, readValue);
    if (isBounded && comparedBytes > COMPARED_BYTES_MAX) {
      const detail =
        'the comparisons read more than 32 MiB of stored values. Compare fewer large values, or their revisions';
      return rejected(RejectCode.tooManyKeys, keyspace.revision, detail);
    }
    if (holds) continue;
    const { modRevision = 0 as Revision, version = 0 } = loadedKey.live ?? {};
    failed.push({ place: firstPlace + index, modRevision, version });
  }
  return failed;
}

/** An operation whose key was looked up. */
interface Step {
  readonly operation: Operation;
  /** The key's state before the transaction. */
  readonly loadedKey: LoadedKey;
  readonly lease: number | undefined;
  readonly isRead: boolean;
  /**
   * For a get, the key's record before the transaction. A get that follows a write of the same key
   * reads it again later. Undefined if there is no record, or it exceeds `RECORD_BYTES_MAX`.
   */
  readonly record: Uint8Array | undefined;
  /**
   * The value that a put or an addition (`add`, which increments an integer value) stores. For an
   * addition or an uploaded value, it is filled in during the commit.
   */
  content: NewValue | undefined;
  /** The result of an addition. */
  sum: number;
}

function loadStep(keyspace: Keyspace, namespace: string, operation: Operation): Step {
  const loadedKey = keyspace.loadForWrite(namespace, operation.key);
  let content: Content | undefined;
  if (operation.kind === 'put') {
    // With `isStamped`, the tags are replaced by one that records when the put was applied.
    content = operation.isStamped ? { ...operation, tags: stampTags(keyspace) } : operation;
  }
  const isRead = operation.kind === 'get';
  const record = isRead ? keyspace.copyRecord(loadedKey, RECORD_BYTES_MAX) : undefined;
  return { operation, loadedKey, lease: content?.lease, isRead, record, content, sum: 0 };
}

function stepIfWrite(step: Step): Step | undefined {
  return step.isRead ? undefined : step;
}

/** Computes what the additions store. Returns the rejection if one of them is impossible. */
function resolveSums(keyspace: Keyspace, steps: readonly Step[]): Rejected | undefined {
  for (let index = 0; index < steps.length; index++) {
    const step = steps[index] as Step;
    const { operation, loadedKey } = step;
    if (operation.kind !== 'add') continue;
    const oldRecord = keyspace.recordOf(loadedKey);
    step.sum = (oldRecord === undefined ? 0 : integerOf(oldRecord)) + operation.by;
    if (!Number.isSafeInteger(step.sum)) {
      const detail = `operation ${index}: the value, or the sum, is no integer between -(2^53-1) and 2^53-1`;
      return rejected(RejectCode.notAnInteger, keyspace.revision, detail, loadedKey.live);
    }
    const contentType =
      keyspace.featureLevel >= JSON_COUNTERS_LEVEL
        ? 'application/json'
        : (oldRecord?.contentType ?? 'text/plain');
    const tags = oldRecord?.tags ?? [];
    // The addition's time to live applies only to a new key. An existing key keeps its expiry.
    const ttlMs = oldRecord === undefined ? operation.ttlMs : 'keep';
    step.content = { value: encodeUtf8(String(step.sum)), contentType, tags, ttlMs };
  }
  return undefined;
}

/** Gives the puts their uploaded values. Returns the rejection if one of them is missing. */
function resolveUploads(uploads: UploadedValues, steps: readonly Step[]): Rejected | undefined {
  for (const step of steps) {
    if (!isUploaded(step.operation)) continue;
    const content = uploads.valueOf(step.content as NewValue, step.operation.uploaded);
    if (isRejected(content)) return content;
    step.content = content;
  }
  return undefined;
}

/**
 * Carries out the steps. `earlierWriteIndexes` has, for each step, the index of an earlier step
 * that writes the same key. A get omits its record if the records together would exceed
 * `TOTAL_RECORD_BYTES_MAX`.
 */
function runSteps(
  keyspace: Keyspace,
  steps: readonly Step[],
  earlierWriteIndexes: readonly number[],
): readonly OperationResult[] {
  let bytesLeft = TOTAL_RECORD_BYTES_MAX;
  return steps.map((step, index): OperationResult => {
    const { operation, content } = step;
    if (content !== undefined) {
      const written = keyspace.put(step.loadedKey, content);
      return operation.kind === 'put' ? written : { ...written, kind: 'added', value: step.sum };
    }
    if (operation.kind === 'delete') return keyspace.delete(step.loadedKey);
    // The step is a get. If the transaction has written the key, the first lookup is outdated.
    const isOutdated = earlierWriteIndexes[index] !== NO_EARLIER_WRITE;
    const { loadedKey, record } = isOutdated
      ? loadStep(keyspace, step.loadedKey.namespace, operation)
      : step;
    const fits = record !== undefined && record.length <= bytesLeft;
    if (fits) bytesLeft -= record.length;
    const modRevision = loadedKey.live?.modRevision ?? (0 as Revision);
    return { kind: 'got', modRevision, record: fits ? record : undefined };
  });
}

const INTEGER = /^-?\d{1,16}$/;

/** NaN if the value is not an integer. */
function integerOf({ value, contentEncoding }: ValueRecord): number {
  // A safe integer has at most 17 characters: a sign and 16 digits.
  if (value.length > 17 || contentEncoding !== undefined) return NaN;
  // Do not decode as UTF-8, which would throw on invalid bytes.
  const text = String.fromCharCode(...value);
  const number = INTEGER.test(text) ? Number(text) : NaN;
  // A value above 2^53-1 was rounded by parsing. Refuse it here, because the addition could bring
  // it back into range and hide the error.
  return Number.isSafeInteger(number) ? number : NaN;
}
