/** The interface that a leader offers to the archiver of the committed log. See `Sequencer.archive`. */
import type { LogEntry } from '@kvstore/contract';
import type { LogIndex, Term } from '@kvstore/std';

export interface ArchiveState {
  readonly term: Term;
  /**
   * The archive's current epoch, or 0 if none has begun. Each epoch has its own stream, and begins
   * with a committed log entry.
   */
  readonly epoch: number;
  readonly commitIndex: LogIndex;
  /** The first entry that the log still holds. */
  readonly firstIndex: LogIndex;
}

export interface ArchiveSource {
  /** Undefined while this node does not lead, or has committed nothing in its term. */
  readonly state: ArchiveState | undefined;
  /** Committed entries from `from` on; at least one when the log holds one, at most about `maxBytes`. */
  read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[]>;
  /**
   * Returns the index at which roughly the last `bytes` of the log begin, or the first index if the
   * log is shorter.
   */
  startIndexOfLastBytes(bytes: number): LogIndex;
  /**
   * Proposes the entry that begins the next epoch. Does nothing if such an entry is pending or this
   * node does not lead. `state` shows when the epoch takes effect.
   */
  beginEpoch(): void;
  /** Calls back once, at the next commit of this node as leader. A new callback replaces the last one. */
  onNextCommit(callback: () => void): void;
  /**
   * Reports that the stream of the current epoch needs entry `from` next. The log retains that
   * entry, within its size limits.
   */
  retainFrom(from: LogIndex): void;
}
