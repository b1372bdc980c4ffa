import type { EventLog } from '@kvstore/lifecycle/logs';
import { asStartError } from '@kvstore/lifecycle';

/**
 * Returns a handler for fatal errors, which logs one line and exits at once. Nothing more is
 * flushed or acknowledged, because a crashed replica is safe, but one that continues with wrong
 * state is not.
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
