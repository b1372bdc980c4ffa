/** Facts about the cluster that one gateway thread writes to shared memory, and the others read without a message. */
import type { GatewayThread } from '@kvstore/lifecycle';

export class ClusterBoard {
  readonly #index: number;
  /**
   * The session of each thread by index, or 0 if it has none yet. Index 0 is the main thread, which
   * `thread.count` does not include.
   */
  readonly #sessions: BigUint64Array;
  /** Holds `diskTag` plus 1, so that 0 can stand for undefined. */
  readonly #diskTag: BigUint64Array;

  constructor(thread: GatewayThread) {
    this.#index = thread.index;
    this.#sessions = new BigUint64Array(thread.sharedMemory('sessions', 8 * (thread.count + 1)));
    this.#diskTag = new BigUint64Array(thread.sharedMemory('disk-tag', 8));
  }

  /**
   * The tag (numeric id) of the cluster that this node's data belongs to, or undefined if there is
   * no data yet. See `ClusterClientOptions.diskTag`.
   */
  get diskTag(): number | undefined {
    const stored = Number(Atomics.load(this.#diskTag, 0));
    return stored === 0 ? undefined : stored - 1;
  }

  set diskTag(tag: number | undefined) {
    Atomics.store(this.#diskTag, 0, BigInt(tag === undefined ? 0 : tag + 1));
  }

  /** Whether every thread has registered a session. */
  get hasAllSessions(): boolean {
    return this.#sessions.every((_, index) => this.sessionOf(index) !== 0);
  }

  sessionOf(index: number): number {
    return Number(Atomics.load(this.#sessions, index));
  }

  setOwnSession(session: number): void {
    Atomics.store(this.#sessions, this.#index, BigInt(session));
  }
}
