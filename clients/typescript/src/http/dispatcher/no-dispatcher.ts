/** Takes the place of `dispatcher-wire.ts` and `http2-sessions.ts` in a page's bundle. */
import type { Wire } from '../wire.ts';

export function preferDispatcher(byFetch: Wire): Wire {
  return byFetch;
}

export function monitorSessions(): void {}

export function dropSilentSessions(): void {}
