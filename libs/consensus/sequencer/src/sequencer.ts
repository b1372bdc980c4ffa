/**
 * The sequencer drives the Raft core of one group on one node. It proposes the batches of gateways
 * (`proposer.ts`), and executes the core's effects in order. When an entry is committed, the leader
 * broadcasts it to the storages and answers the gateways. A follower with a storage in its process
 * may instead get a commit notice, and then feeds that storage from its own log. Storages pull the
 * entries that they missed. All frames go through `wire.ts`.
 *
 * The sequencer also answers read-index and membership requests, compacts the log, offers the
 * committed log to the archiver, and drives the `Monitors`, which report faults.
 *
 * Terms
 *   - beacon: a storage's report of its state.
 *   - pull: a request for committed entries. Two special forms are reports: a storage's pull from
 *     index 0 says that it serves reads or is short of space, and a backup service's
 *     pull of 0 bytes gives its position.
 *   - lease board: memory shared with this process's gateways, from which `lease` reads take the
 *     commit index.
 *   - cut: to compact the log by removing its oldest entries.
 *   - 'local' and 'remote': the storage of this process, and the storages of other processes.
 *
 * Invariants
 *   1. Nothing is published, answered or served above this replica's commit index. That index is
 *      first written to the lease board of this process, if there is one (`lease-keeper.ts`).
 *   2. An error of the log or the hard state stops the process, unless it is transient.
 */
import {
  type ConsensusStatus,
  type FrameCodec,
  type MemberQuestion,
  type MemberReply,
  type Pull,
  type PullReply,
  SenderRole,
  SpaceLevel,
  type TermReply,
} from '@kvstore/contract';
import { crash, isShortage, LOG_START, type LogIndex, logIndex, type NodeId } from '@kvstore/std';
import {
  type Configuration,
  type DroppedMessages,
  type Entry,
  type LogBase,
  LostEntriesError,
  type Message,
  type RaftNode,
  type Ready,
  Role,
  type SoftState,
} from '@kvstore/raft';
import type { ArchiveSource, ArchiveState } from './log/archive-source.ts';
import type { ClockMonitor } from './clock/clock-monitor.ts';
import { ClusterClock } from './clock/cluster-clock.ts';
import { CommitTimer } from './proposals/commit-timer.ts';
import { CommittedLog } from './log/committed-log.ts';
import { createCore } from './start/create-core.ts';
import { EntryHeaders } from './proposals/entry-headers.ts';
import { FullDisk } from './log/full-disk.ts';
import { decodeBaseNote } from './wire/log-base-codec.ts';
import { LeaseKeeper } from './reads/lease-keeper.ts';
import { EntryBroadcast } from './storages/entry-broadcast.ts';
import { LogCutter, type LogReader } from './log/log-cutter.ts';
import { LogError, type LogStore } from './log/log-store.ts';
import { LogWriter } from './log/log-writer.ts';
import { MemberSpace } from './log/member-space.ts';
import { AnnouncementPace } from './storages/announcement-pace.ts';
import { MemberDisks } from './members/member-disks.ts';
import { MemberRequests } from './members/member-requests.ts';
import { Members } from './members/members.ts';
import { SlowHandover } from './members/slow-handover.ts';
import { Monitors } from './monitors/monitors.ts';
import { Proposer } from './proposals/proposer.ts';
import { type ReadAnswer, ReadRequests } from './reads/read-requests.ts';
import {
  defaultSequencerConfig,
  type SequencerConfig,
  type SequencerOptions,
} from './sequencer-options.ts';
import type { SequencerCounters } from './sequencer-report.ts';
import { StorageFeed } from './storages/storage-feed.ts';
import { Storages } from './storages/storages.ts';
import { REST_MS, Ticker } from './ticker.ts';
import { QuorumFirst } from './wire/quorum-first.ts';
import { Wire, type WireListener } from './wire/wire.ts';

const READ_RETRY_MS = 1_000;
/**
 * A pull from this index asks for no entries, and gets no answer. A storage sends such a pull to
 * report that it is serving reads. To the consensus of its own member, it reports its `SpaceLevel`
 * instead, in `maxBytes`.
 */
const READERS_REPORT_INDEX = 0;

