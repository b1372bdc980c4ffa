/**
 * Exposes a bus of this thread to a `PortBus` in another thread. Requests go both ways:
 *   - The other thread makes a request under an id of its own, and gets an `answer` or a `failure`.
 *   - A request from the bus is forwarded to a subscriber there with a token, which the other
 *     thread quotes in its `respond`.
 */
import {
  type Bus,
  BusError,
  type BusMessage,
  type BusSubscription,
  payloadParts,
} from '@kvstore/contract';
import { crash } from '@kvstore/std';
import { type Operation, PortChannel, type PortEnd } from './port-channel.ts';
import { FAILURES, PortOperation } from './port-operation.ts';

const EMPTY = new Uint8Array(0);
/**
 * Limit on unanswered requests to the other side. Beyond it the oldest are dropped, as they timed
 * out long ago.
 */
const PENDING_REQUESTS_MAX = 65_536;

export class PortServer {
  readonly #bus: Bus;
  readonly #channel: PortChannel;
  readonly #subscriptions = new Map<number, BusSubscription>();
  /** The requests that were forwarded to the other thread and await its response, by token. */
  readonly #pendingRequests = new Map<number, BusMessage>();
  #lastToken = 0;

  /**
   * If `bus` echoes (delivers messages back to their publisher), the other thread receives its own
   * messages. If that thread uses its `PortBus` in a `JoinedBus`, `bus` must not echo: a
   * `JoinedBus` delivers to its local subscribers directly, so they could get a message twice.
   */
  constructor(end: PortEnd, bus: Bus) {
    this.#bus = bus;
    this.#channel = new PortChannel(end, (operation) => this.#serve(operation));
    end.port.once('close', () => this.close());
    this.publishStatus();
  }

  /** To be called when the status of the bus may have changed. */
  publishStatus(): void {
    this.#channel.publishStatus(this.#bus.status);
  }

  close(): void {
    for (const each of this.#subscriptions.values()) each.unsubscribe();
    this.#subscriptions.clear();
    this.#pendingRequests.clear();
    this.#channel.publishStatus('closed');
    this.#channel.close();
  }

  /**
   * Carries out an operation that the other thread has sent. `PortOperation` defines what `id` and
   * `detail` mean for each kind. In a request, `detail` is the timeout in milliseconds.
   */
  #serve({ kind, id, detail, subject, payload }: Operation): void {
    switch (kind) {
      case PortOperation.publish:
        this.#bus.publish(subject, payload);
        return;
      case PortOperation.request:
        this.#request(id, detail, subject, payload).catch(crash);
        return;
      case PortOperation.subscribe:
        this.#subscriptions.set(
          id,
          this.#bus.subscribe(subject, (message) => this.#forward(id, message)),
        );
        return;
      case PortOperation.unsubscribe:
        this.#subscriptions.get(id)?.unsubscribe();
        this.#subscriptions.delete(id);
        return;
      case PortOperation.respond:
        this.#pendingRequests.get(id)?.respond(payload);
        this.#pendingRequests.delete(id);
        return;
      case PortOperation.reconnect:
        this.#bus.reconnect();
        return;
      default:
        // `probe` is the only other operation that is sent in this direction.
        this.#bus.probe();
    }
  }

  /**
   * Makes a request on behalf of the other thread, and sends back the result. `send` takes the
   * kind, id, detail, subject and payload of an `Operation`. Unused fields are 0 or empty.
   */
  async #request(
    id: number,
    timeoutMs: number,
    subject: string,
    payload: Uint8Array,
  ): Promise<void> {
    try {
      const answer = await this.#bus.request(subject, payload, timeoutMs);
      this.#channel.send(PortOperation.answer, id, 0, '', payloadParts(answer));
    } catch (error) {
      if (!(error instanceof BusError)) throw error;
      const code = FAILURES.indexOf(error.code);
      this.#channel.send(PortOperation.failure, id, code, '', EMPTY);
    }
  }

  /** A message that the other thread has no room for is dropped, as on any bus. */
  #forward(subscription: number, message: BusMessage): void {
    // The other thread quotes the token in its response. 0 means that no response is expected.
    const token = message.isRequest ? this.#trackRequest(message) : 0;
    this.#channel.send(
      PortOperation.message,
      subscription,
      token,
      '',
      payloadParts(message.payload),
    );
  }

  #trackRequest(message: BusMessage): number {
    this.#lastToken = (this.#lastToken % 0xffff_ffff) + 1;
    this.#pendingRequests.set(this.#lastToken, message);
    if (this.#pendingRequests.size > PENDING_REQUESTS_MAX) {
      this.#pendingRequests.delete(this.#pendingRequests.keys().next().value as number);
    }
    return this.#lastToken;
  }
}
