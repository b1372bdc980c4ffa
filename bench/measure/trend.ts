/** Decides whether a repeatedly sampled figure rises, falls or only fluctuates. */
import { sum } from './statistics.ts';

export interface Point {
  readonly minute: number;
  readonly value: number;
}

export interface Trend {
  /** The slope of the least-squares line. */
  readonly perMinute: number;
  /** Standard deviation of the points from the line. */
  readonly noise: number;
  readonly mean: number;
  readonly isTrend: boolean;
}

export const TREND_RULE =
  'trend: from the first point to the last, the line changes by more than twice the noise and by more than 2 % of the mean';

const POINTS_MIN = 6;

/** Returns undefined if there are too few points. */
export function trendOf(points: readonly Point[]): Trend | undefined {
  if (points.length < POINTS_MIN) return undefined;
  const mean = sum(points.map(({ value }) => value)) / points.length;
  const middle = sum(points.map(({ minute }) => minute)) / points.length;
  const spread = sum(points.map(({ minute }) => (minute - middle) ** 2));
  const slope = sum(points.map(({ minute, value }) => (minute - middle) * (value - mean))) / spread;
  const squares = points.map(({ minute, value }) => {
    return (value - mean - slope * (minute - middle)) ** 2;
  });
  const noise = Math.sqrt(sum(squares) / (points.length - 2));
  const minutes = (points.at(-1)?.minute ?? 0) - (points[0]?.minute ?? 0);
  const change = Math.abs(slope * minutes);
  const isTrend = change > 2 * noise && change > 0.02 * Math.abs(mean);
  return { perMinute: slope, noise, mean, isTrend };
}
