/**
 * An operation whose results are server-sent events: the "distinct connections" mode of the protocol
 * of `graphql-sse`. A stream that ends without the event `complete` makes its clients reconnect.
 *
 * A plain `EventSource` reconnects with the same document. Unless that names where to begin, it would
 * miss the changes in between. So such a stream gets an event id, and its reconnection is refused.
 */
import { finished } from 'node:stream/promises';
import { errorRow, type Failure, failure, FailureException, isFailure } from '@kvstore/contract';
import { isOutage } from '@kvstore/service';
import type { HttpCall } from '../../http/http-call.ts';
import { EventResponse } from '../../http/watch/event-response.ts';
import { refusalErrors, resultJson } from '../errors.ts';
import type { PreparedOperation } from '../execution/execute.ts';
import { Outbox } from './outbox.ts';
import { type Subscriber, Subscription, type SubscriptionDependencies } from './subscription.ts';

const NEXT = Buffer.from('event: next\ndata: ');
const EVENT_END = Buffer.from('\n\n');
const NO_RESUMPTION = Buffer.from('id: ended\n');
const CHANGES_ARE_MISSING = failure(
  'REVISION_COMPACTED',
  'This subscription was interrupted, and cannot continue without a gap. Add current: true to watch: it then starts over with the present keys.',
);

export class GraphqlStream implements Subscriber {
  /** The client's HTTP call, which opened this stream. */
  readonly sender: HttpCall;
  readonly outbox: Outbox;
  readonly #dependencies: SubscriptionDependencies;
  readonly #response: EventResponse;
  /** Whether the next event gets the id that prevents a reconnection. */
  #needsId = false;

  constructor(call: HttpCall, parts: SubscriptionDependencies) {
    this.sender = call;
    this.#dependencies = parts;
    this.#response = new EventResponse(call.request, call.reply);
    this.outbox = new Outbox(this.#response);
  }

  /** Throws only before anything is sent. */
  async subscribe(prepared: PreparedOperation, extensions: unknown): Promise<void> {
    const subscription = new Subscription(this.#dependencies, prepared, this);
    const isReconnection = this.sender.field('last-event-id') === 'ended';
    this.#needsId = subscription.beginsAtPresent;
    if (isReconnection && this.#needsId) return this.#refuse(CHANGES_ARE_MISSING);
    const caller = await this.#dependencies.service.calls.authenticateWatcher(
      this.sender.credentials,
    );
    // Write an SSE comment to flush the headers now, because the watch may have to wait for the
    // store.
    this.#response.write(':\n\n');
    if (this.sender.hasDisconnected() || this.sender.method === 'HEAD') return this.#response.end();
    // If authentication failed because of an outage, ask the client to reconnect. That is the only
    // use of `caller`. Invalid credentials are reported later, by `subscription.start`.
    if (isFailure(caller) && isOutage(caller)) return this.askToReconnect(caller);
    this.sender.reply.raw
      .on('drain', () => this.outbox.flush())
      .on('close', () => subscription.close());
    return subscription.start(extensions);
  }

  sendResults(results: readonly Buffer[]): void {
    const parts: Buffer[] = this.#needsId ? [NO_RESUMPTION] : [];
    this.#needsId = false;
    for (const result of results) parts.push(NEXT, result, EVENT_END);
    this.#response.write(Buffer.concat(parts));
  }

  /** Sends a large result that other subscribers share, without copying it. */
  sendSharedResult(result: Buffer): void {
    for (const part of [NEXT, result, EVENT_END]) this.#response.write(part);
  }

  /** Resolves when the client has received the result, or has disconnected. */
  async complete(lastResult: string): Promise<void> {
    this.sendResults([Buffer.from(lastResult)]);
    this.#response.write('event: complete\ndata:\n\n');
    this.#response.end();
    await finished(this.sender.reply.raw).catch(() => undefined);
  }

  /** Sends the error as the last result, and completes the stream. */
  fail(cause: unknown): void {
    this.complete(
      resultJson(refusalErrors(cause, this.#dependencies.service.calls, this.sender.requestId)),
    ).catch((error: unknown) => {
      // `handleException` is called only to log an unexpected error.
      this.#dependencies.service.calls.handleException(error, this.sender.requestId);
      this.#response.disconnect();
    });
  }

  /**
   * Ends the stream without `complete`, so that the client reconnects. The reason is sent as an SSE
   * comment.
   */
  askToReconnect({ code }: Failure): void {
    this.#response.write(`: ${code}: connect again\n\n`);
    this.#response.end();
  }

  #refuse(why: Failure): void {
    const { calls } = this.#dependencies.service;
    const errors = refusalErrors(new FailureException(why), calls, this.sender.requestId);
    this.#response.refuse(errorRow(why.code).http, resultJson(errors));
  }
}
