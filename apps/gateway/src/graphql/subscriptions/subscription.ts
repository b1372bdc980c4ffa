/**
 * One GraphQL subscription, over any transport. It runs a watch, and queues the changes until it is
 * this subscription's turn to send on the shared connection.
 *
 * A change passes through these steps:
 *   - The watch calls `changes`, which queues it and asks the connection's `Outbox` for a turn.
 *   - The outbox calls `sendNext`, at once or later, which encodes the change as a GraphQL result.
 *   - `#send` passes the result to the transport (`Subscriber`). Small results go in batches.
 *
 * Invariants
 *   1. Changes are sent in order. The watch pauses while a change is queued here.
 *   2. When the watch ends, for example because its caller loses a permission, the results that are
 *      already batched are still sent, but the queued changes are dropped. A client gets those
 *      changes if it resumes from the last revision that it received.
 */
import { WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, FailureException, refuse } from '@kvstore/contract';
import {
  footprint,
  isOutage,
  type MessageFormat,
  type Sender,
  type Service,
  SMALL_MESSAGE_BYTES,
  type WatchConnection,
  type Watching,
  type WatchOutput,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import { locatedError } from 'graphql';
import { argumentsOf, type PreparedOperation } from '../execution/execute.ts';
import type { Plan, PlannedField } from '../execution/plan.ts';
import type { SubscriptionArgs } from '../gen/arguments.ts';
import { watchRequestOf } from '../messages.ts';
import { type ChangeEncoder, fingerprintOf, type SubscriptionSelection } from './change-encoder.ts';
import type { Outbox, OutboxSender } from './outbox.ts';
import { ResultBatch } from './result-batch.ts';
import { resultFormat } from './result-format.ts';
import { storeIn, withStore } from './store-extension.ts';

/** The dependencies that all subscriptions of a gateway share. */
export interface SubscriptionDependencies {
  readonly service: Service;
  readonly encoder: ChangeEncoder;
}

/** The transport of a subscription. */
export interface Subscriber {
  readonly sender: Sender;
  readonly outbox: Outbox;
  sendResults(results: readonly Buffer[]): void;
  /** Sends a large result without copying it. */
  sendSharedResult(result: Buffer): void;
  /** Ends the subscription with an error, after which clients do not resubscribe. No calls follow. */
  fail(error: unknown): void;
  /** Ends the subscription during an outage. No calls follow. */
  askToReconnect(why: Failure): void;
}

/**
 * How often an idle subscription reports the current revision. History is kept for at least two
 * minutes, so the last reported revision is recent enough to resume from.
 */
const PROGRESS_MS = 30_000;

export class Subscription implements WatchOutput, OutboxSender {
  readonly format: MessageFormat;
  readonly connection: WatchConnection;
  readonly #dependencies: SubscriptionDependencies;
  readonly #subscriber: Subscriber;
  readonly #field: PlannedField;
  readonly #selection: SubscriptionSelection;
  readonly #queue: WatchedRevision[] = [];
  readonly #batch = new ResultBatch((results) => this.#sendBatch(results));
  #isPaused = false;
  #watch: Watching | undefined;
  #isClosed = false;
  #wantsStoreId = false;
  /**
   * The store id to attach to the first result, if the client asked for it in `extensions.store`.
   * Cleared once sent.
   */
  #storeIdToReport: string | undefined;

  /** Throws if the operation selects no watch. */
  constructor(
    dependencies: SubscriptionDependencies,
    { plan, variables, documentBytes }: PreparedOperation,
    subscriber: Subscriber,
  ) {
    this.#dependencies = dependencies;
    this.#subscriber = subscriber;
    this.#field = rootFieldOf(plan);
    const fingerprint = fingerprintOf(this.#field, variables);
    this.format = resultFormat(this.#field, variables, fingerprint);
    this.connection = subscriber.outbox.connection;
    this.#selection = {
      plan,
      variables,
      documentBytes,
      fingerprint,
      requestId: subscriber.sender.requestId,
    };
  }

  /** Whether the watch has no snapshot, revision or time to begin with. */
  get beginsAtPresent(): boolean {
    try {
      const args = argumentsOf(this.#field, this.#selection.variables) as SubscriptionArgs['watch'];
      const hasStart = (args.fromRevision ?? null) !== null || Boolean(args.time);
      return args.current !== true && args.leaseOnly !== true && !hasStart;
    } catch {
      // `start` reports invalid arguments.
      return false;
    }
  }

  /** Starts the watch. `extensions` is the `extensions` member of the GraphQL request. */
  start(extensions: unknown): void {
    try {
      // The id of the store from which the client resumes. Null if the client only asks for the id,
      // and undefined if it does not use this extension.
      const storeId = storeIn(extensions);
      this.#wantsStoreId = storeId !== undefined;
      const { plan, variables, documentBytes } = this.#selection;
      const args = argumentsOf(this.#field, variables) as SubscriptionArgs['watch'];
      const message = watchRequestOf({ ...args, progressMs: PROGRESS_MS });
      const request = {
        ...message,
        from_store: storeId ?? undefined,
        // Lets the watch refuse an empty key, which in `message` looks like a missing one.
        hasEmptyKey: args.key === '',
        retained: { plan, documentBytes, variablesBytes: () => footprint(variables) },
      };
      const { watches } = this.#dependencies.service;
      this.#watch = watches.watch('graphql', this.#subscriber.sender, request, this);
    } catch (error) {
      if (error instanceof FailureException && isOutage(error.failure)) this.end(error.failure);
      else
        this.#subscriber.fail(locatedError(error, this.#field.info.fieldNodes, [this.#field.name]));
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#queue.length = 0;
    this.#batch.discard();
    this.#subscriber.outbox.remove(this);
    this.#watch?.close();
  }

  /**
   * Called when the watch has begun. `open`, `progress`, `changes` and `end` implement
   * `WatchOutput`, through which the watch calls this subscription.
   */
  open(revision: Revision, storeId?: string): void {
    if (this.#wantsStoreId) this.#storeIdToReport = storeId;
    this.progress(revision);
  }

  /** Reports the revision as a result without changes, unless other results are still queued. */
  progress(revision: Revision): void {
    if (this.#queue.length === 0) this.changes(new WatchedRevision(revision, []));
  }

  /** Queues a change. Returns false to pause the watch. */
  changes(watched: WatchedRevision): boolean {
    this.#queue.push(watched);
    if (this.#queue.length === 1) this.#subscriber.outbox.add(this);
    // `outbox.add` may have called `sendNext` synchronously, and so emptied the queue.
    this.#isPaused = this.#queue.length > 0;
    return !this.#isPaused;
  }

  end(why: Failure): void {
    this.#batch.flush();
    this.close();
    if (isOutage(why)) this.#subscriber.askToReconnect(why);
    else this.#subscriber.fail(new FailureException(why));
  }

  /**
   * Called by the outbox, which the subscriptions of a connection share, when it is this
   * subscription's turn. Returns a promise only if the change is encoded asynchronously.
   */
  sendNext(): Promise<void> | undefined {
    const [change] = this.#queue;
    if (change === undefined) return undefined;
    try {
      const result = this.#dependencies.encoder.encode(change, this.#selection);
      if (result instanceof Promise)
        return result
          .then((encoded) => this.#send(encoded))
          .catch((error: unknown) => this.#stopOnError(error));
      this.#send(result);
    } catch (error) {
      this.#stopOnError(error);
    }
    return undefined;
  }

  /**
   * Sends the encoded result of the first queued change. Then asks the outbox for another turn if
   * more changes are queued, or else resumes a paused watch.
   */
  #send(result: Buffer): void {
    if (this.#isClosed) return;
    const storeId = this.#storeIdToReport;
    this.#storeIdToReport = undefined;
    const finalResult = storeId === undefined ? result : withStore(result, storeId);
    if (finalResult.length <= SMALL_MESSAGE_BYTES) this.#batch.add(finalResult);
    else {
      this.#batch.flush();
      this.#subscriber.sendSharedResult(finalResult);
    }
    this.#queue.shift();
    if (this.#queue.length > 0) return this.#subscriber.outbox.add(this);
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#watch?.resume();
  }

  #sendBatch(results: readonly Buffer[]): void {
    try {
      this.#subscriber.sendResults(results);
    } catch (error) {
      this.#stopOnError(error);
    }
  }

  #stopOnError(error: unknown): void {
    const why = this.#dependencies.service.calls.handleException(error, this.#selection.requestId);
    this.#watch?.endAtCurrentPosition(why);
  }
}

function rootFieldOf({ root }: Plan): PlannedField {
  if (root.kind === 'invalid') throw root.error;
  const [field, second] = root.fields;
  if (field === undefined)
    refuse('The subscription skips its only field: there is nothing to watch.');
  if (second !== undefined || field.info.fieldName !== 'watch')
    refuse('A subscription must select only one top level field, which is watch.');
  return field;
}
