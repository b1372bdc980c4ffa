/** Classifies the errors of graphql-ws and graphql-sse: a list of GraphQL errors, a close event, or an `Error`. */

interface GraphqlError {
  readonly extensions?: { readonly code?: string; readonly retryable?: boolean };
}

interface TransportError {
  readonly code?: unknown;
  readonly response?: { readonly status: number };
}

/** A message that is too large, a violation of the protocol, refused credentials, or another store. */
const FINAL_CLOSE_CODES: readonly unknown[] = [
  1009, 4004, 4400, 4401, 4403, 4406, 4409, 4421, 4429,
];
const PASSING_STATUSES = [408, 429];

/** Whether the same subscription may succeed later. */
export function isInterruption(error: unknown): boolean {
  if (Array.isArray(error)) return extensionsOf(error)?.retryable === true;
  const { code, response } = (error ?? {}) as TransportError;
  if (response === undefined) return !FINAL_CLOSE_CODES.includes(code);
  return response.status >= 500 || PASSING_STATUSES.includes(response.status);
}

export function isUnauthenticated(error: unknown): boolean {
  return Array.isArray(error) && extensionsOf(error)?.code === 'UNAUTHENTICATED';
}

function extensionsOf([first]: readonly GraphqlError[]): GraphqlError['extensions'] {
  return first?.extensions;
}
