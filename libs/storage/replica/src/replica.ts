/**
 * The replica: one node's copy of the data of one group.
 *
 * The replica applies committed entries in order. They arrive on the subject _live_ (the leader's
 * broadcast), and lost entries are pulled. The leader announces its commit index periodically, and
 * storages report their state in "beacons". The replica sends write outcomes to the gateways that
 * chose it as their "home". For that, a live entry comes with "routes", which name the gateway and
 * the home of each batch. A pulled entry has no routes, so its outcomes are kept in case the live
 * message still arrives.
 *
 * The replica serves reads and outcome queries once it has applied the entries that they depend on.
 * It also sends snapshots to other storages, and compares its data with theirs (`Comparison`). It
 * has no say in what is committed. While its data cannot be trusted, `Fence` says what it may do,
 * and `Recovery` replaces the data.
 *
 * There are three degrees of readiness, each of which implies the one before:
 *   - `#acceptsEntries`: entries are applied, as they are while a rebuilt store catches up.
 *   - `#isServing`: reads are answered too.
 *   - `#isAvailable`: the data lane is connected too, so beacons report the storage as healthy.
 *
 * Invariants
 *   1. Entries are applied in log order, each once. Entries already applied are dropped; those
 *      after a gap are buffered.
 *   2. A read is answered from one state between two entries, at or above the index and revision
 *      that it waits for.
 *   3. A replica whose hash chain differs from the leader's, or whose store is damaged, serves
 *      nothing until it is rebuilt from the others. If there are no others, it stops. A single
 *      entry that does not continue the chain does not prove a difference, and is pulled again
 *      first.
 *   4. The data belongs to one founded cluster. Before the replica knows which one, it accepts no
 *      entries. If it receives announcements of another cluster that has its node as a member,
 *      while its own cluster is silent, it serves nothing.
 */
import {
  type ApplyTimes,
  type BusMessage,
  type BusSubscription,
  claimedKind,
  CLUSTER_FORGOTTEN_MS,
  decodeBeacon,
  decodeEntryHeader,
  decodeAnnouncement,
  FEATURE_LEVEL,
  FrameCodec,
  FrameKind,
  type BeaconSpace,
  FrameRefusal,
  LIVE,
  type LogEntry,
  type CommitAnnouncement,
  type OutcomeRoute,
  OUTCOMES,
  RecentTimes,
  SenderRole,
  StorageOperation,
  type StorageStatus,
  Subjects,
  type SpaceLevel,
} from '@kvstore/contract';
import {
  LEVEL_FLOOR,
  PAUSED_REMOVALS_LEVEL,
  type StagedTotals,
  StateMachine,
} from '@kvstore/state-machine';
import { type ClassOf, isNodeId, isShortage, type LogIndex, type NodeId, term } from '@kvstore/std';
import { Accusers } from './accusers.ts';
import { type Applied, Applier, DivergedError } from './applier.ts';
import { Beacons } from './beacons.ts';
import { CatchUp } from './catch-up.ts';
import { Comparison, type ComparisonCounters, PASS_PAUSE_MS } from './comparison.ts';
import { ConsensusPulls } from './consensus-pulls.ts';
import { type PendingEntry, EntryBuffer } from './entry-buffer.ts';
import { EntryPace } from './entry-pace.ts';
import type { Fence } from './fence.ts';
import { homeOutcomes } from './home-outcomes.ts';
import { PulledOutcomes } from './pulled-outcomes.ts';
import { concernsOneRead } from './read-error.ts';
import { ReadServer } from './read-server.ts';
import { Readers } from './readers.ts';
import type { ReplicaSpace } from './replica-space.ts';
import { Recovery } from './recovery.ts';
import type { ReplicaOptions } from './replica-options.ts';
import type { ReplicaStoreStatistics } from './replica-store.ts';
import type { Served } from './served.ts';
import { SessionNames } from './session-names.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { NoMajorityError } from './standing.ts';
import { UnawaitedEntries } from './unawaited-entries.ts';
import { type AwaitedPosition, Waiters } from './waiters.ts';

const REPORTED_SESSIONS_MAX = 1_024;
const RECENT_MS = 60_000;
const SLOW_ENTRY_MS = 5_000;

export interface ReplicaCounters {
  entriesApplied: number;
  slowEntries: number;
  batchesApplied: number;
  /** Total work units of the applied entries. */
  work: number;
  /**
   * Commands applied within a minute of their timestamp. This measures the current load and
   * excludes replay.
   */
  recentCommands: number;
  /** Entries that were not applied because they did not continue the chain. */
  entriesRefused: number;
  /** Number of times this replica fenced itself. */
  fences: number;
}

