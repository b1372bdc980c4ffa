/**
 * Merges the metrics of two threads into those of one process. For series with the same labels,
 * counters and histograms are summed. Gauges take the larger value, unless they are additive.
 */
import type { MetricFamily } from './metric-registry.ts';

type Series = MetricFamily['series'][number];

export function joinMetrics(
  first: readonly MetricFamily[],
  second: readonly MetricFamily[],
): readonly MetricFamily[] {
  const others = new Map(second.map((family) => [family.name, family]));
  const joined = first.map((family) => {
    const other = others.get(family.name);
    others.delete(family.name);
    return other === undefined ? family : { ...family, series: joinSeries(family, other) };
  });
  return [...joined, ...others.values()];
}

function joinSeries(
  { kind, isAdditive, series }: MetricFamily,
  other: MetricFamily,
): readonly Series[] {
  const adds = kind === 'counter' || isAdditive === true;
  const byLabels = new Map(series.map((each) => [identity(each), each]));
  for (const each of other.series) {
    const same = byLabels.get(identity(each));
    byLabels.set(identity(each), same === undefined ? each : joinOne(same, each, adds));
  }
  return [...byLabels.values()];
}

function joinOne(one: Series, other: Series, adds: boolean): Series {
  if ('histogram' in one && 'histogram' in other) {
    const { bounds, counts, sum } = one.histogram;
    const histogram = {
      bounds,
      counts: counts.map((count, bucket) => count + (other.histogram.counts[bucket] ?? 0)),
      sum: sum + other.histogram.sum,
    };
    return { labels: one.labels, histogram };
  }
  if ('histogram' in one || 'histogram' in other) return one;
  const value = adds ? one.value + other.value : Math.max(one.value, other.value);
  return { labels: one.labels, value };
}

function identity({ labels }: Series): string {
  return JSON.stringify(Object.entries(labels).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
