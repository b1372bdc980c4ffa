/** An `onFatal` that fails the test. */
export function rethrow(error: unknown): never {
  throw error;
}
