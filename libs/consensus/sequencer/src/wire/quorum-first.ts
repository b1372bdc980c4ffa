/**
 * Saves work at the followers that a quorum does not need. Each message wakes a follower, and each
 * append costs it an fsync. Yet with three voters, one follower's answer is enough to commit.
 *
 * So a leader sends without delay only to the followers that recently answered fastest. The others
 * are "spare": they get several appends in one message, and a heartbeat only if the quorum's
 * answers are late (hedged requests: Dean and Barroso, "The Tail at Scale"). The periodic
 * heartbeats of a Raft tick still reach every follower, because the caller then calls `flush`.
 *
 * The quorum's answers are late after `holdMs`, a multiple of their average response time. For a
 * buffered append, that time counts from the last append sent to its follower. The count restarts
 * whenever the quorum is seen to have committed all earlier entries.
 *
 * An append after a pause is unlikely to be joined by others. It is held only until the write has
 * usually been answered (`loneHoldMs`), so that the spare followers do not compete with that write
 * for the CPU.
 *
 * For Raft this is a network that delays messages and loses heartbeats, so safety does not depend on it.
 *
 * Invariants
 *   1. Appends reach the wire in order and completely.
 *   2. A message waits for at most `HOLD_MS_MAX`. A heartbeat, or an entry that is not committed,
 *      waits for at most `HOLD_RESPONSE_TIME_FACTOR` times the average response time. This bounds the delay
 *      when a fast follower stops answering, because another follower then answers first and takes
 *      its place.
 *   3. No message is delayed if it is for a learner, or while the configuration is joint.
 *   4. An append after a pause is not delayed if the quorum is slow. Nor is one in every
 *      `RACE_PERIOD_MS`, so that a spare follower that has become the faster one takes the lead.
 */
import type { Configuration, Message } from '@kvstore/raft';
import { Alarm, type Clock, type LogIndex, type NodeId, type Timers } from '@kvstore/std';

type Append = Extract<Message, { kind: 'append-request' }>;
type Heartbeat = Extract<Message, { kind: 'heartbeat-request' }>;

/** The quorum's answers count as late after this multiple of its average response time. */
const HOLD_RESPONSE_TIME_FACTOR = 8;
/** Timers are not accurate below this delay. */
const HOLD_MS_MIN = 2;
const HOLD_MS_MAX = 20;
/** From this average response time on, disks or the network decide the latency, and not the CPU. */
const SLOW_QUORUM_MS = 5;
const RACE_PERIOD_MS = 1_000;
const BUFFERED_BYTES_MAX = 64 * 1024;

export interface QuorumFirstOptions {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly configuration: () => Configuration;
  readonly transmit: (message: Message) => void;
}

export class QuorumFirst {
  readonly #options: QuorumFirstOptions;
  readonly #bufferedAppends = new Map<NodeId, Append>();
  readonly #bufferedHeartbeats = new Map<NodeId, Heartbeat>();
  readonly #appendAlarm: Alarm;
  readonly #heartbeatAlarm: Alarm;
  /** When each follower was last sent an append. */
  readonly #lastAppendSentAtMs = new Map<NodeId, number>();
  /**
   * When the quorum was last seen to keep up: a new append found all earlier entries committed. The
   * spare followers are not needed to commit those entries, so their appends can stay buffered
   * longer (see `#dueMs`).
   */
  #quorumKeptUpAtMs = Number.NEGATIVE_INFINITY;
  /** When each spare follower last got an append after a pause without delay (invariant 4). */
  readonly #racedAtMs = new Map<NodeId, number>();
  #heldUntilMs = Number.NEGATIVE_INFINITY;
  #configuration: Configuration | undefined;
  /**
   * Appends and heartbeats are ranked separately, because a follower with a slow disk still answers
   * heartbeats quickly. A ranking's `reached` is the log index or heartbeat round that a quorum has
   * answered.
   */
  #appendRanking = new Ranking([], 0);
  #heartbeatRanking = new Ranking([], 0);

