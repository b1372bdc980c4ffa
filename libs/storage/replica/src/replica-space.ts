/** What a replica asks about its disk. Nothing that it applies depends on the answers. */
import type { BeaconSpace } from '@kvstore/contract';

export interface ReplicaSpace {
  /** What to tell the leader and the other storages. Undefined while there is plenty of space. */
  readonly beacon: BeaconSpace | undefined;
  /** Whether to ask the leader to pause the removals that run in the background. */
  readonly pausesRemovals: boolean;
  /** Whether there is room for the bytes of a snapshot that have yet to be received. */
  admitsSnapshot(bytes: number): Promise<boolean>;
}
