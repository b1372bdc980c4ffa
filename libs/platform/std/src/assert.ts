/**
 * Assertions that stay on in production. A violated invariant is a bug, and a crashed replica is
 * safer than one with wrong state. An `InvariantError` is never caught; the process exits.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Throws `InvariantError` if `condition` is false. On a hot path, use a constant message. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** For the end of an exhaustive `switch`. If a case is missing, the code does not compile. */
export function assertNever(value: never): never {
  throw new InvariantError(`unreachable: ${JSON.stringify(value)}`);
}
