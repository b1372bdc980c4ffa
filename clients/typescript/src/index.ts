/** The client of KVStore for Node.js and browsers. */
export type { IndexOptions, ReadyIndex } from './queries/add-index.ts';
export type {
  Aggregate,
  AggregateOptions,
  Figures,
  Usage,
  UsageOptions,
} from './queries/analytics.ts';
export { Atomic } from './keys/atomic.ts';
export type { Check, Committed, Held, OperationResult, RangeState } from './keys/atomic.ts';
export type { KeyChange, Revision } from './queries/revisions.ts';
export { Collection } from './collections/collection.ts';
export type { StandardSchema } from './collections/schema-validation.ts';
export type { InputOf, OutputOf } from './collections/value-schema.ts';
export type { Config } from './config/config.ts';
export type { ConfigOptions } from './config/options.ts';
export type { Complete } from './coordination/completion.ts';
export { Election } from './coordination/election.ts';
export type { Leader, Leadership, LeadOptions } from './coordination/leadership.ts';
export type { OnceOptions, OnceRun } from './coordination/once.ts';
export type { DeadJob } from './coordination/queue/jobs.ts';
export type { JobCounts, QueueStats } from './coordination/queue/stats.ts';
export type { FoundJob, JobState } from './coordination/queue/lookup.ts';
export type { AddedJob, AddOptions } from './coordination/queue/new-job.ts';
export { Queue } from './coordination/queue/queue.ts';
export type { QueueOptions } from './coordination/queue/queue.ts';
export type { Job } from './coordination/queue/job.ts';
export type { WorkOptions } from './coordination/queue/work-options.ts';
export type { QueueWorker } from './coordination/queue/worker.ts';
export type { Transaction } from './coordination/transaction.ts';
export { Counter } from './keys/counter.ts';
export { millisecondsOf } from './model/duration.ts';
export type { Duration } from './model/duration.ts';
export { Entry } from './model/entry.ts';
export { KvError } from './model/errors.ts';
export type { KvErrorCode, Problem } from './model/errors.ts';
export type { CountMatchesOptions, FindOptions } from './queries/find.ts';
export { indexRange } from './queries/match.ts';
export type { ExactMatch, FieldRange, FieldValue, IndexRange, Match } from './queries/match.ts';
export type { GraphNode, Traversal, TraverseOptions } from './queries/traverse.ts';
export type { Consistency, Operations } from './gen/operations.ts';
export { foreignCharsetOf, kindOfType } from './gen/value-kind.ts';
export type { ValueKind } from './gen/value-kind.ts';
export type { OperationName, ReplyOf, RequestOf } from './http/operation-call.ts';
export type { Fetch, FetchAnswer, FetchRequest } from './http/fetch.ts';
export { KvClient } from './kv-client.ts';
export type { KvClientOptions } from './kv-client.ts';
export { Lease } from './coordination/locks/lease.ts';
export type { GrantOptions, LeaseOptions } from './coordination/locks/lease.ts';
export { Lock } from './coordination/locks/lock.ts';
export type { LockOptions } from './coordination/locks/lock.ts';
export type {
  CallOptions,
  DeleteOptions,
  IncrementOptions,
  ListOptions,
  MessageOptions,
  PutOptions,
  ReadOptions,
  SetOptions,
  WriteConditions,
} from './model/options.ts';
export type { Instant, ReadTime } from './model/read-time.ts';
export type { Page, PageOptions } from './model/page.ts';
export type { ByteSource } from './model/parts.ts';
export type { MergePatch, PatchOptions } from './keys/patch.ts';
export type { KeyRange, Range } from './model/range.ts';
export { Series } from './queries/series.ts';
export type {
  AppendOptions,
  NewSample,
  Sample,
  SeriesReadOptions,
  TimeRange,
} from './queries/series.ts';
export type { Tracing } from './http/tracing.ts';
export type { WatchedKeys } from './live/watch/watched-keys.ts';
export type { PagedSnapshot, PagedView } from './live/view/paged-view.ts';
export type { ViewSnapshot } from './live/view/source.ts';
export type { View } from './live/view/view.ts';
export type { ViewOptions } from './live/view/watch-view.ts';
export type { PutEvent, RemovalEvent, WatchBatch, WatchEvent } from './live/watch/events.ts';
export { Watch } from './live/watch/watch.ts';
export type { WatchOptions } from './live/watch/watch-options.ts';
export type { Written } from './model/written.ts';
