/**
 * The replica: one node's copy of the data of one group. It has no say in what is committed.
 *
 * This class connects the parts to the bus and to each other, and decides what a failure leads to.
 *   - `EntryIntake` applies committed entries in order to the `AppliedState`.
 *   - `ReadServer` serves reads and outcome queries once the entries that they depend on are applied.
 *   - `Beacons` report the state of this storage, in answer to the leader's commit announcements.
 *   - `SnapshotSender` and `Comparison` serve the other storages.
 *   - `Recovery` replaces data that cannot be trusted, and `Readiness` says what is allowed meanwhile.
 *
 * Invariants
 *   1. A read is answered from one state between two entries, at or above the index and revision
 *      that it waits for.
 *   2. A replica whose hash chain differs from the leader's, or whose store is damaged, serves
 *      nothing until it is rebuilt from the others. If there are no others, it stops.
 */
import {
  type BeaconSpace,
  type Bus,
  type BusMessage,
  type BusSubscription,
  claimedKind,
  decodeAnnouncement,
  decodeBeacon,
  FEATURE_LEVEL,
  FrameCodec,
  FrameKind,
  LIVE,
  SenderRole,
  type SpaceLevel,
  StorageOperation,
  type StorageStatus,
  Subjects,
} from '@kvstore/contract';
import { LEVEL_FLOOR, PAUSED_REMOVALS_LEVEL, type StagedTotals } from '@kvstore/state-machine';
import { type ClassOf, isNodeId, isShortage, type LogIndex, type NodeId } from '@kvstore/std';
import { AppliedState } from './applied-state.ts';
import { DivergedError } from './applier.ts';
import { Beacons } from './beacons.ts';
import { Comparison, type ComparisonCounters, PASS_PAUSE_MS } from './comparison.ts';
import { ConsensusPulls } from './consensus-pulls.ts';
import { EntryIntake } from './entry-intake.ts';
import { HomeOutcomes } from './home-outcomes.ts';
import { KnownCluster } from './known-cluster.ts';
import { concernsOneRead } from './read-error.ts';
import { ReadServer } from './read-server.ts';
import { Readers } from './readers.ts';
import { Readiness } from './readiness.ts';
import { Recovery } from './recovery.ts';
import type { ReplicaCounters, ReplicaOptions } from './replica-options.ts';
import type { ReplicaSpace } from './replica-space.ts';
import type { ReplicaStoreStatistics } from './replica-store.ts';
import type { Served } from './served.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { NoMajorityError } from './standing.ts';
import { Waiters } from './waiters.ts';

/** The options that most parts share. */
interface Environment extends Pick<
  ReplicaOptions,
  'node' | 'incarnation' | 'store' | 'clock' | 'timers'
