/** The events that a simulated cluster reports to its invariant checker. */
import type { LsmStore } from '@kvstore/lsm';
import type { Entry } from '@kvstore/raft';
import type { Sequencer } from '@kvstore/sequencer';
import type { LogPosition, NodeId } from '@kvstore/std';
import type { SimProcess } from './sim-process.ts';
import type { StoreWitness } from './watched-stores.ts';

export interface ClusterWitness {
  spawned(process: SimProcess): void;
  /**
   * Returns the witness for this incarnation's stores. `isOnDisk` tells whether an entry would
   * survive a power cut.
   */
  consensusStarting(node: NodeId, isOnDisk: (entry: Entry) => boolean): StoreWitness;
  consensusStarted(node: NodeId, sequencer: Sequencer): void;
  /** An older copy of the node's disk was put back. */
  rewound(node: NodeId): void;
  /** Bits of the node's files were flipped. */
  rotted(node: NodeId): void;
  storageStarting(node: NodeId, durable: LogPosition): void;
  /** The storage has opened its files, and applied nothing since. */
  storageStarted(node: NodeId, store: LsmStore): void;
  /** An entry was applied; the engine is between two entries. */
  applied(node: NodeId, store: LsmStore): void;
  /** The node's storage has found that its data differs from that of others. */
  storageDiffers(node: NodeId): void;
  notice(node: NodeId, kind: string): void;
  /** The node's gateway reads at this index under the node's lease. */
  leaseRead(node: NodeId, index: number): void;
  /** A linearizable get has arrived. The result is called once it has been served. */
  linearizableGet(gateway: SimProcess): () => void;
  /** A process stopped by itself. */
  stopped(process: SimProcess, error: unknown): void;
  died(process: SimProcess): void;
  /** A sync of the process's log is about to fail. */
  syncFailed(process: SimProcess): void;
  diskFilled(node: NodeId): void;
  /** The node's disk has space again. */
  diskFreed(node: NodeId): void;
}
