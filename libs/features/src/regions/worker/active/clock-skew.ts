/** Compares this gateway's clock with the other region's, because clocks decide which of two writes wins. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';

const TOLERATED_MS = 1_000;
/**
 * A measurement expires after this time. Each pull from the other region renews it, so an older one
 * means that another gateway is pulling now, or that the region is unreachable.
 */
const VALID_MS = 10_000;

export class ClockSkew {
  readonly #log: EventLog;
  #aheadMs = 0;
  #measuredAtMs = -Infinity;

  constructor(metrics: MetricRegistry, log: EventLog) {
    this.#log = log;
    metrics.gauge(
      'kvstore_gateway_active_clock_skew_seconds',
      'Lower bound on the clock skew of the other active-active region: positive if its clock is ahead, negative if behind. 0 unless this gateway is pulling from that region.',
      () => this.currentMs / 1_000,
    );
  }

  get warning(): string | undefined {
    const aheadMs = this.currentMs;
    if (Math.abs(aheadMs) <= TOLERATED_MS) return undefined;
    const amount = `${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    return `The clock of the other region is ${amount}, so an earlier write can win a conflict. Synchronize the clocks of both regions.`;
  }

  /**
   * The peer read `peerTime` from its clock between our `askedAt` and now. With equal clocks,
   * `peerTime` lies in that interval. Only its distance from the interval counts as skew, so
   * latency is never mistaken for skew.
   */
  measure(askedAt: number, peerTime: number): void {
    const wasInSync = this.warning === undefined;
    const aheadMs = Math.max(peerTime - Date.now(), 0);
    const behindMs = Math.max(askedAt - peerTime, 0);
    this.recordSkew(aheadMs - behindMs);
    const { warning } = this;
    if (wasInSync && warning !== undefined) this.#log.event('warn', warning);
  }

  recordSkew(aheadMs: number): void {
    this.#aheadMs = aheadMs;
    this.#measuredAtMs = performance.now();
  }

  get currentMs(): number {
    return performance.now() - this.#measuredAtMs < VALID_MS ? this.#aheadMs : 0;
  }
}
