/**
 * The requests of one connection to NATS. All answers arrive at one subscription, `<inbox>.*`. The last
 * token of the subject names the request.
 */
import type { Msg } from 'nats';
import { PendingRequests } from '../pending-requests.ts';

/** Status of the server's answer if no service listens. */
const NO_RESPONDERS_STATUS = 503;
const TOKEN_RADIX = 36;

export class NatsRequests {
  readonly #inbox: string;
  readonly #pending = new PendingRequests();

  constructor(inbox: string) {
    this.#inbox = `${inbox}.`;
  }

  /** The subject for answers. Its messages must be passed to `handleReply`. */
  get subject(): string {
    return `${this.#inbox}*`;
  }

  /**
   * Sends a request by calling `send` with the reply subject, and waits for the answer. `send`
   * returns false if the bus did not accept the message.
   */
  open(subject: string, timeoutMs: number, send: (reply: string) => boolean): Promise<Uint8Array> {
    return this.#pending.sendAndWait(subject, timeoutMs, (id) =>
      send(this.#inbox + id.toString(TOKEN_RADIX)),
    );
  }

  handleReply(message: Msg): void {
    const id = Number.parseInt(message.subject.slice(this.#inbox.length), TOKEN_RADIX);
    if (message.data.length === 0 && message.headers?.code === NO_RESPONDERS_STATUS) {
      this.#pending.reject(id, 'NO_RESPONDERS', 'no subscribers');
      return;
    }
    this.#pending.resolve(id, message.data);
  }

  /**
   * Ends all requests as TIMEOUT: they may have been handled, but no answer can arrive any more.
   */
  failAll(why: string): void {
    this.#pending.rejectAll(why);
  }
}
