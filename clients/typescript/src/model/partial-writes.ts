/** The errors of calls that take several requests, and fail after some of them were applied. */
import { KvError, type Problem } from './errors.ts';

/** Returns an error like `cause` that also says what was `done`. */
export function partlyDoneError(cause: unknown, done: string, details: Problem = {}): KvError {
  const error = asKvError(cause);
  return new KvError(error.code, `${done}. The rest has failed: ${error.message}`, {
    retryable: error.retryable,
    problem: { ...error.details, ...details },
    cause,
  });
}

/** Wraps an error of the program's own code, such as its token function. */
export function asKvError(cause: unknown): KvError {
  return KvError.is(cause) ? cause : new KvError('UNAVAILABLE', String(cause), { cause });
}

/**
 * Runs the writes concurrently, and waits for all of them. If some fail, the error lists the keys of
 * the others in `details.applied`, and those with an unknown outcome in `details.unknown`.
 */
export async function writeAll<Item extends { readonly key: string }, Result>(
  items: readonly Item[],
  write: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const writes = items.map(async (item) => write(item));
  const outcomes = await Promise.allSettled(writes);
  const keysWhere = (holds: (outcome: PromiseSettledResult<Result>) => boolean): string[] =>
    outcomes.flatMap((outcome, i) => (holds(outcome) ? (items[i] as Item).key : []));
  const failure = outcomes.find(isUnknown) ?? outcomes.find((each) => each.status === 'rejected');
  if (failure === undefined) return Promise.all(writes);
  const applied = keysWhere(({ status }) => status === 'fulfilled');
  const unknown = keysWhere(isUnknown);
  if (applied.length + unknown.length === 0) throw failure.reason;
  const done = `${applied.length} of ${items.length} writes were applied, and ${unknown.length} more may have been`;
  throw partlyDoneError(failure.reason, done, { applied, unknown });
}

function isUnknown(outcome: PromiseSettledResult<unknown>): outcome is PromiseRejectedResult {
  return outcome.status === 'rejected' && KvError.is(outcome.reason, 'COMMIT_UNKNOWN');
}
