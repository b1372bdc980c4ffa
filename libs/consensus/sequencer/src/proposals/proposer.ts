/**
 * Proposes what a leader puts into the log: the batches of gateways, clock entries (empty entries
 * that advance log time, so that keys expire), and entries that begin an epoch of the archived log.
 * Batches of one event-loop turn are grouped into one or a few entries, within the limits of
 * `countBatchesThatFit`. Commands stay opaque. The queued batches wait longer while the log is
 * about to get room, or while the other members' clocks are awaited.
 *
 * Invariants
 *   1. An entry is proposed only when the log certainly has room for it. So a full disk leads to a refusal, never to an
 *      entry that was promised and cannot be written.
 *   2. Every accepted batch is answered exactly once (`proposals.ts`).
 *   3. While a majority is short of disk space, a batch is admitted by the class that its gateway
 *      declares (ADR 48). Entries without commands then pause the background work of the refused
 *      classes (ADR 53).
 */
import {
  admitsWrite,
  batchesOfPause,
  encodeEntryBody,
  type EntryHeader,
  isProposableBatch,
  isRegistrationBatch,
  type OutcomeRoute,
  Pause,
  pauseAt,
  type Propose,
  type ProposeReply,
  RefusalReason,
  SpaceLevel,
  WriteClass,
} from '@kvstore/contract';
import { type RaftNode, Role, type SoftState } from '@kvstore/raft';
import { Alarm, type Clock, type LogIndex, logIndex, logTimeMs, type Timers } from '@kvstore/std';
import type { ClockMonitor } from '../clock/clock-monitor.ts';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { CommitTimer } from './commit-timer.ts';
import type { EntryHeaders } from './entry-headers.ts';
import { LogRoom, RECORD_OVERHEAD_BYTES } from '../log/log-room.ts';
import type { LogStore } from '../log/log-store.ts';
import type { MemberDisks } from '../members/member-disks.ts';
import { answerAll, type Proposal, Proposals, refusalOf } from './proposals.ts';
import type { SequencerConfig } from '../sequencer-options.ts';
import type { SequencerCounters } from '../sequencer-report.ts';
import type { Storages } from '../storages/storages.ts';

/** Interval of checks while writes wait for room in the log or for the clocks of other members. */
const HOLD_POLL_MS = 10;
/** The interval of clock entries while no storage reports its next expiry. */
const CLOCK_ENTRY_PERIOD_MS = 500;
/**
 * The minimum interval between clock entries while there is a backlog of expirations. The pause
 * lets reads and writes through.
 */
const EXPIRY_PAUSE_MS = 20;

export interface ProposingSequencer {
  readonly raft: RaftNode;
  readonly log: LogStore;
  readonly headers: EntryHeaders;
  readonly clusterClock: ClusterClock;
  readonly clockMonitor: ClockMonitor;
  readonly storages: Storages;
  readonly disks: MemberDisks;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly config: SequencerConfig;
  readonly counters: SequencerCounters;
  readonly commitTimer: CommitTimer;
  /** Role and leader, as last reported by the core. */
  softState(): SoftState;
  commitIndex(): LogIndex;
  /** Processes the core's pending effects. */
  advance(): void;
}

export class Proposer {
  readonly #sequencer: ProposingSequencer;
  readonly #room: LogRoom;
  readonly #proposals: Proposals;
  /** When the oldest batch in the queue arrived. */
  #queuedAtMs = 0;
  #lastClockEntryIndex: LogIndex = logIndex(0);
  #lastClockEntryAtMs = 0;
  /** What the last entry without commands has paused. */
  #lastPause: Pause = Pause.none;
  /** Runs `tick` early when a storage's beacon shows that expirations are due. */
  readonly #clockEntryAlarm: Alarm;
  #stopped = false;