export class Replica {
  /** Set by the owner, which measures the disk. Without it, space counts as unlimited. */
  space: ReplicaSpace | undefined;
  readonly counters: ReplicaCounters = {
    entriesApplied: 0,
    slowEntries: 0,
    batchesApplied: 0,
    work: 0,
    recentCommands: 0,
    entriesRefused: 0,
    fences: 0,
  };
  /** How long the newest entries took, for traces. */
  readonly times = new RecentTimes<ApplyTimes>();
  readonly #options: ReplicaOptions;
  readonly #frames: FrameCodec;
  readonly #subjects: Subjects;
  #stateMachine: StateMachine;
  #applier: Applier;
  /** The reads and outcome queries that wait until an index is applied or a revision is reached. */
  readonly #waiters: Waiters;
  readonly #buffer: EntryBuffer;
  readonly #unawaited: UnawaitedEntries;
  /** Spreads the applying of entries over event-loop turns, so that the thread is not blocked for long. */
  readonly #pace: EntryPace;
  #pulledOutcomes = new PulledOutcomes();
  /** The consensus nodes that have sent an entry that does not continue this replica's chain. */
  readonly #mismatchingNodes = new Accusers();
  readonly #sessionNames = new SessionNames();
  readonly #consensusPulls: ConsensusPulls;
  /** Pulls the committed entries that do not arrive by themselves. */
  readonly #catchUp: CatchUp;
  /** The view of this replica that `ReadServer` and `Comparison` work with. */
  readonly #servingView: Served;
  readonly #readServer: ReadServer;
  /**
   * Tells the leader that this storage has readers, such as watches, so that the leader sends
   * entries promptly.
   */
  readonly #readers: Readers;
  readonly #beacons: Beacons;
  readonly #snapshotSender: SnapshotSender;
  readonly #recovery: Recovery;
  readonly #fence: Fence;
  readonly #comparison: Comparison;
  readonly #subscriptions: BusSubscription[] = [];
  /**
   * The short id of the founded cluster to which the data belongs. Undefined in a new storage,
   * until it accepts its first announcement.
   */
  #clusterTag: number | undefined;
  /** When the last announcement from this replica's cluster was received. */
  #lastAnnouncementAtMs = Number.NEGATIVE_INFINITY;
  #lastAnnouncement: CommitAnnouncement | undefined;
  /**
   * True while another cluster lists this node as a member, and this storage's own cluster is
   * silent (invariant 4).
   */
  #hasForeignData = false;
  /** True while a shortage keeps the state machine from being loaded again. */
  #isStateStale = false;
  #isWaitingForStore = false;
  #isFlushingForAnnouncement = false;
  #started = false;
  /** A failure that was found before the start. */
  #earlyFailure: unknown;
  #stopped = false;

