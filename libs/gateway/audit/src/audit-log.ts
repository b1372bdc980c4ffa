/**
 * The audit log of one gateway. It passes each audit entry to every destination, where the records
 * form an HMAC chain. It also anchors the chains periodically: their latest HMACs are saved in the
 * store, so that truncation can be detected.
 *
 * Only one thread of a gateway has the `AuditLog`. The others encode their entries and pass them to
 * that thread, which calls the `recordEncoded…` methods.
 */
import { once } from 'node:events';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { crash } from '@kvstore/std';
import { Anchors, type AnchorStore } from './anchors.ts';
import { Delivery } from './delivery.ts';
import type { ConfiguredDestination } from './destinations/configured.ts';
import { type AuditEntry, type AuditEvent, type AuditKey, encodeEntry } from './record.ts';

export interface AuditLogOptions {
  readonly gateway: string;
  readonly events: readonly AuditEvent[];
  readonly destinations: readonly ConfiguredDestination[];
  readonly key: AuditKey;
  readonly store: AnchorStore;
  readonly anchorEveryMs: number;
  /** Time limit for a destination to accept a record that a caller waits for. */
  readonly waitMs: number;
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
}

/**
 * The delay before the first anchoring, and after a failed one. The store may not be serving yet
 * when a gateway starts.
 */
const ANCHOR_RETRY_MS = 2_000;

/** The part of the audit log that every thread of a gateway has. */
export type AuditRecorder = Pick<
  AuditLog,
  'events' | 'plainPlaces' | 'failing' | 'start' | 'record' | 'recordAndWait' | 'close'
>;

export class AuditLog {
  readonly events: ReadonlySet<AuditEvent>;
  readonly #options: AuditLogOptions;
  /** One delivery for each destination, which queues and sends its records. */
  readonly #deliveries: readonly Delivery[];
  readonly #anchors: Anchors;
  #anchoring: Promise<void> | undefined;
  #anchorFailure: string | undefined;
  #anchorTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: AuditLogOptions) {
    const { gateway, events, destinations, key, store, metrics, log } = options;
    this.events = new Set(events);
    this.#options = options;
    this.#deliveries = destinations.map((each) => new Delivery(each, gateway, key, log));
    this.#anchors = new Anchors(gateway, store);
    for (const delivery of this.#deliveries) registerMetrics(metrics, delivery);
  }

  /** The addresses of the remote destinations that receive records unencrypted. */
  get plainPlaces(): readonly string[] {
    const all = this.#options.destinations.map(({ destination }) => destination);
    return all.filter(({ isPlain }) => isPlain).map(({ place }) => place);
  }

  /** All current failures in one line, or undefined if there are none. */
  get failing(): string | undefined {
    const failures = [
      ...this.#deliveries.map(({ failureReason }) => failureReason),
      this.#anchorFailure,
    ];
    return failures.filter(Boolean).join('; ') || undefined;
  }

  start(): void {
    this.record(
      { event: 'audit', operation: 'start', events: [...this.events] },
      /* isImportant */ true,
    );
    this.#scheduleAnchor(ANCHOR_RETRY_MS);
  }