> {
  /** The data lane. */
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly clusterTag: () => number | undefined;
  readonly onNotice: ReplicaOptions['onNotice'];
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
  readonly times: AppliedState['times'];
  readonly frames: FrameCodec;
  readonly #options: ReplicaOptions;
  readonly #subjects: Subjects;
  readonly #cluster: KnownCluster;
  readonly #state: AppliedState;
  readonly #readiness: Readiness;
  readonly #intake: EntryIntake;
  readonly #outcomes: HomeOutcomes;
  /** The reads and outcome queries that wait until an index is applied or a revision is reached. */
  readonly #waiters: Waiters;
  readonly #consensusPulls: ConsensusPulls;
  readonly #readServer: ReadServer;
  /**
   * Tells the leader that this storage has readers, such as watches, so that the leader sends
   * entries promptly.
   */
  readonly #readers: Readers;
  readonly #beacons: Beacons;
  readonly #snapshotSender: SnapshotSender;
  readonly #recovery: Recovery;
  readonly #comparison: Comparison;
  readonly #subscriptions: BusSubscription[] = [];
  #isFlushingForAnnouncement = false;
  #started = false;
  /** A failure that was found before the start. */
  #earlyFailure: unknown;

  constructor(options: ReplicaOptions) {
    const { node, lanes, store, clock, timers, incarnation } = options;
    this.#options = options;
    this.frames = new FrameCodec({
      cluster: options.cluster,
      group: options.group,
      secret: options.secret,
      localTag: options.localTag,
      sender: { role: SenderRole.storage, name: node, incarnation },
    });
    this.#subjects = new Subjects(options.cluster, options.group);
    const environment: Environment = {
      node,
      incarnation,
      store,
      clock,
      timers,
      bus: lanes.data,
      frames: this.frames,
      subjects: this.#subjects,
      clusterTag: () => this.#cluster.tag,
      onNotice: options.onNotice,
    };
    this.#cluster = new KnownCluster({
      ...options,
      frames: this.frames,
      onAdopted: () => this.#beacons.publish(),
    });
    this.#state = new AppliedState(options, this.counters);
    this.times = this.#state.times;
    this.#waiters = new Waiters(clock, timers);
    this.#consensusPulls = new ConsensusPulls({ ...environment, nodes: options.consensusNodes });
    this.#readers = new Readers(clock, (leader) => {
      if (leader !== node) this.#consensusPulls.report(leader, { kind: 'readers' });
    });
    this.#recovery = this.#createRecovery(environment);
    this.#readiness = new Readiness(this.#cluster, this.#state, this.#recovery.fence);
    this.#outcomes = new HomeOutcomes(environment);
    this.#intake = this.#createIntake();
    const served = this.#createServingView();
    this.#readServer = new ReadServer({
      ...environment,
      waiters: this.#waiters,
      served,
      readers: this.#readers,
    });
    this.#beacons = this.#createBeacons(environment);
    store.onDurable = () => {
      options.entryMonitor?.onDurable(store.durable.index);
      this.#beacons.onStateChanged();
    };
    this.#snapshotSender = new SnapshotSender({
      ...environment,
      servesCluster: (clusterTag) => this.#readiness.isServing && clusterTag === this.#cluster.tag,
      onFailure: (error) => this.#onReadError(error),
    });
    this.#comparison = this.#createComparison(environment, served);
  }

  /** The number of pull requests sent to consensus processes. */
  get pullCount(): number {
    return this.#consensusPulls.sentCount;
  }

  get archiveReads(): number {
    return this.#intake.catchUp.archiveReads;
  }

  /** Tells the consensus of this member how short of space the storage's disk is. */
  reportSpace(level: SpaceLevel): void {
    this.#consensusPulls.report(this.#options.node, { kind: 'space', level });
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
    return this.#recovery.fence.reason?.message;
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
        this.#intake.applyUnawaited();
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
    this.#readiness.isStopped = true;
    this.#beacons.stop();
    this.#intake.catchUp.stop();
    this.#comparison.stop();
    this.#recovery.stop();
    this.#snapshotSender.endAllTransfers();
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
    this.#waiters.failAll();
    const { store } = this.#options;
    // Persist the fence again: the first attempt may not have finished, and the fence must survive
    // a restart.
    if (this.#recovery.fence.reason !== undefined) await store.fence(this.#recovery.fence.reason);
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
    return this.#state.status(this.#readiness.isServing);
  }

  /** The stamp of the last applied entry. */
  get logTime(): number {
    return this.#state.machine.logTime;
  }

  /** The number of live leases. */
  get leaseCount(): number {
    return this.#state.machine.leaseCount;
  }

  /**
   * Returns the table of a feature. The caller must not modify or cache the table, because a
   * snapshot replaces it.
   */
  table<Table>(type: ClassOf<Table>): Table {
    return this.#state.machine.table(type);
  }

  /** While false, callers of `table` must not use methods that read from the store. */
  get isReadable(): boolean {
    return this.#readiness.isServing;
  }

  /** Totals for values that are stored in chunks. */
  get stagedTotals(): StagedTotals {
    return this.#state.machine.stagedTotals;
  }

  /**
   * Answers a status request. The status includes the live sessions while the feature level can still rise,
   * because the level may rise only if the gateway of every live session supports the new level.
   */
  statusWithSessions(): StorageStatus {
    this.#intake.applyUnawaited();
    const status = this.status();
    if (!this.#readiness.isServing || this.#state.machine.featureLevel >= FEATURE_LEVEL)
      return status;
    try {
      return { ...status, sessions: this.#state.liveSessions() };
    } catch (error) {
      this.#onReadError(error);
      return status;
    }
  }

  // --- applying ---------------------------------------------------------------------------------

  #createIntake(): EntryIntake {
    return new EntryIntake({
      ...this.#options,
      state: this.#state,
      readiness: this.#readiness,
      pulls: this.#consensusPulls,
      outcomes: this.#outcomes,
      waiters: this.#waiters,
      counters: this.counters,
      onOvertaken: (firstIndex) => this.#recovery.onOvertaken(firstIndex),
      onApplied: () => {
        // Work is left over, such as expired keys that this entry could not remove. A beacon prompts
        // the leader to append another entry.
        if (this.#state.machine.hasBackgroundWork) this.#beacons.onExpiryBehind();
        this.#checkCaughtUp();
      },
      onPostponed: () => this.#beacons.publish(),
      onFailure: (error) => this.handleFailure(error),
    });
  }

  #onLive(message: BusMessage): void {
    if (!this.#readiness.acceptsEntries) return;
    const frame = this.frames.unwrap(message.payload, LIVE);
    if (frame === undefined || !this.#cluster.acceptsFrame(frame.body.clusterTag)) return;
    this.#intake.onLive(
      frame.body,
      frame.sender.name,
      this.#cluster.announcement?.commitIndex ?? 0,
    );
  }

  #onAnnouncement(message: BusMessage): void {
    const received = this.frames.receive(
      message.payload,
      FrameKind.announcement,
      decodeAnnouncement,
    );
    if (received === undefined) return;
    const announcement = received.body;
    const { name: leader } = received.frame.sender;
    if (!this.#cluster.acceptsAnnouncement(announcement, leader)) return;
    this.#intake.applyUnawaited();
    const { applied } = this.#options.store;
    this.#cluster.announcement = announcement;
    this.#intake.catchUp.recordArchiveEpoch(announcement.epoch);
    this.#consensusPulls.updateMembers(announcement.members);
    const hasDiverged =
      announcement.commitIndex === applied.index && announcement.chain !== applied.chain;
    if (hasDiverged && this.#readiness.acceptsEntries) {
      this.handleFailure(
        new DivergedError(`the chain at ${applied.index} is not the leader's: rebuild`),
      );
      return;
    }
    this.#flushTo(announcement.flushTo);
    this.#intake.catchUp.ensureAppliedUpTo(announcement.commitIndex);
    this.#checkCaughtUp();
    this.#beacons.onLeaderAnnouncement(announcement.restMs);
    this.#comparison.onLeaderAnnouncement(leader === this.#options.node);
    if (isNodeId(leader)) this.#readers.recordLeader(leader);
  }

  #onBeacon(message: BusMessage): void {
    const received = this.frames.receive(message.payload, FrameKind.beacon, decodeBeacon);
    const node = received?.frame.sender.name;
    if (received === undefined || node === undefined || !isNodeId(node)) return;
    if (!this.#cluster.acceptsFrame(received.body.clusterTag)) return;
    this.frames.recordFeatureLevel(received.body.featureLevel);
    this.#recovery.recordBeacon(node, received.body);
    // Another storage that is unhealthy is looking for a snapshot source, so answer it with a
    // beacon. This storage also receives its own beacons, and does not answer those.
    const isOther = node !== this.#options.node;
    if (isOther && !received.body.healthy && this.#readiness.isServing)
      this.#beacons.onSnapshotSearch();
  }

  /** Makes entries up to `index` durable: a change of members waits for them. */
  #flushTo(index: LogIndex): void {
    const { applied, durable } = this.#options.store;
    if (!this.#readiness.isServing || this.#isFlushingForAnnouncement) return;
    if (index <= durable.index || applied.index < index) return;
    this.#isFlushingForAnnouncement = true;
    this.#options.store
      .flush()
      .then(() => this.#beacons.publish())
      .catch((error: unknown) => this.handleFailure(error))
      .finally(() => (this.#isFlushingForAnnouncement = false));
  }

  // --- recovering -------------------------------------------------------------------------------

  #createRecovery(environment: Environment): Recovery {
    return new Recovery({
      ...environment,
      admitsSnapshot: async (bytes) => (await this.space?.admitsSnapshot(bytes)) ?? true,
      pulls: this.#consensusPulls,
      latestAnnouncement: () => this.#cluster.announcement,
      oldestAvailableIndex: () => this.#intake.catchUp.oldestAvailableIndex(),
      abortReadsAndTransfers: () => {
        this.#waiters.failAll();
        this.#snapshotSender.endAllTransfers();
      },
      onStoreReplaced: () => {
        this.#intake.reloadState();
        this.#outcomes.forgetKept();
      },
      onBeaconChange: () => this.#beacons.publish(),
      resumePulling: () => {
        this.#intake.applyBuffered();
        this.#intake.catchUp.ensureAppliedUpTo(this.#intake.catchUp.target);
        this.#checkCaughtUp();
      },
      onFailure: (error) => this.handleFailure(error),
      onFatal: (error) => this.#stopWithFatalError(error),
    });
  }

  /**
   * Fences the replica. `holdsUntrustedData` is true if the store still holds the untrusted data, and false if
   * it is empty.
   */
  #fenceOff(why: Error, holdsUntrustedData: boolean): void {
    if (this.#readiness.isStopped) return;
    this.counters.fences += 1;
    this.#recovery.fenceOff(why, holdsUntrustedData);
  }

  /** Called when this replica may have applied all that it knows to be committed. */
  #checkCaughtUp(): void {
    const { announcement } = this.#cluster;
    const isCaughtUp =
      announcement !== undefined && this.#options.store.applied.index >= announcement.commitIndex;
    if (isCaughtUp && this.#readiness.acceptsEntries) this.#recovery.onCaughtUp();
  }

  // --- serving ----------------------------------------------------------------------------------

  #createServingView(): Served {
    return {
      isServing: () => this.#readiness.isServing,
      clusterTag: () => this.#cluster.tag,
      stateMachine: () => this.#state.machine,
      appliedPosition: () => this.#state.position,
      need: (index: LogIndex) => this.#intake.catchUp.ensureAppliedUpTo(index),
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

  #createComparison(environment: Environment, served: Served): Comparison {
    return new Comparison({
      ...environment,
      served,
      waiters: this.#waiters,
      memberCount: () => this.#cluster.announcement?.members.length ?? 0,
      peers: () => this.#comparedPeers,
      passPauseMs: this.#options.comparisonRestMs ?? PASS_PAUSE_MS,
      hasNoMajority: () => this.#recovery.fence.reason instanceof NoMajorityError,
      onUntrustedData: (why) => this.#fenceOff(why, /* holdsUntrustedData */ true),
    });
  }

  /** The other members whose storages sent a beacon recently. */
  get #comparedPeers(): readonly NodeId[] {
    const members = this.#cluster.announcement?.members ?? [];
    return this.#recovery.peers.filter((node) => members.includes(node));
  }

  #createBeacons(environment: Environment): Beacons {
    const { store, lanes } = this.#options;
    return new Beacons({
      ...environment,
      bus: lanes.control,
      readState: () =>
        this.#cluster.tag === undefined
          ? undefined
          : {
              clusterTag: this.#cluster.tag,
              applied: store.applied.index,
              durable: store.durable.index,
              chain: store.applied.chain,
              // Requests use the data lane, which may be down while beacons still go out.
              healthy: this.#readiness.isServing && lanes.data.status === 'connected',
              needs: this.#recovery.neededIndex,
              featureLevel: this.#state.machine.featureLevel,
              space:
                this.#state.machine.featureLevel >= LEVEL_FLOOR ? this.space?.beacon : undefined,
              pausesRemovals:
                this.#state.machine.featureLevel >= PAUSED_REMOVALS_LEVEL &&
                this.space?.pausesRemovals,
              cannotFlush: store.cannotFlush,
            },
      // A store that is damaged or being replaced must not be read.
      nextDue: () => (this.#readiness.acceptsEntries ? this.#state.machine.nextDue : undefined),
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
    if (this.#readiness.isStopped) return;
    this.#readiness.isStopped = true;
    this.#waiters.failAll();
    this.#recovery.stop();
    this.#options.onFatal(error);
  }
}
