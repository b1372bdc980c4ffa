/**
 * Sends membership requests to the leader. A request describes the desired state, so it is safe to
 * retry, even with a new leader, until it is answered or the deadline passes.
 *
 * Invariant: "nothing was changed" is answered only when every attempt was refused or certainly
 * never arrived.
 */
import {
  type Bus,
  ControlOperation,
  failure,
  type Failure,
  type FrameCodec,
  isFailure,
  isStoragesBehind,
  type MemberList,
  type MemberQuestion,
  type MemberReply,
  type MemberRequest,
  requestControl,
  SenderRole,
  type Subjects,
} from '@kvstore/contract';
import type { Clock, NodeId, Timers } from '@kvstore/std';
import type { Routing } from './routing.ts';

export interface MemberClientOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly clock: Clock;
  readonly timers: Timers;
}

type Answer = MemberReply | 'not-sent' | 'no-answer';

const ATTEMPT_PAUSE_MS = 20;
/** Timeout of one attempt, in case the leader stops while handling it. */
const ATTEMPT_MS_MAX = 2_000;
/** Enough for an election. */
const SUCCESSOR_MS_MAX = 1_000;
/** The part of the timeout that is reserved for the reply's transit. */
const REPLY_MARGIN_MS = 50;
/** How long the caller is advised to wait after NO_LEADER. */
const RETRY_AFTER_MS = 1_000;

export class MemberClient {
  readonly #options: MemberClientOptions;

  constructor(options: MemberClientOptions) {
    this.#options = options;
  }

  async request(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    const { clock, routing } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    // True once an attempt has got no answer, or the answer `unsettled`. That attempt may still be
    // carried out, even if a later one is refused.
    let mayHaveBegun = false;
    const isChange = request.kind !== 'list';
    let lastFailure: Failure | undefined;
    for (;;) {
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) break;
      const { leader } = routing;
      if (leader === undefined) {
        await this.#pause(Math.min(ATTEMPT_PAUSE_MS, leftMs));
        continue;
      }
      const answer = await this.#ask(leader, request, leftMs);
      if (answer === 'not-sent' || answer === 'no-answer') {
        mayHaveBegun ||= isChange && answer === 'no-answer';
      } else if (answer.kind === 'members') {
        return this.#refreshFromNewLeader(answer, leader, deadlineMs);
      } else if (answer.kind === 'unsettled') {
        mayHaveBegun ||= isChange;
      } else if (answer.kind === 'not-leader') {
        // `routing` is shared, so an empty hint would clear the known leader for all requests.
        if (answer.leader !== undefined) routing.recordLeaderHint(leader, answer.leader);
      } else if (isFailure(answer)) {
        if (answer.code === 'COMMIT_UNKNOWN') return answer;
        const isWorthRetrying = answer.code === 'OVERLOADED' || isStoragesBehind(answer);
        if (!isWorthRetrying) return mayHaveBegun ? outcomeUnknown(answer) : answer;
        lastFailure = answer;
      }
      await this.#pause(Math.min(ATTEMPT_PAUSE_MS, Math.max(deadlineMs - clock.monotonicMs(), 0)));
    }
    if (mayHaveBegun) return outcomeUnknown();
    return lastFailure ?? noLeader();
  }

  /**
   * If leadership has moved, fetches the list again from the new leader, which knows the members'
   * current state.
   */
  async #refreshFromNewLeader(
    list: MemberList,
    asked: NodeId,
    deadlineMs: number,
  ): Promise<MemberList> {
    const leader = list.leader ?? (await this.#awaitSuccessor(asked, deadlineMs));
    if (leader === asked || leader === undefined) return list;
    const leftMs = deadlineMs - this.#options.clock.monotonicMs();
    const answer = leftMs > 0 ? await this.#ask(leader, { kind: 'list' }, leftMs) : 'not-sent';
    return typeof answer !== 'string' && answer.kind === 'members' ? answer : list;
  }

  /** A leader that has removed itself knows no successor yet, and nothing about the members' health. */
  async #awaitSuccessor(former: NodeId, deadlineMs: number): Promise<NodeId | undefined> {
    const { clock, routing } = this.#options;
    const endMs = Math.min(deadlineMs - REPLY_MARGIN_MS, clock.monotonicMs() + SUCCESSOR_MS_MAX);
    while ((routing.leader ?? former) === former && clock.monotonicMs() + ATTEMPT_PAUSE_MS < endMs)
      await this.#pause(ATTEMPT_PAUSE_MS);
    return routing.leader;
  }

  #ask(leader: NodeId, request: MemberRequest, leftMs: number): Promise<Answer> {
    const { bus, frames, subjects } = this.#options;
    const subject = subjects.control(SenderRole.consensus, leader, ControlOperation.members);
    const timeoutMs = Math.min(leftMs, ATTEMPT_MS_MAX);
    const question: MemberQuestion = { request, waitMs: Math.max(timeoutMs - REPLY_MARGIN_MS, 0) };
    return requestControl<MemberReply>(bus, frames, subject, question, timeoutMs);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#options.timers.after(ms, resolve));
  }
}

function outcomeUnknown(refusal?: Failure): Failure {
  const retryNote = refusal === undefined ? '' : ` A later attempt was refused: ${refusal.detail}`;
  return failure(
    'COMMIT_UNKNOWN',
    `The change was started, but its outcome is unknown: list the members, or retry, which is safe.${retryNote}`,
  );
}

function noLeader(): Failure {
  return failure('NO_LEADER', 'No leader answered in time: nothing was changed.', {
    retryAfterMs: RETRY_AFTER_MS,
  });
}
