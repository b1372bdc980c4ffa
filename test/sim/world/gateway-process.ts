/** One incarnation of a gateway: the real routed client. */
import { ClusterClient } from '@kvstore/cluster-client';
import type { Lanes } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { type LogIndex, type NodeId, SeededRandom } from '@kvstore/std';
import { IDENTITY } from './identity.ts';
import type { SimProcess } from './sim-process.ts';

export interface GatewayOptions {
  readonly process: SimProcess;
  readonly nodes: readonly NodeId[];
  readonly home: NodeId;
  readonly lanes: Lanes;
  readonly seed: number;
  /** If true, any read makes the gateway report itself as busy. */
  readonly isBusy: boolean;
  /** Reads the lease of the node that the gateway runs on. */
  readonly lease: (() => LogIndex | undefined) | undefined;
  readonly onFatal: (error: unknown) => void;
}

export function startGateway(options: GatewayOptions): ClusterClient {
  const { process, nodes, home, lanes, lease, onFatal } = options;
  const client = new ClusterClient(DEFINITION_KINDS, {
    ...IDENTITY,
    nodes,
    home,
    lanes,
    onFatal,
    gateway: process.machine,
    incarnation: process.incarnation,
    clock: process.clock,
    timers: process.timers,
    random: new SeededRandom(options.seed),
    busyReadsMin: options.isBusy ? 1 : undefined,
    longRoundTripMs: options.isBusy ? 0 : undefined,
    ...(lease !== undefined && { lease }),
  });
  client.start();
  return client;
}
