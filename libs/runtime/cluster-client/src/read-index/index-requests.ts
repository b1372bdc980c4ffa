/**
 * Gets the index that linearizable reads have to wait for (ADR 56).
 *
 * The gateway confirms the leader itself: it sends term queries to the leader and to enough other
 * voters at once, which takes one round trip. Now and then it asks all members, and keeps to the
 * quickest until the next such survey.
 *
 * If the replies do not suffice, or are late, it also asks the leader to confirm itself with a round
 * of heartbeats. The first index counts. So a gateway that reaches only the leader is served too.
 *
 * Invariants
 *   1. An index rests only on requests that were sent after it was asked for.
 *   2. A reply counts only if it is from the followed cluster, and from its sender's newest start.
 */
import {
  type Bus,
  BusError,
  ConsensusOperation,
  decodeReadIndexReply,
  encodeReadIndexRequest,
  FormerStarts,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type Payload,
  type Subjects,
  TERM_QUERY,
  TERM_REPLY,
  type TermQuery,
  type TermReply,
} from '@kvstore/contract';
import type { Clock, LogIndex, NodeId } from '@kvstore/std';
import type { Routing } from '../routing.ts';
import { TermTally } from './term-tally.ts';

export interface IndexRequestsOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly clock: Clock;
  readonly onFatal: (error: unknown) => void;
}

/** One attempt to confirm the leader by term queries. */
interface Check {
  readonly leader: NodeId;
  readonly isBusy: boolean;
  readonly isSurvey: boolean;
  readonly clusterTag: number | undefined;
  readonly startedAtMs: number;
  readonly tally: TermTally;
  readonly resolve: (index: LogIndex | undefined) => void;
  unanswered: number;
  isConfirmed: boolean;
}

/** The members to ask, as the last survey found them. */
interface Choice {
  readonly leader: NodeId;
  readonly voters: readonly NodeId[];
  readonly untilMs: number;
}

/** An overdue answer is still used within this time. */
const REQUEST_TIMEOUT_MS = 5_000;
/** Replies are late after this time, plus twice a long round trip. */
export const LATE_MS = 20;
/** How long the result of a survey is used, also the result that only the leader can confirm itself. */
export const SURVEY_PERIOD_MS = 1_000;

export class IndexRequests {
  readonly #options: IndexRequestsOptions;
  /** The checks that are neither confirmed nor passed on to the leader, oldest first. */
  readonly #checks = new Set<Check>();
  #choice: Choice | undefined;
  #asksOnlyLeaderUntilMs = Number.NEGATIVE_INFINITY;
  #starts = { clusterTag: 0, former: new FormerStarts() };

  constructor(options: IndexRequestsOptions) {
    this.#options = options;
  }

