/**
 * Detects processes whose wall clock differs from the majority's by more than a minute. Log time
 * follows the majority, so one skewed clock has no effect. The skew is reported because a second
 * skewed clock might form a majority with the first.
 *
 * Invariant: a continuous skew is reported only once. If the clock recovers and becomes skewed
 * again, the next report comes at least ten minutes after the previous one.
 */

/**
 * The threshold above which a clock counts as skewed or as having jumped. Log time absorbs a
 * smaller difference by running up to 10 % faster or slower.
 */
export const JUMP_MS = 60_000;
export const REPORT_EVERY_MS = 600_000;
/**
 * The delay before a skew is reported, which filters out false alarms. After a suspend, clocks
 * briefly seem to differ, because the machines wake up at different moments and their messages
 * arrive later still.
 */
const GRACE_MS = 10_000;

interface Skew {
  /** When the skew began. Undefined if the clock is not skewed. */
  readonly sinceMs: number | undefined;
  readonly reportedAtMs: number;
}

const NO_SKEW: Skew = { sinceMs: undefined, reportedAtMs: Number.NEGATIVE_INFINITY };

export class ClockSkewMonitor {
  readonly #onSkew: (node: string, aheadMs: number) => void;
  #known = new Map<string, Skew>();

  constructor(onSkew: (node: string, aheadMs: number) => void) {
    this.#onSkew = onSkew;
  }

  /** Called when this node becomes leader. */
  reset(): void {
    this.#known = new Map();
  }

  /**
   * Called on each tick while this node leads. `offsetsMs` holds how far each known clock is ahead
   * of the majority's time, in ms.
   */
  check(offsetsMs: ReadonlyMap<string, number>, nowMs: number): void {
    // Forget a node whose clock is no longer known, once its last report cannot delay another.
    for (const [node, { reportedAtMs }] of this.#known) {
      if (!offsetsMs.has(node) && nowMs - reportedAtMs >= REPORT_EVERY_MS) this.#known.delete(node);
    }
    for (const [node, aheadMs] of offsetsMs) {
      const known = this.#known.get(node) ?? NO_SKEW;
      const isSkewed = Math.abs(aheadMs) > JUMP_MS;
      if (isSkewed) this.#known.set(node, this.#reportIfDue(node, aheadMs, nowMs, known));
      else if (known.sinceMs !== undefined) this.#known.set(node, { ...known, sinceMs: undefined });
    }
  }

  /** Returns the new state of a skewed clock. If it was not skewed before, its skew begins now. */
  #reportIfDue(
    node: string,
    aheadMs: number,
    nowMs: number,
    { sinceMs = nowMs, reportedAtMs }: Skew,
  ): Skew {
    const isAlreadyReported = reportedAtMs >= sinceMs;
    const isLastReportRecent = nowMs - reportedAtMs < REPORT_EVERY_MS;
    const isWithinGrace = nowMs - sinceMs < GRACE_MS;
    if (isAlreadyReported || isLastReportRecent || isWithinGrace) return { sinceMs, reportedAtMs };
    this.#onSkew(node, aheadMs);
    return { sinceMs, reportedAtMs: nowMs };
  }
}
