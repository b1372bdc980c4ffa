/** The archive of committed entries (KV_LOG), read when no consensus process has an entry any more. */
import type { LogEntry } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';

export interface EntryArchive {
  /**
   * Returns about `maxBytes` of consecutive entries from the stream for `epoch`, starting exactly
   * at `from`. Returns none if the archive does not have `from` or cannot be reached.
   */
  read(epoch: number, from: LogIndex, maxBytes: number): Promise<readonly LogEntry[]>;
}