  /** Resolves to undefined if there is no answer, or a refusal. */
  confirmLeader(leader: NodeId, isBusy: boolean): Promise<LogIndex | undefined> {
    const { routing, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#asksOnlyLeaderUntilMs) return this.askLeader(leader, isBusy);
    const choice = this.#choice;
    const isSurvey = choice?.leader !== leader || nowMs >= choice.untilMs;
    const others = isSurvey ? routing.members.filter((each) => each !== leader) : choice.voters;
    const { promise, resolve } = Promise.withResolvers<LogIndex | undefined>();
    const check: Check = {
      leader,
      isBusy,
      isSurvey,
      clusterTag: routing.clusterTag,
      startedAtMs: nowMs,
      tally: new TermTally(leader),
      resolve,
      unanswered: others.length + 1,
      isConfirmed: false,
    };
    this.#checks.add(check);
    this.#query(check, leader, isBusy ? 'leader-of-busy-gateway' : 'leader');
    for (const member of others) this.#query(check, member, 'voter');
    return promise;
  }

  /**
   * Has the leader confirm itself, which also renews its lease. Resolves to undefined if there is no
   * answer, or a refusal.
   */
  async askLeader(leader: NodeId, isBusy: boolean): Promise<LogIndex | undefined> {
    const { bus, frames, subjects, routing } = this.#options;
    const body = encodeReadIndexRequest({ isBusy });
    const frame = frames.seal(FrameKind.readIndex, routing.term, body);
    try {
      const subject = subjects.consensus(leader, ConsensusOperation.readIndex);
      const answer = await bus.request(subject, frame, REQUEST_TIMEOUT_MS);
      const reply = frames.receive(answer, FrameKind.readIndexReply, decodeReadIndexReply)?.body;
      if (reply?.kind === 'not-leader') routing.recordLeaderHint(leader, reply.leader);
      return reply?.kind === 'granted' ? reply.index : undefined;
    } catch (error) {
      if (!(error instanceof BusError)) throw error;
      // Long before a timeout, the round was overdue, and that has woken the followers.
      if (error.code !== 'TIMEOUT') routing.wakeFollowers();
      return undefined;
    }
  }

  /** Passes the late checks on to the leader. `distanceMs` is a long round trip, or 0. */
  sweep(distanceMs: number): void {
    const lateBeforeMs = this.#options.clock.monotonicMs() - LATE_MS - 2 * distanceMs;
    for (const check of this.#checks) {
      if (check.startedAtMs > lateBeforeMs) break;
      this.#passToLeader(check);
    }
  }

  #query(check: Check, member: NodeId, to: TermQuery['to']): void {
    const { bus, frames, subjects, routing, onFatal } = this.#options;
    const subject = subjects.consensus(member, ConsensusOperation.readIndex);
    bus
      .request(subject, frames.wrap(TERM_QUERY, routing.term, { to }), REQUEST_TIMEOUT_MS)
      .then(
        (payload) => this.#count(check, member, this.#open(check, member, payload)),
        (error: unknown) => {
          if (!(error instanceof BusError)) throw error;
          this.#count(check, member, undefined);
        },
      )
      .catch(onFatal);
  }

  /** Returns undefined for a reply that must not count (invariant 2). */
  #open({ clusterTag }: Check, member: NodeId, payload: Payload): TermReply | undefined {
    const { frames, routing } = this.#options;
    const frame = frames.unwrap(payload, TERM_REPLY);
    if (frame?.sender.name !== member) return undefined;
    if (frame.body.clusterTag !== clusterTag || clusterTag !== routing.clusterTag) {
      frames.recordRefusal(FrameRefusal.foreign);
      return undefined;
    }
    if (this.#starts.clusterTag !== clusterTag)
      this.#starts = { clusterTag, former: new FormerStarts() };
    return this.#starts.former.isFromEarlierStart(frame.sender) ? undefined : frame.body;
  }

  #count(check: Check, member: NodeId, reply: TermReply | undefined): void {
    if (check.isConfirmed) return;
    const { leader, tally } = check;
    check.unanswered -= 1;
    if (reply !== undefined) tally.record(member, reply);
    const { confirmation } = tally;
    if (confirmation === undefined) {
      const isLeaderUnready = member === leader && reply?.unconfirmed === undefined;
      if (isLeaderUnready || check.unanswered === 0) this.#passToLeader(check);
      return;
    }
    check.isConfirmed = true;
    this.#checks.delete(check);
    if (check.isSurvey) {
      const untilMs = this.#options.clock.monotonicMs() + SURVEY_PERIOD_MS;
      this.#choice = { leader, voters: confirmation.voters, untilMs };
    }
    check.resolve(confirmation.index);
  }

  #passToLeader(check: Check): void {
    if (!this.#checks.delete(check)) return;
    const { clock, onFatal } = this.#options;
    this.#choice = undefined;
    this.askLeader(check.leader, check.isBusy).then((index) => {
      // The leader reaches a quorum, and this gateway does not.
      if (index !== undefined && check.isSurvey && !check.isConfirmed)
        this.#asksOnlyLeaderUntilMs = clock.monotonicMs() + SURVEY_PERIOD_MS;
      check.resolve(index);
    }, onFatal);
  }
}
