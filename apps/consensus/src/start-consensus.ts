/** Starts the consensus service in a process of its own: a Nest microservice over NATS. */
import { newLocalTag } from '@kvstore/contract';
import { ControlTransport, ServiceApp } from '@kvstore/nest-kit';
import {
  joinCluster,
  nodeIdOf,
  serveMetrics,
  type ServiceStart,
  signingLanes,
} from '@kvstore/process';
import { ConsensusModule } from './consensus.module.ts';
import { serveConsensus } from './serve-consensus.ts';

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
  await serveConsensus(start, {
    connection: { ...connection, localTag },
    nats: connection.lanes,
    lanes: localTag === undefined ? connection.lanes : signingLanes(connection, localTag),
    serveControl: (control, options) =>
      ServiceApp.start(ConsensusModule.forMember(control), new ControlTransport(options), log),
    onOpened: () => serveMetrics(connection.metrics, config, shutdown),
  });
}
