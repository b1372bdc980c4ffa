/**
 * The one table of public errors: code → HTTP, gRPC and GraphQL. Every protocol handler maps
 * through it and the reference page is generated from it.
 */
import { assert, fieldsIn, type Phrase, spell } from '@kvstore/std';
import type { ConditionReason } from './condition-reasons.ts';

interface ErrorRow {
  readonly title: string;
  readonly http: number;
  /** Numeric gRPC status (google.rpc.Code). */
  readonly grpc: number;
  /** `extensions.code` of a GraphQL error. */
  readonly graphql: string;
  /** The same request may succeed later, and retrying it is safe. */
  readonly retryable: boolean;
  readonly remedy: string;
}

export const GrpcStatus = {
  ok: 0,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

const row = (
  http: number,
  grpc: number,
  retryable: boolean,
  title: string,
  remedy: string,
): Omit<ErrorRow, 'graphql'> => ({ http, grpc, retryable, title, remedy });

const rows = {
  INVALID_ARGUMENT: row(
    400,
    GrpcStatus.invalidArgument,
    false,
    'Invalid argument',
    'Correct the request as the detail says.',
  ),
  KEY_TOO_LONG: row(
    400,
    GrpcStatus.invalidArgument,
    false,
    'Key too long',
    'Use a key of at most 1024 bytes of UTF-8.',
  ),
  CURSOR_INVALID: row(
    400,
    GrpcStatus.invalidArgument,
    false,
    'Cursor invalid',
    'Start the listing again without a cursor.',
  ),
  UNAUTHENTICATED: row(
    401,
    GrpcStatus.unauthenticated,
    false,
    'Unauthenticated',
    'Send valid credentials.',
  ),
  PERMISSION_DENIED: row(
    403,
    GrpcStatus.permissionDenied,
    false,
    'Permission denied',
    'Ask for the missing permission.',
  ),
  KEY_NOT_FOUND: row(
    404,
    GrpcStatus.notFound,
    false,
    'Key not found',
    'Check the key and the namespace.',
  ),
  LEASE_NOT_FOUND: row(
    404,
    GrpcStatus.notFound,
    false,
    'Lease not found',
    'Create the lease again; it may have expired.',
  ),
  ROUTE_NOT_FOUND: row(
    404,
    GrpcStatus.unimplemented,
    false,
    'Route not found',
    'Check the path against the API reference.',
  ),
  METHOD_NOT_ALLOWED: row(
    405,
    GrpcStatus.unimplemented,
    false,
    'Method not allowed',
    'Use one of the methods in the Allow header.',
  ),
  NOT_ACCEPTABLE: row(
    406,
    GrpcStatus.invalidArgument,
    false,
    'Not acceptable',
    'Accept one of the offered media types.',
  ),
  REQUEST_TIMEOUT: row(
    408,
    GrpcStatus.deadlineExceeded,
    true,
    'Request timeout',
    'Send the whole request within the time limit.',
  ),
  CONDITION_FAILED: row(
    412,
    GrpcStatus.failedPrecondition,
    false,
    'Condition failed',
    'Decide by the `reason`. After `mismatch`, read the current state before a retry.',
  ),
  UNIQUE_VIOLATION: row(
    409,
    GrpcStatus.alreadyExists,
    false,
    'Unique violation',
    'Use another value, or change or delete the key that already has this indexed value.',
  ),
  WRONG_STORE: row(
    409,
    GrpcStatus.failedPrecondition,
    false,
    'Wrong store',
    'Nothing was done: give the client only the addresses of one store and its regions.',
  ),
  REVISION_COMPACTED: row(
    410,
    GrpcStatus.outOfRange,
    false,
    'Revision compacted',
    'Read at a newer revision.',
  ),
  VALUE_TOO_LARGE: row(
    413,
    GrpcStatus.invalidArgument,
    false,
    'Value too large',
    'Send a smaller value.',
  ),
  IDEMPOTENCY_CONFLICT: row(
    422,
    GrpcStatus.aborted,
    false,
    'Idempotency conflict',
    'Use a new idempotency key for a different request.',
  ),
  SCHEMA_VIOLATION: row(
    422,
    GrpcStatus.invalidArgument,
    false,
    'Schema violation',
    'Correct the value at the reported JSON pointer, or change the schema of its prefix.',
  ),
  RATE_LIMITED: row(
    429,
    GrpcStatus.resourceExhausted,
    true,
    'Rate limited',
    'Retry after the time in Retry-After.',
  ),
  OVERLOADED: row(
    429,
    GrpcStatus.resourceExhausted,
    true,
    'Overloaded',
    'Retry after the time in Retry-After.',
  ),
  HEADERS_TOO_LARGE: row(
    431,
    GrpcStatus.invalidArgument,
    false,
    'URL or headers too large',
    'Send a URL and headers of at most 16 KiB.',
  ),
  QUOTA_EXCEEDED: row(
    507,
    GrpcStatus.resourceExhausted,
    false,
    'Quota exceeded',
    'Delete data or ask for a larger quota.',
  ),
  NO_LEADER: row(
    503,
    GrpcStatus.unavailable,
    true,
    'No leader',
    'Retry after the time in Retry-After.',
  ),
  NOT_PRIMARY: row(
    503,
    GrpcStatus.unavailable,
    true,
    'Not primary',
    'Nothing was changed: send the request to the primary region.',
  ),
  UNAVAILABLE: row(
    503,
    GrpcStatus.unavailable,
    true,
    'Unavailable',
    'Retry after the time in Retry-After.',
  ),
  DEADLINE_EXCEEDED: row(
    504,
    GrpcStatus.deadlineExceeded,
    true,
    'Deadline exceeded',
    'The request was certainly not applied: retry, with a longer timeout if needed.',
  ),
  COMMIT_UNKNOWN: row(
    504,
    GrpcStatus.unknown,
    false,
    'Commit unknown',
    'The write may have been applied: read the key, or retry with an idempotency key.',
  ),
  UNIMPLEMENTED: row(
    501,
    GrpcStatus.unimplemented,
    false,
    'Unimplemented',
    'This version does not support the requested feature.',
  ),
  INTERNAL: row(
    500,
    GrpcStatus.internal,
    false,
    'Internal error',
    'Report the error with its request id.',
  ),
} as const;

export type ErrorCode = keyof typeof rows;

export const ErrorCodes = Object.keys(rows) as readonly ErrorCode[];

export function errorRow(code: ErrorCode): ErrorRow {
  const found = rows[code];
  assert(found !== undefined, 'unknown error code');
  return { ...found, graphql: code };
}

export type JsonValue =
  string | number | boolean | null | readonly JsonValue[] | { readonly [name: string]: JsonValue };

/** An expected failure, returned as a value to a protocol handler. */
export interface Failure {
  readonly kind: 'failure';
  readonly code: ErrorCode;
  /** One sentence that says exactly what was wrong with this request. */
  readonly detail: string;
  /** `detail` with the request's fields as data, for a protocol that has its own names for them. */
  readonly sentence?: Phrase;
  /** Replaces `detail` for a caller who may read the cluster's status. No other caller may see it. */
  readonly operatorDetail?: string;
  readonly retryAfterMs?: number;
  /** Further members of the problem document (the JSON body of an HTTP error), e.g. the actual revision. */
  readonly extra?: Readonly<Record<string, JsonValue>>;
  /**
   * Overrides the table's HTTP status. For example, a failed transaction condition is answered with
   * 409 Conflict.
   */
  readonly http?: number;
  /** Marks this failure as not retryable, although its code usually is. */
  readonly retryable?: false;
}

type FailureOptions = Pick<Failure, 'retryAfterMs' | 'extra' | 'http' | 'retryable'>;

/** CONDITION_FAILED needs a reason, so it is made by `conditionFailed`. */
export function failure(
  code: Exclude<ErrorCode, 'CONDITION_FAILED'>,
  detail: Phrase,
  more: FailureOptions = {},
): Failure {
  return { kind: 'failure', code, ...wording(detail), ...more };
}

export function conditionFailed(
  reason: ConditionReason,
  detail: Phrase,
  more: FailureOptions = {},
): Failure {
  const extra = { ...more.extra, reason };
  return { kind: 'failure', code: 'CONDITION_FAILED', ...wording(detail), ...more, extra };
}

/** `field` becomes a member of the problem. By default it is the first that `sentence` names. */
export function invalidRequest(sentence: Phrase, field = fieldsIn(sentence)[0]): Failure {
  return failure('INVALID_ARGUMENT', sentence, field === undefined ? {} : { extra: { field } });
}

export function withField(refusal: Failure, field: string): Failure {
  return { ...refusal, extra: { ...refusal.extra, field } };
}

/** Locates the refusal of a part of a request: `key` within `entries[2]` is `entries[2].key`. */
export function withinField(refusal: Failure, path: string): Failure {
  const field = refusal.extra?.['field'];
  return withField(refusal, typeof field === 'string' ? `${path}.${field}` : path);
}

function wording(sentence: Phrase): Pick<Failure, 'detail' | 'sentence'> {
  return typeof sentence === 'string'
    ? { detail: sentence }
    : { detail: spell(sentence), sentence };
}

/** Tells a `Failure` from any other answer, including one that has a `code` of its own. */
export function isFailure(answer: object | undefined): answer is Failure {
  return answer !== undefined && 'kind' in answer && answer.kind === 'failure';
}

/**
 * Carries a `Failure` out of a decoder or handler of the public API. Core logic returns its
 * failures as values instead.
 */
export class FailureException extends Error {
  override readonly name = 'FailureException';
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.detail);
    this.failure = failure;
  }
}

/** Returns the answer, or throws it as a `FailureException` if it is a failure. */
export function orThrow<Answer extends object | undefined>(
  answer: Answer,
): Exclude<Answer, Failure> {
  if (isFailure(answer)) throw new FailureException(answer);
  return answer as Exclude<Answer, Failure>;
}

/** Refuses a request as INVALID_ARGUMENT. */
export function refuse(detail: Phrase, field?: string): never {
  throw new FailureException(invalidRequest(detail, field));
}
