/**
 * The state machine of a replica, and what is reported about it: counters, times and the status.
 * The state machine caches parts of the store, so it is replaced whenever the store's data changes
 * in another way than by an entry.
 */
import {
  type ApplyTimes,
  decodeEntryHeader,
  FEATURE_LEVEL,
  type LiveSession,
  type LogEntry,
  type OutcomeRoute,
  RecentTimes,
  type StorageStatus,
} from '@kvstore/contract';
import { StateMachine } from '@kvstore/state-machine';
import { type Applied, Applier, type EntryContent } from './applier.ts';
import type { ReplicaCounters, ReplicaOptions } from './replica-options.ts';
import { SessionNames } from './session-names.ts';
import type { AwaitedPosition } from './waiters.ts';

const REPORTED_SESSIONS_MAX = 1_024;
const RECENT_MS = 60_000;
const SLOW_ENTRY_MS = 5_000;

export class AppliedState {
  readonly times = new RecentTimes<ApplyTimes>();
  readonly #options: ReplicaOptions;
  readonly #counters: ReplicaCounters;
  readonly #sessionNames = new SessionNames();
  #machine: StateMachine;
  #applier: Applier;
  #isStale = false;

  constructor(options: ReplicaOptions, counters: ReplicaCounters) {
    const { store, features, progress, entryMonitor } = options;
    this.#options = options;
    this.#counters = counters;
    this.#machine = new StateMachine(store, features, { progress });
    this.#applier = new Applier(store, this.#machine, entryMonitor);
  }

  /** `reload` replaces it, so a caller must not keep it. */
  get machine(): StateMachine {
    return this.#machine;
  }

  /** True after a failed `reload`. The state machine must not be used then. */
  get isStale(): boolean {
    return this.#isStale;
  }

  get position(): AwaitedPosition {
    return { index: this.#options.store.applied.index, revision: this.#machine.revision };
  }

  /** Replaces the state machine. Throws if the store cannot be read. */
  reload(): void {
    const { store, features, progress, entryMonitor } = this.#options;
    try {
      this.#machine = new StateMachine(store, features, { progress });
      this.#applier = new Applier(store, this.#machine, entryMonitor);
      this.#isStale = false;
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
  }

  /** Throws like `Applier.apply`. */
  apply(entry: LogEntry, content: EntryContent | undefined): Applied {
    return this.#applier.apply(entry, content);
  }

  /** Counts an entry that was applied from `startMs` until now. */
  countEntry({ index, body }: LogEntry, { batches }: Applied, startMs: number): void {
    const { clock } = this.#options;
    const applyMs = clock.monotonicMs() - startMs;
    this.times.put({ index, applyMs });
    if (applyMs >= SLOW_ENTRY_MS) {
      this.#counters.slowEntries += 1;
      this.#options.onNotice?.({ kind: 'slow-entry', index, applyMs });
    }
    this.#counters.entriesApplied += 1;
    this.#counters.work += this.#machine.lastEntryWork;
    this.#counters.batchesApplied += batches.length;
    if (clock.wallMs() - decodeEntryHeader(body).stamp > RECENT_MS) return;
    for (const { commands } of batches) this.#counters.recentCommands += commands.length;
  }

  /**
   * Records which gateway owns each session of the entry, for `liveSessions`. Also sends a
   * notice if the entry has raised the feature level above `previousLevel`. No longer called once the
   * state has the level of this build.
   */
  trackUpgrade(previousLevel: number, routes: readonly OutcomeRoute[], applied: Applied): void {
    this.#sessionNames.recordEntry(routes, applied);
    const { featureLevel: level, revision } = this.#machine;
    if (level === previousLevel) return;
    this.#options.onNotice?.({ kind: 'level-raised', level, isEmpty: revision === 0 });
  }

  /** Reads the store, and throws if that fails. */
  liveSessions(): readonly LiveSession[] {
    return this.#sessionNames.of(this.#machine.liveSessionIds(REPORTED_SESSIONS_MAX));
  }

  status(isServing: boolean): StorageStatus {
    const { store, node } = this.#options;
    const { featureLevel, statistics, retained, workLimit } = this.#machine;
    const { revision, ...history } = retained;
    const { keys, bytes } = statistics;
    const { segments, segmentBytes, memtableBytes, flushError } = store.statistics;
    return {
      node,
      // The highest feature level that this build supports.
      knows: FEATURE_LEVEL,
      featureLevel,
      appliedIndex: store.applied.index,
      chain: store.applied.chain,
      durableIndex: store.durable.index,
      revision,
      history,
      workLimit,
      keys,
      bytes,
      segments,
      segmentBytes,
      memtableBytes,
      healthy: isServing && flushError === undefined,
      flushError,
    };
  }
}
