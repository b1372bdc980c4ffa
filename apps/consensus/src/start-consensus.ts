/** Starts the consensus service in a process of its own: a Nest microservice over NATS. */
import { newLocalTag } from '@kvstore/contract';
import { startModules } from '@kvstore/nest-kit';
import {
  joinCluster,
  nodeIdOf,
  serveMetrics,
  type ServiceStart,
  signingLanes,
} from '@kvstore/process';
import { ConsensusModule } from './consensus.module.ts';
import { MemberConsensus } from './member-consensus.ts';

export async function startConsensus(start: ServiceStart): Promise<void> {
  const { config, log, shutdown } = start;
  if (start.config.replaceMember !== undefined) {
    start.log.event('warn', 'replace_member has no effect on a consensus process', {
      remedy: 'run kvstore member add for this node, then kvstore member remove for the lost one',
    });
  }
  const name = nodeIdOf(config);
  const connection = await joinCluster(start, { group: 'g0', role: 'consensus', name });
  // Without direct links, each frame is signed when it is built. With links (`linkPort`), only the
  // frames that leave over NATS need a signature. So frames are built with a random placeholder,
  // the local tag, and `signingLanes` replaces it with a signature on the way to NATS.
  const localTag = config.linkPort === undefined ? undefined : newLocalTag();
  const lanes = localTag === undefined ? connection.lanes : signingLanes(connection, localTag);
  const module = await ConsensusModule.forMember(start, {
    connection: { ...connection, localTag },
    nats: connection.lanes,
    lanes,
  });
  const { metrics, subjects } = connection;
  const app = await startModules([module], log, { bus: lanes.control, subjects });
  shutdown.add('control', () => app.close());
  await serveMetrics(metrics, config, shutdown);
  await app.get(MemberConsensus).start();
}
