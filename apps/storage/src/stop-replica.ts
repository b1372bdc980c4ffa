/** Stops a replica gracefully, even on a full disk. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { Replica } from '@kvstore/replica';
import { isShortage } from '@kvstore/std';

/**
 * Stopping flushes the memtables. A full disk only causes a warning, because the unflushed data is
 * still in the Raft log.
 */
export async function stopReplica(replica: Pick<Replica, 'stop'>, log: EventLog): Promise<void> {
  try {
    await replica.stop();
  } catch (error) {
    if (!isShortage(error)) throw error;
    log.event('warn', 'the newest data stays in the log, from which the next start reads it', {
      cause: error.message,
    });
  }
}
