/** Decides whether an exception during a read concerns only that read. */
const LANGUAGE_ERRORS: ReadonlySet<unknown> = new Set([
  Error,
  RangeError,
  SyntaxError,
  TypeError,
  URIError,
]);

/** Violated invariants, damaged data and disk faults have classes of their own, and concern the whole replica. */
export function concernsOneRead(error: unknown): boolean {
  return error instanceof Error && LANGUAGE_ERRORS.has(error.constructor);
}
