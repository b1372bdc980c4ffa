/**
 * Decides which sinks this gateway delivers. Once a second it reads the sinks from its storage
 * (such a read does not wake an idle leader), and claims the unclaimed sinks whose destination is
 * configured here. The store decides between gateways that claim concurrently.
 *
 * The same poll also:
 *   - tries to take over a sink whose holder has gone silent.
 *   - stops the delivery of a sink that is paused, deleted or lost. A sink is lost if changes that
 *     it has not delivered were compacted away, or if its receiver has lost delivered ones.
 *   - restarts a lost sink from the current keys, if it is configured to resync.
 */
import { Definitions, type QueryOptions } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { BatchSender } from '@kvstore/outbound';
import type { AnswerBudget } from '@kvstore/service';
import type { FoundDefinition, RetentionStatus } from '@kvstore/state-machine';
import { crashIfInvariant } from '@kvstore/std';
import {
  decodeSink,
  encodeSink,
  Feed,
  type FeedDependencies,
  isLost,
  type AccessCheck,
  resynced,
  type Sink,
} from '../../feed/api/index.ts';
import { SINK_CLAIM_MS, SINK_KIND } from '../../feed/apply/index.ts';
import { Delivery, type DeliveryParts, WRITE_TIMEOUT_MS } from './delivery.ts';
import { BATCH_EVENTS_MAX, type Destination } from './destinations/destination.ts';
import { type SinkPools, sinkPoolsOf } from './page-memory.ts';
import { sleep } from './sleep.ts';

export interface DispatcherParts extends FeedDependencies {
  /** The names of the gateway and of the cluster. */
  readonly gateway: string;
  readonly cluster: string;
  readonly destinations: ReadonlyMap<string, Destination>;
  /** Returns a function that checks whether the sink's owner may read the sink's keys. */
  readonly ownerAccessCheckOf: (sink: Sink) => AccessCheck;
  readonly ownerAuthorsCheckOf: (sink: Sink) => () => boolean;
  readonly answers: AnswerBudget;
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
}

/** The local state of a sink whose destination is configured on this gateway. */
interface TrackedSink {
  readonly counts: DeliveryParts['counts'];
  /** The batch size and the backoff of the last delivery. */
  pacing?: { readonly destination: Destination; readonly batches: BatchSender };
  /** The version of the sink's definition, which changes whenever the holder renews its claim. */
  version: number;
  /** When `version` was first seen. */
  versionSeenAtMs: number;
  /** The delivery that runs while this gateway holds the claim. */
  running?: { readonly delivery: Delivery; readonly ended: Promise<void> } | undefined;
  /** Remembered so that the error is logged once. */
  isLost?: boolean;
}

const POLL_MS = 1_000;
/**
 * A gateway that holds a claim updates the sink's definition every two seconds, which changes the
 * `version`. After this long without a change, the holder may be down. This gateway then tries to
 * claim the sink, even if the claim has not expired by the local clock. The store decides by log
 * time whether the claim has expired.
 */
const HOLDER_SILENT_MS = 3_000;
const EVENTUAL: QueryOptions = { consistency: { kind: 'eventual' }, minRevision: undefined };

export class Dispatcher {
  readonly #parts: DispatcherParts;
  readonly #definitions: Definitions;
  readonly #pools: SinkPools;
  readonly #trackedSinks = new Map<string, TrackedSink>();
  readonly #stopController = new AbortController();
  readonly #polling: Promise<void>;

