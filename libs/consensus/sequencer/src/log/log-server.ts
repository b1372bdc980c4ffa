/**
 * Reads the log for others: storages and backup services that pull, the archiver, and followers
 * whose entries have left the core's memory.
 *
 * Invariant: an error of a read stops the process, unless it is transient.
 */
import type { Pull, PullReply } from '@kvstore/contract';
import type { Entry, RaftNode } from '@kvstore/raft';
import { crash, isShortage, type LogIndex, logIndex, type NodeId } from '@kvstore/std';
import type { SequencerOptions } from '../sequencer-options.ts';
import type { SequencerCounters } from '../sequencer-report.ts';
import { CommittedLog } from './committed-log.ts';

interface LogServerOptions extends Pick<SequencerOptions, 'log' | 'timers' | 'onFatal'> {
  readonly raft: RaftNode;
  readonly pullBytesMax: number;
  readonly counters: Pick<SequencerCounters, 'pullsServed'>;
  readonly isStopped: () => boolean;
  /** Processes the core's pending effects. */
  readonly advance: () => void;
}

const READ_RETRY_MS = 1_000;

export class LogServer {
  readonly committed: CommittedLog;
  readonly #options: LogServerOptions;

  constructor(options: LogServerOptions) {
    this.#options = options;
    this.committed = new CommittedLog(options.log, options.raft);
  }

  async servePull(
    { from, maxBytes }: Pull,
    reply: (reply: Omit<PullReply, 'clusterTag'>) => void,
  ): Promise<void> {
    try {
      const pulled = await this.committed.read(
        from,
        Math.min(maxBytes, this.#options.pullBytesMax),
      );
      this.#options.counters.pullsServed += 1;
      if (!this.#options.isStopped()) reply(pulled);
    } catch (error) {
      this.handleError(error);
    }
  }

  async readForArchive(from: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    try {
      return (await this.committed.read(from, maxBytes)).entries;
    } catch (error) {
      this.handleError(error);
      return [];
    }
  }

  /**
   * Reads entries from disk that the core has asked for, so that it can send them to the follower
   * `to`.
   */
  async loadForFollower(to: NodeId, from: LogIndex, maxBytes: number): Promise<void> {
    const previousIndex = logIndex(from - 1);
    const { log, raft, advance } = this.#options;
    try {
      const entries = await log.read(from, maxBytes);
      const previousPosition = await log.position(previousIndex);
      if (previousPosition === undefined || this.#options.isStopped()) return;
      const { term, chain } = previousPosition;
      raft.provideLoadedEntries(to, { index: previousIndex, term, chain }, entries);
      advance();
    } catch (error) {
      if (this.handleError(error) === 'final') return;
      // The core waits for an answer, so the read is retried until the machine has resources again.
      this.#options.timers.after(
        READ_RETRY_MS,
        () => void this.loadForFollower(to, from, maxBytes).catch(crash),
      );
    }
  }

  /**
   * Errors after a stop are ignored: stopping closes the log under pending reads. A lack of memory
   * or file descriptors is 'transient': the read may be retried. Any other error stops the process.
   */
  handleError(error: unknown): 'transient' | 'final' {
    if (this.#options.isStopped()) return 'final';
    if (isShortage(error)) return 'transient';
    this.#options.onFatal(error);
    return 'final';
  }
}
