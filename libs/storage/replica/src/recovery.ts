/**
 * Rebuilds the data of a replica, in two cases.
 *
 * An overtaken replica needs entries that the log no longer has. The replica asks the other
 * storages for a snapshot.
 *
 * A fenced replica has data that cannot be trusted. Its `Fence` goes through these stages:
 *   1. `found`: the damage is known, and not handled yet.
 *   2. `asking`: the fence is persisted first, so that the data is not trusted again after a crash.
 *      Then the other storages are asked for a snapshot, which replaces the data.
 *   3. If there is no snapshot, and the log is available from its first entry, the store is emptied
 *      and the log is pulled instead. A store without data has nothing to lose, and starts pulling
 *      even if the log is incomplete.
 *
 * The old data stays in the store until a snapshot or the log can replace it: it is mostly
 * readable, and may be the only copy of some entries. `fence.hasUntrustedData` is true meanwhile.
 *
 * If no majority of the storages agrees on the data (`NoMajorityError`), the fence is persisted,
 * but nothing is rebuilt.
 */
import type {
  Beacon,
  Bus,
  FrameCodec,
  CommitAnnouncement,
  Subjects,
  BeaconSpace,
} from '@kvstore/contract';
import { type Clock, logIndex, type LogIndex, type NodeId, type Timers } from '@kvstore/std';
import type { ConsensusPulls } from './consensus-pulls.ts';
import { Fence } from './fence.ts';
import { Rebuild } from './rebuild.ts';
import type { ReplicaNotice } from './replica-options.ts';
import type { ReplicaStore } from './replica-store.ts';
import { NoMajorityError } from './standing.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { StoragePeers } from './storage-peers.ts';

export interface RecoveryOptions {
  readonly node: NodeId;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly pulls: ConsensusPulls;
  readonly store: ReplicaStore;
  readonly admitsSnapshot: (bytes: number) => Promise<boolean>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly clusterTag: () => number | undefined;
  /** Returns the leader's latest announcement. */
  readonly latestAnnouncement: () => CommitAnnouncement | undefined;
  /**
   * Returns the index of the oldest log entry that a consensus process or the archive still has.
   * Undefined if none of them answers.
   */
  readonly oldestAvailableIndex: () => Promise<LogIndex | undefined>;
  /**
   * Ends waiting reads and the transfer of snapshots from this storage: their requesters have to
   * ask another storage.
   */
  readonly abortReadsAndTransfers: () => void;
  /** Called when the store was replaced, or was reset to its durable state after a failed replacement. */
  readonly onStoreReplaced: () => void;
  /** Called when the content of the beacon (this storage's status message) has changed. */
  readonly onBeaconChange: () => void;
  /** Called when missing entries may be pulled and applied again. */
  readonly resumePulling: () => void;
  readonly onNotice: ((notice: ReplicaNotice) => void) | undefined;
  /** Called with a failure that may require a fence. */
  readonly onFailure: (error: unknown) => void;
  /** Called with a failure after which the process must stop. */
  readonly onFatal: (error: unknown) => void;
}

/**
 * A rebuild that starts within 10 s of the previous one first pauses for 10 s, so that a failing
 * disk does not cause rebuilds in a tight loop.
 */
const REBUILD_PAUSE_MS = 10_000;
/** How many times a fenced storage tries to get a snapshot before it pulls the log. */
const SNAPSHOT_TRIES_BEFORE_LOG = 2;

export class Recovery {
  /** The state of the fence in memory. `store.fence` and `store.unfence` record the fence on disk. */
  readonly fence = new Fence();
  readonly #options: RecoveryOptions;
  readonly #peers: StoragePeers;
  readonly #receiver: SnapshotReceiver;
  /** Runs the attempts to get a snapshot from one of `#peers`. `#receiver` carries out the transfer. */
  readonly #snapshotAttempts: Rebuild;
  /** The master keys that were reported as missing since the last installed snapshot. */
  readonly #missingKeys = new Set<string>();
  #neededIndex: LogIndex | undefined;
  /** Whether files of an unfinished transfer may be left over, possibly from an earlier process. */
  #mayHaveLeftovers = true;
  #isHandlingFence = false;
  #lastRebuildAtMs: number | undefined;
  #stopped = false;

