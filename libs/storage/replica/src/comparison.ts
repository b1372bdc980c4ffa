/**
 * Continuously compares the data of the storages, one slice (a range of stored keys) at a time. A
 * pass covers all slices. Nothing else detects a storage that applied the log incorrectly, or whose
 * data changed without breaking a file's checksum.
 *
 * The storage on the leader's node asks the others for their checksums ("sums") of a slice. If any
 * sum differs, the leader's storage sends the others a `look` message, which asks them to check
 * that slice. Each storage then compares the slice with the others itself (a recheck), and decides
 * only about itself: it discards its data if that differs from the majority's. So a faulty storage
 * cannot get a correct one rebuilt.
 *
 * If no majority has the same data, all storages stop serving. An operator then chooses whose data
 * to keep, by restarting that storage. A storage that has stopped serving keeps running, and
 * answers 'no-majority' in place of a sum.
 *
 * Invariants
 *   1. A storage discards its data only after two consecutive comparisons in its own recheck, the
 *      second at a later revision if there is one.
 *   2. A silent member counts for neither side. While it could tip the result, no data is
 *      discarded.
 *   3. A storage that stopped serving for lack of a majority repeats its `look` for a while
 *      ("reminders"), so that the others stop too. These reminders do not stop a storage that was
 *      restarted since.
 *   4. At most one pass and one recheck run at a time. `SliceSums` limits their share of the
 *      thread.
 */
import {
  type Bus,
  BusError,
  type BusMessage,
  LEVEL_FLOOR,
  type CompareReply,
  type CompareRequest,
  decodeCompareReply,
  decodeCompareRequest,
  encodeCompareReply,
  encodeCompareRequest,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  StorageOperation,
  type Subjects,
  type SumRequest,
} from '@kvstore/contract';
import { logIndex, type NodeId, revision, type Revision, term } from '@kvstore/std';
import { needsSameAppliedIndex, STATE_START } from '@kvstore/state-machine';
import type { ReplicaNotice } from './replica-options.ts';
import { SliceSums, type SliceSumsOptions } from './slice-sums.ts';
import { DifferingError, NoMajorityError, type Standing, standingOf } from './standing.ts';

export interface ComparisonOptions extends SliceSumsOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  /** A short form of the cluster's id, by which requests from another cluster are refused. */
  readonly clusterTag: () => number | undefined;
  /** Number of members, this one included. */
  readonly memberCount: () => number;
  /** The other members whose storages have sent a beacon recently. */
  readonly peers: () => readonly NodeId[];
  /** The pause between two passes over the whole state. `Infinity` disables the passes. */
  readonly passPauseMs: number;
  /** Whether this storage serves nothing because no majority has the same data. */
  readonly hasNoMajority: () => boolean;
  /** Called when this storage's data must no longer be served. */
  readonly onUntrustedData: (why: Error) => void;
  readonly onNotice: ((notice: ReplicaNotice) => void) | undefined;
}

interface SliceResult {
  readonly revision: Revision;
  /**
   * Where this storage's checksum stands among those of the members, such as in the majority or the
   * minority.
   */
  readonly standing: Standing;
  /** Whether a member answered with a different checksum. */
  readonly differs: boolean;
  /** The key at which the next slice starts. Undefined after the last slice. */
  readonly next: Uint8Array | undefined;
}

export interface ComparisonCounters {
  /** Slices for which a majority of the members had the same checksum as this storage. */
  slices: number;
  /** Slices for which some member had a different checksum. */
  differences: number;
  /**
   * The wall-clock time at the end of the last pass in which a majority confirmed every slice. 0:
   * none yet.
   */
  passedAtMs: number;
}

export const PASS_PAUSE_MS = 30_000;
/**
 * The pause before each slice. `#pauseAndBuildRequest` also uses the pause to measure how fast entries are
 * being applied.
 */
const SLICE_PAUSE_MS = 100;
const SLICE_LIMITS = { pairs: 10_000, bytes: 1024 * 1024 };
/**
 * Part of the state keeps no history, so it cannot be read at a past revision. Every storage must
 * sum such a slice in one step, at exactly the same log index. That is why these slices are small.
 */
const NO_HISTORY_SLICE_LIMITS = { pairs: 250, bytes: 64 * 1024 };
/**
 * The oldest 1 / `SKIPPED_HISTORY_DIVISOR` of the retained history is not compared, because it
 * could be dropped before the sum is complete.
 */
