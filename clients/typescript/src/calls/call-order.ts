/**
 * Makes the calls on one key take effect in the order in which they were made. Each call declares
 * its keys in a `Claim`, and waits in a queue for each of them. A write of a range is in no queue,
 * but is ordered in the same way with all calls on its keys.
 *
 * There is one exception to the order. A multi-step call, such as `update`, gives up its position
 * if its user callback is slow. Later calls then treat it as ended, and its remaining steps queue
 * again.
 *
 * Invariants
 *   1. a write starts when all earlier calls on its keys have ended, a read when all earlier writes
 *      have ended
 *   2. a call with nothing to wait for starts at once, so calls on different keys still share
 *      requests
 *   3. a call that was abandoned (aborted or timed out) while it waited is never sent
 */
import type { Transport } from '../http/transport.ts';
import { WaitingCall } from '../http/waiting-call.ts';
import { isThenable } from '../model/checks.ts';
import type { CallOptions } from '../model/options.ts';
import { type Interval, intervalOf, isWithin, overlaps, type Range } from '../model/range.ts';
import { clearTimeout, setTimeout } from '../runtime/clock.ts';
import { PendingCalls } from '../runtime/pending-calls.ts';
import { rethrow } from '../runtime/rethrow.ts';
import type { RecentWrites } from './recent-writes.ts';
import { awaitUserFunction } from './user-function.ts';

/** The keys that a call reads or writes. */
export interface Claim {
  readonly namespace: string;
  readonly keys: readonly string[];
  /** Set for a write that affects a whole range of keys. */
  readonly range?: Range;
  readonly isWrite: boolean;
}

/**
 * A call's place in its key's queue. A multi-step call, such as `update`, keeps that place while a
 * user callback runs between its read and its write.
 */
export interface QueuePosition {
  /**
   * Awaits the result of a user callback while keeping the position. A callback that awaits another
   * call on the same key would deadlock, so the position is given up after at most `HOLD_MS`.
   */
  holdDuring<Result>(pending: Result | PromiseLike<Result>): Promise<Result>;
  /** Runs `job` at once if the position is still held. Otherwise `job` goes to the back of the queue. */
  runStep<Result>(job: () => Promise<Result>): Promise<Result>;
}

const HOLD_MS = 1_000;
/** Each call is compared with all range writes, so their number has a bound. */
const RANGE_WRITES_MAX = 128;

/** Resolves when a call has finished, whether it succeeded or failed. */
type Completion = Promise<void>;

/** A place in the queues. */
export interface Place {
  readonly completion: Completion;
  /** The conflicting calls that must finish first. */
  readonly earlier: readonly Completion[];
  /** Lets later calls start. */
  readonly leave: () => void;
}

/** The last write of one key, and the reads since. */
interface Queue {
  lastWrite?: Completion | undefined;
  reads?: Set<Completion> | undefined;
}

/**
 * The unfinished calls of one namespace: a queue for each key, and the range writes with their
 * intervals.
 */
export interface NamespaceQueues {
  readonly keys: Map<string, Queue>;
  readonly ranges: Map<Completion, Interval>;
  /** Set only while transactions ask for the unfinished writes. */
  recent: RecentWrites | undefined;
}

export class CallOrder {
  readonly #transport: Transport;
  readonly #pendingByNamespace = new Map<string, NamespaceQueues>();
  /**
   * The unfinished multi-step calls. `settled` cannot find them all in the queues, because such a
   * call may continue after giving up its position.
   */
  readonly #multiStepCalls = new PendingCalls();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  get isIdle(): boolean {
    for (const { keys, ranges } of this.#pendingByNamespace.values())
      if (keys.size + ranges.size > 0) return false;
    return this.#multiStepCalls.isEmpty;
  }

