/**
 * The follower's role (thesis 3.5, 6.2, chapter 5): processes the leader's entries, heartbeats and
 * log bases (sent when the needed entries were compacted away), and acknowledges them.
 *
 * Invariant: an acceptance (a positive response) acknowledges only what the request covered, and
 * only once those entries and the term are durable here. An acceptance never simply reports the end
 * of this log, because entries beyond the request may differ from the leader's.
 */
import { assert, assertNever, logIndex, term, type LogIndex, type NodeId } from '@kvstore/std';
import { appendEntries } from './log/append-entries.ts';
import type { AppendRequest, AppendResponse, BaseRequest, HeartbeatRequest } from './message.ts';
import { addressTo, type ReplicaState } from './replica-state.ts';

const NONE_PENDING = logIndex(0);

export class Follower {
  readonly kind = 'follower';
  readonly #state: ReplicaState;
  #leader: NodeId | undefined;
  /** The index to acknowledge once the entries up to it, and the term, are durable. */
  #pendingAcceptance = NONE_PENDING;

  constructor(state: ReplicaState, leader: NodeId | undefined) {
    this.#state = state;
    this.#leader = leader;
  }

  get leader(): NodeId | undefined {
    return this.#leader;
  }

  get pendingAcceptance(): LogIndex {
    return this.#pendingAcceptance;
  }

  /** Returns the internal state, for diagnosis and for model checkers. */
  inspect(): readonly unknown[] {
    return [this.#leader, this.#pendingAcceptance];
  }

  recordLeaderContact(leader: NodeId): void {
    assert(
      this.#leader === undefined || this.#leader === leader,
      'a term must have at most one leader',
    );
    this.#leader = leader;
    this.#state.timer.onLeaderMessage();
  }

  /** Returns false when the request is corrupt. Then nothing has changed and no response is sent. */
  onAppendRequest(request: AppendRequest): boolean {
    const outcome = appendEntries(this.#state.log, request);
    switch (outcome.kind) {
      case 'corrupt':
        return false;
      case 'rejected':
        answerAppend(this.#state, request.from, outcome);
        return true;
      case 'matched':
        this.#accept(request.from, outcome.matchIndex);
        return true;
      default:
        return assertNever(outcome);
    }
  }

  /**
   * Replaces the log by the leader's base. If this log already has the entry at the base, the log
   * is kept, and only the commit index advances to that entry.
   */
  onBaseRequest({ from, base }: BaseRequest): void {
    const { log } = this.#state;
    const { index, term: baseTerm, chain } = base.position;
    if (index > log.commitIndex && log.termAt(index) !== baseTerm) {
      log.install(base);
    } else if (index > log.commitIndex) {
      const known = log.chainAt(index);
      assert(
        known === undefined || known === chain,
        'a committed entry must have the same chain as on the leader',
      );
      log.commitTo(index);
    }
    this.#accept(from, index);
  }

  onHeartbeatRequest(request: HeartbeatRequest): void {
    // The leader never sends a commit index above what this replica has acknowledged. So if this
    // log ends before that index, it has lost entries, and `commitTo` throws.
    this.#state.log.commitTo(request.commitIndex);
    answerHeartbeat(this.#state, request.from, request.round);
  }

  /**
   * Acknowledges as much of the pending acceptance as is durable, and leaves the rest pending.
   * Called when the term or more of the log has become durable.
   */
  sendPendingAcceptance(): void {
    const { hardState, log } = this.#state;
    if (this.#pendingAcceptance === NONE_PENDING || this.#leader === undefined) return;
    if (!hardState.isTermDurable) return;
    const matchIndex = logIndex(Math.min(this.#pendingAcceptance, log.durableIndex));
    answerAppend(this.#state, this.#leader, { kind: 'accepted', matchIndex });
    if (matchIndex === this.#pendingAcceptance) this.#pendingAcceptance = NONE_PENDING;
  }

  /**
   * Acknowledges what the request covered: now if all of it is durable, and otherwise through
   * `sendPendingAcceptance`. Waiting requests share one pending acceptance, at their highest index.
   */
  #accept(leader: NodeId, matchIndex: LogIndex): void {
    const { hardState, log } = this.#state;
    if (hardState.isTermDurable && matchIndex <= log.durableIndex) {
      answerAppend(this.#state, leader, { kind: 'accepted', matchIndex });
    } else {
      this.#pendingAcceptance = logIndex(Math.max(this.#pendingAcceptance, matchIndex));
    }
  }
}

/**
 * Rejects a request from an older term. The response's term tells that leader that it was deposed,
 * so the hint does not matter and is 0.
 */
export function rejectStaleAppend(state: ReplicaState, to: NodeId, rejectedIndex: LogIndex): void {
  const hint = { hintIndex: logIndex(0), hintTerm: term(0) };
  answerAppend(state, to, { kind: 'rejected', rejectedIndex, ...hint });
}

export function answerHeartbeat(state: ReplicaState, to: NodeId, round: number): void {
  const { from, term: currentTerm } = addressTo(state, to);
  state.outbox.send({ kind: 'heartbeat-response', from, to, term: currentTerm, round });
}

function answerAppend(state: ReplicaState, to: NodeId, result: AppendResponse['result']): void {
  const { from, term: currentTerm } = addressTo(state, to);
  state.outbox.send({ kind: 'append-response', from, to, term: currentTerm, result });
}
