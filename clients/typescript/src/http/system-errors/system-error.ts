/** The error of a request that got no answer. */
export interface SystemError {
  /** Set by the dispatcher's wire, which knows it. For `fetch` it has to be inferred. */
  readonly isUnsent?: boolean;
  readonly syscall?: string;
  readonly message: string;
  readonly code?: string;
  readonly cause?: unknown;
  /** One error for each address of a host name. */
  readonly errors?: readonly SystemError[];
}

/**
 * Unwraps the root cause of a `fetch` error. Avoids `instanceof`, because the error may come from
 * another realm.
 */
export function innermost(error: SystemError): SystemError {
  const inner = (error.cause as SystemError | undefined) ?? error.errors?.[0];
  return inner === undefined ? error : innermost(inner);
}
