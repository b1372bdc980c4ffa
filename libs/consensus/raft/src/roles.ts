/**
 * The current role of this replica (Raft member), and all role transitions: terms, elections, and
 * which messages are accepted (Raft thesis 3.3, 3.4, 4.2.3, 9.6). The behavior of each role is in
 * `follower.ts`, `candidate.ts` and `leader.ts`; responses to candidates are in `voter.ts`.
 *
 * Invariants
 *   1. The term never goes down. A later term is entered when a leader, a response or an accepted
 *      vote request names it. Pre-vote requests, granted pre-votes and ignored vote requests do not
 *      change the term.
 *   2. A leader steps down only if it sees a later term, loses its majority, is no longer a voter,
 *      or `stepDown` or `forceReelection` is called. It never follows another leader in its own
 *      term.
 *   3. A voter that may still have a leader ignores candidates, unless the election is "forced",
 *      which means that the leader has asked for it.
 *   4. A replica does not campaign while its log is under repair, or while it may lack acknowledged
 *      entries because of a torn tail. A torn tail is an unreadable end of the log that was cut off
 *      at startup (`torn-tail.ts`).
 *
 * Pre-vote requests have a second purpose: they say where the sender's log ends. A voter with a
 * torn tail may need the log end of every other voter before an election can succeed. So even a
 * replica that must not campaign sends them, and ignores the responses (`#reportLogEnd`).
 */
import {
  assert,
  assertNever,
  term as asTerm,
  type NodeId,
  type Term,
  type VoteResult,
} from '@kvstore/std';
import { Candidate, requestPreVotes } from './candidate.ts';
import { answerHeartbeat, rejectStaleAppend, Follower } from './follower.ts';
import { Leader } from './leader.ts';
import { isWellFormed } from './message-shape.ts';
import type {
  AppendRequest,
  AppendResponse,
  BaseRequest,
  HeartbeatRequest,
  HeartbeatResponse,
  Message,
  PreVoteRequest,
  PreVoteResponse,
  TimeoutNow,
  VoteRequest,
  VoteResponse,
} from './message.ts';
import type { DroppedMessages } from './raft-status.ts';
import { otherVotersOf, type ReplicaState } from './replica-state.ts';
import { Voter } from './voter.ts';

export class Roles {
  readonly #state: ReplicaState;
  readonly #voter: Voter;
  #role: Follower | Candidate | Leader;
  /** Monotonic time of the last tick. */
  #lastTickMs = 0;
  /**
   * Counts of dropped messages, by reason. `strangers` counts responses from nodes that are not
   * members.
   */
  readonly #dropped = { malformed: 0, misaddressed: 0, strangers: 0, removed: 0 };

  constructor(state: ReplicaState) {
    this.#state = state;
    this.#voter = new Voter(state);
    this.#role = new Follower(state, undefined);
  }

  get current(): Follower | Candidate | Leader {
    return this.#role;
  }

  get leaderRole(): Leader | undefined {
    return this.#role.kind === 'leader' ? this.#role : undefined;
  }

