/**
 * A bus that lets a test force a fault at an exact point. The test decides for each message whether
 * it is sent or received. The bus can also die, after which nothing passes in either direction, as
 * if the process had been killed at that line. A dropped publish counts as sent, as on a network. A
 * dropped request fails as having no listener.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  type Payload,
  payloadBytes,
} from '@kvstore/contract';

/** Return false to drop the message. */
export type Passes = (subject: string, payload: Uint8Array) => boolean;

export class FaultyBus implements Bus {
  /** Filters the messages and requests that this process sends. */
  leaves: Passes = always;
  /** Filters the messages that this process receives. */
  arrives: Passes = always;
  readonly #inner: Bus;
  #dead = false;

  constructor(inner: Bus) {
    this.#inner = inner;
  }

  get status(): BusStatus {
    return this.#inner.status;
  }

  die(): void {
    this.#dead = true;
  }

  publish(subject: string, payload: Payload): boolean {
    return this.#leaves(subject, payload) ? this.#inner.publish(subject, payload) : true;
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    const target = this.#leaves(subject, payload) ? subject : NOWHERE;
    return this.#inner.request(target, payload, timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    return this.#inner.subscribe(subject, (message) => {
      if (this.#dead || !this.arrives(message.subject, payloadBytes(message.payload))) return;
      handler({
        ...message,
        respond: (payload) => {
          if (!this.#dead) message.respond(payload);
        },
      });
    });
  }

  reconnect(): void {
    this.#inner.reconnect();
  }

  probe(): void {
    this.#inner.probe();
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #leaves(subject: string, payload: Payload): boolean {
    // `#dead` is checked again, because the filter may kill the process at this very message.
    return !this.#dead && this.leaves(subject, payloadBytes(payload)) && !this.#dead;
  }
}

/** A subject without subscribers. */
const NOWHERE = 'nowhere';

function always(): boolean {
  return true;
}