const SKIPPED_HISTORY_DIVISOR = 8;
/** A peer's timeout is `PEER_TIMEOUT_MS` plus `PEER_TIMEOUT_FACTOR` times the duration of the last local checksum. */
const PEER_TIMEOUT_MS = 2_500;
const PEER_TIMEOUT_FACTOR = 4;
/** The number of attempts per slice before the pass skips it. */
const TRIES_MAX = 5;
/** The number of comparisons that must agree before a storage discards its data. */
const COMPARISONS_PER_RECHECK = 2;
/**
 * How many reminders a storage sends to the others while there is no majority, and the pause
 * between them.
 */
const REMINDERS = 20;
const REMINDER_MS = 3_000;
/** How long each comparison of a recheck waits for a new revision. */
const NEW_REVISION_WAIT_MS = 2_000;

export class Comparison {
  readonly counters: ComparisonCounters = { slices: 0, differences: 0, passedAtMs: 0 };
  readonly #options: ComparisonOptions;
  readonly #sums: SliceSums;
  #isOnLeaderNode = false;
  #isRunningPasses = false;
  #isRechecking = false;
  /** How long the last local checksum took. */
  #localSumMs = 0;
  readonly #startedAtMs: number;
  /** When this storage found that there is no majority. */
  #noMajorityFoundAtMs = 0;
  /** Callbacks that end the current pauses early. */
  readonly #endPauseCallbacks = new Set<() => void>();
  /** Set by `stop`. A storage that only stops serving does not set this. */
  #stopped = false;

  constructor(options: ComparisonOptions) {
    this.#options = options;
    this.#sums = new SliceSums(options);
    this.#startedAtMs = options.clock.monotonicMs();
  }

  stop(): void {
    this.#stopped = true;
    for (const end of this.#endPauseCallbacks) end();
  }

  /**
   * Called for each commit announcement. Only the storage on the leader's node
   * runs passes, so that job moves with the leadership.
   */
  onLeaderAnnouncement(isOnLeaderNode: boolean): void {
    this.#isOnLeaderNode = isOnLeaderNode;
    if (this.#isRunningPasses || !this.#shouldCompare) return;
    this.#isRunningPasses = true;
    this.#runPasses()
      .catch((error: unknown) => this.#options.served.onFailure(error))
      .finally(() => (this.#isRunningPasses = false));
  }

  onRequest(message: BusMessage): void {
    const { frames, clusterTag, served } = this.#options;
    const { payload } = message;
    const request = frames.receive(payload, FrameKind.compareRequest, decodeCompareRequest)?.body;
    if (request === undefined) return;
    if (request.clusterTag !== clusterTag()) frames.recordRefusal(FrameRefusal.foreign);
    else this.#handleRequest(message, request).catch((error: unknown) => served.onFailure(error));
  }

  async #handleRequest(message: BusMessage, request: CompareRequest): Promise<void> {
    if (request.kind === 'look') await this.#recheck(request.from, request.revision);
    else await this.#answerSumRequest(message, request);
  }

  async #answerSumRequest(message: BusMessage, request: SumRequest): Promise<void> {
    const { frames, hasNoMajority, clock } = this.#options;
    const sum = await this.#sums.sumOf(request);
    let reply: CompareReply = { kind: 'unavailable' };
    if (sum !== undefined) reply = { kind: 'sum', pairs: sum.pairs, hash: sum.hash };
    else if (hasNoMajority()) {
      // In the reply, `sinceMs` is a duration: how long ago this storage found that there is no
      // majority.
      const sinceMs = Math.floor(clock.monotonicMs() - this.#noMajorityFoundAtMs);
      reply = { kind: 'no-majority', sinceMs };
    }
    // Every frame has a field for a Raft term. Comparisons need none, and send 0.
    message.respond(frames.seal(FrameKind.compareReply, term(0), encodeCompareReply(reply)));
  }

  // --- passes -----------------------------------------------------------------------------------

  get #shouldCompare(): boolean {
    const { memberCount, served, passPauseMs } = this.#options;
    if (!this.#isOnLeaderNode || this.#stopped) return false;
    const isOnlyMember = memberCount() < 2;
    const arePassesDisabled = passPauseMs === Infinity;
    if (isOnlyMember || arePassesDisabled) return false;
    return served.isServing() && served.stateMachine().featureLevel >= LEVEL_FLOOR;
  }

  async #runPasses(): Promise<void> {
    while (this.#shouldCompare) {
      if (await this.#runPass()) this.counters.passedAtMs = this.#options.clock.wallMs();
      await this.#pause(this.#options.passPauseMs);
    }
  }

  /** Compares all slices in order. Returns whether every slice was confirmed by a majority. */
  async #runPass(): Promise<boolean> {
    let from: Uint8Array | undefined = STATE_START;
    let wereAllConfirmed = true;
    while (from !== undefined) {
      const result = await this.#compareWithRetries(from);
      if (result === undefined) return false;
      if (result.standing === 'majority') this.counters.slices += 1;
      else wereAllConfirmed = false;
      from = result.next;
    }
    return wereAllConfirmed;
  }

  /**
   * Compares a slice until a majority confirms it or a difference is found, at most `TRIES_MAX`
   * times. Returns the last result, or undefined if this storage cannot continue with the pass.
   */
  async #compareWithRetries(from: Uint8Array): Promise<SliceResult | undefined> {
    let last: SliceResult | undefined;
    for (let tries = 0; tries < TRIES_MAX && this.#shouldCompare; tries++) {
      const result = await this.#compareOnce(from);
      last = result ?? last;
      if (result?.differs === true) {
        await this.#handleDifference(from, result.revision);
        return result;
      }
      if (result?.standing === 'majority') return result;
    }
    return this.#shouldCompare ? last : undefined;
  }

  async #handleDifference(from: Uint8Array, atRevision: Revision): Promise<void> {
    this.counters.differences += 1;
    this.#options.onNotice?.({ kind: 'differing' });
    this.#askPeersToRecheck(from, atRevision);
    await this.#recheck(from, atRevision);
  }

  #askPeersToRecheck(from: Uint8Array, atRevision: Revision): void {
    const { bus, frames, subjects, clusterTag, peers } = this.#options;
    const tag = clusterTag();
    if (tag === undefined) return;
    const body = encodeCompareRequest({
      kind: 'look',
      clusterTag: tag,
      revision: atRevision,
      from,
    });
    for (const node of peers()) {
      const frame = frames.seal(FrameKind.compareRequest, term(0), body);
      // Comparison requests use the same subject as snapshot requests, with a different frame kind.
      bus.publish(subjects.storage(node, StorageOperation.snapshot), frame);
    }
  }

