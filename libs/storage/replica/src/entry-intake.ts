/**
 * Brings committed entries into log order, and decides when each is applied. Entries arrive on the
 * subject _live_ (the leader's broadcast), and `CatchUp` pulls those that are lost.
 *
 * Invariants
 *   1. Entries are applied in log order, each once. Entries already applied are dropped; those
 *      after a gap are buffered.
 *   2. A single entry that does not continue the chain does not prove that the local data is wrong,
 *      and is pulled again first.
 */
import { FEATURE_LEVEL, type LogEntry } from '@kvstore/contract';
import { isShortage, type LogIndex, type NodeId } from '@kvstore/std';
import { Accusers } from './accusers.ts';
import type { AppliedState } from './applied-state.ts';
import { type Applied, DivergedError } from './applier.ts';
import { CatchUp, type CatchUpOptions } from './catch-up.ts';
import type { ConsensusPulls } from './consensus-pulls.ts';
import { EntryBuffer, type PendingEntry } from './entry-buffer.ts';
import { EntryPace } from './entry-pace.ts';
import type { HomeOutcomes } from './home-outcomes.ts';
import type { Readiness } from './readiness.ts';
import type { ReplicaCounters, ReplicaOptions } from './replica-options.ts';
import { UnawaitedEntries } from './unawaited-entries.ts';
import type { Waiters } from './waiters.ts';

interface EntryIntakeOptions extends Pick<
  ReplicaOptions,
  'node' | 'store' | 'archive' | 'aheadBytesMax' | 'entryMonitor' | 'progress' | 'clock' | 'timers'
> {
  readonly state: AppliedState;
  readonly readiness: Readiness;
  readonly pulls: ConsensusPulls;
  readonly outcomes: HomeOutcomes;
  readonly waiters: Waiters;
  readonly counters: Pick<ReplicaCounters, 'entriesRefused'>;
  readonly onOvertaken: CatchUpOptions['onOvertaken'];
  readonly onApplied: () => void;
  /** Called when a shortage has undone an entry. */
  readonly onPostponed: () => void;
  readonly onFailure: (error: unknown) => void;
}

export class EntryIntake {
  readonly catchUp: CatchUp;
  readonly #options: EntryIntakeOptions;
  readonly #state: AppliedState;
  readonly #readiness: Readiness;
  readonly #buffer: EntryBuffer;
  readonly #unawaited: UnawaitedEntries;
  /** Spreads the applying of entries over event-loop turns, so that the thread is not blocked for long. */
  readonly #pace: EntryPace;
  /** The consensus nodes that have sent an entry that does not continue this replica's chain. */
  readonly #mismatchingNodes = new Accusers();
  #isWaitingForStore = false;

  constructor(options: EntryIntakeOptions) {
    const { store, readiness, clock, timers } = options;
    this.#options = options;
    this.#state = options.state;
    this.#readiness = readiness;
    this.#buffer = new EntryBuffer(options.aheadBytesMax);
    this.#unawaited = new UnawaitedEntries(options.node);
    this.#pace = new EntryPace(store, clock, timers, () => this.applyBuffered());
    this.catchUp = new CatchUp({
      ...options,
      archive: options.archive,
      applied: () => store.applied.index,
      isPaused: () => !readiness.allowsPulling,
      applyEntries: (entries, node) => this.#applyPulled(entries, node),
      onFatal: options.onFailure,
    });
  }

