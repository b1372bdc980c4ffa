/**
 * Projects a node's usage: storage grows by a number of bytes a month, requests by a percentage
 * each quarter. Growth is the least-squares trend of the recorded days. Until enough days are
 * recorded, the growth in the configured `GrowthPlan` is used. The plan also has the minimum
 * starting value (`current`), and the number of months or quarters to project (`periods`).
 */
import type { GrowthPlan } from '@kvstore/config';
import type { Capacity } from '@kvstore/contract';
import { type DailyUsage, DAY_MS } from './usage-history.ts';

const MONTH_DAYS = 365 / 12;
const QUARTER_DAYS = 365 / 4;
/**
 * Minimum and maximum number of days for a trend. The limits for requests are whole weeks, because
 * traffic varies by weekday.
 */
const STORAGE_DAYS = { min: 3, max: 30 };
const REQUEST_DAYS = { min: 14, max: 91 };
/** The request projection starts from the busiest minute within this many days. */
const PEAK_DAYS = 7;

export interface Usage {
  readonly used: number;
  readonly limit: number;
  /**
   * The usage at which writes stop, if that is below `limit`. The level is measured against it, so
   * that the alerts fire first.
   */
  readonly usable?: number;
  readonly days: readonly DailyUsage[];
  readonly nowMs: number;
}

/** The projected usage over time. `start` is its value today. */
interface Curve {
  /** Bytes per month for storage, or the fractional increase per quarter for requests. */
  readonly growth: number;
  readonly start: number;
  valueAfter(days: number): number;
  /** Days until the curve reaches `value`. Requires a rising curve and a value above `start`. */
  daysUntil(value: number): number;
}

export function storageCapacity(usage: Usage, plan: GrowthPlan): Capacity {
  const days = recentDays(usage, STORAGE_DAYS.max);
  const trend = days.length < STORAGE_DAYS.min ? undefined : slope(days, (day) => day.diskBytes);
  const growth = trend === undefined ? plan.growth : Math.round(trend * MONTH_DAYS);
  const start = Math.max(usage.used, plan.current);
  const curve = (growth: number): Curve => ({
    growth,
    start,
    valueAfter: (days) => Math.max(0, start + (growth * days) / MONTH_DAYS),
    daysUntil: (value) => ((value - start) / growth) * MONTH_DAYS,
  });
  const horizonDays = plan.periods * MONTH_DAYS;
  return capacityOf(
    'storage',
    usage,
    plan,
    horizonDays,
    growth === undefined ? undefined : curve(growth),
  );
}

export function requestCapacity(usage: Usage, plan: GrowthPlan): Capacity {
  const today = Math.floor(usage.nowMs / DAY_MS);
  // Requests grow by a percentage, so the trend is fitted to the logarithm of the daily peaks. Idle
  // days are excluded, because 0 has no logarithm. Today is excluded, because its busiest minute
  // may still be to come.
  const days = recentDays(usage, REQUEST_DAYS.max).filter(
    ({ atMs, peakRate }) => peakRate > 0 && Math.floor(atMs / DAY_MS) < today,
  );
  const trend =
    days.length < REQUEST_DAYS.min ? undefined : slope(days, (day) => Math.log(day.peakRate));
  const growth = trend === undefined ? plan.growth : Math.expm1(trend * QUARTER_DAYS);
  const peaks = recentDays(usage, PEAK_DAYS).map(({ peakRate }) => peakRate);
  const start = Math.max(usage.used, plan.current, ...peaks);
  const curve = (growth: number): Curve => ({
    growth,
    start,
    // A start of 0 stays 0. Without the check, a power that overflows would give 0 × Infinity,
    // which is NaN.
    valueAfter: (days) => (start === 0 ? 0 : start * (1 + growth) ** (days / QUARTER_DAYS)),
    daysUntil: (value) => (Math.log(value / start) / Math.log1p(growth)) * QUARTER_DAYS,
  });
  const horizonDays = plan.periods * QUARTER_DAYS;
  return capacityOf(
    'requests',
    usage,
    plan,
    horizonDays,
    growth === undefined ? undefined : curve(growth),
  );
}

/**
 * `warning` and `critical` are fractions of the limit. `curve` is undefined if growth is neither
 * measured nor planned.
 */
function capacityOf(
  resource: Capacity['resource'],
  { used, limit, usable = limit }: Usage,
  { warning, critical }: GrowthPlan,
  horizonDays: number,
  curve: Curve | undefined,
): Capacity {
  let level: Capacity['level'] = 'ok';
  if (used >= critical * usable) level = 'critical';
  else if (used >= warning * usable) level = 'warning';
  const currentUsage = { resource, used, limit, level, warning, critical } as const;
  if (curve === undefined) return { ...currentUsage, horizonDays: Math.round(horizonDays) };
  const atHorizon = curve.valueAfter(horizonDays);
  // Returns 0 if `value` is reached already, and undefined if it is not reached within the horizon.
  const daysUntil = (value: number): number | undefined => {
    if (curve.start >= value) return 0;
    return atHorizon >= value ? Math.floor(curve.daysUntil(value)) : undefined;
  };
  const warningInDays = daysUntil(warning * usable);
  const criticalInDays = daysUntil(critical * usable);
  return {
    ...currentUsage,
    horizonDays: Math.round(horizonDays),
    projection: {
      growth: curve.growth,
      // Capped, because extrapolating a few days of steep growth can overflow.
      used: Math.min(Math.round(atHorizon), Number.MAX_SAFE_INTEGER),
      ...(warningInDays !== undefined && { warningInDays }),
      ...(criticalInDays !== undefined && { criticalInDays }),
    },
  };
}

function recentDays({ days, nowMs }: Usage, count: number): readonly DailyUsage[] {
  return days.filter(({ atMs }) => atMs > nowMs - count * DAY_MS && atMs <= nowMs);
}

/** The least-squares slope per day. */
function slope(days: readonly DailyUsage[], valueOf: (day: DailyUsage) => number): number {
  const mean = (select: (day: DailyUsage) => number): number =>
    days.reduce((sum, day) => sum + select(day), 0) / days.length;
  const [meanMs, meanValue] = [mean(({ atMs }) => atMs), mean(valueOf)];
  const daysFromMean = ({ atMs }: DailyUsage): number => (atMs - meanMs) / DAY_MS;
  const covariance = mean((day) => daysFromMean(day) * (valueOf(day) - meanValue));
  const variance = mean((day) => daysFromMean(day) ** 2);
  return covariance / variance;
}
