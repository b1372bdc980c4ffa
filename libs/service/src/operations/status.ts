import { clusterStatus } from '../status/cluster-status.ts';
import { quotaStatus } from '../../../features/src/quotas/api/quota-status.ts';
import { tuningStatus } from '../status/tuning-status.ts';
import type { Handler } from './operation.ts';

export const status: Handler<'Status'> = async (_request, { kv, identity, timeoutMs }) => {
  const [nodes, open = [], addresses, duties] = await Promise.all([
    kv.status(timeoutMs),
    identity.openGateways?.(timeoutMs),
    identity.addresses?.(),
    identity.backups?.(),
  ]);
  if ('code' in nodes) return nodes;
  const backups = duties && {
    running: duties.isRunning,
    node: duties.node,
    standby: duties.standby,
  };
  return {
    ...clusterStatus(identity, nodes, kv, addresses),
    open_gateways: open,
    backups: backups ?? null,
    mirror: identity.mirror?.follower.document ?? null,
    failover: identity.failover?.summary ?? null,
    active: identity.mirror?.follower.active.documents ?? [],
    plain_traffic: [
      ...(identity.plainTraffic ?? []).map((what) => `${identity.gateway}: ${what}`),
      ...nodes.flatMap(({ node, consensus }) =>
        (consensus?.plainTraffic ?? []).map((what) => `${node}: ${what}`),
      ),
    ],
    quotas: quotaStatus(nodes),
    tuning: tuningStatus(nodes),
  };
};
