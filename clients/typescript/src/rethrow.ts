/** The handler of background work that reports its own failures. Any other error is a bug, and becomes an unhandled rejection. */
export function rethrow(error: unknown): never {
  throw error;
}
