/** Metrics of the capacity of a node. They are read at each scrape. */
import type { Capacity } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';

const LEVELS = { ok: 0, warning: 1, critical: 2 } as const;
const DAY_SECONDS = 86_400;

type Threshold = 'warning' | 'critical';

export function observeCapacity(metrics: MetricRegistry, read: () => readonly Capacity[]): void {
  const gauge = (name: string, help: string, value: (capacity: Capacity) => number): void =>
    metrics.observe('gauge', `kvstore_capacity_${name}`, help, () =>
      read().map((each) => ({ labels: { resource: each.resource }, value: value(each) })),
    );
  const gaugePerThreshold = (
    name: string,
    help: string,
    value: (capacity: Capacity, level: Threshold) => number,
  ): void =>
    metrics.observe('gauge', `kvstore_capacity_${name}`, help, () =>
      read().flatMap((each) =>
        (['warning', 'critical'] as const).map((level) => ({
          labels: { resource: each.resource, level },
          value: value(each, level),
        })),
      ),
    );
  gauge(
    'used_ratio',
    'Fraction of a resource that this node uses: of its disk (storage), or of the request rate that it can serve (requests).',
    ({ used, limit }) => used / limit,
  );
  gauge(
    'projected_ratio',
    'Fraction of a resource in use at the end of the projection; NaN while growth is not known.',
    ({ projection, limit }) => (projection?.used ?? Number.NaN) / limit,
  );
  gauge(
    'level',
    'Which threshold is reached: 0 none, 1 warning, 2 critical.',
    ({ level }) => LEVELS[level],
  );
  gaugePerThreshold('threshold_ratio', 'The thresholds.', (capacity, level) => capacity[level]);
  gaugePerThreshold(
    'left_seconds',
    'Time until a threshold is reached; +Inf if that is not within the projection.',
    ({ projection }, level) => (projection?.[`${level}InDays`] ?? Infinity) * DAY_SECONDS,
  );
}