  /** The leader of this term, if it is known. */
  get leader(): NodeId | undefined {
    if (this.#role.kind === 'leader') return this.#state.config.id;
    return this.#role.kind === 'follower' ? this.#role.leader : undefined;
  }

  get dropped(): DroppedMessages {
    return { ...this.#dropped };
  }

  /** Returns the internal state, for diagnosis and for model checkers. */
  inspect(): readonly unknown[] {
    return [this.#role.kind, this.#voter.pendingCandidate, this.#role.inspect()];
  }

  /**
   * Advances the election timer. A leader checks that it still has a majority. Any other replica
   * campaigns when the timer expires, if it is allowed to. One that was always the only voter does
   * not wait for the timer. If a torn tail keeps a voter from campaigning, the voter reports its
   * log end instead.
   */
  tick(nowMs: number): void {
    const { timer } = this.#state;
    this.#lastTickMs = nowMs;
    timer.tick();
    if (this.#role.kind === 'leader') {
      const hasMajority = this.#role.tick(nowMs);
      if (!hasMajority) this.#becomeFollower(this.#term, undefined);
    } else if ((timer.isExpired || this.#wasAlwaysAlone) && this.#mayCampaign) {
      this.#campaign();
    } else if (timer.isExpired && this.#mayBeVoter && !this.#coversTornTail) {
      this.#reportLogEnd([]);
    }
  }

  /** Handles a message from another replica. */
  step(message: Message): void {
    if (!this.#acceptsMessage(message)) return;
    switch (message.kind) {
      case 'pre-vote-request':
        return this.#onPreVoteRequest(message);
      case 'pre-vote-response':
        return this.#onPreVoteResponse(message);
      case 'vote-request':
        return this.#onVoteRequest(message);
      case 'vote-response':
        return this.#onVoteResponse(message);
      case 'append-request':
        return this.#onAppendRequest(message);
      case 'append-response':
        return this.#onAppendResponse(message);
      case 'base-request':
        return this.#onBaseRequest(message);
      case 'heartbeat-request':
        return this.#onHeartbeatRequest(message);
      case 'heartbeat-response':
        return this.#onHeartbeatResponse(message);
      case 'timeout-now':
        return this.#onTimeoutNow(message);
      default:
        return assertNever(message);
    }
  }

  /**
   * Gives up leadership, and lengthens the next election timeout so that other replicas campaign
   * first.
   */
  stepDown(): void {
    if (this.#role.kind !== 'leader') return;
    this.#becomeFollower(this.#term, undefined);
    this.#state.timer.deferCampaign();
  }

  /**
   * A reluctant node should not lead, for example because its disk is full. Such a node leads only
   * if no other replica can.
   */
  setReluctant(node: NodeId, isReluctant: boolean): void {
    const { config, reluctant, timer } = this.#state;
    if (isReluctant) reluctant.add(node);
    else reluctant.delete(node);
    if (node === config.id) timer.isReluctant = isReluctant;
  }

  /**
   * Makes this leader campaign for a new term, as if transferring leadership to itself. The
   * election is forced, so that voters do not ignore the vote requests. Returns false if no
   * election was started.
   */
  forceReelection(): boolean {
    const leadsWithoutTransfer =
      this.#role.kind === 'leader' && this.#role.transferringTo === undefined;
    if (!leadsWithoutTransfer || !this.#mayCampaign) return false;
    this.#becomeCandidate(/* forced */ true);
    return true;
  }

  /** Called when more of the log has become durable. */
  onLogDurable(): void {
    if (this.#role.kind === 'leader') this.#role.maybeCommit();
    if (this.#role.kind === 'follower') this.#role.sendPendingAcceptance();
    this.#stepDownIfDismissed();
  }

  /**
   * Called when a term and vote have become durable, though perhaps not the current ones. Sends the
   * responses that were waiting for the disk. `pendingAcceptance` is the log index that a follower
   * has yet to acknowledge.
   */
  onHardStateDurable(): void {
    const { hardState, log } = this.#state;
    if (this.#role.kind === 'follower' && this.#role.pendingAcceptance <= log.durableIndex) {
      this.#role.sendPendingAcceptance();
    }
    if (!hardState.isVoteDurable) return;
    this.#voter.sendPendingGrant();
    // `requestVotes` also counts the candidate's own vote, with which a sole voter wins at once.
    if (this.#role.kind === 'candidate') this.#applyVoteResult(this.#role.requestVotes());
  }

  get #term(): Term {
    return this.#state.hardState.term;
  }

  get #isSoleVoter(): boolean {
    const { config, membership } = this.#state;
    const { voters } = membership.quorum;
    return voters.length === 1 && voters[0] === config.id;
  }

  /**
   * True if this replica is the only voter, and no member was ever removed. The replica can then
   * campaign without waiting for the election timeout. After a removal it must wait, because the
   * removed member might be a former leader whose lease is still valid.
   */
  get #wasAlwaysAlone(): boolean {
    return this.#isSoleVoter && this.#state.membership.configuration.removed.length === 0;
  }

  get #mayCampaign(): boolean {
    return !this.#state.log.isUnderRepair && this.#mayBeVoter && this.#coversTornTail;
  }

  /**
   * True for a current voter, and for a former one whose removal or demotion is not known to be
   * committed (thesis 4.2.2).
   */
  get #mayBeVoter(): boolean {
    const { config, log, membership } = this.#state;
    return membership.mayBeVoter(config.id, log.commitIndex);
  }

  /**
   * True if the log had no torn tail (invariant 4), or if the log provably has every committed
   * entry that the tail may have held.
   */
  get #coversTornTail(): boolean {
    const { log, tornTail } = this.#state;
    return tornTail.isCoveredBy(log.last, otherVotersOf(this.#state));
  }

  // Which messages are accepted.

  /**
   * Requests are accepted from any node that was not removed: the sender may know a configuration that this
   * replica does not have yet (thesis 4.1). Responses count only from members; the roles check that.
   */
  #acceptsMessage(message: Message): boolean {
    const { config, log, membership } = this.#state;
    const { from, to } = message;
    if (to !== config.id || from === to) {
      this.#dropped.misaddressed++;
      return false;
    }
    if (!isWellFormed(message)) {
      this.#dropped.malformed++;
      return false;
    }
    if (membership.isRemoved(from, log.commitIndex)) {
      this.#dropped.removed++;
      return false;
    }
    return true;
  }

  // Roles and terms.

  #becomeFollower(term: Term, leader: NodeId | undefined): void {
    assert(term >= this.#term, 'the term must not decrease');
    if (term > this.#term) this.#state.hardState.enterTerm(term);
    this.#setRole(new Follower(this.#state, leader));
    this.#state.timer.reset();
  }

  /**
   * Starts an election. A sole voter needs no pre-vote; others first ask
   * whether they could win. A candidate whose own vote is not durable yet has sent no requests and
   * keeps waiting: another term would only queue another write behind a slow disk.
   */
  #campaign(): void {
    if (this.#role.kind === 'candidate' && !this.#state.hardState.isVoteDurable) return;
    if (this.#isSoleVoter) this.#becomeCandidate(/* forced */ false);
    else this.#becomePreCandidate();
  }

  /**
   * Tells the other voters, and `requesters`, where this log ends. Resetting the timer limits this
   * to once per election timeout.
   */
  #reportLogEnd(requesters: readonly NodeId[]): void {
    requestPreVotes(this.#state, new Set([...otherVotersOf(this.#state), ...requesters]));
    this.#state.timer.reset();
  }

  #becomePreCandidate(): void {
    const candidate = new Candidate(this.#state, 'pre-candidate', /* forced */ false);
    this.#setRole(candidate);
    this.#state.timer.reset();
    this.#applyVoteResult(candidate.startPreVote());
  }

  /**
   * Enters the next term, and votes for this replica. That vote counts once it is durable, and only
   * then does `onHardStateDurable` ask the others. For `forced`, see invariant 3.
   */
  #becomeCandidate(forced: boolean): void {
    const { config, hardState, timer } = this.#state;
    hardState.enterTerm(asTerm(this.#term + 1));
    hardState.castVote(config.id);
    this.#setRole(new Candidate(this.#state, 'candidate', forced));
    timer.reset();
  }

  #becomeLeader(): void {
    assert(this.#state.hardState.isVoteDurable, "a leader's own vote must be durable");
    this.#setRole(new Leader(this.#state, this.#lastTickMs));
  }

  #setRole(role: Follower | Candidate | Leader): void {
    // A leader that leaves its role can no longer confirm its pending reads, so report them as
    // abandoned.
    if (this.#role.kind === 'leader') this.#state.outbox.abandonReads(this.#role.abandonReads());
    this.#role = role;
  }

  /**
   * Acts on the tally so far. A won pre-vote starts the real election, and a won election makes
   * this replica the leader. A pending result changes nothing.
   */
  #applyVoteResult(result: VoteResult): void {
    if (result === 'lost') this.#becomeFollower(this.#term, undefined);
    if (result !== 'won') return;
    if (this.#role.kind === 'pre-candidate') this.#becomeCandidate(/* forced */ false);
    else this.#becomeLeader();
  }

  /** A leader is dismissed once a configuration in which it does not vote is committed. */
  #stepDownIfDismissed(): void {
    if (this.#role.kind !== 'leader' || !this.#role.isDismissed) return;
    this.#role.handOverToSuccessor();
    this.#becomeFollower(this.#term, undefined);
  }

  /**
   * Makes this replica a follower if the response has a later term. Returns false if the response
   * has an earlier term, and must be ignored.
   */
  #observeResponseTerm(response: Message): boolean {
    if (response.term > this.#term) this.#becomeFollower(response.term, undefined);
    return response.term === this.#term;
  }

  // Elections.

  #onPreVoteRequest(request: PreVoteRequest): void {
    const { from, term, lastIndex, lastTerm } = request;
    const { timer, tornTail } = this.#state;
    // A pre-vote request names the term after the sender's current one.
    tornTail.recordLogEnd(from, term - 1, { index: lastIndex, term: lastTerm });
    // Invariant 3. A request with an outdated term is still answered, so that its sender learns the
    // current term.
    if (request.term >= this.#term && this.#ignoresVoteRequests) return;
    this.#voter.answerPreVote(request, this.leader);
    // The sender may need this replica's log end. A campaign would announce it, but this replica is
    // not allowed to campaign.
    if (timer.isExpired && this.#role.kind !== 'leader' && !this.#mayCampaign)
      this.#reportLogEnd([from]);
  }

  #onPreVoteResponse(response: PreVoteResponse): void {
    // A grant names the term that this replica would campaign in. A refusal names the voter's
    // current term.
    const isCurrent = response.granted
      ? response.term === this.#term + 1
      : this.#observeResponseTerm(response);
    if (this.#role.kind !== 'pre-candidate' || !isCurrent) return;
    this.#applyVoteResult(this.#role.recordVote(response.from, response.granted));
  }

  #onVoteRequest(request: VoteRequest): void {
    if (request.term < this.#term) return this.#voter.answer(request.from, /* granted */ false);
    if (this.#ignoresVoteRequests && !request.forced) return;
    if (request.term > this.#term) this.#becomeFollower(request.term, undefined);
    this.#voter.vote(request, this.leader);
  }

  #onVoteResponse(response: VoteResponse): void {
    if (!this.#observeResponseTerm(response) || this.#role.kind !== 'candidate') return;
    this.#applyVoteResult(this.#role.recordVote(response.from, response.granted));
  }

  /**
   * Starts a forced election (invariant 3), if the request comes from the leader of this term and
   * this replica is allowed to campaign.
   */
  #onTimeoutNow({ from, term }: TimeoutNow): void {
    if (term !== this.#term || this.#role.kind !== 'follower') return;
    if (this.#role.leader !== from || !this.#mayCampaign) return;
    this.#becomeCandidate(/* forced */ true);
  }

  /** Whether this replica leads or may still have a leader, which candidates must not disturb. */
  get #ignoresVoteRequests(): boolean {
    return this.#role.kind === 'leader' || this.#state.timer.hasRecentLeader;
  }

  // Following.

  #onAppendRequest(request: AppendRequest): void {
    if (request.term < this.#term) {
      return rejectStaleAppend(this.#state, request.from, request.previousIndex);
    }
    const isIntact = this.#followSender(request).onAppendRequest(request);
    if (!isIntact) this.#dropped.malformed++;
  }

  /**
   * A leader sends the base of its log when the entries that this replica needs next are compacted
   * away.
   */
  #onBaseRequest(request: BaseRequest): void {
    if (request.term < this.#term) {
      return rejectStaleAppend(this.#state, request.from, request.base.position.index);
    }
    this.#followSender(request).onBaseRequest(request);
  }

  #onHeartbeatRequest(request: HeartbeatRequest): void {
    // A deposed leader learns the current term from the response. The 0 is the heartbeat round that
    // is acknowledged: none.
    if (request.term < this.#term) return answerHeartbeat(this.#state, request.from, 0);
    this.#followSender(request).onHeartbeatRequest(request);
  }

  /**
   * Accepts the sender as the leader of its term, and becomes a follower if necessary. Returns the
   * follower role.
   */
  #followSender({ from, term }: AppendRequest | BaseRequest | HeartbeatRequest): Follower {
    if (term > this.#term) this.#becomeFollower(term, from);
    assert(this.#role.kind !== 'leader', 'a term must not have two leaders');
    if (this.#role.kind !== 'follower') this.#becomeFollower(term, from);
    assert(this.#role.kind === 'follower', 'the replica must be a follower by now');
    this.#role.recordLeaderContact(from);
    return this.#role;
  }

  // Leading.

  #onAppendResponse(response: AppendResponse): void {
    if (!this.#observeResponseTerm(response) || this.#role.kind !== 'leader') return;
    const isFromMember = this.#role.onAppendResponse(response);
    if (!isFromMember) this.#dropped.strangers++;
    this.#stepDownIfDismissed();
  }

  #onHeartbeatResponse(response: HeartbeatResponse): void {
    if (!this.#observeResponseTerm(response) || this.#role.kind !== 'leader') return;
    const isFromMember = this.#role.onHeartbeatResponse(response);
    if (!isFromMember) this.#dropped.strangers++;
  }
}
