/** Takes the place of `dispatcher-wire.ts` in a page's bundle. */
import type { Wire } from '../wire.ts';

export function preferDispatcher(byFetch: Wire): Wire {
  return byFetch;
}
