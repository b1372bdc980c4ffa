/** The logger of a service's process or thread, as its options describe it. */
import type { Config } from '@kvstore/config';
import { KvLogger } from '@kvstore/lifecycle/logs';

const QUIET_START_MS = 60_000;

export function serviceLogger({ logLevel, quietStart, requestLog }: Config): KvLogger {
  const log = new KvLogger(logLevel);
  const isQuiet = quietStart === 'true' && logLevel === 'info' && requestLog === 'off';
  // The quiet period counts from the start of the process, because a thread may start much later.
  const remainingMs = QUIET_START_MS - process.uptime() * 1_000;
  if (isQuiet && remainingMs > 0) log.quietFor(remainingMs);
  return log;
}