  /**
   * Runs `job` once the earlier conflicting calls have finished. `job` may call `leave` to let
   * later calls start early. An abort rejects at once, but later calls still wait for `job`, whose
   * request may be in flight.
   */
  run<Result>(
    claim: Claim,
    options: CallOptions,
    job: (leave: () => void) => Promise<Result>,
  ): Promise<Result> {
    const call = new WaitingCall<Result>(this.#transport, options);
    const { earlier, leave } = this.enqueue(claim);
    // An abandoned call stays in the queues until its turn comes.
    const start = async (): Promise<void> => {
      try {
        if (call.start()) call.resolve(await job(leave));
      } catch (thrown) {
        call.reject(thrown);
      }
      leave();
    };
    if (earlier.length === 0) start().catch(rethrow);
    else {
      call.limitWait();
      Promise.all(earlier).then(start).catch(rethrow);
    }
    return call.result;
  }

  /** Like `run`, for a multi-step call. `steps` gets the call's `QueuePosition`. */
  runSteps<Result>(
    claim: Claim,
    options: CallOptions,
    steps: (position: QueuePosition) => Promise<Result>,
  ): Promise<Result> {
    const call = this.run(claim, options, (leave) => {
      let holdsPosition = true;
      // Gives up only the position, so that later calls can start. This call continues.
      const onHoldTimeout = (): void => {
        holdsPosition = false;
        leave();
      };
      return steps({
        holdDuring: async (pending) => {
          if (!isThenable(pending)) return pending;
          // Give up the position before the calls that wait behind it reach the client's timeout.
          const timer = setTimeout(onHoldTimeout, Math.min(HOLD_MS, this.#transport.timeoutMs / 2));
          try {
            return await awaitUserFunction(pending, options);
          } finally {
            clearTimeout(timer);
          }
        },
        runStep: (job) => (holdsPosition ? job() : this.run(claim, options, job)),
      });
    });
    return this.track(call);
  }

  /** Makes `settled` wait for a multi-step call. */
  track<Result>(call: Promise<Result>): Promise<Result> {
    return this.#multiStepCalls.track(call);
  }

  /**
   * Resolves when all calls made so far have finished. The wait for calls that have given up their
   * position is limited to the client's timeout, because a callback that awaits this method would
   * otherwise deadlock.
   */
  async settled(): Promise<void> {
    const completions: Completion[] = [];
    for (const { keys, ranges } of this.#pendingByNamespace.values()) {
      for (const completion of ranges.keys()) completions.push(completion);
      for (const { lastWrite, reads = [] } of keys.values()) {
        if (lastWrite !== undefined) completions.push(lastWrite);
        for (const read of reads) completions.push(read);
      }
    }
    await Promise.all(completions);
    await this.#multiStepCalls.settled(this.#transport.timeoutMs);
  }

  /** For `unfinished-writes.ts`. Undefined if the namespace has no unfinished calls. */
  queuesOf(namespace: string): NamespaceQueues | undefined {
    return this.#pendingByNamespace.get(namespace);
  }

  isBeingWritten(namespace: string, key: string): boolean {
    return this.#pendingByNamespace.get(namespace)?.keys.get(key)?.lastWrite !== undefined;
  }

  /** Says what has queued on a key behind the write at `place`. */
  queuedBehind(place: Place, namespace: string, key: string): 'nothing' | 'reads' | 'writes' {
    const pending = this.#pendingByNamespace.get(namespace);
    const queue = pending?.keys.get(key);
    if (queue?.lastWrite !== place.completion) return 'writes';
    for (const [other, interval] of pending?.ranges ?? []) {
      if (isWithin(key, interval) && !place.earlier.includes(other)) return 'writes';
    }
    return queue.reads === undefined ? 'nothing' : 'reads';
  }

  enqueue({ namespace, keys, range, isWrite }: Claim): Place {
    const pending: NamespaceQueues = this.#pendingByNamespace.get(namespace) ?? {
      keys: new Map(),
      ranges: new Map(),
      recent: undefined,
    };
    this.#pendingByNamespace.set(namespace, pending);
    const { promise: completion, resolve } = Promise.withResolvers<void>();
    const earlier: Completion[] = [];
    // Adds the conflicting calls of one key to `earlier`.
    const waitBehind = ({ lastWrite, reads }: Queue): void => {
      // A call that names a key twice must not wait for its own completion.
      if (lastWrite !== undefined && lastWrite !== completion) earlier.push(lastWrite);
      if (isWrite) for (const read of reads ?? []) earlier.push(read);
    };
    for (const key of keys) {
      const queue = pending.keys.get(key) ?? {};
      waitBehind(queue);
      for (const [other, interval] of pending.ranges) {
        if (isWithin(key, interval)) earlier.push(other);
      }
      if (isWrite) {
        // This write waits for the whole queue, so later calls need to wait only for this write.
        pending.keys.set(key, { lastWrite: completion });
        pending.recent?.beginKey(key, completion);
      } else {
        queue.reads ??= new Set();
        queue.reads.add(completion);
        pending.keys.set(key, queue);
      }
    }
    if (range !== undefined) {
      const ownInterval = intervalOf(range);
      for (const [key, queue] of pending.keys) if (isWithin(key, ownInterval)) waitBehind(queue);
      addRangeWrite(pending, ownInterval, completion, earlier);
    }
    if (pending.recent?.isFull === true) pending.recent = undefined;
    const leave = (): void => {
      this.#remove(namespace, keys, completion);
      resolve();
    };
    return { completion, earlier, leave };
  }

  #remove(namespace: string, keys: readonly string[], completion: Completion): void {
    const pending = this.#pendingByNamespace.get(namespace);
    if (pending === undefined) return;
    for (const key of keys) {
      const queue = pending.keys.get(key) ?? {};
      if (queue.lastWrite === completion) {
        queue.lastWrite = undefined;
        pending.recent?.endKey(key);
      }
      queue.reads?.delete(completion);
      if (queue.lastWrite === undefined && !queue.reads?.size) pending.keys.delete(key);
    }
    pending.ranges.delete(completion);
    pending.recent?.endRange(completion);
    // The last namespace stays, so that a program with one caller does not create it for each call.
    const isEmpty = pending.keys.size + pending.ranges.size === 0;
    if (isEmpty) pending.recent = undefined;
    if (isEmpty && this.#pendingByNamespace.size > 1) this.#pendingByNamespace.delete(namespace);
  }
}

/**
 * Adds the range writes that overlap `own` to `earlier`. If there are too many, the new one waits for all
 * of them, and takes their place with an interval that covers them.
 */
function addRangeWrite(
  { ranges, recent }: NamespaceQueues,
  own: Interval,
  completion: Completion,
  earlier: Completion[],
): void {
  const replacesAll = ranges.size >= RANGE_WRITES_MAX;
  let covered = own;
  for (const [other, interval] of ranges) {
    if (replacesAll || overlaps(own, interval)) earlier.push(other);
    if (replacesAll) covered = hullOf(covered, interval);
  }
  if (replacesAll) ranges.clear();
  ranges.set(completion, covered);
  recent?.beginRange(own, completion);
}

function hullOf(one: Interval, other: Interval): Interval {
  return {
    from: one.from < other.from ? one.from : other.from,
    to: one.to > other.to ? one.to : other.to,
  };
}
