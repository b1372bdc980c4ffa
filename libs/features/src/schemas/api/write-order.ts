/**
 * Pipelined requests and the items of a batch expect their writes to keep their order. But schema
 * validations are asynchronous, and may end in any order. A `WriteOrder` restores the order for the
 * writes of one principal in one namespace.
 *
 * Invariants
 *   1. Writes are sent in arrival order, except that a write with a slow validation is set aside,
 *      so that others can overtake it.
 *   2. Writes of the same key are always sent in arrival order. So a write that shares a key with a
 *      set-aside write (a conflict) is set aside too.
 */
import { decodeKey } from '@kvstore/service';
import type { WriteRequest } from '@kvstore/state-machine';
import { crash } from '@kvstore/std';

/**
 * A quick validation gives its result in `now`. A slow one gives a promise in `later`, and its
 * write is set aside. Later writes wait until it is known whether the validation is quick or slow.
 */
export type NowOrLater<Result> = { readonly now: Result } | { readonly later: Promise<Result> };

/**
 * The placeholder key of a write that names no single key, such as a range delete. It conflicts
 * with every key. Real keys are never empty.
 */
const ANY_KEY = '';

export class WriteOrder {
  #pendingCount = 0;
  /** Resolves when the last write's turn is over: it has been sent or set aside. */
  #lastTurn: Promise<void> | undefined;
  /**
   * One promise per key, which resolves when `send` has finished for the key's last set-aside
   * write.
   */
  readonly #setAsideByKey = new Map<string, Promise<void>>();

  get isEmpty(): boolean {
    return this.#pendingCount === 0;
  }

  /**
   * Calls `send` when this write is next in order. The write first waits until the previous write
   * has been sent or set aside. Then there are two cases:
   *   - If the validation has ended and no set-aside write conflicts, `send` is called at once.
   *     Later writes do not wait for it to finish.
   *   - Otherwise the write is set aside, and waits for its validation and for the conflicting
   *     writes. Later writes of the same keys wait until its `send` has finished.
   */
  async sendInOrder<Result>(
    request: WriteRequest,
    validation: Promise<NowOrLater<Result>>,
    send: (result: Result) => Promise<void> | void,
  ): Promise<void> {
    const previousTurn = this.#lastTurn;
    const turn = createLatch();
    this.#lastTurn = turn.passed;
    this.#pendingCount += 1;
    try {
      const stage = await validation;
      await previousTurn;
      // A shortcut that avoids decoding the keys: with no write set aside, none can conflict.
      if ('now' in stage && this.#setAsideByKey.size === 0) {
        send(stage.now)?.catch(crash);
        return;
      }
      const keys = keysOf(request);
      const conflicting = this.#setAsideWritesConflictingWith(keys);
      if ('now' in stage && conflicting.length === 0) {
        send(stage.now)?.catch(crash);
        return;
      }
      // Set this write aside: its validation is slow, or it shares a key with a write that is
      // already set aside.
      const sent = createLatch();
      for (const key of keys) this.#setAsideByKey.set(key, sent.passed);
      // Let the next write proceed.
      turn.pass();
      try {
        const [result] = await Promise.all([
          'now' in stage ? stage.now : stage.later,
          ...conflicting,
        ]);
        await send(result);
      } finally {
        // A later write of the same key may have replaced the entry, which must then stay.
        for (const key of keys)
          if (this.#setAsideByKey.get(key) === sent.passed) this.#setAsideByKey.delete(key);
        sent.pass();
      }
    } finally {
      this.#pendingCount -= 1;
      turn.pass();
    }
  }

  #setAsideWritesConflictingWith(keys: readonly string[]): Promise<void>[] {
    if (keys.includes(ANY_KEY)) return [...this.#setAsideByKey.values()];
    return [...keys, ANY_KEY].flatMap((key) => this.#setAsideByKey.get(key) ?? []);
  }
}

/** Creates a one-time signal: calling `pass` resolves `passed`. Further calls have no effect. */
function createLatch(): { readonly passed: Promise<void>; readonly pass: () => void } {
  let pass = (): void => undefined;
  const passed = new Promise<void>((resolve) => (pass = resolve));
  return { passed, pass };
}

function keysOf(request: WriteRequest): readonly string[] {
  if (request.kind !== 'transaction') return ['key' in request ? decodeKey(request.key) : ANY_KEY];
  const { ranges, compares, success, failure } = request;
  if (ranges !== undefined) return [ANY_KEY];
  return [...compares, ...success, ...failure].map(({ key }) => decodeKey(key));
}