  /** `sender` is a consensus node, and `announcedIndex` the latest announced commit index. */
  onLive(live: PendingEntry, sender: string, announcedIndex: number): void {
    // `catchUp` would pull an entry that is announced and not applied.
    const isHeld = live.entry.index > announcedIndex && this.#holdIfUnawaited(live);
    if (!isHeld) this.applyUnawaited();
    const { applied } = this.#options.store;
    const isGapless = isHeld || live.entry.index <= applied.index + 1;
    if (sender === this.#options.node && isGapless) this.catchUp.recordFed();
    // Applying the held entries may have fenced this replica.
    if (isHeld || !this.#readiness.acceptsEntries) return;
    if (live.entry.index <= applied.index) {
      // The entry is applied already, perhaps because it was pulled before this live message
      // arrived. If so, send the outcomes that were kept for lack of routes.
      this.#options.outcomes.sendKept(live.entry, live.routes);
      return;
    }
    if (live.entry.index === applied.index + 1 && this.#isReadyFor(live.entry)) {
      this.#apply(live);
      this.applyBuffered();
    } else {
      // The entry follows a gap, or cannot be applied right now. Buffer it, and ask `catchUp` to
      // pull any missing entries.
      this.#buffer.add(live);
      this.applyBuffered();
      this.catchUp.ensureAppliedUpTo(live.entry.index);
    }
  }

  /** Holds the entry unless something here waits for it. Returns whether it does. */
  #holdIfUnawaited(live: PendingEntry): boolean {
    if (!this.#readiness.isServing || !this.#options.waiters.isEmpty || !this.#buffer.isEmpty)
      return false;
    return this.#unawaited.tryAdd(live, this.#options.store.applied.index);
  }

  /** Applies the entries that were held because nobody waited for them. */
  applyUnawaited(): void {
    if (this.#unawaited.isEmpty) return;
    for (const pending of this.#unawaited.takeAll()) this.#buffer.add(pending);
    this.applyBuffered();
  }

  /**
   * Applies entries pulled from the consensus process of `node`, or from the archive if `node` is
   * undefined.
   */
  async #applyPulled(entries: readonly LogEntry[], node: NodeId | undefined): Promise<void> {
    for (const entry of entries) {
      while (this.#isNext(entry) && !this.#isReadyFor(entry)) await this.#pause();
      // Check again: buffered entries may have been applied during the wait.
      if (!this.#isNext(entry)) continue;
      const applied = this.#apply({ entry, routes: [] }, node);
      if (applied !== undefined) this.#options.outcomes.keep(entry, applied);
    }
    this.applyBuffered();
  }

  #isNext({ index }: LogEntry): boolean {
    return this.#readiness.acceptsEntries && index === this.#options.store.applied.index + 1;
  }

  /** Whether the next entry may be applied now. */
  #isReadyFor(entry: LogEntry): boolean {
    return !this.#options.store.stalled && this.#pace.prepareToApply(entry, this.#state.machine);
  }

  /**
   * Waits until a stalled store accepts writes again. If the store is not stalled, yields to the
   * event loop instead.
   */
  async #pause(): Promise<void> {
    const { store, timers } = this.#options;
    if (store.stalled) await store.whenWritable();
    else await new Promise<void>((resolve) => timers.endOfTurn(resolve));
  }

  /**
   * Applies buffered entries once the gap before them is closed, as long as the store accepts
   * writes and this event-loop turn has time left.
   */
  applyBuffered(): void {
    const { store } = this.#options;
    while (this.#readiness.acceptsEntries && !store.stalled) {
      const next = this.#buffer.takeAfter(store.applied.index);
      if (next === undefined) return;
      if (!this.#pace.prepareToApply(next.entry, this.#state.machine)) {
        // Put the entry back. `#pace` calls this method again in a later turn.
        this.#buffer.add(next);
        return;
      }
      this.#apply(next);
    }
    // Either the store is stalled, or the replica accepts no entries. In the second case,
    // `Recovery` resumes applying.
    if (this.#readiness.acceptsEntries) this.#applyBufferedWhenWritable();
  }

  #applyBufferedWhenWritable(): void {
    if (this.#isWaitingForStore) return;
    const { store } = this.#options;
    this.#isWaitingForStore = true;
    store
      .whenWritable()
      .then(() => {
        this.#isWaitingForStore = false;
        if (this.#state.isStale && this.#readiness.allowsAccess) this.reloadState();
        this.applyBuffered();
      })
      .catch((error: unknown) => this.#options.onFailure(error));
  }

  /**
   * Applies one entry, and returns the result, which has the outcomes of its batches. Returns
   * undefined if the entry was not applied. For a pulled entry, `node` is the consensus process
   * that sent it.
   */
  #apply({ entry, routes }: PendingEntry, node?: NodeId): Applied | undefined {
    const { featureLevel } = this.#state.machine;
    const startMs = this.#options.clock.monotonicMs();
    let applied: Applied;
    this.#options.progress?.beginEntry(entry.index);
    try {
      applied = this.#pace.apply(entry, (content) => this.#state.apply(entry, content));
    } catch (error) {
      if (error instanceof DivergedError) this.#refuseEntry(entry.index, error, node);
      else if (isShortage(error)) this.#postpone({ entry, routes }, error);
      else this.#options.onFailure(error);
      return undefined;
    } finally {
      this.#options.progress?.endEntry();
    }
    this.#state.countEntry(entry, applied, startMs);
    // The entry monitor looks for entries that are so heavy that they crash the process. It blames
    // any exit on a heavy entry that is not durable yet, so flush such an entry at once.
    if (this.#state.machine.lastEntryWork >= (this.#options.entryMonitor?.threshold ?? Infinity)) {
      this.#options.store.flush().catch((error: unknown) => this.#options.onFailure(error));
    }
    if (featureLevel < FEATURE_LEVEL) this.#state.trackUpgrade(featureLevel, routes, applied);
    if (routes.length > 0) this.#options.outcomes.send(routes, applied);
    this.#options.waiters.notifyReached(this.#state.position);
    this.#options.onApplied();
    return applied;
  }

  /** Undoes an entry that could not read a file, and buffers it for another attempt. */
  #postpone(pending: PendingEntry, shortage: Error): void {
    this.#options.store.abortEntry(shortage);
    this.#buffer.add(pending);
    this.reloadState();
    this.#options.onPostponed();
  }

  /** Replaces the state machine, whose caches no longer match the store. */
  reloadState(): void {
    try {
      this.#state.reload();
    } catch (error) {
      if (!isShortage(error)) return this.#options.onFailure(error);
      this.#options.store.abortEntry(error);
      this.#applyBufferedWhenWritable();
    }
  }

  /**
   * Refuses an entry that does not continue the chain: either the entry or the local data is wrong.
   * The entry is suspected first, and is pulled again. A wrong live entry reaches every storage, so
   * if each blamed its own data, all would discard their data together.
   */
  #refuseEntry(index: LogIndex, why: DivergedError, node: NodeId | undefined): void {
    this.#options.counters.entriesRefused += 1;
    this.#buffer.clear();
    const { chain } = this.#options.store.applied;
    // The local data is at fault once two consensus nodes have sent a mismatching entry. In a
    // cluster of one node, one is enough. Only entries pulled from consensus count: for a live or
    // archived entry, `node` is undefined.
    const isLocalDataAtFault =
      node !== undefined &&
      this.#mismatchingNodes.recordMismatch(node, chain, this.#options.pulls.nodes.length);
    if (isLocalDataAtFault) this.#options.onFailure(why);
    else this.catchUp.ensureAppliedUpTo(index);
  }
}
