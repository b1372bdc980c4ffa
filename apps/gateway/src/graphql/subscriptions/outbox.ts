/**
 * Lets the subscriptions of one connection take turns in sending.
 *
 * Invariant: a change is executed only while the connection has room, and one at a time. So a client
 * that does not read holds one encoded change beyond its buffer, however many subscriptions it has.
 */

export interface Sending {
  /** Sends one message, and calls `Outbox.add` again if it has more. Never rejects. */
  sendNext(): Promise<void> | undefined;
}

export class Outbox {
  readonly #connection: { readonly isFull: boolean };
  readonly #waiting = new Set<Sending>();
  #isSending = false;

  constructor(connection: { readonly isFull: boolean }) {
    this.#connection = connection;
  }

  add(subscription: Sending): void {
    this.#waiting.add(subscription);
    this.flush();
  }

  remove(subscription: Sending): void {
    this.#waiting.delete(subscription);
  }

  /** Must be called when the connection has room again. */
  flush(): void {
    if (this.#isSending) return;
    this.#isSending = true;
    for (const subscription of this.#waiting) {
      if (this.#connection.isFull) break;
      this.#waiting.delete(subscription);
      const sending = subscription.sendNext();
      if (sending !== undefined) return void this.#flushAfter(sending);
    }
    this.#isSending = false;
  }

  async #flushAfter(sending: Promise<void>): Promise<void> {
    await sending;
    this.#isSending = false;
    this.flush();
  }
}