  // --- rechecks ---------------------------------------------------------------------------------

  /** The slice differed between storages at revision `atRevision`. Finds out whether the data here is wrong. */
  async #recheck(from: Uint8Array, atRevision: Revision): Promise<void> {
    if (this.#isRechecking) return;
    this.#isRechecking = true;
    try {
      const standing = await this.#confirmedStanding(from, atRevision);
      const { onUntrustedData } = this.#options;
      if (standing === 'minority') {
        onUntrustedData(
          new DifferingError('the data here is not that of a majority of the storages'),
        );
      } else if (standing === 'no-majority') {
        this.#noMajorityFoundAtMs = this.#options.clock.monotonicMs();
        onUntrustedData(new NoMajorityError('no majority of the storages has the same data'));
        await this.#remind(from, atRevision);
      }
    } finally {
      this.#isRechecking = false;
    }
  }

  /**
   * Repeats the `look` message, in case a storage has missed it. No later pass would alert that
   * storage, because passes end when the storage on the leader's node stops serving.
   */
  async #remind(from: Uint8Array, atRevision: Revision): Promise<void> {
    for (let times = 0; times < REMINDERS && this.#options.hasNoMajority(); times++) {
      this.#askPeersToRecheck(from, atRevision);
      await this.#pause(REMINDER_MS);
      if (this.#stopped) return;
    }
  }

  /**
   * Compares the slice up to `COMPARISONS_PER_RECHECK` times. Returns 'minority' or 'no-majority'
   * only if every comparison had one of these two results (invariant 1).
   */
  async #confirmedStanding(from: Uint8Array, atRevision: Revision): Promise<Standing> {
    let standing: Standing = 'undecided';
    let comparedRevision = atRevision;
    for (let done = 0; done < COMPARISONS_PER_RECHECK; done++) {
      await this.#waitForRevisionAfter(comparedRevision);
      const result = await this.#compareOnce(from);
      if (result === undefined || this.#stopped) return 'undecided';
      standing = result.standing;
      comparedRevision = result.revision;
      if (standing === 'majority' || standing === 'undecided') return standing;
    }
    return standing;
  }

