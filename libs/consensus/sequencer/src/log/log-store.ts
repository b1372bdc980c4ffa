/**
 * The durable log of one group, as the sequencer uses it. Implemented by `disk` on append-only
 * segment files and by `testing` in memory; both pass the conformance suite in `testing`.
 *
 * `HardStateStore` is its companion, which holds the term and the vote.
 */
import type { Chain, LogIndex, LogPosition, Term } from '@kvstore/std';
import type { Entry, HardState, LogBase, LogEnd, TermSpan } from '@kvstore/raft';

export interface RecoveredLog {
  /** The base that precedes the first entry. Undefined for a log that was never compacted. */
  readonly base: LogBase | undefined;
  /** The last entry; the base's position for an empty log. */
  readonly last: LogPosition;
  /** The terms of the entries, with one span for each run of entries of the same term. */
  readonly spans: readonly TermSpan[];
  /** The configuration entries, in order. */
  readonly configurations: readonly Entry[];
  /**
   * The torn (partly written) tail that was truncated while opening, if any. The caller must report
   * it to the operator.
   */
  readonly truncatedTail:
    { readonly file: string; readonly offset: number; readonly bytes: number } | undefined;
  /** Describes the damage, if entries that had been durable were truncated. */
  readonly damage: string | undefined;
}

export interface LogStore {
  readonly recovered: RecoveredLog;
  /** Bytes of entries that are certain to fit without asking the file system for space. */
  readonly roomBytes: number;
  /** Bytes of all log files on disk. */
  readonly sizeBytes: number;
  /** The error with which the file system currently refuses more space, if any. The store keeps retrying. */
  readonly spaceError: string | undefined;
  /** Called for each write that had to be durable, with the seconds that the disk took. For metrics; not every store calls it. */
  onSynced?: (seconds: number) => void;
  /**
   * Appends contiguous entries. If the log already has an entry at the first index, that entry and
   * all later ones are removed first. Calls are executed in order, and several may share one fsync.
   *
   * `acknowledged` is stored with the records. It is the highest index that this replica has
   * acknowledged so far or, as leader, has counted towards a majority.
   *
   * Resolves when the entries are durable. Until then their bytes belong to the store. Rejects with
   * `LogError` FSYNC_FAILED, after which the process must stop.
   */
  append(entries: readonly Entry[], acknowledged: LogIndex): Promise<void>;
  /**
   * Reads entries from index `from` on: always the first, and then as many as fit into `maxBytes`
   * of bodies. Sees every append that was called before. Returns an empty list if the log does not
   * hold `from`, or no longer does.
   */
  read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]>;
  /** Chain and term of an entry or of the base, or undefined when the log does not hold it. */
  position(
    index: LogIndex,
  ): Promise<{ readonly term: Entry['term']; readonly chain: Chain } | undefined>;
  /**
   * Returns the highest index up to which the log can be compacted with `cut`. The index is at most
   * `limit`, and compacting there must free disk space but leave at least `keptBytes` of files.
   * Returns undefined if there is none. The result stays valid unless entries at or below it are
   * truncated, and the core never truncates committed entries.
   */
  findCutIndex(limit: LogIndex, keptBytes: number): LogIndex | undefined;
  /**
   * Compacts the log by removing its oldest entries. The index of `base` must come from
   * `findCutIndex`. First makes `base` durable, then deletes the files that hold no entry above
   * `base`. Resolves when both are done. A crash leaves the old base or the new one. No effect when
   * the base is not above the current base. Appends and reads may run concurrently. Rejects as
   * `append` does.
   */
  cut(base: LogBase): Promise<void>;
  /**
   * Replaces the whole log by `base`. Resolves when that is durable. The caller makes sure that no
   * append is in flight or queued. After a crash, the store has either the old log or only the new
   * base.
   */
  install(base: LogBase): Promise<void>;
  /** Waits for pending appends and closes the files. */
  close(): Promise<void>;
}

/**
 * Term and vote. `save` resolves when they are durable. Calls are executed in order.
 *
 * Raft assumes that a replica never loses an entry that it has acknowledged. So this store also
 * remembers when the log has lost entries (`repairTerm`), or may have (`tornTail`).
 */
export interface HardStateStore {
  readonly recovered: HardState;
  /**
   * The term in which the last repair of the log began, or 0 if the log never lost anything. See
   * `RestoredState.repairTerm`.
   */
  readonly repairTerm: Term;
  /**
   * Begins the repair of a log that is damaged, or was replaced by an older copy. The term becomes
   * max(current term, `above`) + 1, and the vote is cleared. `recovered` and `repairTerm` then show
   * the new term. Must be called before the log is truncated, and before `save`. Resolves when
   * durable.
   */
  beginRepair(above?: Term): Promise<void>;
  /**
   * How far the log may have reached before a torn (partly written) tail was truncated. See
   * `RestoredState.tornTail`.
   */
  readonly tornTail: LogEnd | undefined;
  /**
   * Records that a torn tail is about to be truncated. `tornTail` gets the current term and
   * `index`, the highest index that the tail may have held. The term then rises by one and the vote
   * is cleared, which `recovered` shows. Must be called before `save`. Resolves when durable.
   */
  recordTornTail(index: LogIndex): Promise<void>;
  save(state: HardState): Promise<void>;
  close(): Promise<void>;
}

export type LogErrorCode =
  /** A record that may have been acknowledged is unreadable. The replica must not vote with this log. */
  | 'LOG_CORRUPT'
  /** Files of another cluster, group or node, or of a later version of this program. */
  | 'LOG_FOREIGN'
  /** Both copies of term and vote are unreadable. */
  | 'HARD_STATE_CORRUPT'
  /** Entries that this replica has acknowledged are not there: the files were replaced by an older copy. */
  | 'LOG_OUTDATED'
  | 'FSYNC_FAILED'
  | 'LOG_CLOSED';

export class LogError extends Error {
  override readonly name = 'LogError';
  readonly code: LogErrorCode;
  readonly retryable = false;

  constructor(code: LogErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}
