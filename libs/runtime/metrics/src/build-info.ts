/**
 * An info metric with the node or gateway that a process belongs to, and its version. Queries join
 * it with the process's other series.
 */
import type { Labels, MetricRegistry } from './metric-registry.ts';

export function observeBuild(registry: MetricRegistry, labels: Labels): void {
  registry.gauge(
    'kvstore_build_info',
    'Always 1. The labels name the node or gateway that this process belongs to, and its version.',
    () => 1,
    labels,
  );
}
