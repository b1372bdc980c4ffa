import type { EventLog } from '@kvstore/lifecycle/logs';
import { asStartError } from '@kvstore/lifecycle';

/**
 * Ends the process with one line that says why. A crashed replica is safe, a wrong one is not: nothing is flushed, nothing more
 * is acknowledged.
 */
export function stopOn(log: EventLog): (error: unknown) => void {
  return (error) => {
    const known = asStartError(error);
    if (known === undefined)
      log.event('fatal', 'the process is stopping because of a fatal error', { err: error });
    else log.event('fatal', known.message, { code: known.code, remedy: known.remedy });
    process.exit(1);
  };
}
