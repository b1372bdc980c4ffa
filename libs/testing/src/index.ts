/**
 * testing: memory implementations of ports, fault wrappers and conformance suites. Not for
 * production.
 */
export { answerControl } from './answer-control.ts';
export { diskConformance } from './disk-conformance.ts';
export { failNext, FaultyDisk, Gate, stallSyncs } from './disk-faults.ts';
export type { DiskOperation, DiskOperationKind } from './disk-faults.ts';
export { MemoryDisk, UNSYNCED_FATES } from './disk-memory.ts';
export type { UnsyncedFate } from './disk-memory.ts';
export { filesBelow, filesMatching } from './files-below.ts';
export { MemoryKeyring } from './keyring-memory.ts';
export { makeBase, makeBody, makeEntries } from './log-entries.ts';
export { hardStateConformance, logStoreConformance } from './log-store-conformance.ts';
export { MemoryHardState, MemoryLogStore } from './log-store-memory.ts';
export { ManualTimers, stoppedClock } from './disk-timers.ts';
export { VirtualTime } from './virtual-time.ts';
export { busConformance } from './bus-conformance.ts';
export { hostileBytes } from './hostile-bytes.ts';
export type { HostileDecoder } from './hostile-bytes.ts';
export { MemoryEngineFiles, MemoryIncomingFiles } from './engine-files-memory.ts';
export { openMemoryEngine, openMemoryStore } from './engine-memory.ts';
export { eventually, LocalCluster, realClock, realTimers } from './local-cluster.ts';
export type { MemberStores } from './local-cluster.ts';
export { amount, IS_CI, longTest, some, someInCi } from './evidence.ts';
export { freePort, freeUdpPort, listenLocally } from './free-port.ts';
export { NatsServer } from './nats-server.ts';
export { needs, needsLinux, needsNatsServer, needsRootOnLinux } from './requirements.ts';
export { runSeed } from './run-seed.ts';
export { Dice, forSeeds, jsonLike } from './seeded-input.ts';
export { SteadyTime } from './steady-time.ts';
export { Stopwatch } from './stopwatch.ts';
export { plain, positionAt } from './log-positions.ts';
export { MemoryOrderedStore, shortestHead } from './ordered-store-memory.ts';
export { cursorOver } from './pair-cursor-memory.ts';
export { changes, history, lease, range } from './queries.ts';
export { MemoryReplicaStore } from './replica-store-memory.ts';
export { SlowReplicaStore } from './slow-replica-store.ts';
export { MemoryManifest, MemorySegmentStore } from './segment-store-memory.ts';
export {
  type CheckOptions,
  type CheckResult,
  checkLinearizability,
  describeCheck,
  type Violation,
} from './linearizability/linearizability.ts';
export type {
  DeleteOperation,
  GetOperation,
  History,
  NotApplied,
  Operation,
  PutOperation,
  Unknown,
  WriteCondition,
} from './linearizability/history.ts';
export type { ToldAct, ToldStep } from './linearizability/acts.ts';
export { carriedOut, type Entry, holdAll, replay } from './linearizability/entry-model.ts';
export {
  checkActs,
  checkSerializability,
  describeSerialCheck,
} from './linearizability/serializability.ts';
export type {
  AnyOperation,
  Compare,
  Listed,
  Seen,
  TransactionOperation,
  TransactionStep,
} from './linearizability/several-keys.ts';
export { TcpProxy } from './tcp-proxy.ts';
export type { ProxyDirection } from './tcp-proxy.ts';
export { UNLEVELED_KEYS } from './unleveled-keys.ts';
export { linkedThreads } from './linked-threads.ts';
export {
  announcementWith,
  beaconWith,
  framesOf,
  testIdentity,
  testSubjects,
} from './test-frames.ts';
export { rethrow } from './rethrow.ts';
export { codeOf, succeeds } from './settled.ts';
export { segmentWith } from './segment-metadata.ts';
export { HandClock } from './hand-clock.ts';
