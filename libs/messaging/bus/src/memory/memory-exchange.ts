/**
 * Hands messages to the listeners of one thread. Handlers never run within `post`: messages are
 * queued, and delivered in order in a microtask. One run delivers a limited number, and the rest
 * follows after a turn of the event loop. A handler that throws has a bug, and ends the process.
 */
import type { BusMessage } from '@kvstore/contract';

export interface Listener {
  /** The bus that the listener subscribed on. */
  readonly owner: object;
  /** Whether the listener receives messages published on its own bus. */
  readonly receivesOwnMessages: boolean;
  readonly handler: (message: BusMessage) => void;
}

/**
 * A queued message. `from` is the bus that it was published on. `onNoResponders` is called if no
 * listener receives the message.
 */
export interface Posted extends BusMessage {
  readonly from: object;
  readonly onNoResponders: () => void;
}

const MESSAGES_PER_RUN_MAX = 1024;
const QUEUE_MAX = 65_536;

export class MemoryExchange {
  readonly #listeners = new Map<string, Set<Listener>>();
  #queue: Posted[] = [];
  #isScheduled = false;

  /** For the caller to check. `post` does not enforce the limit. */
  get isFull(): boolean {
    return this.#queue.length >= QUEUE_MAX;
  }

  /** Whether a message from this bus would have a subscriber. */
  hasSubscriber(subject: string, from: object): boolean {
    const listeners = this.#listeners.get(subject);
    if (listeners === undefined) return false;
    for (const each of listeners) if (shouldReceive(each, from)) return true;
    return false;
  }

  post(posted: Posted): void {
    this.#queue.push(posted);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => this.#run());
  }

  /** Returns a function that unsubscribes. */
  listen(subject: string, listener: Listener): () => void {
    const listeners = this.#listeners.get(subject) ?? new Set();
    listeners.add(listener);
    this.#listeners.set(subject, listeners);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0 && this.#listeners.get(subject) === listeners) {
        this.#listeners.delete(subject);
      }
    };
  }

  #run(): void {
    let delivered = 0;
    for (; delivered < this.#queue.length && delivered < MESSAGES_PER_RUN_MAX; delivered++) {
      this.#deliver(this.#queue[delivered] as Posted);
    }
    this.#queue = delivered === this.#queue.length ? [] : this.#queue.slice(delivered);
    this.#isScheduled = this.#queue.length > 0;
    if (this.#isScheduled) setImmediate(() => this.#run());
  }

  #deliver(posted: Posted): void {
    const listeners = this.#listeners.get(posted.subject);
    let wasDelivered = false;
    // Iterate over a copy, so that a handler that subscribes meanwhile gets only later messages, as
    // on NATS. A listener that has unsubscribed meanwhile is skipped.
    for (const each of listeners === undefined ? [] : [...listeners]) {
      if (!shouldReceive(each, posted.from) || listeners?.has(each) !== true) continue;
      wasDelivered = true;
      each.handler(posted);
    }
    if (!wasDelivered) posted.onNoResponders();
  }
}

function shouldReceive({ owner, receivesOwnMessages }: Listener, from: object): boolean {
  return receivesOwnMessages || owner !== from;
}
