/**
 * A proxy for a bus that lives in another thread. In that thread, a `PortServer` passes the proxy's
 * calls to the real bus. The server also decides whether this side receives its own messages.
 *
 * Invariant: a request is answered at most once, and times out on this side even if the other
 * thread is stalled.
 */
import {
  type Bus,
  type BusErrorCode,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  Limits,
  type Payload,
  payloadParts,
} from '@kvstore/contract';
import { assert, type ByteParts, partsLength } from '@kvstore/std';
import { PendingRequests } from '../pending-requests.ts';
import { type Operation, PortChannel, type PortEnd } from './port-channel.ts';
import { FAILURES, PortOperation } from './port-operation.ts';

/** Fills a numeric field that an operation does not use. */
const UNUSED = 0;
const EMPTY = new Uint8Array(0);
const FAILURE_MESSAGES: Readonly<Record<BusErrorCode, string>> = {
  NO_RESPONDERS: 'no subscribers',
  NOT_SENT: 'the bus did not accept the message',
  TIMEOUT: 'no answer in time',
};

type Handler = (message: BusMessage) => void;

interface Subscribed {
  readonly subject: string;
  readonly handler: Handler;
}

export class PortBus implements Bus {
  readonly #channel: PortChannel;
  readonly #requests = new PendingRequests();
  readonly #subscriptions = new Map<number, Subscribed>();
  #lastSubscriptionId = 0;
  #isClosed = false;

  constructor(end: PortEnd) {
    this.#channel = new PortChannel(end, (operation) => this.#onOperation(operation));
  }

  get status(): BusStatus {
    return this.#isClosed ? 'closed' : this.#channel.status;
  }

  /** Returns true even if the real bus is disconnected, because it may have local subscribers. */
  publish(subject: string, payload: Payload): boolean {
    return this.#send(PortOperation.publish, UNUSED, UNUSED, subject, payloadParts(payload));
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Uint8Array> {
    return this.#requests.sendAndWait(subject, timeoutMs, (id) =>
      this.#send(PortOperation.request, id, timeoutMs, subject, payloadParts(payload)),
    );
  }

  subscribe(subject: string, handler: Handler): BusSubscription {
    const id = ++this.#lastSubscriptionId;
    if (!this.#isClosed) {
      this.#subscriptions.set(id, { subject, handler });
      this.#sendControl(PortOperation.subscribe, id, subject);
    }
    return {
      unsubscribe: () => {
        if (this.#subscriptions.delete(id)) this.#sendControl(PortOperation.unsubscribe, id);
      },
    };
  }

  reconnect(): void {
    this.#sendControl(PortOperation.reconnect);
  }

  probe(): void {
    this.#sendControl(PortOperation.probe);
  }

  /** Messages that were already published are still delivered. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#subscriptions.clear();
    this.#requests.rejectAll('the bus was closed');
    this.#channel.close();
  }

  #sendControl(kind: PortOperation, id: number = UNUSED, subject = ''): void {
    this.#channel.send(kind, id, UNUSED, subject, EMPTY);
  }

  #send(
    kind: PortOperation,
    requestId: number,
    timeoutMs: number,
    subject: string,
    payload: ByteParts,
  ): boolean {
    assertFitsFrame(payload);
    return !this.#isClosed && this.#channel.send(kind, requestId, timeoutMs, subject, payload);
  }

  /**
   * Handles an operation from the other thread. For an answer or a failure, `id` names the request,
   * and a failure's `detail` is the index of its error code. For a message, `id` names the
   * subscription, and `detail` is a token to send back with the answer, or `UNUSED` if no answer is
   * expected.
   */
  #onOperation({ kind, id, detail, payload }: Operation): void {
    if (this.#isClosed) return;
    if (kind === PortOperation.answer) this.#requests.resolve(id, payload);
    else if (kind === PortOperation.failure) {
      const code = FAILURES[detail] as BusErrorCode;
      this.#requests.reject(id, code, FAILURE_MESSAGES[code]);
    } else this.#deliver(id, detail, payload);
  }

  #deliver(subscription: number, token: number, payload: Uint8Array): void {
    const subscribed = this.#subscriptions.get(subscription);
    if (subscribed === undefined) return;
    const { subject, handler } = subscribed;
    const isRequest = token !== UNUSED;
    const respond = (sent: Payload): void => {
      const answer = payloadParts(sent);
      if (isRequest) this.#send(PortOperation.respond, token, UNUSED, '', answer);
      // An answer to a published message is dropped, but its size is still checked.
      else assertFitsFrame(answer);
    };
    handler({ subject, payload, isRequest, respond });
  }
}

function assertFitsFrame(payload: ByteParts): void {
  assert(partsLength(payload) <= Limits.frameBytesMax, 'a payload must fit in one frame');
}
