/** Classifies the errors of graphql-ws and graphql-sse: a list of GraphQL errors, a close event, or an `Error`. */

interface GraphqlError {
  readonly extensions?: { readonly code?: string; readonly retryable?: boolean };
}

interface TransportError {
  readonly code?: unknown;
  readonly reason?: string;
  readonly response?: { readonly status: number };
}

/**
 * WebSocket close codes after which a retry is pointless: a message was too large, the protocol was
 * violated, the credentials were refused, or the gateway serves a different store.
 */
const FINAL_CLOSE_CODES: readonly unknown[] = [
  1009, 4004, 4400, 4401, 4403, 4406, 4409, 4421, 4429,
];
const TRANSIENT_STATUSES = [408, 429];

/** Whether the same subscription may succeed later. */
export function isInterruption(error: unknown): boolean {
  if (Array.isArray(error)) return extensionsOf(error)?.retryable === true;
  const { code, response } = (error ?? {}) as TransportError;
  if (response === undefined) return !FINAL_CLOSE_CODES.includes(code);
  return response.status >= 500 || TRANSIENT_STATUSES.includes(response.status);
}

export function isUnauthenticated(error: unknown): boolean {
  return Array.isArray(error) && extensionsOf(error)?.code === 'UNAUTHENTICATED';
}

/** A close event becomes an `Error`, because urql and most logs show only a message. */
export function withMessage(error: unknown): unknown {
  const { code, reason } = (error ?? {}) as TransportError;
  if (error instanceof Error || typeof code !== 'number') return error;
  return Object.assign(new Error(`the socket was closed with ${code} ${reason}`), { code, reason });
}

function extensionsOf([first]: readonly GraphqlError[]): GraphqlError['extensions'] {
  return first?.extensions;
}
