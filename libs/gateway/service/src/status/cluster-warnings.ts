/**
 * Collects the key and certificate warnings from this gateway and all responding members, and
 * merges duplicates.
 */
import type { NodeStatus } from '@kvstore/cluster-client';
import type { ProcessWarning } from '@kvstore/contract';
import type { GatewayIdentity } from './cluster-status.ts';

interface ClusterWarning extends ProcessWarning {
  /** The comma-separated names of the members or gateway that report this warning. */
  readonly names: string;
}

export function clusterWarnings(
  identity: GatewayIdentity,
  nodes: readonly NodeStatus[],
): readonly ClusterWarning[] {
  const reported = [
    ...nodes.flatMap(({ node, consensus, storage }) =>
      [consensus, storage]
        .flatMap((part) => part?.warnings ?? [])
        .map((each) => ({ ...each, name: node })),
    ),
    ...(identity.warnings?.() ?? []).map((each) => ({ ...each, name: identity.gateway })),
  ];
  const distinct = new Map(reported.map(({ text, topic }) => [text, topic]));
  return Array.from(distinct, ([text, topic]) => {
    const names = new Set(reported.filter((each) => each.text === text).map(({ name }) => name));
    return { topic, text, names: [...names].join(', ') };
  });
}
