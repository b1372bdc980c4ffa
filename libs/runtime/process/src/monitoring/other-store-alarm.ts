/**
 * The alarm for traffic from another store with the same cluster name: a gauge, and an error in the
 * log at most once a minute. The alarm only reports the conflict: neither store discards any data.
 */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';

const RAISED_MS = 60_000;
const LOG_INTERVAL_MS = 60_000;
const REMEDY =
  'Keep the data directories of both stores. Stop the one that was started by mistake, ' +
  'and export what was written to it before you reuse its machine.';

export class OtherStoreAlarm {
  static readonly #byRegistry = new WeakMap<MetricRegistry, OtherStoreAlarm>();
  readonly #log: EventLog;
  readonly #nowMs: () => number;
  #raisedUntilMs = Number.NEGATIVE_INFINITY;
  #detail = '';
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  /** The alarm whose gauge is in `metrics`. As with a counter, asking again returns the same object. */
  static forRegistry(
    metrics: MetricRegistry,
    log: EventLog,
    nowMs: () => number = () => performance.now(),
  ): OtherStoreAlarm {
    const alarm = this.#byRegistry.get(metrics) ?? new OtherStoreAlarm(metrics, log, nowMs);
    this.#byRegistry.set(metrics, alarm);
    return alarm;
  }

  private constructor(metrics: MetricRegistry, log: EventLog, nowMs: () => number) {
    this.#log = log;
    this.#nowMs = nowMs;
    metrics.gauge(
      'kvstore_other_store_seen',
      '1 if another store with the same cluster name was detected within the last minute.',
      () => Number(this.isRaised),
    );
  }

  get isRaised(): boolean {
    return this.#nowMs() < this.#raisedUntilMs;
  }

  /** Describes the latest sender from the other store. Undefined unless the alarm is raised. */
  get detail(): string | undefined {
    return this.isRaised ? this.#detail : undefined;
  }

  /**
   * Call it whenever the other store is detected. `detail` describes the sender, and is logged as
   * the cause.
   */
  raise(detail: string, remedy = REMEDY): void {
    const nowMs = this.#nowMs();
    this.#raisedUntilMs = nowMs + RAISED_MS;
    this.#detail = detail;
    if (nowMs < this.#quietUntilMs) return;
    this.#quietUntilMs = nowMs + LOG_INTERVAL_MS;
    this.#log.event('error', 'another store with the same cluster name is running', {
      code: 'OTHER_STORE',
      cause: detail,
      remedy,
    });
  }
}