  constructor(options: ReplicaOptions) {
    const { lanes, store, clock, timers, incarnation } = options;
    this.#options = options;
    this.#buffer = new EntryBuffer(options.aheadBytesMax);
    this.#unawaited = new UnawaitedEntries(options.node);
    this.#pace = new EntryPace(options.store, clock, timers, () => this.#applyBuffered());
    this.#clusterTag = options.clusterTag;
    this.#frames = new FrameCodec({
      cluster: options.cluster,
      group: options.group,
      secret: options.secret,
      localTag: options.localTag,
      sender: { role: SenderRole.storage, name: options.node, incarnation },
    });
    this.#subjects = new Subjects(options.cluster, options.group);
    this.#stateMachine = new StateMachine(store, options.features, { progress: options.progress });
    this.#applier = new Applier(store, this.#stateMachine, this.#options.entryMonitor);
    this.#waiters = new Waiters(clock, timers);
    this.#consensusPulls = new ConsensusPulls({
      bus: lanes.data,
      frames: this.#frames,
      subjects: this.#subjects,
      nodes: options.consensusNodes,
      clusterTag: () => this.#clusterTag,
    });
    this.#readers = new Readers(clock, (leader) => {
      if (leader !== options.node) this.#consensusPulls.reportReaders(leader);
    });
    this.#catchUp = this.#createCatchUp();
    this.#servingView = this.#createServingView();
    this.#readServer = new ReadServer({
      frames: this.#frames,
      waiters: this.#waiters,
      served: this.#servingView,
      readers: this.#readers,
      clock,
      timers,
    });
    this.#beacons = this.#createBeacons();
    store.onDurable = () => {
      options.entryMonitor?.onDurable(store.durable.index);
      this.#beacons.onStateChanged();
    };
    this.#snapshotSender = new SnapshotSender({
      store,
      frames: this.#frames,
      incarnation,
      clock,
      timers,
      servesCluster: (clusterTag) => this.#isServing && clusterTag === this.#clusterTag,
      onFailure: (error) => this.#onReadError(error),
    });
    this.#recovery = this.#createRecovery();
    this.#fence = this.#recovery.fence;
    this.#comparison = this.#createComparison();
  }

  get frames(): FrameCodec {
    return this.#frames;
  }

  /** The number of pull requests sent to consensus processes. */
  get pullCount(): number {
    return this.#consensusPulls.sentCount;
  }

  get archiveReads(): number {
    return this.#catchUp.archiveReads;
  }

  /** Tells the consensus of this member how short of space the storage's disk is. */
  reportSpace(level: SpaceLevel): void {
    this.#consensusPulls.reportSpace(this.#options.node, level);
  }

  /** What the other storages may need of their volumes. */
  get spaceOfPeers(): readonly BeaconSpace[] {
    return this.#recovery.spaceOfPeers;
  }

  get storeStatistics(): ReplicaStoreStatistics {
    return this.#options.store.statistics;
  }

  get readsServed(): number {
    return this.#readServer.answeredCount;
  }

  /** Why this replica serves nothing until it is rebuilt; undefined when it is not fenced. */
  get fenceReason(): string | undefined {
    return this.#fence.reason?.message;
  }

  /** Snapshots that others read from this storage. */
  get sentSnapshots(): SnapshotSender['counters'] {
    return this.#snapshotSender.counters;
  }

  /** Snapshots that this storage asked others for. */
  get receivedSnapshots(): Recovery['snapshotStats'] {
    return this.#recovery.snapshotStats;
  }

  /**
   * Results of comparing this storage's data with the other storages. Only the storage on the
   * leader's node updates the counters.
   */
  get comparisonResults(): ComparisonCounters & { readonly peers: number } {
    return { ...this.#comparison.counters, peers: this.#comparedPeers.length };
  }

  start(): void {
    const { lanes, node, store } = this.#options;
    const { data, control } = lanes;
    const serve = (operation: StorageOperation, handler: (message: BusMessage) => void) =>
      data.subscribe(this.#subjects.storage(node, operation), (message) => {
        this.#applyUnawaited();
        handler(message);
      });
    this.#subscriptions.push(
      data.subscribe(this.#subjects.live, (m) => this.#onLive(m)),
      control.subscribe(this.#subjects.announcement, (m) => this.#onAnnouncement(m)),
      control.subscribe(this.#subjects.beacon, (m) => this.#onBeacon(m)),
      serve(StorageOperation.read, (m) => this.#readServer.onRead(m)),
      serve(StorageOperation.outcomes, (m) => this.#readServer.onOutcomesQuery(m)),
      serve(StorageOperation.snapshot, (m) => this.#onStorageRequest(m)),
    );
    this.#beacons.start();
    this.#started = true;
    if (this.#earlyFailure !== undefined) {
      this.handleFailure(this.#earlyFailure);
    } else if (store.damage !== undefined) {
      // Damage was found while opening the store, or an earlier run has fenced the replica.
      const holdsUntrustedData = store.applied.index > 0;
      this.#fenceOff(store.damage, holdsUntrustedData);
    } else {
      this.#beacons.publish();
    }
  }

  /** Stops serving, flushes what was applied and closes the store. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#beacons.stop();
    this.#catchUp.stop();
    this.#comparison.stop();
    this.#recovery.stop();
    this.#snapshotSender.endAllTransfers();
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
    this.#waiters.failAll();
    const { store } = this.#options;
    // Persist the fence again: the first attempt may not have finished, and the fence must survive
    // a restart.
    if (this.#fence.reason !== undefined) await store.fence(this.#fence.reason);
    await store.close();
  }

  /**
   * Called when the store has failed or this replica has diverged from the log. The replica fences
   * itself if its data is damaged or has diverged, and can be rebuilt from others. Otherwise the
   * process stops.
   */
  handleFailure(error: unknown): void {
    const { store } = this.#options;
    if (!this.#started) {
      this.#earlyFailure ??= error;
      return;
    }
    const isDamaged = store.isDamage(error) || error instanceof DivergedError;
    const canBeRebuilt = this.#consensusPulls.nodes.length > 1;
    if (isDamaged && canBeRebuilt) this.#fenceOff(error as Error, /* holdsUntrustedData */ true);
    else this.#stopWithFatalError(error);
  }

  status(): StorageStatus {
    const { store, node } = this.#options;
    const { featureLevel, statistics, retained, workLimit } = this.#stateMachine;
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
      healthy: this.#isServing && flushError === undefined,
      flushError,
    };
  }

  /** The stamp of the last applied entry. */
  get logTime(): number {
    return this.#stateMachine.logTime;
  }

  /** The number of live leases. */
  get leaseCount(): number {
    return this.#stateMachine.leaseCount;
  }

  /**
   * Returns the table of a feature. The caller must not modify or cache the table, because a
   * snapshot replaces it.
   */
  table<Table>(type: ClassOf<Table>): Table {
    return this.#stateMachine.table(type);
  }

  /** While false, callers of `table` must not use methods that read from the store. */
  get isReadable(): boolean {
    return this.#isServing;
  }

  /** Totals for values that are stored in chunks. */
  get stagedTotals(): StagedTotals {
    return this.#stateMachine.stagedTotals;
  }

  /**
   * Answers a status request. The status includes the live sessions while the feature level can still rise,
   * because the level may rise only if the gateway of every live session supports the new level.
   */
  statusWithSessions(): StorageStatus {
    this.#applyUnawaited();
    const status = this.status();
    if (!this.#isServing || this.#stateMachine.featureLevel >= FEATURE_LEVEL) return status;
    try {
      const sessions = this.#stateMachine.liveSessionIds(REPORTED_SESSIONS_MAX);
      return { ...status, sessions: this.#sessionNames.of(sessions) };
    } catch (error) {
      this.#onReadError(error);
      return status;
    }
  }

  // --- applying ---------------------------------------------------------------------------------

  #createCatchUp(): CatchUp {
    return new CatchUp({
      pulls: this.#consensusPulls,
      archive: this.#options.archive,
      clock: this.#options.clock,
      timers: this.#options.timers,
      applied: () => this.#options.store.applied.index,
      isPaused: () => !(this.#acceptsEntries && this.#fence.allowsPulling),
      applyEntries: (entries, node) => this.#applyPulled(entries, node),
      onOvertaken: (firstIndex) => this.#recovery.onOvertaken(firstIndex),
      onFatal: (error) => this.handleFailure(error),
    });
  }

  #onLive(message: BusMessage): void {
    if (!this.#acceptsEntries) return;
    const frame = this.#frames.unwrap(message.payload, LIVE);
    if (frame === undefined) return;
    const live = frame.body;
    if (!this.#isFromOwnCluster(live.clusterTag)) return;
    const isHeld = this.#holdIfUnawaited(live);
    if (!isHeld) this.#applyUnawaited();
    const { applied } = this.#options.store;
    const isGapless = isHeld || live.entry.index <= applied.index + 1;
    if (frame.sender.name === this.#options.node && isGapless) this.#catchUp.recordFed();
    // Applying the held entries may have fenced this replica.
    if (isHeld || !this.#acceptsEntries) return;
    if (live.entry.index <= applied.index) {
      // The entry is applied already, perhaps because it was pulled before this live message
      // arrived. If so, send the outcomes that were kept for lack of routes.
      const keptOutcomes = this.#pulledOutcomes.take(live.entry);
      if (keptOutcomes !== undefined) this.#sendOutcomes(live.routes, keptOutcomes);
      return;
    }
    if (live.entry.index === applied.index + 1 && this.#isReadyFor(live.entry)) {
      this.#apply(live);
      this.#applyBuffered();
    } else {
      // The entry follows a gap, or cannot be applied right now. Buffer it, and ask `#catchUp` to
      // pull any missing entries.
      this.#buffer.add(live);
      this.#applyBuffered();
      this.#catchUp.ensureAppliedUpTo(live.entry.index);
    }
  }

  /** Holds the entry unless something here waits for it. Returns whether it does. */
  #holdIfUnawaited(live: PendingEntry): boolean {
    // `#catchUp` would pull an entry that is announced and not applied.
    const isAnnounced = live.entry.index <= (this.#lastAnnouncement?.commitIndex ?? 0);
    if (isAnnounced || !this.#isServing || !this.#waiters.isEmpty || !this.#buffer.isEmpty)
      return false;
    return this.#unawaited.tryAdd(live, this.#options.store.applied.index);
  }

  #applyUnawaited(): void {
    if (this.#unawaited.isEmpty) return;
    for (const pending of this.#unawaited.takeAll()) this.#buffer.add(pending);
    this.#applyBuffered();
  }

  #onAnnouncement(message: BusMessage): void {
    const received = this.#frames.receive(
      message.payload,
      FrameKind.announcement,
      decodeAnnouncement,
    );
    if (received === undefined) return;
    const announcement = received.body;
    // A new storage ignores announcements until one lists it as a member. Accepting an announcement
    // makes the storage fetch the cluster's data, and the cluster may still refuse to admit this
    // node, for example because it lacks the master key.
    if (this.#clusterTag === undefined && !announcement.members.includes(this.#options.node))
      return;
    const { name: leader } = received.frame.sender;
    if (this.#clusterTag === undefined) this.#adoptCluster(announcement.clusterTag);
    const nowMs = this.#options.clock.monotonicMs();
    if (announcement.clusterTag !== this.#clusterTag)
      return this.#onForeignAnnouncement(announcement, leader, nowMs);
    this.#hasForeignData = false;
    this.#lastAnnouncementAtMs = nowMs;
    this.#applyUnawaited();
    const { applied } = this.#options.store;
    this.#lastAnnouncement = announcement;
    this.#catchUp.recordArchiveEpoch(announcement.epoch);
    this.#consensusPulls.updateMembers(announcement.members);
    const hasDiverged =
      announcement.commitIndex === applied.index && announcement.chain !== applied.chain;
    if (hasDiverged && this.#acceptsEntries) {
      this.handleFailure(
        new DivergedError(`the chain at ${applied.index} is not the leader's: rebuild`),
      );
      return;
    }
    this.#flushTo(announcement.flushTo);
    this.#catchUp.ensureAppliedUpTo(announcement.commitIndex);
    this.#checkCaughtUp();
    this.#beacons.onLeaderAnnouncement(announcement.restMs);
    this.#comparison.onLeaderAnnouncement(leader === this.#options.node);
    if (isNodeId(leader)) this.#readers.recordLeader(leader);
  }

  /**
   * Whether a frame is from this cluster. Other frames are counted as foreign, unless this storage
   * is new and does not know its cluster yet.
   */
  #isFromOwnCluster(clusterTag: number): boolean {
    if (clusterTag === this.#clusterTag) return true;
    if (this.#clusterTag !== undefined) this.#frames.recordRefusal(FrameRefusal.foreign);
    return false;
  }

  #onBeacon(message: BusMessage): void {
    const received = this.#frames.receive(message.payload, FrameKind.beacon, decodeBeacon);
    const node = received?.frame.sender.name;
    if (received === undefined || node === undefined || !isNodeId(node)) return;
    if (!this.#isFromOwnCluster(received.body.clusterTag)) return;
    this.#recovery.recordBeacon(node, received.body);
    // Another storage that is unhealthy is looking for a snapshot source, so answer it with a
    // beacon. This storage also receives its own beacons, and does not answer those.
    const isOther = node !== this.#options.node;
    if (isOther && !received.body.healthy && this.#isServing) this.#beacons.onSnapshotSearch();
  }

  /**
   * Whether the replica accepts entries, and may read its store. Serving reads needs more: see
   * `#isServing`. False in these cases:
   *   - The replica's cluster is unknown, or another cluster claims this node.
   *   - The store holds untrusted data, or is being replaced.
   *   - The state machine is stale.
   *   - The replica has stopped.
   */
  get #acceptsEntries(): boolean {
    const belongsToCluster = !this.#hasForeignData && this.#clusterTag !== undefined;
    return belongsToCluster && !this.#isStateStale && !this.#stopped && this.#fence.allowsAccess;
  }

  /** Makes entries up to `index` durable: a change of members waits for them. */
  #flushTo(index: LogIndex): void {
    const { applied, durable } = this.#options.store;
    if (!this.#isServing || this.#isFlushingForAnnouncement) return;
    if (index <= durable.index || applied.index < index) return;
    this.#isFlushingForAnnouncement = true;
    this.#options.store
      .flush()
      .then(() => this.#beacons.publish())
      .catch((error: unknown) => this.handleFailure(error))
      .finally(() => (this.#isFlushingForAnnouncement = false));
  }

  get #isServing(): boolean {
    return this.#acceptsEntries && this.#fence.allowsServing;
  }

  /**
   * Whether this storage serves and can receive requests. Requests use the data lane, which may be
   * down while beacons still go out on the control lane.
   */
  get #isAvailable(): boolean {
    return this.#isServing && this.#options.lanes.data.status === 'connected';
  }

  /** A new storage adopts the cluster of the first announcement that it accepts. */
  #adoptCluster(clusterTag: number): void {
    this.#clusterTag = clusterTag;
    this.#options.onNotice?.({ kind: 'cluster-learned', clusterTag });
    this.#beacons.publish();
  }

  /**
   * Handles an announcement from another cluster. If that cluster lists this node as a member, its
   * gateways will send reads here, and must not get this data. So the storage stops serving, unless
   * its own cluster has sent an announcement recently.
   */
  #onForeignAnnouncement({ members }: CommitAnnouncement, leader: string, nowMs: number): void {
    this.#frames.recordRefusal(FrameRefusal.foreign);
    if (!members.includes(this.#options.node)) return;
    if (nowMs - this.#lastAnnouncementAtMs < CLUSTER_FORGOTTEN_MS) return;
    if (!this.#hasForeignData) this.#options.onNotice?.({ kind: 'foreign-data', leader });
    this.#hasForeignData = true;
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
      if (applied !== undefined) this.#pulledOutcomes.keep(entry, applied);
    }
    this.#applyBuffered();
  }

  #isNext({ index }: LogEntry): boolean {
    return this.#acceptsEntries && index === this.#options.store.applied.index + 1;
  }

  /** Whether the next entry may be applied now. */
  #isReadyFor(entry: LogEntry): boolean {
    return !this.#options.store.stalled && this.#pace.prepareToApply(entry, this.#stateMachine);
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
  #applyBuffered(): void {
    const { store } = this.#options;
    while (this.#acceptsEntries && !store.stalled) {
      const next = this.#buffer.takeAfter(store.applied.index);
      if (next === undefined) return;
      if (!this.#pace.prepareToApply(next.entry, this.#stateMachine)) {
        // Put the entry back. `#pace` calls this method again in a later turn.
        this.#buffer.add(next);
        return;
      }
      this.#apply(next);
    }
    // Either the store is stalled, or the replica accepts no entries. In the second case,
    // `Recovery` resumes applying.
    if (this.#acceptsEntries) this.#applyBufferedWhenWritable();
  }

  #applyBufferedWhenWritable(): void {
    if (this.#isWaitingForStore) return;
    const { store } = this.#options;
    this.#isWaitingForStore = true;
    store
      .whenWritable()
      .then(() => {
        this.#isWaitingForStore = false;
        if (this.#isStateStale && !this.#stopped && this.#fence.allowsAccess) this.#reloadState();
        this.#applyBuffered();
      })
      .catch((error: unknown) => this.handleFailure(error));
  }

  /**
   * Applies one entry, and returns the result, which has the outcomes of its batches. Returns
   * undefined if the entry was not applied. For a pulled entry, `node` is the consensus process
   * that sent it.
   */
  #apply({ entry, routes }: PendingEntry, node?: NodeId): Applied | undefined {
    const { featureLevel } = this.#stateMachine;
    const startMs = this.#options.clock.monotonicMs();
    let applied: Applied;
    this.#options.progress?.beginEntry(entry.index);
    try {
      applied = this.#pace.apply(entry, (content) => this.#applier.apply(entry, content));
    } catch (error) {
      if (error instanceof DivergedError) this.#refuseEntry(entry.index, error, node);
      else if (isShortage(error)) this.#postpone({ entry, routes }, error);
      else this.handleFailure(error);
      return undefined;
    } finally {
      this.#options.progress?.endEntry();
    }
    this.#updateCounters(entry, applied, startMs);
    // The entry monitor looks for entries that are so heavy that they crash the process. It blames
    // any exit on a heavy entry that is not durable yet, so flush such an entry at once.
    if (this.#stateMachine.lastEntryWork >= (this.#options.entryMonitor?.threshold ?? Infinity)) {
      this.#options.store.flush().catch((error: unknown) => this.handleFailure(error));
    }
    if (featureLevel < FEATURE_LEVEL) this.#trackUpgrade(featureLevel, routes, applied);
    if (routes.length > 0) this.#sendOutcomes(routes, applied);
    this.#waiters.notifyReached(this.#appliedPosition());
    // Work is left over, such as expired keys that this entry could not remove. A beacon prompts
    // the leader to append another entry.
    if (this.#stateMachine.hasBackgroundWork) this.#beacons.onExpiryBehind();
    this.#checkCaughtUp();
    return applied;
  }

  /** Undoes an entry that could not read a file, and buffers it for another attempt. */
  #postpone(pending: PendingEntry, shortage: Error): void {
    this.#options.store.abortEntry(shortage);
    this.#buffer.add(pending);
    this.#reloadState();
    this.#beacons.publish();
  }

  /** Replaces the state machine, whose caches no longer match the store. */
  #reloadState(): void {
    const { store, features, progress, entryMonitor } = this.#options;
    try {
      this.#stateMachine = new StateMachine(store, features, { progress });
      this.#applier = new Applier(store, this.#stateMachine, entryMonitor);
      this.#isStateStale = false;
    } catch (error) {
      this.#isStateStale = true;
      if (!isShortage(error)) return this.handleFailure(error);
      store.abortEntry(error);
      this.#applyBufferedWhenWritable();
    }
  }

  #updateCounters({ index, body }: LogEntry, { batches }: Applied, startMs: number): void {
    const { clock } = this.#options;
    const applyMs = clock.monotonicMs() - startMs;
    this.times.put({ index, applyMs });
    if (applyMs >= SLOW_ENTRY_MS) {
      this.counters.slowEntries += 1;
      this.#options.onNotice?.({ kind: 'slow-entry', index, applyMs });
    }
    this.counters.entriesApplied += 1;
    this.counters.work += this.#stateMachine.lastEntryWork;
    this.counters.batchesApplied += batches.length;
    if (clock.wallMs() - decodeEntryHeader(body).stamp > RECENT_MS) return;
    for (const { commands } of batches) this.counters.recentCommands += commands.length;
  }

  /**
   * Records which gateway owns each session of the entry, for `statusWithSessions`. Also sends a
   * notice if the entry has raised the feature level above `previousLevel`. No longer called once the
   * state has the level of this build.
   */
  #trackUpgrade(previousLevel: number, routes: readonly OutcomeRoute[], applied: Applied): void {
    this.#sessionNames.recordEntry(routes, applied);
    const { featureLevel: level, revision } = this.#stateMachine;
    if (level === previousLevel) return;
    this.#options.onNotice?.({ kind: 'level-raised', level, isEmpty: revision === 0 });
  }

  /**
   * Refuses an entry that does not continue the chain: either the entry or the local data is wrong.
   * The entry is suspected first, and is pulled again. A wrong live entry reaches every storage, so
   * if each blamed its own data, all would discard their data together.
   */
  #refuseEntry(index: LogIndex, why: DivergedError, node: NodeId | undefined): void {
    this.counters.entriesRefused += 1;
    this.#buffer.clear();
    const { chain } = this.#options.store.applied;
    // The local data is at fault once two consensus nodes have sent a mismatching entry. In a
    // cluster of one node, one is enough. Only entries pulled from consensus count: for a live or
    // archived entry, `node` is undefined.
    const isLocalDataAtFault =
      node !== undefined &&
      this.#mismatchingNodes.recordMismatch(node, chain, this.#consensusPulls.nodes.length);
    if (isLocalDataAtFault) this.handleFailure(why);
    else this.#catchUp.ensureAppliedUpTo(index);
  }

  #appliedPosition(): AwaitedPosition {
    return { index: this.#options.store.applied.index, revision: this.#stateMachine.revision };
  }

  #sendOutcomes(routes: readonly OutcomeRoute[], applied: Applied): void {
    const { node, lanes } = this.#options;
    if (!routes.some(({ home }) => home === node)) return;
    for (const outcomes of homeOutcomes(node, routes, applied)) {
      // A storage has no Raft term, so its frames carry term 0.
      const frame = this.#frames.wrap(OUTCOMES, term(0), outcomes);
      lanes.data.publish(this.#subjects.gatewayOutcomes(outcomes.gateway), frame);
    }
  }

  // --- recovering -------------------------------------------------------------------------------

  #createRecovery(): Recovery {
    const { node, lanes, store, clock, timers, onNotice } = this.#options;
    return new Recovery({
      node,
      admitsSnapshot: async (bytes) => (await this.space?.admitsSnapshot(bytes)) ?? true,
      bus: lanes.data,
      frames: this.#frames,
      subjects: this.#subjects,
      store,
      clock,
      timers,
      pulls: this.#consensusPulls,
      clusterTag: () => this.#clusterTag,
      latestAnnouncement: () => this.#lastAnnouncement,
      oldestAvailableIndex: () => this.#catchUp.oldestAvailableIndex(),
      abortReadsAndTransfers: () => {
        this.#waiters.failAll();
        this.#snapshotSender.endAllTransfers();
      },
      onStoreReplaced: () => {
        this.#reloadState();
        this.#pulledOutcomes = new PulledOutcomes();
      },
      onBeaconChange: () => this.#beacons.publish(),
      resumePulling: () => {
        this.#applyBuffered();
        this.#catchUp.ensureAppliedUpTo(this.#catchUp.target);
        this.#checkCaughtUp();
      },
      onNotice,
      onFailure: (error) => this.handleFailure(error),
      onFatal: (error) => this.#stopWithFatalError(error),
    });
  }

  /**
   * Fences the replica. `holdsUntrustedData` is true if the store still holds the untrusted data, and false if
   * it is empty.
   */
  #fenceOff(why: Error, holdsUntrustedData: boolean): void {
    if (this.#stopped) return;
    this.counters.fences += 1;
    this.#recovery.fenceOff(why, holdsUntrustedData);
  }

  /** Called when this replica may have applied all that it knows to be committed. */
  #checkCaughtUp(): void {
    const { applied } = this.#options.store;
    const isCaughtUp =
      this.#lastAnnouncement !== undefined && applied.index >= this.#lastAnnouncement.commitIndex;
    if (isCaughtUp && this.#acceptsEntries) this.#recovery.onCaughtUp();
  }

  // --- serving ----------------------------------------------------------------------------------

  #createServingView(): Served {
    return {
      isServing: () => this.#isServing,
      clusterTag: () => this.#clusterTag,
      stateMachine: () => this.#stateMachine,
      appliedPosition: () => this.#appliedPosition(),
      need: (index: LogIndex) => this.#catchUp.ensureAppliedUpTo(index),
      // Returns true if the error fails only one read, and the replica can go on serving.
      tryConfineError: (error: unknown) => {
        const { store, onNotice } = this.#options;
        if (!concernsOneRead(error) || store.isDamage(error)) return false;
        onNotice?.({ kind: 'read-failed', error });
        return true;
      },
      onFailure: (error: unknown) => this.#onReadError(error),
    };
  }

  /**
   * Comparison requests share the snapshot subject, because the NATS permissions of every release
   * allow that subject.
   */
  #onStorageRequest(message: BusMessage): void {
    const isComparison = claimedKind(message.payload) === FrameKind.compareRequest;
    if (isComparison) this.#comparison.onRequest(message);
    else this.#snapshotSender.onRequest(message);
  }

  #createComparison(): Comparison {
    const { store, lanes, clock, timers, onNotice, comparisonRestMs } = this.#options;
    return new Comparison({
      store,
      bus: lanes.data,
      frames: this.#frames,
      subjects: this.#subjects,
      served: this.#servingView,
      waiters: this.#waiters,
      clock,
      timers,
      clusterTag: () => this.#clusterTag,
      memberCount: () => this.#lastAnnouncement?.members.length ?? 0,
      peers: () => this.#comparedPeers,
      passPauseMs: comparisonRestMs ?? PASS_PAUSE_MS,
      hasNoMajority: () => this.#fence.reason instanceof NoMajorityError,
      onUntrustedData: (why) => this.#fenceOff(why, /* holdsUntrustedData */ true),
      onNotice,
    });
  }

  /** The other members whose storages sent a beacon recently. */
  get #comparedPeers(): readonly NodeId[] {
    const members = this.#lastAnnouncement?.members ?? [];
    return this.#recovery.peers.filter((node) => members.includes(node));
  }

  #createBeacons(): Beacons {
    const { store, lanes, clock, timers } = this.#options;
    return new Beacons({
      bus: lanes.control,
      frames: this.#frames,
      subjects: this.#subjects,
      clock,
      timers,
      readState: () =>
        this.#clusterTag === undefined
          ? undefined
          : {
              clusterTag: this.#clusterTag,
              applied: store.applied.index,
              durable: store.durable.index,
              chain: store.applied.chain,
              healthy: this.#isAvailable,
              needs: this.#recovery.neededIndex,
              space:
                this.#stateMachine.featureLevel >= LEVEL_FLOOR ? this.space?.beacon : undefined,
              pausesRemovals:
                this.#stateMachine.featureLevel >= PAUSED_REMOVALS_LEVEL &&
                this.space?.pausesRemovals,
              cannotFlush: store.cannotFlush,
            },
      // A store that is damaged or being replaced must not be read.
      nextDue: () => (this.#acceptsEntries ? this.#stateMachine.nextDue : undefined),
      onError: (error) => this.#onReadError(error),
    });
  }

  /**
   * Handles an error from reading the store. A temporary lack of memory or file descriptors is
   * ignored, because the read has changed nothing and can be retried. Any other error counts as a
   * failure of the store. Errors that `tryConfineError` has accepted do not get here.
   */
  #onReadError(error: unknown): void {
    if (!isShortage(error)) this.handleFailure(error);
  }

  #stopWithFatalError(error: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#waiters.failAll();
    this.#recovery.stop();
    this.#options.onFatal(error);
  }
}
