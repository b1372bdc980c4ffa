/** One incarnation of a gateway: the real routed client. */
import { ClusterClient, type GetRequest, type GetResult } from '@kvstore/cluster-client';
import { type Lanes, LEVEL_FLOOR } from '@kvstore/contract';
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
  /** Keeps the feature level of the previous release. */
  readonly holdsLevel: boolean;
  /** Called when a linearizable get arrives. The result is called once it has been served. */
  readonly onLinearizableGet: () => () => void;
  /** Reads the lease of the node that the gateway runs on. */
  readonly lease: (() => LogIndex | undefined) | undefined;
  readonly onFatal: (error: unknown) => void;
}

export function startGateway(options: GatewayOptions): ClusterClient {
  const { process, nodes, home, lanes, lease, onFatal } = options;
  class WatchedClient extends ClusterClient {
    override async get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
      const isLinearizable = request.consistency.kind === 'linearizable';
      const onServed = isLinearizable ? options.onLinearizableGet() : undefined;
      const result = await super.get(request, timeoutMs);
      if (result.kind === 'found' || result.kind === 'not-found') onServed?.();
      return result;
    }
  }
  const client = new WatchedClient(DEFINITION_KINDS, {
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
    levelLimit: options.holdsLevel ? LEVEL_FLOOR : undefined,
    busyReadsMin: options.isBusy ? 1 : undefined,
    longRoundTripMs: options.isBusy ? 0 : undefined,
    ...(lease !== undefined && { lease }),
  });
  client.start();
  return client;
}
