/**
 * Combines a local bus with a remote one. Messages for a local subscriber are delivered directly.
 *
 * Invariants
 *   1. A subject that is not shared belongs to one process: its messages go to the local
 *      subscriber, or else to the remote bus, never to both.
 *   2. A message arrives once: the remote bus does not echo what is published on it.
 */
import type { Bus, BusMessage, BusStatus, BusSubscription, Payload } from '@kvstore/contract';
import type { MemoryBus } from './memory/memory-bus.ts';

export class JoinedBus implements Bus {
  readonly #near: MemoryBus;
  readonly #far: Bus;
  readonly #isShared: (subject: string) => boolean;

  /** `isShared`: whether several processes may listen to a subject. */
  constructor(near: MemoryBus, far: Bus, isShared: (subject: string) => boolean) {
    this.#near = near;
    this.#far = far;
    this.#isShared = isShared;
  }

  /** The status of the remote bus: the local one is always connected. */
  get status(): BusStatus {
    return this.#near.status === 'closed' ? 'closed' : this.#far.status;
  }

  publish(subject: string, payload: Payload): boolean {
    if (!this.#near.hears(subject)) return this.#far.publish(subject, payload);
    const isSent = this.#near.publish(subject, payload);
    return this.#isShared(subject) ? this.#far.publish(subject, payload) || isSent : isSent;
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    const bus = this.#near.hears(subject) ? this.#near : this.#far;
    return bus.request(subject, payload, timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    const both = [this.#near.subscribe(subject, handler), this.#far.subscribe(subject, handler)];
    return {
      unsubscribe: () => {
        for (const each of both) each.unsubscribe();
      },
    };
  }

  reconnect(): void {
    this.#far.reconnect();
  }

  probe(): void {
    this.#far.probe();
  }

  async close(): Promise<void> {
    await this.#near.close();
    await this.#far.close();
  }
}