  /**
   * Waits for a revision after `seen`, for at most `NEW_REVISION_WAIT_MS`. If nothing is written in
   * that time, the caller compares the same revision again.
   */
  #waitForRevisionAfter(seen: Revision): Promise<void> {
    const { waiters, served } = this.#options;
    // Index 0 is always reached, so only the revision is awaited.
    const awaited = { index: logIndex(0), revision: revision(seen + 1) };
    return new Promise((resolve) => {
      if (this.#stopped || served.appliedPosition().revision > seen) {
        resolve();
        return;
      }
      const isWaiting = waiters.add(awaited, NEW_REVISION_WAIT_MS, () => resolve());
      // If there are too many waiters, the wait is skipped.
      if (!isWaiting) resolve();
    });
  }

  /**
   * Compares this storage's checksum of the slice at `from` with those of its peers. Returns
   * undefined if this storage cannot compute its own checksum.
   */
  async #compareOnce(from: Uint8Array): Promise<SliceResult | undefined> {
    const { peers, memberCount, clock } = this.#options;
    const request = await this.#pauseAndBuildRequest(from);
    if (request === undefined) return undefined;
    const startMs = clock.monotonicMs();
    const timeoutMs = PEER_TIMEOUT_MS + PEER_TIMEOUT_FACTOR * this.#localSumMs;
    const pendingAnswers = peers().map((node) => this.#requestPeerSum(node, request, timeoutMs));
    const sum = await this.#sums.sumOf(request);
    this.#localSumMs = clock.monotonicMs() - startMs;
    const answers = await Promise.all(pendingAnswers);
    if (sum === undefined) return undefined;
    const ownSum = sumAsText(sum);
    const peerSums = answers.filter((answer) => answer !== undefined);
    return {
      revision: request.revision,
      standing: standingOf(ownSum, peerSums, memberCount()),
      differs: peerSums.some((other) => other !== ownSum),
      next: sum.nextSliceStart,
    };
  }

  /** Returns undefined if this storage does not serve, or does not know its cluster yet. */
  async #pauseAndBuildRequest(from: Uint8Array): Promise<SumRequest | undefined> {
    const { served, clusterTag } = this.#options;
    const { index: indexBeforePause } = served.appliedPosition();
    await this.#pause(SLICE_PAUSE_MS);
    const tag = clusterTag();
    if (tag === undefined || !served.isServing()) return undefined;
    const { index } = served.appliedPosition();
    const { revision: currentRevision, oldest } = served.stateMachine().retained;
    const skippedRevisions = Math.ceil((currentRevision - oldest) / SKIPPED_HISTORY_DIVISOR);
    const appliedDuringPause = Math.max(0, index - indexBeforePause);
    const needsExactIndex = needsSameAppliedIndex(from);
    return {
      kind: 'sum',
      clusterTag: tag,
      // A slice without history can be summed only while a storage is exactly at `index`, so the
      // request must reach the peers before they move past that index. Choose the index that they
      // will reach in about `SLICE_PAUSE_MS`.
      index: needsExactIndex ? logIndex(index + appliedDuringPause) : index,
      revision: currentRevision,
      oldest: revision(oldest + skippedRevisions),
      from,
      ...(needsExactIndex ? NO_HISTORY_SLICE_LIMITS : SLICE_LIMITS),
    };
  }

  /**
   * Asks the storage of `node` for its checksum, as text. Returns undefined if that storage does
   * not answer or cannot compute the checksum.
   */
  async #requestPeerSum(
    node: NodeId,
    request: SumRequest,
    timeoutMs: number,
  ): Promise<string | undefined> {
    const { bus, frames, subjects, clock } = this.#options;
    const frame = frames.seal(FrameKind.compareRequest, term(0), encodeCompareRequest(request));
    try {
      const subject = subjects.storage(node, StorageOperation.snapshot);
      const answer = await bus.request(subject, frame, timeoutMs);
      const received = frames.receive(answer, FrameKind.compareReply, decodeCompareReply);
      if (received?.frame.sender.name !== node) return undefined;
      const { body } = received;
      if (body.kind === 'sum') return sumAsText(body);
      if (body.kind !== 'no-majority') return undefined;
      // A 'no-majority' reply comes from a peer that has stopped serving. There are two cases:
      //   - The peer stopped after this storage started. It counts as differing from all other
      //     storages, so a unique text stands in for its checksum.
      //   - The peer stopped earlier. It counts as silent, because an operator has restarted this
      //     storage to keep the data here (invariant 3).
      const peerStoppedAtMs = clock.monotonicMs() - body.sinceMs;
      return peerStoppedAtMs > this.#startedAtMs ? `none with ${node}` : undefined;
    } catch (error) {
      if (error instanceof BusError) return undefined;
      throw error;
    }
  }

  /** Waits for `ms`, or until `stop` is called. */
  #pause(ms: number): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#endPauseCallbacks.delete(end);
        resolve();
      };
      const timer = this.#options.timers.after(ms, end);
      this.#endPauseCallbacks.add(end);
    });
  }
}

/** Joins the number of key-value pairs and their hash, so that sums can be compared with `===`. */
function sumAsText({ pairs, hash }: { readonly pairs: number; readonly hash: number }): string {
  return `${pairs} ${hash}`;
}
