/** The archive of committed entries (KV_LOG), read when no consensus process has an entry any more. */
import type { LogEntry } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';

export interface EntryArchive {
  /**
   * Entries of the stream of `epoch` from exactly `from` on, in order, about `maxBytes` of them. Empty when the archive does
   * not have `from` or cannot be reached.
   */
  read(epoch: number, from: LogIndex, maxBytes: number): Promise<readonly LogEntry[]>;
}
