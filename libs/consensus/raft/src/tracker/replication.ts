/**
 * Sends a leader's log to its followers (thesis 3.5, 10.2.1): appends are sent up to the in-flight
 * limits, and a follower that needs compacted entries gets the log's base instead. Entries that are
 * no longer in memory are loaded through the driver.
 *
 * The driver is the code that runs the Raft core and does its IO. Appends are built when it takes a
 * `Ready` (the core's pending effects), not when an entry is proposed. So everything proposed in
 * one turn of the driver travels together, with the newest commit index.
 */
import { logIndex, type LogPosition, type NodeId } from '@kvstore/std';
import { entriesThatFit, type Entry } from '../entry.ts';
import { addressTo, type ReplicaState } from '../replica-state.ts';
import type { Progress } from './progress.ts';
import type { Tracker } from './tracker.ts';

export class Replication {
  readonly #state: ReplicaState;
  readonly #tracker: Tracker;

  constructor(state: ReplicaState, tracker: Tracker) {
    this.#state = state;
    this.#tracker = tracker;
  }

  get hasWork(): boolean {
    const { last } = this.#state.log;
    for (const progress of this.#tracker.followers) {
      if (progress.wantsAppend(last.index)) return true;
    }
    return false;
  }

  replicate(): void {
    for (const progress of this.#tracker.followers) this.#replicateTo(progress);
  }

  /** Receives entries loaded from disk for a follower. Ignored if the follower no longer waits for them. */
  onLoaded(to: NodeId, previous: LogPosition, entries: readonly Entry[]): void {
    const progress = this.#tracker.of(to);
    if (progress === undefined || !progress.finishLoading(logIndex(previous.index + 1))) return;
    // This node may have requested these entries as the leader of an earlier term, and its log may
    // have been overwritten since.
    if (!this.#isInLog(previous) || !entries.every((entry) => this.#isInLog(entry))) return;
    this.#sendAppend(
      progress,
      previous,
      entriesThatFit(entries, this.#state.config.appendBytesMax),
    );
  }

  /** The log was compacted. Entries below its new base will not be loaded any more. */
  onLogCompacted(): void {
    const { index } = this.#state.log.base.position;
    for (const progress of this.#tracker.followers) progress.cancelLoadIfCompacted(index);
  }

  #replicateTo(progress: Progress): void {
    const { log, config, outbox } = this.#state;
    while (progress.wantsAppend(log.last.index)) {
      const next = progress.nextIndex;
      if (next <= log.base.position.index) {
        this.#sendBase(progress);
        return;
      }
      // `progress` has this position only if the last append determined it.
      const previous = progress.positionBeforeNext ?? log.positionAt(logIndex(next - 1));
      // An append may be due even if there are no new entries, or the in-flight limits leave no
      // room. It is then sent empty.
      const wantsEntries = next <= log.last.index && progress.hasRoom;
      // The entry at `next`, or the one before it, is no longer in memory. The driver loads them,
      // and `onLoaded` sends the append.
      if (previous === undefined || (wantsEntries && log.entryAt(next) === undefined)) {
        const from = progress.startLoading();
        outbox.load({ to: progress.node, from, maxBytes: config.appendBytesMax });
        return;
      }
      const entries = wantsEntries ? log.entriesFrom(next, config.appendBytesMax) : [];
      this.#sendAppend(progress, previous, entries);
    }
  }

  #sendAppend(progress: Progress, previous: LogPosition, entries: readonly Entry[]): void {
    const { config, hardState, log, outbox } = this.#state;
    outbox.send({
      kind: 'append-request',
      from: config.id,
      to: progress.node,
      term: hardState.term,
      previousIndex: previous.index,
      previousTerm: previous.term,
      previousChain: previous.chain,
      entries,
      commitIndex: log.commitIndex,
    });
    progress.recordAppendSent(previous, entries);
  }

  #sendBase(progress: Progress): void {
    const { log, outbox } = this.#state;
    const { base } = log;
    outbox.send({ kind: 'base-request', ...addressTo(this.#state, progress.node), base });
    progress.recordBaseSent(base.position.index);
  }

  #isInLog(position: LogPosition | Entry): boolean {
    return this.#state.log.termAt(position.index) === position.term;
  }
}
