/**
 * Formats the capacity of the nodes for the status: whole numbers, and growth as a size per month
 * or, for requests, a percentage per quarter.
 */
import type { NodeStatus } from '@kvstore/cluster-client';
import type { Capacity, CapacityStatus } from '@kvstore/contract';
import { sizeText } from '@kvstore/std';

export function capacityStatus(nodes: readonly NodeStatus[]): readonly CapacityStatus[] {
  return nodes.flatMap(({ node, storage }) =>
    (storage?.capacity ?? []).map(({ resource, used, limit, level, projection, ...plan }) => ({
      node,
      resource,
      level,
      used,
      limit,
      used_percent: Math.floor((100 * used) / limit),
      warning_percent: Math.round(100 * plan.warning),
      critical_percent: Math.round(100 * plan.critical),
      growth: projection === undefined ? null : growthText(resource, projection.growth),
      horizon_days: plan.horizonDays,
      projected: projection?.used ?? null,
      warning_in_days: projection?.warningInDays ?? null,
      critical_in_days: projection?.criticalInDays ?? null,
    })),
  );
}

function growthText(resource: Capacity['resource'], growth: number): string {
  if (resource === 'requests') return `${Math.round(100 * growth)}%/quarter`;
  return `${sizeText(growth, '')}/month`;
}
