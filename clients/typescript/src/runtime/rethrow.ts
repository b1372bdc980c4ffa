/**
 * A `catch` handler for background work that handles its expected failures itself. An error that
 * gets here is a bug, and becomes an unhandled rejection.
 */
export function rethrow(error: unknown): never {
  throw error;
}
