/** Offers the committed log to the archiver, while this node leads. */
import { type Entry, type RaftNode, Role, type SoftState } from '@kvstore/raft';
import { type LogIndex, logIndex } from '@kvstore/std';
import type { EntryHeaders } from '../proposals/entry-headers.ts';
import type { Proposer } from '../proposals/proposer.ts';
import type { ArchiveSource, ArchiveState } from './archive-source.ts';
import type { LogCutter } from './log-cutter.ts';
import type { LogServer } from './log-server.ts';
import type { LogStore } from './log-store.ts';

interface LeaderArchiveOptions {
  readonly raft: Pick<RaftNode, 'status' | 'termAt'>;
  readonly log: Pick<LogStore, 'findCutIndex'>;
  readonly server: Pick<LogServer, 'readForArchive'>;
  readonly cutter: Pick<LogCutter, 'recordArchivePosition'>;
  readonly proposer: Pick<Proposer, 'beginEpoch'>;
  readonly headers: Pick<EntryHeaders, 'epoch'>;
  readonly softState: () => SoftState;
  readonly commitIndex: () => LogIndex;
}

export class LeaderArchive implements ArchiveSource {
  readonly #options: LeaderArchiveOptions;
  /** Callback of the archiver while it waits for new entries. */
  #wakeArchiver: (() => void) | undefined;

  constructor(options: LeaderArchiveOptions) {
    this.#options = options;
  }

  get state(): ArchiveState | undefined {
    const { raft, headers } = this.#options;
    const { term, role } = this.#options.softState();
    const commitIndex = this.#options.commitIndex();
    // A leader knows what is committed only once it has committed in its own term.
    if (role !== Role.leader || raft.termAt(commitIndex) !== term) return undefined;
    const firstIndex = logIndex(raft.status().baseIndex + 1);
    return { term, epoch: headers.epoch, commitIndex, firstIndex };
  }

  read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    return this.#options.server.readForArchive(from, maxBytes);
  }

  startIndexOfLastBytes(bytes: number): LogIndex {
    const { raft, log, commitIndex } = this.#options;
    return logIndex((log.findCutIndex(commitIndex(), bytes) ?? raft.status().baseIndex) + 1);
  }

  beginEpoch(): void {
    if (this.state !== undefined) this.#options.proposer.beginEpoch();
  }

  onNextCommit(callback: () => void): void {
    this.#wakeArchiver = callback;
  }

  retainFrom(from: LogIndex): void {
    this.#options.cutter.recordArchivePosition(from);
  }

  /** Called after each commit of this node as leader. */
  onCommitted(): void {
    const wakeArchiver = this.#wakeArchiver;
    this.#wakeArchiver = undefined;
    wakeArchiver?.();
  }
}
