/**
 * The sequencer drives the Raft core of one group on one node. It proposes the batches of gateways
 * (`proposer.ts`), and executes the core's effects in order. All frames go through `wire.ts`.
 *
 * This class owns the role and the commit index, and fixes the order of ticks, effects and incoming
 * messages. Its parts do the rest: `ReadRequests` and `MemberRequests` answer requests,
 * `CommitPublisher` tells the storages what is committed, `LogServer` and `LeaderArchive` read the
 * log for others, `LogCutter` compacts it, and the `Monitors` report faults.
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
  type Report,
  SpaceLevel,
  type TermReply,
} from '@kvstore/contract';
import { assertNever, crash, type LogIndex, logIndex } from '@kvstore/std';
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
import type { ArchiveSource } from './log/archive-source.ts';
import type { ClockMonitor } from './clock/clock-monitor.ts';
import { ClusterClock } from './clock/cluster-clock.ts';
import { CommitTimer } from './proposals/commit-timer.ts';
import { createCore } from './start/create-core.ts';
import { EntryHeaders } from './proposals/entry-headers.ts';
import { FullDisk } from './log/full-disk.ts';
import { decodeBaseNote } from './wire/log-base-codec.ts';
import { LeaseKeeper } from './reads/lease-keeper.ts';
import { LeaderArchive } from './log/leader-archive.ts';
import { LogCutter, type LogReader } from './log/log-cutter.ts';
import { LogServer } from './log/log-server.ts';
import { LogError, type LogStore } from './log/log-store.ts';
import { LogWriter } from './log/log-writer.ts';
import { MemberSpace } from './log/member-space.ts';
import { CommitPublisher } from './storages/commit-publisher.ts';
import { MemberDisks } from './members/member-disks.ts';
import { MemberRequests } from './members/member-requests.ts';
import { Members } from './members/members.ts';
import { SlowHandover } from './members/slow-handover.ts';
import { Monitors } from './monitors/monitors.ts';
import { Proposer } from './proposals/proposer.ts';
import { ReadRequests } from './reads/read-requests.ts';
import {
  defaultSequencerConfig,
  type SequencerConfig,
  type SequencerOptions,
} from './sequencer-options.ts';
import { newCounters, type SequencerCounters } from './sequencer-report.ts';
import { Storages } from './storages/storages.ts';
import { REST_MS, Ticker } from './ticker.ts';
import { QuorumFirst } from './wire/quorum-first.ts';
import { type ReceivedMessage, Wire, type WireListener } from './wire/wire.ts';

/** The core, and what the parts may know of the effects that were executed so far. */
interface Core {
  readonly raft: RaftNode;
  readonly counters: SequencerCounters;
  readonly softState: () => SoftState;
  readonly commitIndex: () => LogIndex;
  readonly advance: () => void;
}

