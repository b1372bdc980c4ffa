/** One incarnation of a gateway: the real routed client. */
import { ClusterClient, type GetRequest, type GetResult } from '@kvstore/cluster-client';
import { type Lanes, LEVEL_FLOOR } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { type LogIndex, type NodeId, SeededRandom } from '@kvstore/std';
import { BATCH_LIMITS } from '../../../libs/runtime/cluster-client/src/batch-limits.ts';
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
  /** The size of the log's segments. */
  readonly segmentBytes: number;
  /** Keeps the feature level of the previous release. */
  readonly holdsLevel: boolean;
  /** Called when a linearizable get arrives. The result is called once it has been served. */
  readonly onLinearizableGet: () => () => void;
  /** Reads the lease of the node that the gateway runs on. */
  readonly lease: (() => LogIndex | undefined) | undefined;
  readonly onFatal: (error: unknown) => void;
}

/**
 * The log's reserve, and room for headers. The simulated segments are so small that a batch of the
 * usual limit might never fit into the rest.
 */
const UNUSABLE_SEGMENT_BYTES = 70 * 1024;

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
    batchLimits: { ...BATCH_LIMITS, writeBytesMax: options.segmentBytes - UNUSABLE_SEGMENT_BYTES },
    levelLimit: options.holdsLevel ? LEVEL_FLOOR : undefined,
    busyReadsMin: options.isBusy ? 1 : undefined,
    longRoundTripMs: options.isBusy ? 0 : undefined,
    ...(lease !== undefined && { lease }),
  });
  client.start();
  return client;
}
