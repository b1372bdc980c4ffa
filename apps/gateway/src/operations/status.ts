import { clusterStatus } from '../status/cluster-status.ts';
import type { Handler } from './operation.ts';

export const status: Handler<'Status'> = async (_request, { kv, identity, timeoutMs }) => {
  const [nodes, open = [], addresses] = await Promise.all([
    kv.status(timeoutMs),
    identity.openGateways?.(timeoutMs),
    identity.addresses?.(),
  ]);
  return 'code' in nodes
    ? nodes
    : { ...clusterStatus(identity, nodes, kv, addresses), open_gateways: open };
};