  /**
   * Switches to a new file after an external log rotation. Writing a record is enough, because each
   * write first checks whether the path still names the open file.
   */
  reopen(): void {
    if (!this.#isClosed) this.record({ event: 'audit', operation: 'reopen' });
  }

  /**
   * Queues an entry without waiting. A full queue drops it, unless `isImportant` lets it use the
   * queue's reserve space.
   */
  record<Entry extends AuditEntry>(entry: Entry, isImportant = false): void {
    this.recordEncoded(encodeEntry(entry), isImportant);
  }

  /** Like `record`, for an entry that is already encoded. */
  recordEncoded(encoded: string, isImportant: boolean): void {
    for (const delivery of this.#deliveries) delivery.add(encoded, isImportant);
  }

  /** Counts entries that another thread had no room for. */
  countDropped(count: number): void {
    for (const delivery of this.#deliveries) delivery.countDropped(count);
  }

  /** Resolves with whether any destination has accepted the entry in time. */
  recordAndWait(entry: AuditEntry): Promise<boolean> {
    return this.recordEncodedAndWait(encodeEntry(entry));
  }

  /** Like `recordAndWait`, for an entry that is already encoded. */
  recordEncodedAndWait(encoded: string): Promise<boolean> {
    // Queue the entry as important for every destination, and keep the deliveries that had room for
    // it.
    const acceptingDeliveries: Delivery[] = [];
    for (const delivery of this.#deliveries) {
      const wasQueued = delivery.add(encoded, /* usesReserve */ true);
      if (wasQueued) acceptingDeliveries.push(delivery);
    }
    return this.#withTimeout((signal) =>
      Promise.any(acceptingDeliveries.map((each) => each.flush(signal))),
    );
  }

  /**
   * Flushes the queues, anchors the chains a last time, and closes the destinations. Each step may
   * take `waitMs`. Must be called after the last request, while the store is still available.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#anchorTimer);
    const all = this.#deliveries;
    this.record({ event: 'audit', operation: 'stop' }, /* isImportant */ true);
    await this.#withTimeout((signal) => Promise.allSettled(all.map((each) => each.flush(signal))));
    await this.#withTimeout(async () => {
      await this.#anchoring;
      await this.#anchorChains();
    });
    await this.#withTimeout(() => Promise.allSettled(all.map((each) => each.close())));
  }

  /**
   * Returns true if `work` succeeds within `waitMs`. The signal is aborted afterwards in any case,
   * to end whatever `work` is still waiting for.
   */
  async #withTimeout(work: (signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), this.#options.waitMs);
    const succeeded = work(timeout.signal).then(
      () => true,
      () => false,
    );
    const hasSucceededInTime = await Promise.race([
      succeeded,
      once(timeout.signal, 'abort').then(() => false),
    ]);
    clearTimeout(timer);
    timeout.abort();
    return hasSucceededInTime;
  }

  #scheduleAnchor(delayMs: number): void {
    if (this.#isClosed) return;
    const { anchorEveryMs } = this.#options;
    const anchorAndReschedule = async (): Promise<void> => {
      this.#anchoring = this.#anchorChains();
      await this.#anchoring;
      this.#scheduleAnchor(this.#anchorFailure === undefined ? anchorEveryMs : ANCHOR_RETRY_MS);
    };
    this.#anchorTimer = setTimeout(
      () => void anchorAndReschedule().catch(crash),
      Math.min(delayMs, anchorEveryMs),
    ).unref();
  }

  async #anchorChains(): Promise<void> {
    const { log } = this.#options;
    // A head is the latest HMAC of one destination's chain. Destinations that fail or return no
    // head are left out.
    const results = await Promise.allSettled(this.#deliveries.map((each) => each.anchor()));
    const heads = results
      .filter((result) => result.status === 'fulfilled')
      .flatMap(({ value }) => value ?? []);
    try {
      await this.#anchors.save(heads);
      if (this.#anchorFailure !== undefined) log.event('info', 'the audit log is anchored');
      this.#anchorFailure = undefined;
    } catch (error) {
      const failure = `the audit log is not anchored: ${(error as Error).message}`;
      const consequence = 'the removal of its latest records would not be noticed';
      if (this.#anchorFailure === undefined) log.event('warn', failure, { consequence });
      this.#anchorFailure = failure;
    }
  }
}

function registerMetrics(metrics: MetricRegistry, delivery: Delivery): void {
  const { gateway, destination } = delivery.name;
  const labels = { gateway, destination };
  metrics.observedCounter(
    'kvstore_audit_records_total',
    'Audit records that a destination has accepted.',
    () => delivery.writtenCount,
    labels,
  );
  metrics.observedCounter(
    'kvstore_audit_dropped_total',
    'Audit records that were dropped, because the queue of a destination was full.',
    () => delivery.droppedCount,
    labels,
  );
  metrics.observedCounter(
    'kvstore_audit_interruptions_total',
    'Connections to a syslog server that broke, and may have lost their last audit records.',
    () => delivery.interruptionCount,
    labels,
  );
  metrics.gauge(
    'kvstore_audit_failing',
    '1 while a destination of the audit log accepts no records.',
    () => Number(delivery.failureReason !== undefined),
    labels,
  );
}
