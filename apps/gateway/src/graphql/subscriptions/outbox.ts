/**
 * Lets the subscriptions of one connection take turns in sending.
 *
 * Invariant: changes are encoded one at a time, and only while the connection has buffer space. So
 * a client that does not read ties up only its buffer, one encoded change, and one `ResultBatch`
 * for each subscription.
 */
import type { WatchConnection } from '@kvstore/service';
import { crash } from '@kvstore/std';

export interface OutboxSender {
  /**
   * Sends one message, and calls `Outbox.add` again if it has more. Returns undefined if it
   * finished synchronously. Never throws or rejects.
   */
  sendNext(): Promise<void> | undefined;
}

interface Connection extends WatchConnection {
  readonly isFull: boolean;
}

export class Outbox {
  readonly connection: Connection;
  readonly #waiting = new Set<OutboxSender>();
  #isSending = false;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  add(subscription: OutboxSender): void {
    // Send directly when possible, because repeatedly adding to and deleting from a `Set`
    // reallocates its hash table.
    if (this.#canSend && this.#waiting.size === 0) this.#send(subscription);
    else this.#waiting.add(subscription);
    this.flush();
  }

  remove(subscription: OutboxSender): void {
    this.#waiting.delete(subscription);
  }

  /** Must be called when the connection has room again. */
  flush(): void {
    if (this.#waiting.size === 0) return;
    for (const subscription of this.#waiting) {
      if (!this.#canSend) return;
      this.#waiting.delete(subscription);
      this.#send(subscription);
    }
  }

  get #canSend(): boolean {
    return !this.#isSending && !this.connection.isFull;
  }

  #send(subscription: OutboxSender): void {
    this.#isSending = true;
    const sending = subscription.sendNext();
    if (sending === undefined) this.#isSending = false;
    else this.#flushAfter(sending).catch(crash);
  }

  async #flushAfter(sending: Promise<void>): Promise<void> {
    await sending;
    this.#isSending = false;
    this.flush();
  }
}