  constructor(options: RecoveryOptions) {
    this.#options = options;
    this.#peers = new StoragePeers(options.node);
    const { store } = options;
    // Untrusted data counts as if no entry had been applied.
    const applied = (): LogIndex =>
      this.fence.hasUntrustedData ? logIndex(0) : store.applied.index;
    this.#receiver = new SnapshotReceiver({
      ...options,
      appliedIndex: applied,
      reportNeededIndex: (from) => this.#setNeededIndex(from),
      replaceStore: (install) => this.#replaceStoreData('snapshot', install),
      onMissingKey: (source, { masterKey, message: reason, remedy }) => {
        if (this.#missingKeys.has(masterKey)) return;
        this.#missingKeys.add(masterKey);
        options.onNotice?.({ kind: 'missing-key', source, reason, remedy });
      },
    });
    this.#snapshotAttempts = new Rebuild({
      ...options,
      applied,
      peers: this.#peers,
      receiver: this.#receiver,
      onInstalled: (source) => {
        const { index } = store.applied;
        this.#missingKeys.clear();
        options.onNotice?.({ kind: 'snapshot-installed', source, index });
      },
    });
  }

  /** Statistics of the snapshots that this storage has asked others for. */
  get snapshotStats(): Pick<Rebuild, 'outcomes' | 'waits'> & { readonly bytes: number } {
    const { outcomes, waits } = this.#snapshotAttempts;
    return { outcomes, waits, bytes: this.#receiver.receivedBytes };
  }

  /**
   * The first log entry after the snapshot that is being received, or was just installed. The
   * beacon reports this index, so that the consensus logs retain the entries from there on.
   * Undefined once the replica has caught up.
   */
  get neededIndex(): LogIndex | undefined {
    return this.#neededIndex;
  }

  recordBeacon(node: NodeId, beacon: Beacon): void {
    this.#peers.recordBeacon(node, beacon, this.#options.clock.monotonicMs());
  }

  /** Other storages that have sent a beacon recently. */
  get peers(): readonly NodeId[] {
    return this.#peers.activePeers(this.#options.clock.monotonicMs());
  }

  get spaceOfPeers(): readonly BeaconSpace[] {
    return this.#peers.spaces(this.#options.clock.monotonicMs());
  }

  stop(): void {
    this.#stopped = true;
    this.#snapshotAttempts.stop();
  }

  /**
   * Called when the entry that the replica needs next is compacted away: the log now begins at
   * `firstIndex`. Resolves after one attempt to get a snapshot.
   */
  async onOvertaken(firstIndex: LogIndex): Promise<void> {
    // The snapshot must include all entries before `firstIndex`, so that the log can continue it.
    await this.#snapshotAttempts.attempt(logIndex(firstIndex - 1));
  }

  /** Fences data that is damaged or has diverged from the leader's. */
  fenceOff(why: Error, storeHasData: boolean): void {
    const { onNotice, onFatal, abortReadsAndTransfers, onBeaconChange } = this.#options;
    this.fence.fence(why, storeHasData);
    const canRebuild = !(why instanceof NoMajorityError);
    onNotice?.({ kind: canRebuild ? 'fenced' : 'no-majority', reason: why.message });
    abortReadsAndTransfers();
    onBeaconChange();
    // Cancel any snapshot attempt that began before this fence.
    this.#snapshotAttempts.cancelAttempt();
    if (!canRebuild) {
      // No majority of the storages agrees on the data, so only persist the fence. Storages that
      // have not noticed may still offer snapshots, but those are no more trustworthy.
      this.#options.store.fence(why).catch(onFatal);
      return;
    }
    if (!this.#isHandlingFence) this.#handleFence().catch(onFatal);
  }

  /** Called when the replica has applied all entries that it knows to be committed. */
  onCaughtUp(): void {
    // Ignore the call while the fence forbids pulling entries, or a snapshot attempt is running.
    if (!this.fence.allowsPulling || this.#snapshotAttempts.isRunning) return;
    const isFenceLifted = this.fence.onCaughtUp();
    if (isFenceLifted) this.#onRebuilt();
    this.#neededIndex = undefined;
    if (!this.#mayHaveLeftovers) return;
    this.#mayHaveLeftovers = false;
    const { store, onFailure } = this.#options;
    store.dropIncoming().catch(onFailure);
  }

  /** Rebuilds the data, and starts over if new damage is found during the rebuild. */
  async #handleFence(): Promise<void> {
    const { store, resumePulling } = this.#options;
    this.#isHandlingFence = true;
    try {
      while (this.fence.state.kind === 'found' && !this.#stopped) {
        // The fence moves to `asking`.
        const why = this.fence.startRecovery();
        await store.fence(why);
        await this.#pauseBetweenRebuilds();
        await this.#snapshotAttempts.whenIdle();
        await this.#replaceFencedData(why);
      }
    } finally {
      this.#isHandlingFence = false;
    }
    resumePulling();
  }

  /**
   * Asks for snapshots until the data is replaced. Falls back to pulling the log only after
   * `SNAPSHOT_TRIES_BEFORE_LOG` tries, because a storage that has just started has not yet heard
   * the beacons of possible sources.
   */
  async #replaceFencedData(why: Error): Promise<void> {
    const { store, oldestAvailableIndex, onFailure } = this.#options;
    for (let tries = 0; this.#isAskingForSnapshot; tries++) {
      const logStart = await oldestAvailableIndex();
      // Check again: the replica may have been fenced for new damage meanwhile, or an earlier
      // attempt may have succeeded.
      if (!this.#isAskingForSnapshot) return;
      // Pulling starts from an empty store. That is safe if the log is complete from entry 1, or if
      // there is no data to lose.
      const shouldPullLog =
        tries >= SNAPSHOT_TRIES_BEFORE_LOG && (logStart === 1 || !this.fence.hasUntrustedData);
      if (shouldPullLog) {
        if (this.fence.hasUntrustedData)
          await this.#replaceStoreData('nothing', () => store.setAside(why));
        this.fence.startPulling();
        return;
      }
      await this.#snapshotAttempts.attempt(this.#snapshotIndexMin(logStart)).catch(onFailure);
    }
  }

  get #isAskingForSnapshot(): boolean {
    return this.fence.state.kind === 'asking' && !this.#stopped;
  }

  /**
   * Returns the lowest index at which an acceptable snapshot may end. The local data may be the
   * only copy of the entries before `logStart`, so a snapshot that replaces it must include them all.
   * If `logStart` is unknown, a store with data accepts no snapshot, and an empty store accepts any.
   */
  #snapshotIndexMin(logStart: LogIndex | undefined): LogIndex {
    if (logStart !== undefined) return logIndex(logStart - 1);
    return logIndex(this.fence.hasUntrustedData ? Number.MAX_SAFE_INTEGER : 0);
  }

  async #pauseBetweenRebuilds(): Promise<void> {
    const { clock, timers } = this.#options;
    const previousAtMs = this.#lastRebuildAtMs;
    this.#lastRebuildAtMs = clock.monotonicMs();
    if (previousAtMs === undefined || this.#lastRebuildAtMs - previousAtMs > REBUILD_PAUSE_MS)
      return;
    await new Promise<void>((resolve) => void timers.after(REBUILD_PAUSE_MS, resolve));
  }

  /**
   * Runs `step`, which replaces the store's data. `replacement` is `nothing` if the step only empties the
   * store.
   */
  async #replaceStoreData(
    replacement: 'snapshot' | 'nothing',
    step: () => Promise<void>,
  ): Promise<void> {
    const { abortReadsAndTransfers, onStoreReplaced, onBeaconChange, resumePulling } =
      this.#options;
    this.fence.beginReplacing();
    abortReadsAndTransfers();
    onBeaconChange();
    try {
      await step();
    } finally {
      // Needed after a failure too, because the store is then reset to its durable state.
      onStoreReplaced();
      this.fence.endReplacing();
    }
    const isFenceLifted = this.fence.onReplaced(replacement);
    if (isFenceLifted) this.#onRebuilt();
    onBeaconChange();
    resumePulling();
  }

  #onRebuilt(): void {
    const { store, onBeaconChange, onFailure, onNotice } = this.#options;
    store.unfence().catch(onFailure);
    onNotice?.({ kind: 'rebuilt', index: store.applied.index });
    onBeaconChange();
  }

  #setNeededIndex(from: LogIndex | undefined): void {
    this.#neededIndex = from;
    if (from !== undefined) this.#mayHaveLeftovers = true;
    this.#options.onBeaconChange();
  }
}
