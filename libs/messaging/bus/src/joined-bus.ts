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
  readonly #local: MemoryBus;
  readonly #remote: Bus;
  readonly #isShared: (subject: string) => boolean;

  /** `isShared`: whether several processes may listen to a subject. */
  constructor(local: MemoryBus, remote: Bus, isShared: (subject: string) => boolean) {
    this.#local = local;
    this.#remote = remote;
    this.#isShared = isShared;
  }

  /** The status of the remote bus, because the local one is connected until it is closed. */
  get status(): BusStatus {
    return this.#local.status === 'closed' ? 'closed' : this.#remote.status;
  }

  publish(subject: string, payload: Payload): boolean {
    if (!this.#local.hasSubscriber(subject)) return this.#remote.publish(subject, payload);
    const isSentLocally = this.#local.publish(subject, payload);
    if (!this.#isShared(subject)) return isSentLocally;
    const isSentRemotely = this.#remote.publish(subject, payload);
    return isSentLocally || isSentRemotely;
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    const bus = this.#local.hasSubscriber(subject) ? this.#local : this.#remote;
    return bus.request(subject, payload, timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    const both = [
      this.#local.subscribe(subject, handler),
      this.#remote.subscribe(subject, handler),
    ];
    return {
      unsubscribe: () => {
        for (const each of both) each.unsubscribe();
      },
    };
  }

  reconnect(): void {
    this.#remote.reconnect();
  }

  probe(): void {
    this.#remote.probe();
  }

  async close(): Promise<void> {
    await this.#local.close();
    await this.#remote.close();
  }
}