export class Sequencer {
  readonly counters = newCounters();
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
  readonly #logServer: LogServer;
  readonly #archive: LeaderArchive;
  readonly #proposer: Proposer;
  readonly #commitTimer: CommitTimer;
  readonly #storages: Storages;
  readonly #cutter: LogCutter;
  readonly #space: MemberSpace;
  readonly #fullDisk: FullDisk;
  readonly #slowHandover: SlowHandover;
  readonly #disks: MemberDisks;
  readonly #publisher: CommitPublisher;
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
    this.#raft = createCore(options, this.#config, this.#headers, clusterClock);
    const core: Core = {
      raft: this.#raft,
      counters: this.counters,
      softState: () => this.#softState,
      commitIndex: () => this.#commitIndex,
      advance: () => this.#advance(),
    };
    const { longRoundTripMs, pullBytesMax } = this.#config;
    this.#reads = new ReadRequests({ ...options, ...core, longRoundTripMs, ticker: this.#ticker });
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
      ...core,
      members: this.#members,
      disks: this.#disks,
      storages: this.#storages,
      config: this.#config,
      clusterClock,
      confirmLeadership: (timeoutMs) => this.#reads.confirmLeadership(timeoutMs),
    });
    this.#commitTimer = new CommitTimer(clock);
    this.#proposer = this.#newProposer(core, clusterClock);
    this.#memberRequests = this.#newMemberRequests();
    this.#logServer = new LogServer({
      ...options,
      ...core,
      pullBytesMax,
      isStopped: () => this.#stopped,
    });
    this.#cutter = this.#newCutter(core);
    this.#publisher = this.#newPublisher(core);
    this.#archive = new LeaderArchive({
      ...core,
      log: options.log,
      server: this.#logServer,
      cutter: this.#cutter,
      proposer: this.#proposer,
      headers: this.#headers,
    });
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

  /** The committed log, for its archiver. */
  get archive(): ArchiveSource {
    return this.#archive;
  }

  get space(): Pick<MemberSpace, 'level' | 'sizeBytes'> {
    return this.#space;
  }

  /** The result of recovery, the log's size on disk, and any error that keeps it from growing. */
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
    await this.#headers.restore(this.#options.log);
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
    this.#publisher.broadcast?.flush();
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
      progress: this.monitors.memberProgress(),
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
    this.#publisher.requestFlush(index);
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

  #newCutter(core: Core): LogCutter {
    const { clock, onNotice } = this.#options;
    return new LogCutter(
      {
        ...this.#options,
        ...core,
        backupHold: this.#options.backupHold,
        space: this.#space,
        storages: this.#storages,
        config: this.#config,
        onNotice: (notice) => onNotice?.(notice),
        onError: (error) => this.#logServer.handleError(error),
      },
      clock.monotonicMs(),
    );
  }

  #newProposer(core: Core, clusterClock: ClusterClock): Proposer {
    return new Proposer({
      ...this.#options,
      ...core,
      headers: this.#headers,
      clusterClock,
      clockMonitor: this.monitors.clock,
      disks: this.#disks,
      storages: this.#storages,
      config: this.#config,
      commitTimer: this.#commitTimer,
    });
  }

  #newMemberRequests(): MemberRequests {
    return new MemberRequests({
      ...this.#options,
      raft: this.#raft,
      members: this.#members,
      config: this.#config,
      confirmLeadership: (timeoutMs) => this.#reads.confirmLeadership(timeoutMs),
      canStore: (member) => this.monitors.canStore(member),
      requestHello: (other) => this.#wire.requestHello(other),
      advance: () => {
        this.#ticker.wake();
        this.#advance();
      },
    });
  }

  #newPublisher(core: Core): CommitPublisher {
    return new CommitPublisher({
      ...this.#options,
      ...core,
      wire: this.#wire,
      outgoing: this.#outgoing,
      logServer: this.#logServer,
      cutter: this.#cutter,
      members: this.#members,
      headers: this.#headers,
      ticker: this.#ticker,
      waitsForStorages: (changePoint) =>
        this.#memberRequests.isAwaitingStorages ||
        this.#storages.isAnyBehind(this.#members.inForce.joining, changePoint),
    });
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
    if (this.#softState.leader === undefined) this.monitors.leader.probeLanes();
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
    this.#publisher.afterHeartbeat();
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
      this.#logServer.loadForFollower(load.to, load.from, load.maxBytes).catch(crash);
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
      if (isLeader) this.#publisher.publishEntry(entry, routes);
    }
    if (isFirstCommitOfTerm) this.#publisher.announce();
    if (isLeader) this.#archive.onCommitted();
  }

  #onSoftStateChange(newState: SoftState): void {
    const wasLeader = this.#softState.role === Role.leader;
    this.#outgoing.reset();
    this.#publisher.broadcast?.reset();
    this.#softState = newState;
    this.monitors.onSoftStateChange(newState, wasLeader);
    const isLeader = newState.role === Role.leader;
    if (isLeader && !wasLeader) {
      this.counters.electionsWon += 1;
      this.#proposer.onBecameLeader();
      this.monitors.onBecameLeader();
      this.#publisher.onBecameLeader();
      this.#options.onNotice?.({ kind: 'leads', term: newState.term });
    }
    if (!isLeader && wasLeader) this.#proposer.abandon();
  }

  // --- incoming messages -------------------------------------------------------------------------

  #newWireListener(): WireListener {
    const { clock } = this.#options;
    return {
      onPropose: (propose, reply) => {
        // The gateway waits for the outcome from its home storage, so the next append to that node
        // must not be delayed.
        if (this.#publisher.broadcast !== undefined) this.#outgoing.expedite(propose.route.home);
        this.#proposer.enqueue(propose, reply);
      },
      onReadIndex: (gateway, answer) => {
        this.#publisher.broadcast?.onReadIndexRequest(gateway);
        this.#reads.request(answer);
      },
      onTermQuery: (gateway) => this.#answerTermQuery(gateway),
      onPull: (pull, reply) => void this.#logServer.servePull(pull, reply).catch(crash),
      onReport: (sender, report) => this.#onReport(sender, report),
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
      onRaftMessage: (received) => this.#onRaftMessage(received),
      onCommitNotice: (notice, leaderTerm) => {
        this.#publisher.feed.onCommitNotice(notice, leaderTerm);
        this.#advance();
      },
      onForeignCluster: (name) => this.monitors.reportForeign(name),
    };
  }

  #onReport(sender: string, report: Report): void {
    const { node, clock } = this.#options;
    switch (report.kind) {
      case 'readers':
        this.#publisher.broadcast?.onReadersReported(sender);
        return;
      case 'space':
        if (sender === node) this.#space.recordStorageLevel(report.level);
        return;
      case 'log-hold':
        this.#cutter.recordBackupPosition(sender, report.from, clock.monotonicMs());
        return;
      default:
        assertNever(report);
    }
  }

  #onRaftMessage({ message, wallMs, restMs, disk, feedsStorage }: ReceivedMessage): void {
    const { clock } = this.#options;
    // Record the sender's wall clock first. If the message is a vote, it may make this node
    // leader, and a new leader stamps its opening entry at once.
    this.#storages.recordWallClock(message.from, wallMs, clock.monotonicMs());
    this.monitors.cluster.recordMessage(message.from, clock.monotonicMs());
    if (disk !== undefined) this.#disks.set(message.from, disk);
    if (feedsStorage !== undefined)
      this.#publisher.broadcast?.setFeedsStorage(message.from, feedsStorage);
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
      this.#publisher.broadcast?.onReadIndexRequest(gateway);
      this.counters.readIndexRequests += 1;
    }
    return { term: this.#softState.term, unconfirmed };
  }
}
