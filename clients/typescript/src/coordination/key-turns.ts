/**
 * Lets the transactions of one connection take turns on their keys. Otherwise n of them on one key
 * would all run again after each commit, which takes n² runs.
 *
 * Turns only save work: the store still checks every commit.
 *
 * Invariants
 *   1. a turn starts when the earlier turns that write one of its keys, or read one that it writes,
 *      have ended
 *   2. a turn joins the queues of all its keys at once, so turns never wait in a circle
 *   3. a turn ends if the application's function is slow, because that may be waiting for a nested
 *      transaction
 */
import type { CallContext } from '../calls/call-context.ts';
import type { Pipeline } from '../calls/pipeline.ts';
import type { Transport } from '../http/transport.ts';
import { WaitingCall } from '../http/waiting-call.ts';
import type { CallOptions } from '../model/options.ts';
import { clearTimeout, nowMs, setTimeout } from '../runtime/clock.ts';
import { rethrow } from '../runtime/rethrow.ts';

/** The keys of one run of a transaction. */
export interface Footprint {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

interface KeyQueue {
  lastWriter: Promise<void> | undefined;
  /** The turns since `lastWriter`, which only read the key. */
  readonly readers: Set<Promise<void>>;
  length: number;
  /** The newest revision at which a transaction has written the key while this queue existed. */
  revision: number;
}

const HOLD_MS = 1_000;

const queuesByPipeline = new WeakMap<Pipeline, Map<string, KeyQueue>>();

/** The turns of one transaction, which has at most one at a time. */
export class KeyTurns {
  readonly #transport: Transport;
  readonly #namespace: string;
  readonly #queues: Map<string, KeyQueue>;
  readonly #holdMs: number;
  /** The keys of the last turn. Undefined until the first one, and after `end`. */
  #keys: ReadonlySet<string> | undefined;
  #startedAtMs = 0;
  #release: (() => void) | undefined;

  constructor({ pipeline, namespace }: CallContext) {
    this.#transport = pipeline.transport;
    this.#namespace = namespace;
    this.#queues = queuesByPipeline.get(pipeline) ?? new Map<string, KeyQueue>();
    queuesByPipeline.set(pipeline, this.#queues);
    // The turn ends before those behind it reach the client's timeout.
    this.#holdMs = Math.min(HOLD_MS, this.#transport.timeoutMs / 2);
  }

  /** Stays true if a slow function has lost the turn, so that its commit does not queue again. */
  get hasQueued(): boolean {
    return this.#keys !== undefined;
  }

  /** Whether the current turn is good for another run that reads these keys. */
  mayKeep({ reads }: Footprint): boolean {
    if (this.#release === undefined || nowMs() - this.#startedAtMs >= this.#holdMs) return false;
    return reads.every((key) => this.#keys?.has(key));
  }

  /** Ends the current turn, and waits for a new one, as a call waits for its key. */
  async take({ reads, writes }: Footprint, options: CallOptions): Promise<void> {
    this.end();
    const keys = new Set([...writes, ...reads]);
    const written = new Set(writes);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const earlier = [...keys].flatMap((key) => this.#join(key, ended, written.has(key)));
    const started = Promise.all(earlier);
    const leave = (): void => {
      for (const key of keys) this.#leave(key, ended);
      resolve();
    };
    this.#keys = keys;
    // An abandoned turn stays in the queues until it would have started.
    this.#release = () => void started.then(leave).catch(rethrow);
    if (earlier.length > 0) {
      const waiting = new WaitingCall<unknown>(this.#transport, options);
      waiting.limitWait();
      started.then(() => waiting.resolve(undefined)).catch(rethrow);
      await waiting.result;
    }
    this.#startedAtMs = nowMs();
  }

  /** Runs the application's function, and lets later turns start if it is slow. */
  async holdDuring<Result>(run: () => Result | Promise<Result>): Promise<Result> {
    if (this.#release === undefined) return run();
    const timer = setTimeout(() => this.#letOthersStart(), this.#holdMs);
    try {
      return await run();
    } finally {
      clearTimeout(timer);
    }
  }

  /** Whether another transaction is known to have written one of the keys after this revision. */
  areChanged(keys: readonly string[], revision: number): boolean {
    return keys.some((key) => (this.#queues.get(this.#idOf(key))?.revision ?? 0) > revision);
  }

  recordCommit({ writes }: Footprint, revision: number): void {
    for (const key of writes) {
      const queue = this.#queues.get(this.#idOf(key));
      if (queue !== undefined) queue.revision = revision;
    }
  }

  end(): void {
    this.#letOthersStart();
    this.#keys = undefined;
  }

  #letOthersStart(): void {
    this.#release?.();
    this.#release = undefined;
  }

  /** Returns the turns that must end first. */
  #join(key: string, ended: Promise<void>, isWrite: boolean): Promise<void>[] {
    const id = this.#idOf(key);
    const queue = this.#queues.get(id) ?? emptyQueue();
    this.#queues.set(id, queue);
    queue.length++;
    const earlier = queue.lastWriter === undefined ? [] : [queue.lastWriter];
    if (!isWrite) {
      queue.readers.add(ended);
      return earlier;
    }
    const readers = [...queue.readers];
    queue.readers.clear();
    queue.lastWriter = ended;
    return earlier.concat(readers);
  }

  #leave(key: string, ended: Promise<void>): void {
    const id = this.#idOf(key);
    const queue = this.#queues.get(id) as KeyQueue;
    queue.readers.delete(ended);
    if (queue.lastWriter === ended) queue.lastWriter = undefined;
    if (--queue.length === 0) this.#queues.delete(id);
  }

  /** A namespace cannot contain a space. */
  #idOf(key: string): string {
    return `${this.#namespace} ${key}`;
  }
}

function emptyQueue(): KeyQueue {
  return { lastWriter: undefined, readers: new Set(), length: 0, revision: 0 };
}
