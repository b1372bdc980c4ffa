/**
 * Decides whether ReadIndex rounds overlap, and how closely (ADR 45). A gateway has one for its
 * requests to the leader, and the leader has one for its heartbeats.
 *
 * Between nearby members, a read waits for the open round, and so shares the next one with many
 * others. Between distant members that wait would double its time. Distance is judged by the shortest
 * recent round trip, because load lengthens most round trips, but rarely all.
 *
 * Only delays depend on this class, never safety.
 */

/** The default for the shortest round trip at which rounds overlap. */
export const LONG_ROUND_TRIP_MS = 8;
/** The most rounds that a gateway has open at once. */
export const OPEN_ROUNDS_MAX = 32;
const ROUNDS_PER_ROUND_TRIP = 16;
/** A gap is at least this share of a long round trip. */
const GAP_SHARE_MIN = 1 / 4;
/** A round trip is remembered for one to two of these periods. */
export const PERIOD_MS = 5_000;
/** Timers may fire this much too early. */
const TIMER_SLACK_MS = 1;

export class RoundPace {
  readonly #longRoundTripMs: number;
  #shortestMs = Number.POSITIVE_INFINITY;
  #previousShortestMs = Number.POSITIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  #startedAtMs = Number.NEGATIVE_INFINITY;

  constructor(longRoundTripMs = LONG_ROUND_TRIP_MS) {
    this.#longRoundTripMs = longRoundTripMs;
  }

  /** The shortest recent round trip if it is long, and otherwise 0. */
  get distanceMs(): number {
    const shortestMs = Math.min(this.#shortestMs, this.#previousShortestMs);
    return Number.isFinite(shortestMs) && shortestMs >= this.#longRoundTripMs ? shortestMs : 0;
  }

  recordStart(nowMs: number): void {
    this.#startedAtMs = nowMs;
  }

  recordAnswer(askedAtMs: number, nowMs: number): void {
    if (nowMs >= this.#periodEndMs) {
      this.#previousShortestMs = this.#shortestMs;
      this.#shortestMs = Number.POSITIVE_INFINITY;
      this.#periodEndMs = nowMs + PERIOD_MS;
    }
    this.#shortestMs = Math.min(this.#shortestMs, nowMs - askedAtMs);
  }

  /** How long until a round may start beside the open ones: 0 if now, and Infinity if never. */
  waitMs(nowMs: number): number {
    const { distanceMs } = this;
    if (distanceMs === 0) return Number.POSITIVE_INFINITY;
    const gapMs = Math.max(
      distanceMs / ROUNDS_PER_ROUND_TRIP,
      this.#longRoundTripMs * GAP_SHARE_MIN,
    );
    const waitMs = this.#startedAtMs + gapMs - nowMs;
    return waitMs <= TIMER_SLACK_MS ? 0 : waitMs;
  }
}