  /** Starts polling immediately. */
  constructor(parts: DispatcherParts) {
    this.#parts = parts;
    this.#pools = sinkPoolsOf(parts.answers);
    this.#definitions = new Definitions(parts.client, 'sinks');
    const observe = (name: string, help: string, read: (tracked: TrackedSink) => number): void => {
      const kind = name.endsWith('_total') ? 'counter' : 'gauge';
      parts.metrics.observe(kind, `kvstore_gateway_sink_${name}`, help, () =>
        Array.from(this.#trackedSinks, ([sink, tracked]) => ({
          value: read(tracked),
          labels: { sink },
        })),
      );
    };
    observe('events_total', 'Events that a receiver has acknowledged.', (k) => k.counts.events);
    observe('failures_total', 'Failed delivery attempts.', (k) => k.counts.failures);
    observe('failing', '1 while this gateway has the sink and cannot deliver.', ({ running }) =>
      Number(running?.delivery.isFailing === true),
    );
    this.#polling = this.#pollLoop();
  }

  /** Stores the cursors, and releases the claims. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    const runningDeliveries = [...this.#trackedSinks.values()].flatMap(
      ({ running }) => running ?? [],
    );
    for (const { delivery } of runningDeliveries) delivery.stop();
    await Promise.all([this.#polling, ...runningDeliveries.map(({ ended }) => ended)]);
  }

  async #pollLoop(): Promise<void> {
    const { signal } = this.#stopController;
    while (!signal.aborted) {
      await this.#poll().catch((error: unknown) => this.#logBug(error));
      await sleep(this.#parts.timers, POLL_MS, signal);
    }
  }

  async #poll(): Promise<void> {
    const { client } = this.#parts;
    const found = await this.#definitions.list(SINK_KIND, POLL_MS, EVENTUAL);
    if (isFailure(found)) return;
    // Forget the sinks that were deleted. A running delivery is stopped first, and a later poll
    // forgets its sink.
    for (const [name, { running }] of this.#trackedSinks) {
      if (found.some(({ id }) => id.name === name)) continue;
      if (running === undefined) this.#trackedSinks.delete(name);
      else running.delivery.stop();
    }
    if (found.length === 0) return;
    const retention = await client.query({ kind: 'retention' }, EVENTUAL, POLL_MS);
    if (isFailure(retention)) return;
    await Promise.all(found.map((each) => this.#reconcile(each, retention.result)));
  }

  /**
   * Starts or stops the delivery of one sink. The delivery stops if the sink is not active, or if
   * changes that it needs were compacted away. Otherwise, unless some gateway is already
   * delivering, this gateway claims the sink and starts a delivery.
   */
  async #reconcile(found: FoundDefinition, retention: RetentionStatus): Promise<void> {
    const { destinations, gateway, clock } = this.#parts;
    const { id, version, claim } = found;
    const sink = decodeSink(found);
    const destination = destinations.get(sink.settings.destination);
    if (destination === undefined) return;
    const tracked = this.#track(found);
    // A gap cannot be detected for a restored sink, whose cursor counts revisions of the original
    // store.
    const hasGap = sink.mode !== 'restored' && isLost(sink, retention.oldest);
    if (hasGap && tracked.isLost !== true) this.#logLost(id.name, sink);
    tracked.isLost = hasGap;
    if (sink.mode !== 'active') {
      tracked.running?.delivery.stop();
      return;
    }
    if (hasGap) {
      tracked.running?.delivery.stop();
      if (sink.settings.onGap === 'stop') return;
      // The sink is lost, and is configured to resync from the current keys. A later poll starts
      // the delivery, or repeats this write if it has failed.
      const body = encodeSink(resynced(sink, retention.revision, clock.wallMs()));
      await this.#definitions.set(id, body, version, WRITE_TIMEOUT_MS);
      return;
    }
    const isHeldByOther = claim !== undefined && claim.holder !== gateway;
    const isOtherClaimValid = isHeldByOther && claim.expiresAt > clock.wallMs();
    const isHolderSilent = clock.monotonicMs() - tracked.versionSeenAtMs >= HOLDER_SILENT_MS;
    if (isOtherClaimValid && !isHolderSilent) return;
    if (tracked.running !== undefined || this.#stopController.signal.aborted) return;
    const claimed = await this.#definitions.claim(
      id,
      gateway,
      SINK_CLAIM_MS,
      WRITE_TIMEOUT_MS,
      version,
    );
    if (isFailure(claimed) || this.#stopController.signal.aborted) return;
    this.#startDelivery(id.name, sink, destination, tracked, claimed.version);
  }

  #startDelivery(
    name: string,
    sink: Sink,
    destination: Destination,
    tracked: TrackedSink,
    claimedVersion: number,
  ): void {
    const feed = new Feed(
      { ...this.#parts, maySeeAuthors: this.#parts.ownerAuthorsCheckOf(sink) },
      sink.settings,
      this.#parts.ownerAccessCheckOf(sink),
      sink.run,
    );
    // A sink may have been removed and added again with another destination.
    if (tracked.pacing?.destination !== destination) {
      const { batchEventsMax = BATCH_EVENTS_MAX } = destination;
      tracked.pacing = {
        destination,
        batches: new BatchSender(batchEventsMax, this.#parts.timers),
      };
    }
    const delivery = new Delivery(
      {
        ...this.#parts,
        name,
        definitions: this.#definitions,
        destination,
        batches: tracked.pacing.batches,
        feed,
        pools: this.#pools,
        counts: tracked.counts,
      },
      sink,
      claimedVersion,
    );
    const ended = delivery
      .run()
      .catch((error: unknown) => this.#logBug(error))
      .finally(() => (tracked.running = undefined));
    tracked.running = { delivery, ended };
  }

  #logLost(name: string, sink: Sink): void {
    const remedy =
      sink.settings.onGap === 'stop'
        ? `run kvstore sink resume ${name} --resync`
        : 'none: it will resync from the current keys';
    const cause =
      sink.receiverLoss ?? `the changes after revision ${sink.cursor.revision} are compacted`;
    this.#parts.log.event('error', `the sink ${name} is lost: ${cause}`, { remedy });
  }

  #track({ id, version }: FoundDefinition): TrackedSink {
    const versionSeenAtMs = this.#parts.clock.monotonicMs();
    const tracked = this.#trackedSinks.get(id.name) ?? {
      counts: { events: 0, failures: 0 },
      version,
      versionSeenAtMs,
    };
    if (tracked.version !== version) Object.assign(tracked, { version, versionSeenAtMs });
    this.#trackedSinks.set(id.name, tracked);
    return tracked;
  }

  /**
   * Logs an unexpected error. Unless an invariant is violated, the process keeps running: requests
   * do not depend on sinks, and the next delivery begins at the stored cursor.
   */
  #logBug(error: unknown): void {
    crashIfInvariant(error);
    this.#parts.log.event('error', 'the delivery of a sink has failed', { err: error });
  }
}
