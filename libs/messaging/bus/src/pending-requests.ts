/**
 * The requests of one bus that wait for an answer. Each is settled once; late answers are ignored.
 *
 * All requests share one timer, which an answer does not cancel: setting and clearing a timer costs
 * more than a local request.
 */
import { randomInt } from 'node:crypto';
import { BusError, type BusErrorCode } from '@kvstore/contract';

interface Caller<Answer> {
  readonly subject: string;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: BusError) => void;
}

interface Pending<Answer> {
  /**
   * Cleared when the request is settled, so that the answer can be garbage collected soon. Deleting
   * the entry from `#pending` is not enough: after a long-lived `Map` is resized, its old hash
   * table still refers to the entries until the next full garbage collection. Such an entry would
   * keep `caller`, its promise and the answer in memory.
   */
  caller: Caller<Answer> | undefined;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
}

/** Ids wrap around at 32 bits, long after a request with the same id has ended. */
const ID_MAX = 0xffff_ffff;

export class PendingRequests<Answer = Uint8Array> {
  readonly #pending = new Map<number, Pending<Answer>>();
  /** Ids start at a random value, because answers to an earlier process of the same name may still arrive. */
  #lastId = randomInt(ID_MAX);
  /** Keeps the process alive only while a request waits. */
  #timer: NodeJS.Timeout | undefined;
  #dueMs = Number.POSITIVE_INFINITY;

  /**
   * Sends a request by calling `send` with a new request id, and waits for the answer. `send`
   * returns false if the bus did not accept the message.
   */
  sendAndWait(subject: string, timeoutMs: number, send: (id: number) => boolean): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#lastId = (this.#lastId % ID_MAX) + 1;
      const id = this.#lastId;
      if (!send(id)) {
        reject(new BusError('NOT_SENT', `${subject}: the bus did not accept the message`));
        return;
      }
      const nowMs = performance.now();
      const deadlineMs = nowMs + timeoutMs;
      this.#pending.set(id, { caller: { subject, resolve, reject }, timeoutMs, deadlineMs });
      if (deadlineMs < this.#dueMs) this.#checkAt(deadlineMs, nowMs);
      else this.#timer?.ref();
    });
  }

  resolve(id: number, answer: Answer): void {
    this.#take(id)?.resolve(answer);
  }

  reject(id: number, code: BusErrorCode, why: string): void {
    const caller = this.#take(id);
    caller?.reject(new BusError(code, `${caller.subject}: ${why}`));
  }

  /**
   * Ends all requests as TIMEOUT: they may have been handled, but no answer can arrive any more.
   */
  rejectAll(why: string): void {
    for (const id of Array.from(this.#pending.keys())) this.reject(id, 'TIMEOUT', why);
  }

  #take(id: number): Caller<Answer> | undefined {
    const pending = this.#pending.get(id);
    if (pending === undefined) return undefined;
    this.#pending.delete(id);
    if (this.#pending.size === 0) this.#timer?.unref();
    const { caller } = pending;
    pending.caller = undefined;
    return caller;
  }

  #checkAt(dueMs: number, nowMs: number): void {
    clearTimeout(this.#timer);
    this.#dueMs = dueMs;
    this.#timer = setTimeout(() => this.#expire(), Math.ceil(dueMs - nowMs));
  }

  #expire(): void {
    this.#timer = undefined;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const nowMs = performance.now();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [id, { deadlineMs, timeoutMs }] of this.#pending) {
      if (deadlineMs <= nowMs) this.reject(id, 'TIMEOUT', `no answer in ${timeoutMs} ms`);
      else nextMs = Math.min(nextMs, deadlineMs);
    }
    if (this.#pending.size > 0) this.#checkAt(nextMs, nowMs);
  }
}
