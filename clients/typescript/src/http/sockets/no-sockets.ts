/** Takes the place of `socket-wire.ts` in a page's bundle. */
import type { Wire } from '../wire.ts';

export function preferSockets(byFetch: Wire): Wire {
  return byFetch;
}