  constructor(options: QuorumFirstOptions) {
    this.#options = options;
    this.#appendAlarm = new Alarm(options.clock, options.timers, () =>
      this.#sendBuffered(this.#bufferedAppends),
    );
    this.#heartbeatAlarm = new Alarm(options.clock, options.timers, () =>
      this.#sendBuffered(this.#bufferedHeartbeats),
    );
  }

  /** When the buffered appends are due. In the past if there are none. */
  get heldUntilMs(): number {
    return this.#bufferedAppends.size > 0 ? this.#heldUntilMs : Number.NEGATIVE_INFINITY;
  }

  /**
   * Sends a message. Appends and heartbeats may be buffered. Any other message goes out at once,
   * after everything that is buffered.
   */
  send(message: Message): void {
    if (this.#configuration !== this.#options.configuration()) this.reset();
    const nowMs = this.#options.clock.monotonicMs();
    if (message.kind === 'append-request') this.#sendOrBufferAppend(message, nowMs);
    else if (message.kind === 'heartbeat-request') this.#sendOrBufferHeartbeat(message, nowMs);
    else {
      this.flush();
      this.#options.transmit(message);
    }
  }

  /** A heartbeat for a spare follower is buffered, and replaces an older buffered one. */
  #sendOrBufferHeartbeat(message: Heartbeat, nowMs: number): void {
    if (this.#heartbeatRanking.isSpare(message.to)) {
      if (this.#bufferedHeartbeats.size === 0)
        this.#heartbeatAlarm.set(nowMs + this.#heartbeatRanking.holdMs);
      this.#bufferedHeartbeats.set(message.to, message);
    } else {
      this.#bufferedHeartbeats.delete(message.to);
      this.#heartbeatRanking.recordRequest(message.round, nowMs);
      this.#options.transmit(message);
    }
  }

  /** Called with each message that arrives in the current term. */
  onMessage(message: Message): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (message.kind === 'append-response' && message.result.kind === 'accepted') {
      this.#appendRanking.recordResponse(message.from, message.result.matchIndex, nowMs);
    } else if (message.kind === 'heartbeat-response') {
      this.#heartbeatRanking.recordResponse(message.from, message.round, nowMs);
      // Drop the buffered heartbeats of the rounds that a quorum has already answered.
      for (const { to, round } of this.#bufferedHeartbeats.values()) {
        if (round <= this.#heartbeatRanking.reached) this.#bufferedHeartbeats.delete(to);
      }
    }
  }

  /**
   * Lets the next append to `follower` go out without delay, by forgetting when the last one was
   * sent (see `#dueMs`). Used when a gateway waits for that node's storage to report the outcome of
   * a write.
   */
  expedite(follower: NodeId): void {
    this.#lastAppendSentAtMs.delete(follower);
  }

  /** Sends the append buffered for `follower`, if it contains an entry at or below `index`. */
  flushTo(follower: NodeId, index: LogIndex): void {
    const buffered = this.#bufferedAppends.get(follower);
    if (buffered === undefined || buffered.previousIndex >= index) return;
    this.#bufferedAppends.delete(follower);
    this.#transmit(buffered);
  }

  /**
   * Sends all buffered messages. The periodic heartbeats of a Raft tick need this, because they
   * must reach the spare followers too.
   */
  flush(): void {
    this.#sendBuffered(this.#bufferedAppends);
    this.#sendBuffered(this.#bufferedHeartbeats);
    this.#appendAlarm.cancel();
    this.#heartbeatAlarm.cancel();
  }

  /**
   * Sends all buffered messages, and starts new rankings, in which no follower is spare yet. Called
   * when the term or the configuration has changed.
   */
  reset(): void {
    this.flush();
    this.#configuration = this.#options.configuration();
    const { voters, outgoing } = this.#configuration;
    const followers = voters.filter((voter) => voter !== this.#options.node);
    const isJoint = outgoing.length > 0;
    const allowsSpares = !isJoint && voters.includes(this.#options.node);
    const quorumFollowerCount = allowsSpares ? Math.floor(voters.length / 2) : followers.length;
    this.#appendRanking = new Ranking(followers, quorumFollowerCount);
    this.#heartbeatRanking = new Ranking(followers, quorumFollowerCount);
    this.#lastAppendSentAtMs.clear();
    this.#racedAtMs.clear();
  }

  /**
   * Takes the follower's buffered append, and returns it merged with `next`. If the two cannot be
   * merged, sends the buffered one and returns `next`. A merge also records whether the quorum
   * keeps up.
   */
  #mergeWithBuffered(next: Append, nowMs: number): Append {
    const buffered = this.#bufferedAppends.get(next.to);
    if (buffered === undefined) return next;
    this.#bufferedAppends.delete(next.to);
    if (!areContiguous(buffered, next) || bytesOf(next) > BUFFERED_BYTES_MAX) {
      this.#transmit(buffered);
      return next;
    }
    const areEarlierEntriesCommitted = next.commitIndex >= next.previousIndex;
    if (areEarlierEntriesCommitted) this.#quorumKeptUpAtMs = nowMs;
    return mergeAppends(buffered, next);
  }

  /** Buffers the append if its follower is spare, the deadline has not passed, and it is small enough. */
  #sendOrBufferAppend(next: Append, nowMs: number): void {
    const { to } = next;
    const isSpare = this.#appendRanking.isSpare(to);
    const isAfterPause = !this.#bufferedAppends.has(to) && nowMs >= this.#dueMs(to);
    const append = this.#mergeWithBuffered(next, nowMs);
    let dueMs = isSpare && isAfterPause ? this.#planLoneAppend(to, nowMs) : this.#dueMs(to);
    if (isSpare && nowMs < dueMs && bytesOf(append) <= BUFFERED_BYTES_MAX) {
      // One alarm serves all followers, so set it to the earliest deadline.
      for (const other of this.#bufferedAppends.keys()) {
        const otherDueMs = this.#dueMs(other);
        // The deadline of a lone append is known only to the alarm.
        dueMs = Math.min(dueMs, otherDueMs > nowMs ? otherDueMs : this.#heldUntilMs);
      }
      this.#heldUntilMs = dueMs;
      this.#appendAlarm.set(dueMs);
      this.#bufferedAppends.set(to, append);
      return;
    }
    if (!isSpare && append.entries.length > 0)
      this.#appendRanking.recordRequest(lastIndexOf(append), nowMs);
    this.#transmit(append);
  }

  /** Returns the deadline of an append that follows a pause, for a spare follower (invariant 4). */
  #planLoneAppend(follower: NodeId, nowMs: number): number {
    const isExpedited = !this.#lastAppendSentAtMs.has(follower);
    const racedAtMs = this.#racedAtMs.get(follower) ?? Number.NEGATIVE_INFINITY;
    if (!isExpedited && nowMs - racedAtMs < RACE_PERIOD_MS)
      return nowMs + this.#appendRanking.loneHoldMs;
    this.#racedAtMs.set(follower, nowMs);
    return nowMs;
  }

  /**
   * The deadline for sending the buffered entries to a spare follower. For example, with a `holdMs`
   * of 4 and the last send at time 0, the deadline is 4. If the quorum is seen to keep up at 3, the
   * deadline moves to 7, and so on, but never beyond `HOLD_MS_MAX`. Without an earlier send, the
   * deadline has always passed.
   */
  #dueMs(follower: NodeId): number {
    const sentAtMs = this.#lastAppendSentAtMs.get(follower) ?? Number.NEGATIVE_INFINITY;
    const lateAtMs = Math.max(sentAtMs, this.#quorumKeptUpAtMs) + this.#appendRanking.holdMs;
    return Math.min(lateAtMs, sentAtMs + HOLD_MS_MAX);
  }

  #sendBuffered(buffered: Map<NodeId, Message>): void {
    if (buffered.size === 0) return;
    for (const message of buffered.values()) this.#transmit(message);
    buffered.clear();
  }

  #transmit(message: Message): void {
    const { clock, transmit } = this.#options;
    if (message.kind === 'append-request')
      this.#lastAppendSentAtMs.set(message.to, clock.monotonicMs());
    transmit(message);
  }
}