export class Sequencer {
  readonly counters: SequencerCounters = {
    electionsWon: 0,
    entriesCommitted: 0,
    batchesProposed: 0,
    proposalsRefused: 0,
    readIndexRequests: 0,
    pullsServed: 0,
    reconnects: 0,
    resignations: 0,
    logCuts: 0,
    readersOvertaken: 0,
    basesInstalled: 0,
    logRepairs: 0,
    clockJumps: 0,
  };
  /** The committed log, for its archiver. */
  readonly archive: ArchiveSource;
  readonly monitors: Monitors;
  readonly #options: SequencerOptions;
  readonly #config: SequencerConfig;
  readonly #wire: Wire;
  /** Sends Raft messages: at once to the followers that a quorum needs, and in batches to the others. */
  readonly #outgoing: QuorumFirst;
  readonly #raft: RaftNode;
  readonly #members: Members;
  readonly #memberRequests: MemberRequests;
  readonly #logWriter: LogWriter;
  readonly #headers: EntryHeaders;
  readonly #committedLog: CommittedLog;
  readonly #proposer: Proposer;
  readonly #commitTimer: CommitTimer;
  readonly #storages: Storages;
  /**
   * Gets committed entries to the storages of other processes, and may buffer them. A process
   * without a storage has no `EntryBroadcast`, and publishes each committed entry immediately.
   */
  readonly #broadcast: EntryBroadcast | undefined;
  /** On a follower, passes committed entries from the local log to the storage of this process. */
  readonly #storageFeed: StorageFeed;
  readonly #cutter: LogCutter;
  readonly #space: MemberSpace;
  readonly #fullDisk: FullDisk;
  readonly #slowHandover: SlowHandover;
  readonly #disks: MemberDisks;
  readonly #announcementPace = new AnnouncementPace();
  /** Undefined if no gateway in this process uses lease reads. */
  readonly #leaseKeeper: LeaseKeeper | undefined;
  /** Id of the cluster that this member belongs to; known from `start` on. */
  #clusterId: string | undefined;
  readonly #reads: ReadRequests;
  readonly #ticker: Ticker;
  #ticks = 0;
  /** This node's role, its term and its leader, as last reported by the core. */
  #softState: SoftState;
  #commitIndex: LogIndex = logIndex(0);
  /** Announcements ask the storages to flush their memtables up to this index. */
  #storageFlushIndex: LogIndex = logIndex(0);
  /** Callback of the archiver while it waits for new entries. */
  #wakeArchiver: (() => void) | undefined;
  #advancing = false;
  #isUnderRepair: boolean;
  #stopped = false;

