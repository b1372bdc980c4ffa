/**
 * Payloads that were sent as values. Every second process receives the sender's own value, as
 * within a thread, and the rest receive its bytes. The choice uses no random numbers, so the run of
 * a seed is the same either way.
 *
 * Invariant (`payload.ts` of `contract`): a value that arrives still has the encoding with which it was sent.
 */
import { type Payload, payloadBytes } from '@kvstore/contract';
import { assert, equalBytes } from '@kvstore/std';
import type { SimProcess } from '../sim-process.ts';

export class SentValues {
  readonly #values = new WeakMap<Uint8Array, Payload>();

  /** Returns the bytes that travel over the network. */
  copy(payload: Payload): Uint8Array {
    const copy = new Uint8Array(payloadBytes(payload));
    if (!ArrayBuffer.isView(payload)) this.#values.set(copy, payload);
    return copy;
  }

  /** What a process receives for these bytes. */
  arriving(copy: Uint8Array, to: SimProcess): Payload {
    const value = to.incarnation % 2 === 0 ? this.#values.get(copy) : undefined;
    if (value === undefined) return copy;
    assert(equalBytes(payloadBytes(value), copy), 'a value has changed after it was sent');
    return value;
  }
}