/**
 * Ranks followers by progress, fastest first. Progress (`value`, `reached`) is a log index for
 * appends, and a round number for heartbeats.
 */
class Ranking {
  readonly #followersByRank: { readonly node: NodeId; reached: number }[];
  readonly #quorumFollowerCount: number;
  /** The request whose response time is being measured. */
  #timedRequest: { readonly value: number; readonly atMs: number } | undefined;
  /** Moving average of the quorum's response time. Each new sample has a weight of 1/8. */
  #averageResponseMs = 0;

  /** The first `quorumFollowerCount` followers make a quorum with the leader. */
  constructor(followers: readonly NodeId[], quorumFollowerCount: number) {
    this.#followersByRank = followers.map((node) => ({ node, reached: 0 }));
    this.#quorumFollowerCount = quorumFollowerCount;
  }

  /** How long a message for a spare follower may be buffered before the quorum's answers count as late. */
  get holdMs(): number {
    return Math.min(
      Math.max(HOLD_RESPONSE_TIME_FACTOR * this.#averageResponseMs, HOLD_MS_MIN),
      HOLD_MS_MAX,
    );
  }

  /**
   * How long an append after a pause may be buffered. The way from the commit to the client takes
   * about as long as the quorum does. Never more than `holdMs`.
   */
  get loneHoldMs(): number {
    if (this.#averageResponseMs >= SLOW_QUORUM_MS) return 0;
    return Math.min(2 * this.#averageResponseMs + HOLD_MS_MIN, this.holdMs);
  }

  /** The index or round that a quorum has reached. */
  get reached(): number {
    return this.#followersByRank[this.#quorumFollowerCount - 1]?.reached ?? 0;
  }

  /** Whether the quorum does not need this follower. Always false until a quorum has answered. */
  isSpare(node: NodeId): boolean {
    return this.reached > 0 && this.#rankOf(node) >= this.#quorumFollowerCount;
  }

  recordRequest(value: number, atMs: number): void {
    this.#timedRequest ??= { value, atMs };
  }

  recordResponse(node: NodeId, value: number, nowMs: number): void {
    const order = this.#followersByRank;
    const rank = this.#rankOf(node);
    const follower = order[rank];
    if (follower === undefined || value <= follower.reached) return;
    follower.reached = value;
    // The sort is stable, so on a tie the follower that answered first stays ahead.
    if (rank > 0) order.sort((a, b) => b.reached - a.reached);
    this.#sampleResponseTime(nowMs);
  }

  /** Updates the average once a quorum has answered the timed request. */
  #sampleResponseTime(nowMs: number): void {
    if (this.#timedRequest === undefined || this.reached < this.#timedRequest.value) return;
    const tookMs = Math.min(nowMs - this.#timedRequest.atMs, HOLD_MS_MAX);
    this.#averageResponseMs += (tookMs - this.#averageResponseMs) / 8;
    this.#timedRequest = undefined;
  }

  /** Returns -1 for a learner, which is therefore never spare. */
  #rankOf(node: NodeId): number {
    return this.#followersByRank.findIndex((each) => each.node === node);
  }
}

function lastIndexOf({ previousIndex, entries }: Append): number {
  return previousIndex + entries.length;
}

function areContiguous(first: Append, next: Append): boolean {
  return next.term === first.term && next.previousIndex === lastIndexOf(first);
}

function mergeAppends(first: Append, { entries, commitIndex }: Append): Append {
  return { ...first, entries: first.entries.concat(entries), commitIndex };
}

function bytesOf({ entries }: Append): number {
  let bytes = 0;
  for (const { body } of entries) bytes += body.length;
  return bytes;
}
