import { InvariantError, type LogIndex } from '@kvstore/std';

/**
 * Thrown when a leader relies on entries that this log does not hold, although this replica has
 * acknowledged them: its disk was replaced by an older copy. The replica has to stop, and restarts
 * as one that has lost entries.
 */
export class LostEntriesError extends InvariantError {
  constructor(committed: LogIndex, last: LogIndex) {
    super(`entry ${committed} is committed, and this log, which acknowledged it, ends at ${last}`);
  }
}
