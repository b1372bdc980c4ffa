/** The errors that calls throw. */

/** The codes of the store's error table. Errors that the client detects use them too. */
export type KvErrorCode =
  | 'INVALID_ARGUMENT'
  | 'KEY_TOO_LONG'
  | 'CURSOR_INVALID'
  | 'UNAUTHENTICATED'
  | 'PERMISSION_DENIED'
  | 'KEY_NOT_FOUND'
  | 'LEASE_NOT_FOUND'
  | 'ROUTE_NOT_FOUND'
  | 'METHOD_NOT_ALLOWED'
  | 'NOT_ACCEPTABLE'
  | 'REQUEST_TIMEOUT'
  | 'HEADERS_TOO_LARGE'
  | 'CONDITION_FAILED'
  | 'UNIQUE_VIOLATION'
  | 'WRONG_STORE'
  | 'REVISION_COMPACTED'
  | 'VALUE_TOO_LARGE'
  | 'IDEMPOTENCY_CONFLICT'
  | 'QUOTA_EXCEEDED'
  | 'SCHEMA_VIOLATION'
  | 'RATE_LIMITED'
  | 'OVERLOADED'
  | 'NO_LEADER'
  | 'NOT_PRIMARY'
  | 'UNAVAILABLE'
  | 'DEADLINE_EXCEEDED'
  | 'COMMIT_UNKNOWN'
  | 'UNIMPLEMENTED'
  | 'INTERNAL';

/** A problem document from the store (RFC 9457). */
export interface Problem {
  readonly code?: unknown;
  readonly detail?: unknown;
  readonly reason?: unknown;
  readonly request_id?: unknown;
  readonly retryable?: unknown;
  readonly [member: string]: unknown;
}

interface KvErrorOptions {
  /** The same call may succeed later, and retrying it is safe. */
  readonly retryable?: boolean;
  readonly problem?: Problem;
  readonly cause?: unknown;
}

export class KvError extends Error {
  override readonly name = 'KvError';
  readonly code: KvErrorCode;
  readonly retryable: boolean;
  /** The id that identifies the request in the store's logs. */
  readonly requestId: string | undefined;
  /** The key of the call that has failed, if it has a single one. */
  declare readonly key?: string | undefined;
  /** With `UNIQUE_VIOLATION`: the name of the index. */
  readonly index: string | undefined;
  /**
   * The cause, if the code has several. `CONDITION_FAILED` has `mismatch` if a condition does not
   * hold, and reasons such as `lease-full` or `lock-held` otherwise. `UNAVAILABLE` has `store-full`
   * if the store lacks disk space.
   */
  readonly reason: string | undefined;
  /** Further fields from the store, such as the actual `mod_revision` after a failed condition. */
  readonly details: Problem;

  constructor(
    code: KvErrorCode,
    message: string,
    { retryable = false, problem = {}, cause }: KvErrorOptions = {},
  ) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.retryable = retryable;
    this.details = problem;
    this.index = typeof problem['index'] === 'string' ? problem['index'] : undefined;
    this.reason = typeof problem.reason === 'string' ? problem.reason : undefined;
    this.requestId = typeof problem.request_id === 'string' ? problem.request_id : undefined;
  }

  /**
   * Like `error instanceof KvError`, optionally matching one of `codes`. Works across copies of
   * this package.
   */
  static is(error: unknown, ...codes: readonly KvErrorCode[]): error is KvError {
    if (!(error instanceof Error) || error.name !== 'KvError') return false;
    return codes.length === 0 || codes.includes((error as KvError).code);
  }
}

export function errorFromProblem(problem: Problem): KvError {
  const { code, detail, retryable } = problem;
  return new KvError(code as KvErrorCode, String(detail), {
    retryable: retryable === true,
    problem,
  });
}

export function isStoreFull(error: unknown): boolean {
  return KvError.is(error, 'UNAVAILABLE') && error.reason === 'store-full';
}
