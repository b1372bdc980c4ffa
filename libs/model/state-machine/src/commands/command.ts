/**
 * Decoded commands, as the state machine applies them. Bytes that cannot be decoded become a
 * `malformed` command. Its outcome is INVALID_ARGUMENT on every replica, so apply never throws
 * because of its input.
 */
import type { ActiveActiveCommand } from '../formats/active-active.ts';
import type { MirrorApplyCommand } from '../formats/mirror-apply.ts';
import type { MirrorControlCommand } from '../formats/mirror-control.ts';
import type { NestedTransactionCommand } from '../nested/nested-transaction.ts';
import type { AdvanceRevisionCommand } from './advance-revision.ts';
import type { ChangeDefinitionCommand } from './change-definition.ts';
import type { CompactCommand } from './compact.ts';
import type { DeleteCommand } from './delete.ts';
import type { DeleteRangeCommand } from './delete-range.ts';
import type { LeaseGrantCommand } from './lease-grant.ts';
import type { LeaseImportCommand } from './lease-import.ts';
import type { LeaseKeepAliveCommand } from './lease-keep-alive.ts';
import type { LeaseRevokeCommand } from './lease-revoke.ts';
import type { MarkCompactedCommand } from './mark-compacted.ts';
import type { PatchCommand } from './patch.ts';
import type { PutCommand } from './put.ts';
import type { RaiseLevelCommand } from './raise-level.ts';
import type { KeepAliveCommand, RegisterSessionCommand } from './session.ts';
import type { SetAccessCommand } from './set-access.ts';
import type { SetRetentionCommand } from './set-retention.ts';
import type { SetTtlCommand } from './set-ttl.ts';
import type { SetWorkLimitCommand } from './set-work-limit.ts';
import type { PutUploadCommand } from './put-upload.ts';
import type { SkipAheadCommand } from './skip-ahead.ts';
import type { TransactionCommand } from './transaction.ts';
import type { UploadBeginCommand } from './upload-begin.ts';
import type { UploadChunkCommand } from './upload-chunk.ts';
import type { UploadDiscardCommand } from './upload-discard.ts';
import type { Write } from './write.ts';

export interface MalformedCommand {
  readonly kind: 'malformed';
  readonly reason: string;
}

export type WriteCommand =
  | PutCommand
  | DeleteCommand
  | SetTtlCommand
  | PatchCommand
  | DeleteRangeCommand
  | TransactionCommand
  | NestedTransactionCommand
  | LeaseGrantCommand
  | LeaseImportCommand
  | LeaseKeepAliveCommand
  | LeaseRevokeCommand
  | CompactCommand
  | MarkCompactedCommand
  | SetRetentionCommand
  | SetWorkLimitCommand
  | UploadBeginCommand
  | UploadChunkCommand
  | PutUploadCommand
  | UploadDiscardCommand
  | AdvanceRevisionCommand
  | SkipAheadCommand
  | SetAccessCommand
  | MirrorApplyCommand
  | MirrorControlCommand
  | ActiveActiveCommand
  | ChangeDefinitionCommand;

export type Command =
  WriteCommand | RegisterSessionCommand | KeepAliveCommand | RaiseLevelCommand | MalformedCommand;

/**
 * A command without its digest: the hash that tells a retry from a different request with the same
 * idempotency key. The digest is computed when the command is decoded.
 */
type WithoutDigest<C> = C extends Write ? Omit<C, 'digest'> : C;

/** A write as a gateway sends it. */
export type WriteRequest = WithoutDigest<WriteCommand>;
export type EncodableCommand = WithoutDigest<Exclude<Command, MalformedCommand>>;

/**
 * Commands that one gateway sends together. Session 0 means "none": then only registrations are
 * allowed.
 */
export interface Batch {
  readonly session: number;
  /**
   * 1, 2, 3… within the session. A batch that is sent again has the same number and the same bytes.
   */
  readonly batchNo: number;
  /**
   * The gateway has the outcomes of all batches below this number, and will not send them again.
   */
  readonly doneBelow: number;
  readonly commands: readonly Command[];
}
