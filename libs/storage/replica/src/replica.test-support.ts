import type { Bus } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { MemoryReplicaStore, realClock, realTimers, rethrow, testIdentity } from '@kvstore/testing';
import type { ReplicaOptions } from './replica-options.ts';
import { Replica } from './replica.ts';

type Options = Partial<ReplicaOptions> & Pick<ReplicaOptions, 'node' | 'clusterTag'>;

/** By default, its store is empty and its own node is the only member. */
export function replicaOn(bus: Bus, options: Options): Replica {
  return new Replica({
    ...testIdentity,
    features: APPLY_FEATURES,
    incarnation: 1,
    consensusNodes: [options.node],
    lanes: { data: bus, control: bus },
    store: new MemoryReplicaStore(),
    clock: realClock,
    timers: realTimers,
    onFatal: rethrow,
    ...options,
  });
}
