/** Recognizes the errors with which the store denies a view its entries. */
import { KvError } from '../../model/errors.ts';

/** An error of graphql-ws has the socket's close code, and one of graphql-sse the response. */
interface TransportError {
  readonly code?: unknown;
  readonly response?: { readonly status?: unknown };
}

const CLOSE_CODES: readonly unknown[] = [4401, 4403];
const STATUSES: readonly unknown[] = [401, 403];

export function isRefusal(error: unknown): boolean {
  if (KvError.is(error, 'PERMISSION_DENIED') || KvError.is(error, 'UNAUTHENTICATED')) return true;
  const { code, response } = (error ?? {}) as TransportError;
  return CLOSE_CODES.includes(code) || STATUSES.includes(response?.status);
}
