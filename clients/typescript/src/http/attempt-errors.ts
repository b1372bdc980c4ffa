/** Converts the failure of one HTTP request to a `KvError`. */
import { errorFromProblem, KvError, type KvErrorCode, type Problem } from '../model/errors.ts';
import { tryParseJson } from '../model/value.ts';
import type { Endpoint } from './endpoints.ts';
import type { Answer } from './fetch.ts';
import { withUpgradeHint } from './older-gateway.ts';
import { certificateRefusal, isUnsent } from './system-errors/diagnosis.ts';
import { innermost, type SystemError } from './system-errors/system-error.ts';

const REQUEST_TIMEOUT = 408;
const TOO_MANY_REQUESTS = 429;
const NOT_MODIFIED = 304;
/** What a browser shows of a redirect that it has not followed. */
const OPAQUE_REDIRECT = 0;

/** An error, or a redirect that was not followed. */
export function isFailure({ status }: Answer): boolean {
  return status === OPAQUE_REDIRECT || (status >= 300 && status !== NOT_MODIFIED);
}

/**
 * Throws unless a success is the store's, and not the page of a login proxy or of another server.
 * The body is looked at only without a header of the store, which a proxy may have removed.
 */
export function checkProof({ status, headers, text }: Answer, proof = ''): void {
  const hasHeader = (headers.get('kv-revision') ?? headers.get('kv-release')) !== null;
  if (proof === '' || status >= 300 || hasHeader) return;
  const member = (JSON.parse(text) as Readonly<Record<string, unknown>>)[proof];
  if (proof === 'revision' ? typeof member !== 'number' : member === undefined)
    throw new TypeError(`the answer has no ${proof}`);
}

export function errorFromAnswer(answer: Answer, endpoint: Endpoint, isWrite: boolean): KvError {
  const { status } = answer;
  const seconds = retryAfterSeconds(answer);
  const delay = seconds > 0 ? { retry_after_seconds: seconds } : {};
  const problem = storeProblemOf(answer);
  if (problem !== undefined)
    return errorFromProblem({ ...withUpgradeHint(problem, answer), ...delay });
  // The error is from a proxy. Some proxies send 408 when they stop waiting for the store.
  const message = describeForeignAnswer(answer, endpoint);
  const mayBeForwarded = status >= 500 || status === REQUEST_TIMEOUT;
  if (mayBeForwarded && isWrite) return new KvError('COMMIT_UNKNOWN', message, { problem: delay });
  const retryable = mayBeForwarded || status === TOO_MANY_REQUESTS;
  return new KvError('UNAVAILABLE', message, { retryable, problem: delay });
}

export function hasCode(answer: Answer, code: KvErrorCode | undefined): boolean {
  return code !== undefined && storeProblemOf(answer)?.code === code;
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

export function describeForeignAnswer(answer: Answer, { url }: Endpoint): string {
  const { status, headers, text, redirectedTo } = answer;
  const isRedirect = isFailure(answer) && status < 400;
  const target = isRedirect ? (headers.get('location') ?? 'another address') : redirectedTo;
  // The query of a login page may hold secrets.
  if (target !== undefined)
    return `${url} redirects to ${target.replace(/[?#].*/s, '')}: use the address of the gateway itself, or log in at its proxy`;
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
  const refusal = certificateRefusal(thrown as SystemError, url, reason);
  if (refusal !== undefined) return refusal;
  if (isWrite && !isUnsent(thrown as SystemError))
    return new KvError('COMMIT_UNKNOWN', message, { cause: thrown });
  const code = hasTimedOut ? 'DEADLINE_EXCEEDED' : 'UNAVAILABLE';
  return new KvError(code, message, { retryable: true, cause: thrown });
}
