/**
 * Decides whether an unexpected error stops the process or only one request. The linter refuses a
 * promise that is neither awaited nor handled, so each one names its handler:
 *
 *   - Work for one request, watch or connection has a handler that calls `crashIfInvariant`, and
 *     then fails only that request, watch or connection.
 *   - Work that handles its own failures, or that the process cannot do without, ends in `.catch(crash)`.
 */
import { InvariantError } from './assert.ts';

/**
 * Stops the process after this event-loop turn. The error becomes an unhandled rejection, which no
 * caller can catch.
 */
export function crash(cause: unknown): void {
  // oxlint-disable-next-line typescript/no-floating-promises
  Promise.reject(cause);
}

/** A violated invariant stops the process, even if only one request ran into it. */
export function crashIfInvariant(error: unknown): void {
  if (error instanceof InvariantError) crash(error);
}
