import { join } from 'node:path';
import {
  askSupervisor,
  type ControlRequest,
} from '../../../apps/supervisor/src/cluster/control-socket.ts';
import type { Cluster } from '../../support/cluster.ts';

/**
 * Sends the supervisor a request of the command line, without the CPU time of another Node.js process.
 * Returns the name of a node that was added.
 */
export async function ask(cluster: Cluster, request: ControlRequest): Promise<string | undefined> {
  const reply = await askSupervisor(join(cluster.dataDir, 'cluster'), request);
  if (reply?.kind === 'done') return reply.node;
  throw new Error(`${JSON.stringify(request)}: ${reply?.reason ?? 'no supervisor'}`);
}
