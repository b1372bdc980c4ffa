/**
 * replica: one node's copy of one group's data. `Replica` applies the log to the state machine on
 * top of a `ReplicaStore` (a port defined here), and serves reads and write outcomes over the
 * `Bus`.
 */
export { Applier, DivergedError } from './applier.ts';
export { ConsensusPulls } from './consensus-pulls.ts';
export type { EntryArchive } from './entry-archive.ts';
export { Replica } from './replica.ts';
export { ReceiveOutcome, SnapshotReceiver } from './snapshot-receiver.ts';
export { StoragePeers } from './storage-peers.ts';
export type { ReplicaNotice } from './replica-options.ts';
export type {
  IncomingSnapshot,
  ReplicaStore,
  ReplicaStoreStatistics,
  StoreSnapshot,
} from './replica-store.ts';
export type { EntryMonitor } from './entry-monitor.ts';
export type { ReplicaSpace } from './replica-space.ts';
