/**
 * Failures as `application/problem+json` (RFC 9457). A problem contains the error table's entry for
 * the code and one sentence about this request. It never contains a stack trace, a path or a
 * library's error message.
 */
import type { ServerResponse } from 'node:http';
import {
  type ErrorCode,
  errorRow,
  type Failure,
  FailureException,
  type JsonValue,
} from '@kvstore/contract';
import { version } from '@kvstore/process';
import { REQUEST_ID_HEADER } from './request-id.ts';

export const PROBLEM_TYPE = 'application/problem+json';

/** Tells a client whether it was refused by a gateway that is older than itself. */
export const RELEASE_HEADER = 'kv-release';

export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: ErrorCode;
  readonly request_id: string;
  readonly retryable: boolean;
  readonly [member: string]: JsonValue;
}

export type ProblemHeaders = Record<string, string | number>;

export function problemOf(failure: Failure, requestId: string): Problem {
  const row = errorRow(failure.code);
  return {
    ...failure.extra,
    type: `urn:kvstore:error:${failure.code}`,
    title: row.title,
    status: failure.http ?? row.http,
    detail: failure.detail,
    code: failure.code,
    request_id: requestId,
    retryable: failure.retryable ?? row.retryable,
  };
}

/** Body and headers of the answer; Content-Length is added when it is written. */
export function problemResponse(
  failure: Failure,
  requestId: string,
): { readonly status: number; readonly headers: ProblemHeaders; readonly body: Buffer } {
  const problem = problemOf(failure, requestId);
  const body = Buffer.from(JSON.stringify(problem));
  const headers: ProblemHeaders = {
    'content-type': PROBLEM_TYPE,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    [REQUEST_ID_HEADER]: requestId,
    [RELEASE_HEADER]: version,
  };
  const retryAfter = retryAfterSeconds(failure);
  if (retryAfter !== undefined) headers['retry-after'] = retryAfter;
  // A 401 response must name the authentication scheme (RFC 9110, 15.5.2).
  if (problem.status === 401) headers['www-authenticate'] = 'Bearer';
  return { status: problem.status, headers, body };
}

/**
 * Whether the connection closes after this failure. The gateway's DNS name may have moved to the new
 * primary region, and a client resolves it again only for a new connection.
 */
export function closesConnection({ code }: Pick<Failure, 'code'>): boolean {
  return code === 'NOT_PRIMARY';
}

/** Answers with the problem. `extraHeaders` may add headers, e.g. `allow`. */
export function writeProblem(
  response: ServerResponse,
  failure: Failure,
  requestId: string,
  extraHeaders: ProblemHeaders = {},
): void {
  const { status, headers, body } = problemResponse(failure, requestId);
  if (closesConnection(failure)) headers['connection'] = 'close';
  response.writeHead(status, { ...headers, ...extraHeaders, 'content-length': body.length });
  response.end(body);
}

/** A failure whose answer has more header fields, such as `allow`. */
export class ProblemException extends FailureException {
  readonly headers: ProblemHeaders;

  constructor(failure: Failure, headers: ProblemHeaders) {
    super(failure);
    this.headers = headers;
  }
}

const RETRY_AFTER_DEFAULT_MS = 1_000;
const withRetryAfter: ReadonlySet<ErrorCode> = new Set([
  'RATE_LIMITED',
  'OVERLOADED',
  'NO_LEADER',
  'NOT_PRIMARY',
  'UNAVAILABLE',
]);

function retryAfterSeconds(failure: Failure): number | undefined {
  if (failure.retryable === false) return undefined;
  if (failure.retryAfterMs === undefined && !withRetryAfter.has(failure.code)) return undefined;
  return Math.max(1, Math.ceil((failure.retryAfterMs ?? RETRY_AFTER_DEFAULT_MS) / 1_000));
}
