/**
 * Builds the results of a transaction's operations. Every replica stores the outcome, so it has
 * only the small values that were read, and the revisions of the others. These are read here at
 * their revision.
 */
import type { Draft, TransactionOperation, TransactionResult } from '@kvstore/api';
import { type Failure, failure, FailureException, Limits } from '@kvstore/contract';
import {
  decodeRecord,
  type OperationResult,
  type TransactionOutcome,
} from '@kvstore/state-machine';
import { assertNever, type Revision } from '@kvstore/std';
import type { KvApi } from '../kv/kv-api.ts';
import { entryOf } from './entry.ts';
import { bytesOf } from './fields.ts';
import type { TimeLeft } from './time-left.ts';

/** Number of values that are read at a time. */
const READS_AT_ONCE = 64;

type Result = Draft<TransactionResult>;

/**
 * Returns a promise only if values have to be read. It rejects with `FailureException` if one cannot
 * be read. The writes of the transaction are applied all the same.
 */
export function transactionResults(
  operations: readonly TransactionOperation[],
  outcome: TransactionOutcome,
  namespace: string,
  kv: KvApi,
  time: TimeLeft,
): readonly Result[] | Promise<readonly Result[]> {
  const results = outcome.results.map((result, place) =>
    resultOf(namespace, (operations[place] as TransactionOperation).key, result),
  );
  if (!outcome.results.some(isLeftOut)) return results;
  return withLargeValues(results, outcome, namespace, kv, time);
}

function isLeftOut(result: OperationResult): result is Extract<OperationResult, { kind: 'got' }> {
  return result.kind === 'got' && result.modRevision > 0 && result.record === undefined;
}

/** Completes `results` in place. */
async function withLargeValues(
  results: Result[],
  { results: stored, revision }: TransactionOutcome,
  namespace: string,
  kv: KvApi,
  time: TimeLeft,
): Promise<readonly Result[]> {
  const onlyReads = stored.every(({ kind }) => kind === 'got');
  const unread = (found: Failure): FailureException =>
    new FailureException(onlyReads ? found : appliedUnread(revision, found));
  const consistency = { kind: 'session' as const, minRevision: revision };
  const read = async (place: number, atRevision: Revision): Promise<void> => {
    const key = results[place]?.key as string;
    const get = { namespace, key: bytesOf(key), consistency, minRevision: revision, atRevision };
    const found = await kv.get(get, Math.max(time.ms, 1));
    if (found.kind === 'failure') throw unread(found);
    results[place] = shown('get', key, { entry: entryOf(namespace, key, found.entry) });
  };
  let bytes = 0;
  for (let at = 0; at < stored.length; at += READS_AT_ONCE) {
    const end = at + READS_AT_ONCE;
    const part = stored.slice(at, end);
    await Promise.all(
      part.flatMap((each, i) => (isLeftOut(each) ? read(at + i, each.modRevision) : [])),
    );
    for (const { entry } of results.slice(at, end)) bytes += entry?.value?.length ?? 0;
    if (bytes > Limits.answerBytesMax) {
      const detail = 'The values that the transaction reads pass 3.5 MiB: ask for fewer.';
      throw unread(failure('INVALID_ARGUMENT', detail));
    }
  }
  return results;
}

function resultOf(namespace: string, key: string, result: OperationResult): Result {
  switch (result.kind) {
    case 'put':
      return shown('put', key, { version: result.version });
    case 'added':
      return shown('add', key, { version: result.version, number: result.value });
    case 'deleted':
      return shown('delete', key, { existed: result.existed });
    case 'got': {
      const record = result.record && decodeRecord(result.record);
      const entry = record?.kind === 'value' ? entryOf(namespace, key, record) : undefined;
      return shown('get', key, { entry });
    }
    default:
      return assertNever(result);
  }
}

/** Results have the same properties in the same order, set or not, because a codec reads those faster. */
function shown(type: string, key: string, { version, existed, number, entry }: Result): Result {
  return { type, key, version, existed, number, entry };
}

/** Why not the original failure: it would say that nothing was written. */
function appliedUnread(revision: number, { detail: why }: Failure): Failure {
  const detail = `The transaction is applied at revision ${revision}, but not everything that it read can be told. ${why}`;
  return failure('COMMIT_UNKNOWN', detail, { extra: { revision } });
}