  constructor(options: SequencerOptions) {
    this.#options = options;
    this.#config = { ...defaultSequencerConfig, ...options.config };
    this.#wire = new Wire(options, () => this.#softState.term);
    const clusterClock = new ClusterClock(options.clock, () => this.#majorityWallMs());
    this.#headers = new EntryHeaders(clusterClock);
    const { clock, timers, random } = options;
    const { tickMs } = this.#config;
    this.#ticker = new Ticker({ clock, timers, random, tickMs, onTick: () => this.#tick() });
    this.archive = this.#newArchiveSource();
    this.#raft = createCore(options, this.#config, this.#headers, clusterClock);
    this.#reads = new ReadRequests({
      raft: this.#raft,
      clock,
      timers,
      longRoundTripMs: this.#config.longRoundTripMs,
      advance: () => this.#advance(),
    });
    const { leaseBoard } = options;
    this.#leaseKeeper =
      leaseBoard && new LeaseKeeper(leaseBoard, this.#raft, this.#config.electionTicks);
    this.#members = new Members(this.#raft.status().configuration);
    this.#outgoing = new QuorumFirst({
      node: options.node,
      clock,
      timers,
      configuration: () => this.#members.inForce,
      transmit: (message) => this.#wire.send(message, this.#ticker.restMs, this.#fullDisk.state),
    });
    this.#disks = new MemberDisks(this.#raft, this.#members);
    this.#space = new MemberSpace(options);
    this.#fullDisk = new FullDisk(
      { ...options, space: this.#space },
      this.#raft,
      this.#disks,
      this.#config,
    );
    this.#storages = new Storages(this.#members);
    this.#slowHandover = new SlowHandover(options, this.#raft, this.#storages);
    this.monitors = new Monitors(options, {
      raft: this.#raft,
      members: this.#members,
      storages: this.#storages,
      config: this.#config,
      counters: this.counters,
      clusterClock,
      confirmLeadership: (timeoutMs) => this.#confirmLeadership(timeoutMs),
      advance: () => this.#advance(),
    });
    this.#commitTimer = new CommitTimer(clock);
    this.#proposer = this.#newProposer(clusterClock);
    this.#memberRequests = this.#newMemberRequests();
    this.#committedLog = new CommittedLog(options.log, this.#raft);
    this.#broadcast = options.storageLanes && this.#newEntryBroadcast(options.storageLanes.gateway);
    this.#storageFeed = new StorageFeed({
      raft: this.#raft,
      log: this.#committedLog,
      deliver: (entry, routes) => this.#wire.publishLive('local', entry, routes),
      onError: (error) => this.#handleReadError(error),
    });
    this.#cutter = this.#newCutter();
    this.#logWriter = new LogWriter(
      this.#raft,
      { log: options.log, hardStates: options.hardStates },
      { onDurable: () => this.#onDurable(), onFatal: options.onFatal },
    );
    const { role, term, leader, isUnderRepair } = this.#raft.status();
    this.#softState = { role, term, leader };
    this.#isUnderRepair = isUnderRepair;
    this.counters.logRepairs = Number(isUnderRepair);
  }

  /** The result of recovery, the log's size on disk, and any error that keeps it from growing. */
  get space(): Pick<MemberSpace, 'level' | 'sizeBytes'> {
    return this.#space;
  }

  get log(): Pick<LogStore, 'recovered' | 'sizeBytes' | 'spaceError' | 'onSynced'> {
    return this.#options.log;
  }

  /** Latency of the entries that this node proposes. */
  get commits(): Pick<CommitTimer, 'onCommitted' | 'timesOf'> {
    return this.#commitTimer;
  }

  /**
   * Whether the log was damaged and the entries that it may have lost are not recovered yet. See
   * `RestoredState.repairTerm`.
   */
  get isUnderRepair(): boolean {
    return this.#isUnderRepair;
  }

  /** While this node leads: log time, and the wall clocks of the cluster's processes. */
  get clocks():
    Pick<ClockMonitor, 'aheadMs' | 'wrongClocks' | 'exchangeTime' | 'time'> | undefined {
    return this.#softState.role === Role.leader ? this.monitors.clock : undefined;
  }

  /** Whether this node is an idle leader, which sends heartbeats only once a second. */
  get isResting(): boolean {
    return this.#ticker.restMs > 0;
  }

  get frames(): FrameCodec {
    return this.#wire.frames;
  }

  /** Raft messages that the core dropped, by reason. */
  get droppedMessages(): DroppedMessages {
    return this.#raft.status().dropped;
  }

  /**
   * Begins to take part in the cluster that was founded under this id. First reads the log time of
   * the last entry, so that the timestamps of new entries never go back.
   */
  async start(clusterId: string): Promise<void> {
    this.#clusterId = clusterId;
    await this.#restoreLastHeader();
    this.#wire.start(clusterId, this.#newWireListener());
    this.#ticker.start();
  }

  /** Stops taking part, finishes pending writes and closes the stores. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#leaseKeeper?.withdraw();
    this.#ticker.stop();
    this.#reads.stop();
    this.#outgoing.flush();
    this.#broadcast?.flush();
    this.#wire.stop();
    this.#proposer.stop();
    this.#memberRequests.stop();
    await this.#logWriter.whenIdle();
    this.#proposer.abandon();
    await this.#options.log.close();
    await this.#options.hardStates.close();
  }

  status(): ConsensusStatus {
    const status = this.#raft.status();
    const { log, node, probe, clock } = this.#options;
    return {
      node,
      clusterId: this.#clusterId,
      term: status.term,
      role: status.role,
      leader: status.leader,
      commitIndex: status.commitIndex,
      lastIndex: status.lastIndex,
      durableIndex: status.durableIndex,
      logBytes: log.sizeBytes,
      logFirstIndex: logIndex(status.baseIndex + 1),
      spaceError: log.spaceError,
      space: {
        level: this.#space.level,
        admission: status.role === Role.leader ? this.#disks.admissionLevel : undefined,
        isHeldForBackup: this.#cutter.isHeldForBackup(this.#commitIndex, clock.monotonicMs()),
      },
      diskFault: probe?.fault,
      slowEntry: this.#options.slowEntry?.(),
      progress: status.progress.map((each) => ({
        node: each.node,
        votes: each.votes,
        matchIndex: each.matchIndex,
        healthy: each.recentlyActive && this.#canStore(each.node),
        // `isReluctant` marks a member whose disk is full or faulty.
        isDiskFull: each.isReluctant && this.#disks.faultOf(each.node) === undefined,
        isStuck: this.monitors.progress.isStuck('consensus', each.node),
        isStorageStuck: this.monitors.progress.isStuck('storage', each.node),
      })),
    };
  }

  /** Lists or changes the members. Only the leader answers; other nodes reply with the leader's name. */
  handleMemberRequest(question: MemberQuestion): Promise<MemberReply> {
    if (this.#clusterId === undefined || this.#stopped) {
      return Promise.resolve({ kind: 'not-leader', leader: undefined });
    }
    return this.#memberRequests.answer(question);
  }

  /**
   * Cuts the log up to `index` as soon as no reader needs those entries, even if that leaves less
   * than `logReserveBytes`. Returns a reader that still needs them.
   */
  cutWithoutReserve(index: LogIndex): LogReader | undefined {
    return this.#cutter.cutWithoutReserve(index, this.#options.clock.monotonicMs());
  }

  /**
   * Whether a backup service may still need an entry up to `index`. By default, checks the entries
   * that were already cut from the log.
   */
  awaitsBackup(index = this.#raft.status().baseIndex): boolean {
    return this.#cutter.awaitsBackup(index, this.#options.clock.monotonicMs());
  }

  /** Stops keeping the log for backup services, until one reports again. */
  releaseBackupHold(): void {
    this.#cutter.releaseBackupHold();
  }

  /**
   * While this node leads, its announcements ask the storages to flush up to `index`. No effect if
   * `index` is not committed yet.
   */
  flushStorages(index: LogIndex): void {
    if (index <= this.#storageFlushIndex || index > this.#commitIndex) return;
    this.#storageFlushIndex = index;
    this.#publishAnnouncement();
  }

  /** The configuration in force here. It may not be committed yet. */
  get configuration(): Configuration {
    return this.#members.inForce;
  }

  /**
   * The newest configuration known to be committed; undefined until a leader has announced the
   * commit index.
   */
  get committedConfiguration(): Configuration | undefined {
    return this.#members.committed?.configuration;
  }

  #canStore(node: NodeId): boolean {
    return (
      this.#disks.faultOf(node) === undefined && !this.monitors.progress.isStuck('consensus', node)
    );
  }

  #newEntryBroadcast(gateway: string): EntryBroadcast {
    const { node, clock, timers } = this.#options;
    return new EntryBroadcast({
      node,
      gateway,
      raft: this.#raft,
      clock,
      timers,
      members: () => this.#members.all,
      appendsHeldUntilMs: () => this.#outgoing.heldUntilMs,
      notify: (follower, notice) => {
        this.#outgoing.flushTo(follower, notice.lastIndex);
        this.#wire.sendCommitNotice(follower, notice);
      },
      broadcast: (entry, routes) => this.#wire.publishLive('remote', entry, routes),
    });
  }

  #newCutter(): LogCutter {
    const { node, log, backupHold, clock, onNotice } = this.#options;
    return new LogCutter(
      {
        node,
        raft: this.#raft,
        log,
        backupHold,
        space: this.#space,
        storages: this.#storages,
        config: this.#config,
        counters: this.counters,
        onNotice: (notice) => onNotice?.(notice),
        onError: (error) => this.#handleReadError(error),
      },
      clock.monotonicMs(),
    );
  }

  #newProposer(clusterClock: ClusterClock): Proposer {
    const { log, clock, timers } = this.#options;
    return new Proposer({
      raft: this.#raft,
      log,
      headers: this.#headers,
      clusterClock,
      clockMonitor: this.monitors.clock,
      disks: this.#disks,
      storages: this.#storages,
      clock,
      timers,
      config: this.#config,
      counters: this.counters,
      commitTimer: this.#commitTimer,
      softState: () => this.#softState,
      commitIndex: () => this.#commitIndex,
      advance: () => this.#advance(),
    });
  }

  #newMemberRequests(): MemberRequests {
    const { node, clock, timers } = this.#options;
    return new MemberRequests({
      node,
      raft: this.#raft,
      members: this.#members,
      clock,
      timers,
      config: this.#config,
      confirmLeadership: (timeoutMs) => this.#confirmLeadership(timeoutMs),
      canStore: (member) => this.#canStore(member),
      requestHello: (other) => this.#wire.requestHello(other),
      advance: () => {
        this.#ticker.wake();
        this.#advance();
      },
    });
  }

  /**
   * Resolves to true if a majority confirms this node as leader within `timeoutMs`. A read-index
   * request does this check, and its index is not used.
   */
  async #confirmLeadership(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timeout = this.#options.timers.after(timeoutMs, () => resolve(false));
      const answer: ReadAnswer = (reply) => {
        timeout.cancel();
        resolve(reply.kind === 'granted');
      };
      this.#requestRead(answer);
    });
  }

  /**
   * Restores the log time and epoch from the last entry of the log, or from its base if the log has
   * no entries.
   */
  async #restoreLastHeader(): Promise<void> {
    const { base, last: lastPosition } = this.#options.log.recovered;
    if (base !== undefined) this.#headers.recordBase(decodeBaseNote(base.note));
    const isLogEmpty = lastPosition.index === (base?.position ?? LOG_START).index;
    if (isLogEmpty) return;
    // A size limit of 1 byte still returns one entry.
    const [last] = await this.#options.log.read(lastPosition.index, 1);
    if (last !== undefined) this.#headers.appended(last);
  }

  #majorityWallMs(): number | undefined {
    const { node, clock } = this.#options;
    return this.#storages.majorityWallMs(node, clock.wallMs(), clock.monotonicMs());
  }

  #tick(): void {
    this.#ticks += 1;
    this.#fullDisk.tick();
    this.#slowHandover.tick();
    this.monitors.cluster.tick(this.#options.clock.monotonicMs());
    this.#ticker.decideRest(this.#isIdle);
    if (this.#softState.leader === undefined) this.#probeLanes();
    // A follower whose data lane is down does not tick the core, so that it starts no election.
    // Votes travel on the control lane, so the follower could win, but it could then commit
    // nothing.
    if (this.#softState.role === Role.leader || !this.monitors.leader.isDataLaneDown) {
      const nowMs = this.#options.clock.monotonicMs();
      this.#leaseKeeper?.recordTick(nowMs);
      this.#raft.tick(nowMs);
    }
    if (this.#softState.role === Role.leader) this.#tickAsLeader();
    this.#advance();
    this.#outgoing.flush();
    this.#cutter.tick(this.#options.clock.monotonicMs(), this.#commitIndex);
    const isHeartbeatTick = this.#ticks % this.#config.heartbeatTicks === 0;
    if (this.#softState.role === Role.leader && isHeartbeatTick) this.#afterHeartbeat();
  }

  #afterHeartbeat(): void {
    if (this.#announcementPace.isDue(this.#commitIndex) || this.isResting)
      this.#publishAnnouncement();
    // Has no effect unless `decideRest` in `#tick` has decided to rest.
    this.#ticker.beginRest();
  }

  #tickAsLeader(): void {
    this.#fullDisk.reportHandover();
    this.#flushStoragesForSpace();
    this.monitors.tickAsLeader(this.#commitIndex);
    this.#proposer.tick();
    this.monitors.succession.tick(this.#raft.status(), this.#options.clock.monotonicMs());
  }

  /** A log file can be removed only after the storages have flushed its entries. */
  #flushStoragesForSpace(): void {
    if (this.#space.level === SpaceLevel.ample) return;
    const cutIndex = this.#options.log.findCutIndex(this.#commitIndex, 0);
    if (cutIndex !== undefined) this.flushStorages(cutIndex);
  }

  /**
   * Probes both connections, because a missing leader may mean that nats-server is down. Without a
   * probe, an idle connection takes seconds to notice that, and operators would first be told that
   * members are unresponsive.
   */
  #probeLanes(): void {
    const { data, control } = this.#options.lanes;
    data.probe();
    control.probe();
  }

  /** Whether this node leads and has nothing to do during the next `REST_MS` except send heartbeats. */
  get #isIdle(): boolean {
    return (
      this.#raft.isQuiescent &&
      !this.monitors.leader.isDataLaneDown &&
      !this.#memberRequests.isAwaitingStorages &&
      this.#proposer.isIdleFor(REST_MS)
    );
  }

  // --- the core's effects -----------------------------------------------------------------------

  /**
   * Executes all pending effects of the core, such as log writes and messages. A `Ready` is one
   * batch of them. A nested call returns at once, and leaves its effects to the outer call's loop.
   */
  #advance(): void {
    if (this.#advancing || this.#stopped) return;
    this.#advancing = true;
    while (this.#raft.hasReady()) this.#processReady(this.#raft.ready());
    // Write the lease to the lease board even if there was no `Ready`: heartbeat responses extend
    // the lease without producing one.
    this.#leaseKeeper?.publish();
    this.#advancing = false;
    this.#checkRepair();
    this.#memberRequests.wake();
  }

  #checkRepair(): void {
    if (!this.#isUnderRepair || this.#raft.status().isUnderRepair) return;
    this.#isUnderRepair = false;
    this.#options.onNotice?.({ kind: 'log-repaired' });
  }

  #onDurable(): void {
    this.#commitTimer.recordDurable(this.#raft.durableIndex);
    this.#advance();
  }

  #processReady(ready: Ready): void {
    // Update the lease board before any message announces the new commit index, or asks another
    // member to lead.
    this.#leaseKeeper?.publish();
    // Handle the role change first. Proposals may still be pending from when this node led. The new
    // entries may overwrite them, so those proposals must not be answered as committed.
    if (ready.softState !== undefined) this.#onSoftStateChange(ready.softState);
    if (ready.append.length > 0 || ready.softState !== undefined) this.#ticker.wake();
    if (ready.install !== undefined) this.#onBaseInstalled(ready.install);
    for (const entry of ready.append) this.#headers.appended(entry);
    this.#logWriter.write(ready);
    for (const message of ready.messages) this.#outgoing.send(message);
    this.#members.update(ready.configuration, ready.commitIndex ?? this.#commitIndex);
    this.monitors.cluster.reportMemberChanges();
    if (ready.commitIndex !== undefined) this.#onCommitted(ready.commitIndex, ready.committed);
    for (const { context, index } of ready.reads) {
      this.#reads.answer(context, { kind: 'granted', index });
    }
    for (const context of ready.abandonedReads) {
      this.#reads.answer(context, { kind: 'not-leader', leader: undefined });
    }
    for (const load of ready.loads)
      this.#loadEntriesForFollower(load.to, load.from, load.maxBytes).catch(crash);
  }

  /** This replica was behind the base of its leader's log. The base replaces its own log. */
  #onBaseInstalled({ position, note }: LogBase): void {
    this.#headers.recordBase(decodeBaseNote(note));
    this.counters.basesInstalled += 1;
    this.#options.onNotice?.({ kind: 'base-installed', index: position.index });
  }

  #onCommitted(commitIndex: LogIndex, entries: readonly Entry[]): void {
    const { role, term } = this.#softState;
    const isLeader = role === Role.leader;
    // `#commitIndex` still has its previous value here.
    const isFirstCommitOfTerm = isLeader && this.#raft.termAt(this.#commitIndex) !== term;
    this.#commitIndex = commitIndex;
    this.counters.entriesCommitted += entries.length;
    for (const entry of entries) {
      this.#headers.onCommitted(entry);
      const routes = this.#proposer.onCommitted(entry.index);
      // Only the leader publishes the entry, because only it knows the routes (where each batch's
      // outcomes go). A follower waits for the leader's commit notice, which carries the routes.
      if (!isLeader) continue;
      if (this.#broadcast === undefined) {
        // This process has no storage.
        this.#wire.publishLive('remote', entry, routes);
      } else {
        this.#wire.publishLive('local', entry, routes);
        this.#broadcast.publish(entry, routes);
      }
    }
    if (isFirstCommitOfTerm) this.#publishAnnouncement();
    if (!isLeader) return;
    const wakeArchiver = this.#wakeArchiver;
    this.#wakeArchiver = undefined;
    wakeArchiver?.();
  }

  #onSoftStateChange(newState: SoftState): void {
    const wasLeader = this.#softState.role === Role.leader;
    this.#outgoing.reset();
    this.#broadcast?.reset();
    this.#softState = newState;
    this.monitors.onSoftStateChange(newState, wasLeader);
    const isLeader = newState.role === Role.leader;
    if (isLeader && !wasLeader) {
      this.counters.electionsWon += 1;
      this.#proposer.onBecameLeader();
      this.monitors.onBecameLeader();
      this.#announcementPace.reset();
      this.#options.onNotice?.({ kind: 'leads', term: newState.term });
    }
    if (!isLeader && wasLeader) this.#proposer.abandon();
  }

  /**
   * Reads entries from disk that the core has asked for, so that it can send them to the follower
   * `to`.
   */
  async #loadEntriesForFollower(to: NodeId, from: LogIndex, maxBytes: number): Promise<void> {
    const previousIndex = logIndex(from - 1);
    const { log } = this.#options;
    try {
      const entries = await log.read(from, maxBytes);
      const previousPosition = await log.position(previousIndex);
      if (previousPosition === undefined || this.#stopped) return;
      const { term, chain } = previousPosition;
      this.#raft.provideLoadedEntries(to, { index: previousIndex, term, chain }, entries);
      this.#advance();
    } catch (error) {
      if (this.#handleReadError(error) === 'final') return;
      // The core waits for an answer, so the read is retried until the machine has resources again.
      this.#options.timers.after(
        READ_RETRY_MS,
        () => void this.#loadEntriesForFollower(to, from, maxBytes).catch(crash),
      );
    }
  }

  /**
   * Errors after a stop are ignored: stopping closes the log under pending reads. A lack of memory
   * or file descriptors is 'transient': the read may be retried. Any other error stops the process.
   */
  #handleReadError(error: unknown): 'transient' | 'final' {
    if (this.#stopped) return 'final';
    if (isShortage(error)) return 'transient';
    this.#options.onFatal(error);
    return 'final';
  }

  /**
   * Publishes an announcement, if this node leads. A new leader does so at its first commit. A
   * heartbeat may cause an announcement even earlier, with the commit index that the leader knows
   * so far.
   */
  #publishAnnouncement(): void {
    if (this.#softState.role !== Role.leader || this.#commitIndex === 0) return;
    const chain = this.#raft.chainAt(this.#commitIndex);
    if (chain === undefined) return;
    this.#announcementPace.recordPublished(this.#commitIndex);
    const { cutPoint, changePoint } = this.#raft.status();
    const { archiveFrom } = this.#cutter;
    this.#cutter.recordAnnouncement(cutPoint, archiveFrom);
    const flushForMemberChange = this.#waitsForStorages(changePoint) ? changePoint : 0;
    // Send the broadcast's buffered entries first, or storages would pull the entries that the
    // announcement announces.
    this.#broadcast?.flush();
    this.#wire.publishAnnouncement({
      commitIndex: this.#commitIndex,
      chain,
      cutPoint,
      flushTo: logIndex(Math.max(flushForMemberChange, this.#storageFlushIndex)),
      epoch: this.#headers.epoch,
      archiveFrom,
      restMs: this.#ticker.restMs,
      members: this.#members.all,
    });
  }

  /**
   * Whether a membership change is waiting for storages to have everything up to `changePoint` on
   * disk. Announcements then request a flush, because memtables are otherwise frozen only every few
   * minutes.
   */
  #waitsForStorages(changePoint: LogIndex): boolean {
    if (this.#memberRequests.isAwaitingStorages) return true;
    return this.#storages.isAnyBehind(this.#members.inForce.joining, changePoint);
  }

  // --- the archive --------------------------------------------------------------------------------

  #newArchiveSource(): ArchiveSource {
    const state = (): ArchiveState | undefined => this.#archiveState();
    return {
      get state() {
        return state();
      },
      read: (from, maxBytes) => this.#readForArchive(from, maxBytes),
      startIndexOfLastBytes: (bytes) => {
        const cutIndex = this.#options.log.findCutIndex(this.#commitIndex, bytes);
        return logIndex((cutIndex ?? this.#raft.status().baseIndex) + 1);
      },
      beginEpoch: () => this.#beginEpoch(),
      onNextCommit: (callback) => {
        this.#wakeArchiver = callback;
      },
      retainFrom: (from) => this.#cutter.recordArchivePosition(from),
    };
  }

  async #readForArchive(from: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    try {
      return (await this.#committedLog.read(from, maxBytes)).entries;
    } catch (error) {
      this.#handleReadError(error);
      return [];
    }
  }

  /**
   * Returns undefined until this leader has committed in its own term: it does not know yet what is
   * committed.
   */
  #archiveState(): ArchiveState | undefined {
    const { term, role } = this.#softState;
    if (role !== Role.leader || this.#raft.termAt(this.#commitIndex) !== term) return undefined;
    const firstIndex = logIndex(this.#raft.status().baseIndex + 1);
    return { term, epoch: this.#headers.epoch, commitIndex: this.#commitIndex, firstIndex };
  }

  #beginEpoch(): void {
    if (this.#archiveState() !== undefined) this.#proposer.beginEpoch();
  }

  // --- incoming messages -------------------------------------------------------------------------

  #newWireListener(): WireListener {
    const { clock } = this.#options;
    return {
      onPropose: (propose, reply) => {
        // The gateway waits for the outcome from its home storage, so the next append to that node
        // must not be delayed.
        if (this.#broadcast !== undefined) this.#outgoing.expedite(propose.route.home);
        this.#proposer.enqueue(propose, reply);
      },
      onReadIndex: (gateway, answer) => {
        this.#broadcast?.onReadIndexRequest(gateway);
        this.#requestRead(answer);
      },
      onTermQuery: (gateway) => this.#answerTermQuery(gateway),
      onPull: (pull, { role, name }, reply) => {
        if (role === SenderRole.storage && pull.from === READERS_REPORT_INDEX) {
          if (name === this.#options.node) this.#space.recordStorageLevel(pull.maxBytes);
          else this.#broadcast?.onReadersReported(name);
        }
        // With a pull of 0 bytes, a backup service reports its position.
        if (role === SenderRole.backup && pull.maxBytes === 0) {
          this.#cutter.recordBackupPosition(name, pull.from, clock.monotonicMs());
        }
        this.#servePull(pull, reply).catch(crash);
      },
      onBeacon: (node, beacon) => {
        this.#storages.recordBeacon(node, beacon, clock.monotonicMs());
        // The data of a storage that does not serve is damaged or being replaced, so it does not count.
        this.#raft.reportStorageDurable(node, beacon.healthy ? beacon.durable : logIndex(0));
        if (this.#softState.role === Role.leader) this.#proposer.onBeacon();
      },
      // Accept any announcement, even this node's own or a deposed leader's, because an old cut
      // point is still safe. A cut point says that the storages of a majority hold everything up to
      // it. That stays true when the voters change, because the change waits until it is also true
      // of the new voters.
      onAnnouncement: ({ cutPoint, archiveFrom }) =>
        this.#cutter.recordAnnouncement(cutPoint, archiveFrom),
      onRaftMessage: (message, { wallMs, restMs, disk, feedsStorage }) => {
        // Record the sender's wall clock first. If the message is a vote, it may make this node
        // leader, and a new leader stamps its opening entry at once.
        this.#storages.recordWallClock(message.from, wallMs, clock.monotonicMs());
        this.monitors.cluster.recordMessage(message.from, clock.monotonicMs());
        if (disk !== undefined) this.#disks.set(message.from, disk);
        if (feedsStorage !== undefined)
          this.#broadcast?.setFeedsStorage(message.from, feedsStorage);
        if (message.term === this.#softState.term) this.#outgoing.onMessage(message);
        const isRunning = this.#stepCore(message);
        if (!isRunning) return;
        this.#advance();
        // Only a member's pre-vote request wakes an idle cluster. A removed node may not know this
        // leader, so it would keep asking for votes, and wake the members each time.
        const isMember = this.#members.all.includes(message.from);
        if (message.kind === 'pre-vote-request' && isMember) this.#onLeaderSuspected();
        // With a positive `restMs`, an idle leader announces that it will be silent for that long.
        if (restMs === 0 || message.from !== this.#softState.leader) return;
        this.#ticker.restWithLeader(restMs);
        // A resting follower does not run `#tick`, so the leader's heartbeats drive log compaction
        // and the check of the disk instead.
        this.#fullDisk.tick();
        this.#cutter.tick(clock.monotonicMs(), this.#commitIndex);
      },
      onCommitNotice: (notice, leaderTerm) => {
        this.#storageFeed.onCommitNotice(notice, leaderTerm);
        this.#advance();
      },
      onForeignCluster: (name) => this.monitors.reportForeign(name),
    };
  }

  /**
   * Passes a message to the core, and returns whether the sequencer is still running. If the
   * message shows that this log lacks entries that it has acknowledged, the process stops.
   */
  #stepCore(message: Message): boolean {
    try {
      this.#raft.step(message);
      return !this.#stopped;
    } catch (error) {
      if (!(error instanceof LostEntriesError)) throw error;
      this.#stopped = true;
      this.#ticker.stop();
      this.#wire.stop();
      this.#options.onFatal(new LogError('LOG_OUTDATED', error.message, error));
      return false;
    }
  }

  /**
   * Called on another member's pre-vote request. That member suspects that the leader is down,
   * because a gateway got no answer from the leader. The data lane may be dead while heartbeats
   * still pass on the control lane. An idle leader would not notice that, so the data lane is
   * probed.
   */
  #onLeaderSuspected(): void {
    this.#ticker.wake();
    this.#options.lanes.data.probe();
  }

  /** Does not end a rest: the gateway needs no heartbeat, and has not missed the leader. */
  #answerTermQuery(gateway: string): Omit<TermReply, 'clusterTag'> {
    const unconfirmed = this.#raft.unconfirmedIndex;
    if (unconfirmed !== undefined) {
      this.#broadcast?.onReadIndexRequest(gateway);
      this.counters.readIndexRequests += 1;
    }
    return { term: this.#softState.term, unconfirmed };
  }

  /**
   * Requests a read index from the core. Wakes this node even if it is a follower: a gateway that
   * asks a follower may have had no answer from the leader.
   */
  #requestRead(answer: ReadAnswer): void {
    this.#ticker.wake();
    if (this.#reads.add(this.#softState.leader, answer)) this.counters.readIndexRequests += 1;
    this.#reads.startRound();
  }

  async #servePull(
    { from, maxBytes }: Pull,
    reply: (reply: Omit<PullReply, 'clusterTag'>) => void,
  ): Promise<void> {
    if (from === READERS_REPORT_INDEX) return;
    try {
      const pulled = await this.#committedLog.read(
        from,
        Math.min(maxBytes, this.#config.pullBytesMax),
      );
      this.counters.pullsServed += 1;
      if (!this.#stopped) reply(pulled);
    } catch (error) {
      this.#handleReadError(error);
    }
  }
}