  constructor(sequencer: ProposingSequencer) {
    const { log, clock, config } = sequencer;
    this.#sequencer = sequencer;
    this.#room = new LogRoom(log, clock, config.logBytesMax);
    this.#proposals = new Proposals(config.queueBytesMax);
    this.#clockEntryAlarm = new Alarm(clock, sequencer.timers, () => {
      this.tick();
      this.#sequencer.advance();
    });
  }

  /** Queues a batch, normally for the entry of this event-loop turn. */
  enqueue(request: Propose, respond: (reply: ProposeReply) => void): void {
    const { counters, clock, timers } = this.#sequencer;
    const answer = (reply: ProposeReply): void => {
      if (reply.kind === 'refused') counters.proposalsRefused += 1;
      respond(reply);
    };
    if (!isProposableBatch(request.batch)) {
      answer({ kind: 'refused', reason: RefusalReason.malformed });
      return;
    }
    if (!this.#hasSpaceFor(request)) {
      answer({ kind: 'refused', reason: RefusalReason.diskFull });
      return;
    }
    const isFirstInQueue = this.#proposals.enqueue({
      route: request.route,
      batch: request.batch,
      answer,
    });
    // Only the first batch in the queue schedules `#proposeQueued`, which then takes all queued batches.
    if (!isFirstInQueue) return;
    this.#queuedAtMs = clock.monotonicMs();
    timers.endOfTurn(() => this.#proposeQueued());
  }

  /**
   * Answers the proposers of the entry at `index`. Returns the routes of its batches, which tell
   * the storages where to send the outcomes.
   */
  onCommitted(index: LogIndex): readonly OutcomeRoute[] {
    this.#sequencer.commitTimer.recordCommitted(index);
    return this.#proposals.answerCommitted(index);
  }

  /**
   * Called when this node becomes leader. Forgets the last clock entry: an entry from an earlier
   * term may never commit, and `tick` must not wait for it.
   */
  onBecameLeader(): void {
    this.#lastClockEntryIndex = logIndex(0);
  }

  /** Called when leadership is lost or the node stops. Pending proposals are answered with 'unknown'. */
  abandon(): void {
    this.#clockEntryAlarm.cancel();
    this.#sequencer.commitTimer.discardPending();
    this.#proposals.abandon();
  }

  /**
   * Stops appending entries, and refuses the queued batches as 'not-leader', without naming another
   * leader.
   */
  stop(): void {
    this.#stopped = true;
    this.#clockEntryAlarm.cancel();
    this.#proposals.refuseQueue(undefined);
  }

  /** Proposes a clock entry if one is due. Called at each tick of a leader, and by the alarm. */
  tick(): void {
    const { clock, clusterClock, storages } = this.#sequencer;
    const nowMs = clock.monotonicMs();
    const commitIndex = this.#sequencer.commitIndex();
    // At most one clock entry is uncommitted at a time.
    if (commitIndex < this.#lastClockEntryIndex || commitIndex === 0) return;
    const expiry = storages.expiryStatus(clusterClock.now(), this.#lastClockEntryIndex, nowMs);
    // Paused work asks for no entry, so it needs one to resume.
    const mayResume = this.#neededPause() < this.#lastPause;
    if (expiry === 'idle' && !mayResume) return;
    // 'unheard' means that no storage has sent a beacon recently. The next expiry is then unknown,
    // so clock entries are proposed at a fixed interval.
    if (expiry === 'unheard' && nowMs - this.#lastClockEntryAtMs < CLOCK_ENTRY_PERIOD_MS) return;
    const index = this.#proposeEmpty(() => this.#sequencer.headers.nextHeader());
    if (index === undefined) return;
    this.#lastClockEntryIndex = index;
    this.#lastClockEntryAtMs = nowMs;
  }

  /**
   * Called when the leader receives a storage's status message (beacon), so that expirations need
   * not wait for the next tick.
   */
  onBeacon(): void {
    const { clock, clusterClock, storages } = this.#sequencer;
    const nowMs = clock.monotonicMs();
    if (storages.expiryStatus(clusterClock.now(), this.#lastClockEntryIndex, nowMs) !== 'due')
      return;
    this.#clockEntryAlarm.set(Math.max(nowMs, this.#lastClockEntryAtMs + EXPIRY_PAUSE_MS));
  }

  /** Whether no clock entry will be due within `ms`. */
  isIdleFor(ms: number): boolean {
    const { clock, clusterClock, storages } = this.#sequencer;
    const futureLogTime = logTimeMs(clusterClock.now() + ms);
    return (
      storages.expiryStatus(futureLogTime, this.#lastClockEntryIndex, clock.monotonicMs()) ===
      'idle'
    );
  }

  /** Called on a leader that has committed in its term. Does nothing if a new epoch is already pending. */
  beginEpoch(): void {
    const { headers } = this.#sequencer;
    if (headers.hasPendingEpoch) return;
    this.#proposeEmpty(() => headers.headerForNewEpoch());
    this.#sequencer.advance();
  }

  #hasSpaceFor({ batch, writeClass = WriteClass.growing }: Propose): boolean {
    // A follower refers the gateway to the leader, whatever its own disk holds.
    if (this.#sequencer.softState().role !== Role.leader) return true;
    return (
      admitsWrite(this.#sequencer.disks.admissionLevel, writeClass) || isRegistrationBatch(batch)
    );
  }

  /** Proposes an entry without commands. Returns undefined if it was not appended. */
  #proposeEmpty(createHeader: () => EntryHeader): LogIndex | undefined {
    if (!this.#room.hasRoomForEmptyEntry) return undefined;
    const pause = this.#neededPause();
    const proposed = this.#sequencer.raft.propose(
      encodeEntryBody(createHeader(), batchesOfPause(pause)),
    );
    if (proposed.kind !== 'appended') return undefined;
    this.#lastPause = pause;
    return proposed.index;
  }

  #neededPause(): Pause {
    const { disks, storages, clock } = this.#sequencer;
    const { admissionLevel } = disks;
    if (admissionLevel < SpaceLevel.low || !storages.obeysPauses) return Pause.none;
    return storages.pauseRemovals(clock.monotonicMs()) ? Pause.deleting : pauseAt(admissionLevel);
  }

  #proposeQueued(): void {
    if (this.#stopped) return;
    const { role, leader } = this.#sequencer.softState();
    if (role !== Role.leader) {
      this.#proposals.refuseQueue(leader);
      return;
    }
    const { clockMonitor } = this.#sequencer;
    if (clockMonitor.mustDelayWrites || this.#room.shouldWaitForSpace(this.#proposals.queueBytes)) {
      this.#sequencer.timers.after(HOLD_POLL_MS, () => this.#proposeQueued());
      return;
    }
    let proposedBytes = 0;
    for (const proposals of this.#proposals.drain()) {
      proposedBytes += this.#proposeEntry(proposals, proposedBytes);
    }
    this.#sequencer.advance();
  }

  /**
   * Proposes one entry, and returns the bytes that it adds to the log (0 if refused).
   * `proposedBytes` is the size of this turn's earlier entries. They have not reached the log yet,
   * so the check for room must add them.
   */
  #proposeEntry(proposals: readonly Proposal[], proposedBytes: number): number {
    const { headers, raft, counters } = this.#sequencer;
    const body = encodeEntryBody(
      headers.nextHeader(),
      proposals.map((proposal) => proposal.batch),
    );
    const bytes = body.length + RECORD_OVERHEAD_BYTES;
    const refusal = this.#refusalReasonFor(proposedBytes + bytes);
    if (refusal !== undefined) {
      answerAll(proposals, { kind: 'refused', reason: refusal });
      return 0;
    }
    const proposed = raft.propose(body);
    if (proposed.kind === 'appended') {
      counters.batchesProposed += proposals.length;
      this.#proposals.recordAppended(proposed.index, proposals);
      this.#sequencer.commitTimer.recordProposed(proposed.index, this.#queuedAtMs);
      return bytes;
    }
    answerAll(proposals, refusalOf(proposed));
    return 0;
  }

  #refusalReasonFor(bytes: number): RefusalReason | undefined {
    // Refuse if every possible majority includes a member whose data directory is gone. Such a
    // member persists nothing.
    if (this.#sequencer.disks.dependsOnLostDirectory) return RefusalReason.directoryLost;
    const refusal = this.#room.refusalReasonFor(bytes);
    if (refusal !== undefined) return refusal;
    // The log's space is allocated in advance. Entries that no storage can apply would stop all reads.
    const { storages, clock } = this.#sequencer;
    if (storages.cannotFlush(clock.monotonicMs())) return RefusalReason.diskFull;
    // Backpressure: refuse if the storages are too far behind the commit index. `applied` is the
    // index that a majority of them has reached.
    const applied = storages.majorityAppliedIndex();
    const unappliedEntries = applied === undefined ? 0 : this.#sequencer.commitIndex() - applied;
    return unappliedEntries > this.#sequencer.config.unappliedEntriesMax
      ? RefusalReason.overloaded
      : undefined;
  }
}
