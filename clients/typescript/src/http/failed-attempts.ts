/**
 * Decides which error a call reports after its attempts have failed.
 *
 * Invariant: once an attempt may have been applied, the call fails with COMMIT_UNKNOWN, unless a
 * later error covers all attempts. Most errors, such as a missing permission or a proxy's refusal,
 * describe only the attempt that got them.
 */
import { KvError, type KvErrorCode, type Problem } from '../model/errors.ts';

/** The errors that an idempotency key remembers, so that every attempt gets the same one. */
export const REMEMBERED_CODES: readonly KvErrorCode[] = [
  'CONDITION_FAILED',
  'KEY_NOT_FOUND',
  'LEASE_NOT_FOUND',
  'UNIQUE_VIOLATION',
  'IDEMPOTENCY_CONFLICT',
];

export class FailedAttempts {
  /** The start time of the first attempt that may have been applied. */
  unknownSince: number | undefined;
  readonly #finalCodes: readonly KvErrorCode[];
  #lastStoreError: KvError | undefined;
  /** The details of the store's COMMIT_UNKNOWN, which may name a part that was done. */
  #unknownDetails: Problem = {};
  #mostDeleted: KvError | undefined;

  /** `finalCodes`: the errors that cover all attempts. */
  constructor(finalCodes: readonly KvErrorCode[] = []) {
    this.#finalCodes = finalCodes;
  }

  record(attemptError: KvError, startedAt: number): void {
    const error = this.#withMostDeleted(attemptError);
    if (deletedBy(error) > 0) this.#mostDeleted = error;
    if (isFromStore(error)) this.#lastStoreError = error;
    if (error.code !== 'COMMIT_UNKNOWN') return;
    this.unknownSince ??= startedAt;
    this.#unknownDetails = { ...this.#unknownDetails, ...error.details };
  }

  /** Returns the error of the call, given that of its last attempt. */
  errorOfCall(last: KvError): KvError {
    const error = this.#withLastStoreError(this.#withMostDeleted(last));
    if (this.unknownSince === undefined || this.#finalCodes.includes(error.code)) return error;
    const problem = this.#unknownDetails;
    return error.code === 'COMMIT_UNKNOWN'
      ? new KvError(error.code, error.message, { problem, cause: error.cause })
      : new KvError('COMMIT_UNKNOWN', describeUnknown(error.message), { problem, cause: error });
  }

  /**
   * The retry of a range delete counts from the start of the range again. If it has less time than
   * an earlier attempt, it reports fewer keys than are gone.
   */
  #withMostDeleted(error: KvError): KvError {
    const earlier = this.#mostDeleted;
    if (earlier === undefined || deletedBy(error) === 0) return error;
    return deletedBy(earlier) > deletedBy(error) ? earlier : error;
  }

  /**
   * Adds the store's last error, so that a gateway that is down does not hide why the other
   * gateways refused. WRONG_STORE replaces a retryable error altogether.
   */
  #withLastStoreError(last: KvError): KvError {
    const answer = this.#lastStoreError;
    if (answer === undefined || answer === last) return last;
    if (answer.code === 'WRONG_STORE' && last.retryable) return answer;
    const message = `${last.message}; the store's last answer: ${answer.message}`;
    return new KvError(last.code, message, last);
  }
}

/** Applies the invariant to the items of a batch that an earlier attempt may have applied. */
export function withUnknownItems(reply: { readonly results?: readonly Problem[] }): object {
  const results = reply.results?.map((item) =>
    !item.code || REMEMBERED_CODES.includes(item.code as KvErrorCode)
      ? item
      : {
          ...item,
          code: 'COMMIT_UNKNOWN',
          reason: undefined,
          detail: describeUnknown(String(item.detail)),
        },
  );
  return { ...reply, results };
}

function deletedBy({ details }: KvError): number {
  const deleted = details['deleted'];
  return typeof deleted === 'number' ? deleted : 0;
}

function describeUnknown(lastMessage: string): string {
  return `the write may have been applied. The last attempt failed with: ${lastMessage}`;
}

/**
 * Errors sent by the store have `details.code`. WRONG_STORE may lack that field, because the client
 * builds this error from a gateway's refusal.
 */
function isFromStore({ code, details }: KvError): boolean {
  return details.code !== undefined || code === 'WRONG_STORE';
}
