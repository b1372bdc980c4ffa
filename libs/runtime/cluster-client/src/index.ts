/**
 * cluster-client: how a gateway talks to its cluster. `KvCluster` is the port that protocol edges
 * use; `ClusterClient` implements it over the `Bus` with sessions, retries and ReadIndex rounds.
 */
export type { AccessView } from './access-view.ts';
export type { CallTracer, WriteTiming } from './call-tracer.ts';
export type { ClusterAdmin } from './cluster-admin.ts';
export { ClusterChoice } from './cluster-choice.ts';
export { ClusterClient } from './cluster-client.ts';
export type { ClusterClientOptions } from './cluster-client.ts';
export { Definitions, type DefinitionsClient } from './definitions.ts';
export { featureView, holdsLevel, needsUpgrade } from './feature-view.ts';
export { BUSY_READS_MIN } from './read-rounds.ts';
export type { ChangeSource, FeedSource, NextChanges } from './watch/change-source.ts';
export { type IndexMatch, matchedChange, type WatchedIndex } from './watch/live/index-match.ts';
export { STALLED_MS_MAX, stalledReader, tooManyWatchers, WatchHub } from './watch/watch-hub.ts';
export { boundsOf, mapKeyOf, matchOf, rangeName } from './watch/watch-range.ts';
export type { WatchRange } from './watch/watch-range.ts';
export { type WatchedChange, WatchedRevision } from './watch/watched-revision.ts';
export type { Delivered, Watch, WatchRequest, WatchSink } from './watch/watch.ts';
export {
  followUpOptions,
  withinWatchOptions,
  LINEARIZABLE,
  type RevisionWaits,
} from './kv-cluster.ts';
export type { Consistency } from './consistency.ts';
export type {
  DeleteRequest,
  GetRequest,
  GetResult,
  KvAdmin,
  KvCluster,
  KvEntry,
  InitResult,
  NodeStatus,
  PutRequest,
  QueryAnswer,
  QueryOptions,
  RequestStep,
  WriteResult,
} from './kv-cluster.ts';
export { automaticLimitBytes, type WorkLimitView, workLimitView } from './work-limit.ts';
export type { LogClock } from './log-clock.ts';
export { roomBesideStore, roomForWrites, roomInStore } from './space/room.ts';
export { isStoreFull } from './space/full-store.ts';
export { reportWork } from './space/work-reporter.ts';
export {
  describeHold,
  failedWriteMessage,
  fullStoreMessage,
  newestStorageOf,
  ownWorkOf,
  wayOut,
} from './space/way-out.ts';
