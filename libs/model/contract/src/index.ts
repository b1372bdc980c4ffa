/**
 * contract: everything that two processes must agree on. Frames, subjects, the `Bus` port, the
 * bodies of each kind of frame, the batch and command format, limits, and the public error table.
 * It knows no transport and no framework.
 */
export { openQueryReply, sealQueryReply, unwrapReadReply, wrapReadReply } from './access-answer.ts';
export type { OpenedAnswer } from './access-answer.ts';
export type {
  CapacityStatus,
  ClusterStatus,
  GroupStatus,
  MembersDocument,
  MemberStatus,
  NatsAnswer,
} from './answers.ts';
export type {
  AddressedBackupRequest,
  BackupAnswer,
  BackupEntry,
  BackupHealth,
  BackupReport,
  BackupRequest,
  BackupTrouble,
  RestoredSettings,
  CancelRequest,
  RestorePhase,
  DestinationTrouble,
  RestoreRange,
  RestoreRequest,
  RestoreSource,
  RestoreState,
  SettingOutcome,
} from './backups.ts';
export {
  appendCommand,
  batchesOfPause,
  beginBatch,
  countBatchesThatFit,
  decodeBatch,
  decodeConfigurationBody,
  decodeEntryBody,
  decodeEntryHeader,
  encodeConfigurationBody,
  encodeEntryBody,
  isProposableBatch,
  isRegistrationBatch,
} from './batch.ts';
export type { EntryHeader } from './batch.ts';
export { type BeaconSpace, STORAGE_SILENT_MS } from './beacon.ts';
export { decodeFollowerState, encodeFollowerState } from './follower-state.ts';
export type { DiskState, FollowerState } from './follower-state.ts';
export {
  decodeBeacon,
  followerStateInLegacyRestMs,
  legacyRestMs,
  reportInLegacyPull,
  sealBeacon,
  sealReport,
  sendsLegacyForms,
} from './legacy-frames.ts';
export { decodeReport, type Report } from './report.ts';
export type { Beacon } from './beacon.ts';
export { BusError } from './bus.ts';
export type {
  Bus,
  BusErrorCode,
  BusMessage,
  BusStatus,
  BusSubscription,
  Lanes,
  StorageLanes,
} from './bus.ts';
export {
  decodeCompareReply,
  decodeCompareRequest,
  encodeCompareReply,
  encodeCompareRequest,
} from './compare.ts';
export type { CompareReply, CompareRequest, SumRequest } from './compare.ts';
export {
  tryRequestControl,
  clusterIdOf,
  clusterTagOf,
  decodeControl,
  encodeControl,
  requestControl,
} from './control.ts';
export { decompressParts, joinUpTo } from './decompress.ts';
export { decodeDiskStart } from './disk-start.ts';
export type { DiskStart, OwnStart, StartRecord } from './disk-start.ts';
export {
  checkContentEncoding,
  checkKeyLength,
  checkMediaType,
  checkTags,
  checkTtl,
  CONTENT_CODINGS,
  isContentCoding,
} from './entry-checks.ts';
export { requestHello } from './hello.ts';
export type { Hello, HelloRequest, MemberHello } from './hello.ts';
export {
  decodeArchived,
  decodeEntry,
  decodeLive,
  decodePull,
  decodePullReply,
  encodeArchived,
  encodeEntry,
  encodeEntryHead,
  encodeLive,
  encodePull,
  encodePullReply,
  LIVE,
} from './entries.ts';
export { type CommitNotice, decodeCommitNotice, encodeCommitNotice } from './commit-notice.ts';
export type { Live, LogEntry, Pull, PullReply } from './entries.ts';
export { CONDITION_REASONS, type ConditionReason, isConditionReason } from './condition-reasons.ts';
export {
  conditionFailed,
  ErrorCodes,
  errorRow,
  failure,
  FailureException,
  GrpcStatus,
  invalidRequest,
  isFailure,
  orThrow,
  refuse,
  withField,
  withinField,
} from './errors.ts';
export type { ErrorCode, Failure, JsonValue } from './errors.ts';
export {
  claimedKind,
  FrameCodec,
  FrameKind,
  FrameRefusal,
  frameSigner,
  newLocalTag,
  SenderRole,
} from './frame.ts';
export { endsWithTag, MAC_BYTES } from './frame-mac.ts';
export { payloadBytes, payloadParts } from './payload.ts';
export type { Payload } from './payload.ts';
export type { Frame, FrameIdentity, FrameSecret, Sender } from './frame.ts';
export { LeaseBoard } from './lease-board.ts';
export type { Moment } from './lease-board.ts';
export { Limits, SAMPLES_SEPARATOR } from './limits.ts';
export { isDirectoryFault, memberFaults } from './member-faults.ts';
export { faultLineOf, faultsOf, listedProblem, problem, problemLine } from './problems.ts';
export type { Problem, ProblemCode } from './problems.ts';
export { problemsIn } from './previous-status.ts';
export type { DirectoryFault, DiskFault, MemberFault } from './member-faults.ts';
export { checkMemberRequest, isStoragesBehind, STORAGES_BEHIND } from './members.ts';
export type {
  HeldBack,
  MemberEntry,
  MemberList,
  MemberQuestion,
  MemberReply,
  MemberRequest,
} from './members.ts';
export {
  CLUSTER_FORGOTTEN_MS,
  decodeAnnouncement,
  encodeAnnouncement,
  ANNOUNCEMENT_LISTEN_MS,
} from './commit-announcement.ts';
export type { CommitAnnouncement } from './commit-announcement.ts';
export { natsAccounts, natsConfig, natsUserName, quote } from './nats-config.ts';
export type { NatsClusterConfig } from './nats-config.ts';
export {
  decodeOutcomesFrame,
  decodeOutcomesQuery,
  encodeOutcomesFrame,
  encodeOutcomesQuery,
  OUTCOMES,
  OutcomeStatus,
} from './outcomes.ts';
export type { BatchOutcomeBytes, Outcomes, OutcomesQuery } from './outcomes.ts';
export {
  decodePropose,
  decodeProposeReply,
  encodePropose,
  encodeProposeReply,
  PROPOSE,
  PROPOSE_REPLY,
  RefusalReason,
} from './propose.ts';
export { Pause } from '@kvstore/state-machine';
export { admitsWrite, type DiskRoom, pauseAt, SpaceLevel, WriteClass } from './space.ts';
export {
  describeShortage,
  type OwnWork,
  type Shortage,
  shortageOf,
  WORK_REPORT_MS_MAX,
  type WorkReport,
} from './own-work.ts';
export type { HistoryHold, ShortDisk } from './space.ts';
export type { OutcomeRoute, Propose, ProposeReply } from './propose.ts';
export {
  beginQueryReply,
  decodeQueryReply,
  decodeQueryRequest,
  encodeQueryReply,
  encodeQueryRequest,
} from './query.ts';
export type { QueryReply, QueryRequest } from './query.ts';
export { LONG_ROUND_TRIP_MS, OPEN_ROUNDS_MAX, RoundPace } from './round-pace.ts';
export {
  decodeReadIndexReply,
  decodeReadIndexRequest,
  encodeReadIndexReply,
  encodeReadIndexRequest,
} from './read-index.ts';
export type { ReadIndexReply, ReadIndexRequest } from './read-index.ts';
export { TERM_QUERY, TERM_REPLY } from './term-query.ts';
export type { TermQuery, TermReply, UnconfirmedIndex } from './term-query.ts';
export { EARLY_READ, EARLY_READ_REPLY, type EarlyReadReply } from './early-read.ts';
export { FormerStarts } from './former-starts.ts';
export {
  AnswerKind,
  decodeRead,
  decodeReadReply,
  encodeRead,
  encodeReadReply,
  READ,
  ReadStatus,
} from './read.ts';
export type { ReadAnswer, ReadBatch, ReadOperation, ReadReply } from './read.ts';
export {
  decodeSnapshotReply,
  decodeSnapshotRequest,
  encodeSnapshotReply,
  encodeSnapshotRequest,
  SnapshotRefusal,
} from './snapshot.ts';
export type { SnapshotReply, SnapshotRequest } from './snapshot.ts';
export { ETCD_PORT_NAMESPACE, isUnusedStore } from './etcd-port.ts';
export { FEATURE_LEVEL, LEVEL_FLOOR } from './status.ts';
export type {
  ClusterTime,
  ConsensusStatus,
  ProcessClock,
  WrongClock,
  FoundingStatus,
  GatewayClaim,
  LiveSession,
  ProcessWarning,
  Protection,
  ReportedProtection,
  StatusRequest,
  StorageStatus,
} from './status.ts';
export {
  busPermissions,
  ConsensusOperation,
  ControlOperation,
  isSubjectToken,
  logStreamName,
  StorageOperation,
  Subjects,
} from './subjects.ts';
export type { BusIdentity } from './subjects.ts';
export { RecentTimes, TIMES_ASKED_MAX } from './usage.ts';
export type {
  ApplyTimes,
  Capacity,
  CommitTimes,
  ConsensusUsage,
  ProcessUsage,
  StorageMemory,
  StorageUsage,
} from './usage.ts';
export type { EncryptionRequest, EncryptionState } from './encryption.ts';
export { BACKUP_ID, OPEN_STORE_WARNING } from './backups.ts';
export { checkStop, rollingUpgradeObstacle, type StopVerdict, whyUnfit } from './stop-check.ts';
