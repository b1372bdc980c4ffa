/** Converts the failure of one HTTP request to a `KvError`. */
import { errorFromProblem, KvError, type Problem } from '../model/errors.ts';
import { tryParseJson } from '../model/value.ts';
import type { Endpoint } from './endpoints.ts';
import type { Answer } from './fetch.ts';

const REQUEST_TIMEOUT = 408;
const TOO_MANY_REQUESTS = 429;

export function errorFromAnswer(answer: Answer, endpoint: Endpoint, isWrite: boolean): KvError {
  const { status } = answer;
  const seconds = retryAfterSeconds(answer);
  const delay = seconds > 0 ? { retry_after_seconds: seconds } : {};
  const problem = storeProblemOf(answer);
  if (problem !== undefined) return errorFromProblem({ ...problem, ...delay });
  // The error is from a proxy. Some proxies send 408 when they stop waiting for the store.
  const message = describeForeignAnswer(answer, endpoint);
  const mayBeForwarded = status >= 500 || status === REQUEST_TIMEOUT;
  if (mayBeForwarded && isWrite) return new KvError('COMMIT_UNKNOWN', message, { problem: delay });
  const retryable = mayBeForwarded || status === TOO_MANY_REQUESTS;
  return new KvError('UNAVAILABLE', message, { retryable, problem: delay });
}

/** A proxy may send problem documents too, but without an error code in the store's form. */
function storeProblemOf({ headers, text }: Answer): Problem | undefined {
  if (!headers.get('content-type')?.startsWith('application/problem+json')) return undefined;
  const problem = tryParseJson(text) as Problem | null | undefined;
  return typeof problem?.code === 'string' && /^[A-Z_]+$/.test(problem.code) ? problem : undefined;
}

/** `Retry-After` holds seconds or a date. Returns NaN if it is missing or malformed. */
function retryAfterSeconds({ headers }: Answer): number {
  const text = headers.get('retry-after') ?? '';
  return /^[\d.]+$/.test(text) ? Number(text) : (Date.parse(text) - Date.now()) / 1_000;
}

export function describeForeignAnswer({ status, text }: Answer, { url }: Endpoint): string {
  const shown = text.trim().slice(0, 100);
  return `${url} answered ${status}, which did not come from the store: ${JSON.stringify(shown)}`;
}

export function networkError(
  thrown: unknown,
  { url }: Endpoint,
  isWrite: boolean,
  hasTimedOut: boolean,
): KvError {
  const cause = innermost(thrown as SystemError);
  const reason = hasTimedOut
    ? 'within the timeout of the call'
    : `(${cause.code ?? cause.message})`;
  const message = `no answer from ${url} ${reason}`;
  // A refused connection means that nothing was sent.
  const isConnectionRefused = cause.code === 'ECONNREFUSED';
  if (isWrite && !isConnectionRefused)
    return new KvError('COMMIT_UNKNOWN', message, { cause: thrown });
  const code = hasTimedOut ? 'DEADLINE_EXCEEDED' : 'UNAVAILABLE';
  return new KvError(code, message, { retryable: true, cause: thrown });
}

interface SystemError {
  readonly message: string;
  readonly code?: string;
  readonly cause?: SystemError;
  /** One error for each address of a host name. */
  readonly errors?: readonly SystemError[];
}

/**
 * Unwraps the root cause of a `fetch` error. Avoids `instanceof`, because the error may come from
 * another realm.
 */
function innermost(error: SystemError): SystemError {
  const inner = error.cause ?? error.errors?.[0];
  return inner === undefined ? error : innermost(inner);
}
