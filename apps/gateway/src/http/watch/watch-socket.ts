/**
 * `/api/v1/watch`: many watches ("subscriptions") on one WebSocket. The client gives each of them
 * an id.
 *
 * An `error` with an id means that this watch has ended or never began. An `error` without an id
 * reports an invalid message, and ends no watch.
 */
import { BodyError, decodeJson, parseJson, streamOf } from '@kvstore/api';
import { type Failure, failure, FailureException, invalidRequest, refuse } from '@kvstore/contract';
import { problemOf } from '@kvstore/nest-kit';
import type { Service } from '@kvstore/service';
import { phrase } from '@kvstore/std';
import { valueFormOf } from '../json/value-form.ts';
import type { OpenSocket, SocketHandler } from '../websocket/open-socket.ts';
import { Subscription, type SubscriptionId } from './subscription.ts';

export const SUBSCRIPTIONS_MAX = 1_000;
const ID_LENGTH_MAX = 128;
const EXAMPLE = '{"op": "subscribe", "id": 1, "prefix": "users/"}';

const { request: requestSchema } = streamOf('Watch');

export class WatchSocket implements SocketHandler {
  readonly #socket: OpenSocket;
  readonly #service: Service;
  readonly #subscriptions = new Map<SubscriptionId, Subscription>();
  /** Subscriptions that wait for room on the socket, in the order in which they resume. */
  readonly #waiting = new Set<Subscription>();

  constructor(socket: OpenSocket, service: Service) {
    this.#socket = socket;
    this.#service = service;
  }

  get isIdle(): boolean {
    return this.#subscriptions.size === 0;
  }

  receive(message: Buffer): void {
    try {
      const { op, id, ...fields } = parseObject(message);
      if (!isId(id))
        refuse(`The id must be an integer or a string of 1 to ${ID_LENGTH_MAX} characters.`);
      else if (op === 'subscribe') this.#subscribe(id, fields);
      else if (op === 'unsubscribe') this.#unsubscribe(id, fields);
      else refuse(`The op must be "subscribe" or "unsubscribe", as in ${EXAMPLE}.`);
    } catch (error) {
      this.#sendError(this.#failureOf(error));
    }
  }

  /** Resumes the waiting subscriptions in order, until the socket is full again. */
  onDrained(): void {
    for (const subscription of this.#waiting) {
      if (this.#socket.isFull || !subscription.tryResume()) return;
      this.#waiting.delete(subscription);
    }
  }

  onClosed(): void {
    for (const subscription of this.#subscriptions.values()) subscription.close();
    this.#subscriptions.clear();
    this.#waiting.clear();
  }

  /** Called by a subscription that has paused because the socket is full. */
  onSubscriptionPaused(subscription: Subscription): void {
    this.#waiting.add(subscription);
  }

  onSubscriptionEnded(subscription: Subscription): void {
    this.#subscriptions.delete(subscription.id);
    this.#waiting.delete(subscription);
  }

  #subscribe(id: SubscriptionId, { values, ...fields }: Readonly<Record<string, unknown>>): void {
    // `refuse` throws. This check is outside the `try`, so that `receive` reports the error without
    // an id. With the id, the client would conclude that the existing watch has ended.
    if (this.#subscriptions.has(id)) {
      refuse(`The id ${JSON.stringify(id)} is used by another subscription on this connection.`);
    }
    try {
      const { size } = this.#subscriptions;
      if (size >= SUBSCRIPTIONS_MAX) throw new FailureException(tooManySubscriptions());
      const subscription = new Subscription(id, this.#socket, this, valueFormOf(values));
      // After decoding, an empty key cannot be told from a missing one.
      const hasEmptyKey = fields['key'] === '';
      const request = { ...decodeJson(requestSchema, fields), hasEmptyKey };
      const { sender } = this.#socket;
      subscription.attachWatch(
        this.#service.watches.watch('websocket', sender, request, subscription),
      );
      this.#subscriptions.set(id, subscription);
    } catch (error) {
      this.#sendError(this.#failureOf(error), id);
    }
  }

  /** An unknown id is not an error, because the subscription may have ended by itself a moment ago. */
  #unsubscribe(id: SubscriptionId, fields: object): void {
    const [extraField] = Object.keys(fields);
    if (extraField !== undefined)
      refuse(`An unsubscribe message does not accept the member ${JSON.stringify(extraField)}.`);
    const subscription = this.#subscriptions.get(id);
    if (subscription !== undefined) {
      subscription.close();
      this.onSubscriptionEnded(subscription);
    }
    this.#socket.send(JSON.stringify({ op: 'unsubscribed', id }));
  }

  #sendError(why: Failure, id?: SubscriptionId): void {
    const problem = problemOf(why, this.#socket.requestId);
    this.#socket.send(JSON.stringify({ op: 'error', id, ...problem }));
  }

  #failureOf(error: unknown): Failure {
    if (error instanceof BodyError) return invalidRequest(phrase`The message ${error.fault}.`);
    return this.#service.calls.handleException(error, this.#socket.requestId);
  }
}

function parseObject(message: Buffer): Readonly<Record<string, unknown>> {
  const value = parseJson(message);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value };
  return refuse(`The message must be a JSON object such as ${EXAMPLE}.`);
}

function isId(id: unknown): id is SubscriptionId {
  if (typeof id === 'number') return Number.isSafeInteger(id);
  return typeof id === 'string' && id.length > 0 && id.length <= ID_LENGTH_MAX;
}

function tooManySubscriptions(): Failure {
  const detail = `This connection has ${SUBSCRIPTIONS_MAX} subscriptions, which is the limit: watch a wider range with one of them, or open another connection.`;
  return failure('INVALID_ARGUMENT', detail, { extra: { limit: SUBSCRIPTIONS_MAX } });
}
