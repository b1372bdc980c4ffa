/**
 * The bus within one thread. It needs no server, and gives the same guarantees as NATS core.
 *
 * Payloads are neither copied nor encoded: the `Bus` port requires that they never change once they
 * are handed over.
 *
 * A `MemoryExchange` queues the messages and routes them to subscribers. Several buses can share
 * one exchange.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  Limits,
  type Payload,
} from '@kvstore/contract';
import { assert } from '@kvstore/std';
import { MemoryExchange } from './memory-exchange.ts';
import { PendingRequests } from '../pending-requests.ts';

/**
 * For tests that lose, delay, duplicate or reorder messages. Decides when and how often a message
 * arrives.
 */
export type Delivery = (subject: string, deliver: () => void) => void;

export class MemoryBus implements Bus {
  readonly #delivery: Delivery | undefined;
  readonly #exchange: MemoryExchange;
  readonly #receivesOwnMessages: boolean;
  readonly #requests = new PendingRequests<Payload>();
  readonly #unsubscribers = new Set<() => void>();
  #isClosed = false;

  constructor(delivery?: Delivery, exchange = new MemoryExchange(), receivesOwnMessages = true) {
    this.#delivery = delivery;
    this.#exchange = exchange;
    this.#receivesOwnMessages = receivesOwnMessages;
  }

  /**
   * Returns a second bus that shares this bus's exchange. Messages sent through the new bus are not
   * delivered to its own subscriptions.
   */
  withoutEcho(): MemoryBus {
    return new MemoryBus(this.#delivery, this.#exchange, /* receivesOwnMessages */ false);
  }

  get status(): BusStatus {
    return this.#isClosed ? 'closed' : 'connected';
  }

  /** Whether a message published now would have a subscriber. */
  hasSubscriber(subject: string): boolean {
    return this.#exchange.hasSubscriber(subject, this);
  }

  publish(subject: string, payload: Payload): boolean {
    return this.#post(subject, payload, undefined, ignore);
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    return this.#requests.sendAndWait(subject, timeoutMs, (id) =>
      this.#post(
        subject,
        payload,
        (answer) => this.#requests.resolve(id, answer),
        () => this.#requests.reject(id, 'NO_RESPONDERS', 'no subscribers'),
      ),
    );
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    if (this.#isClosed) return { unsubscribe: ignore };
    const listener = { owner: this, receivesOwnMessages: this.#receivesOwnMessages, handler };
    const stopListening = this.#exchange.listen(subject, listener);
    this.#unsubscribers.add(stopListening);
    return {
      unsubscribe: () => {
        this.#unsubscribers.delete(stopListening);
        stopListening();
      },
    };
  }

  /** Does nothing: there is no connection. */
  reconnect(): void {}

  probe(): void {}

  /** Pending requests fail with TIMEOUT, because they may have been handled. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#requests.rejectAll('the bus was closed');
    for (const stopListening of this.#unsubscribers) stopListening();
    this.#unsubscribers.clear();
  }

  /**
   * `onAnswer` is undefined when no answer is awaited. Returns false if the bus is closed or its
   * queue is full.
   */
  #post(
    subject: string,
    payload: Payload,
    onAnswer: ((answer: Payload) => void) | undefined,
    onNoResponders: () => void,
  ): boolean {
    checkSize(payload);
    if (this.#isClosed || this.#exchange.isFull) return false;
    const posted = {
      subject,
      payload,
      isRequest: onAnswer !== undefined,
      respond: (answer: Payload) => this.#respond(subject, answer, onAnswer),
      from: this,
      onNoResponders,
    };
    if (this.#delivery === undefined) this.#exchange.post(posted);
    else this.#delivery(subject, () => this.#exchange.post(posted));
    return true;
  }

  #respond(
    subject: string,
    answer: Payload,
    onAnswer: ((answer: Payload) => void) | undefined,
  ): void {
    checkSize(answer);
    if (onAnswer === undefined) return;
    if (this.#delivery === undefined) onAnswer(answer);
    else this.#delivery(`${subject} (answer)`, () => onAnswer(answer));
  }
}

function checkSize(payload: Payload): void {
  // Within a thread, a payload may be a value instead of bytes (ADR 36), and then has no size to
  // check.
  if (!ArrayBuffer.isView(payload)) return;
  assert(payload.length <= Limits.frameBytesMax, 'a payload must fit in one frame');
}

function ignore(): void {}
