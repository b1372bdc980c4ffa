/**
 * JavaScript's built-in error classes. If a read throws one of these, and not a subclass, only that
 * read fails.
 */
const LANGUAGE_ERRORS: ReadonlySet<unknown> = new Set([
  Error,
  RangeError,
  SyntaxError,
  TypeError,
  URIError,
]);

/**
 * Whether `error` fails only the read that threw it. Violated invariants, damaged data and disk
 * faults have their own error classes, and concern the whole replica.
 */
export function concernsOneRead(error: unknown): boolean {
  return error instanceof Error && LANGUAGE_ERRORS.has(error.constructor);
}
