/** Lists all kinds of writes. If a kind is missing here, the code does not compile. */
import { assert } from '@kvstore/std';
import { activeActive } from '../formats/active-active.ts';
import { invalidWrite } from '../command-validity.ts';
import type { DefinitionKinds } from '../features/definition-kinds.ts';
import { mirrorApply } from '../formats/mirror-apply.ts';
import { mirrorControl } from '../formats/mirror-control.ts';
import { nestedTransaction } from '../nested/nested-transaction.ts';
import { advanceRevision } from './advance-revision.ts';
import { changeDefinition } from './change-definition.ts';
import type { WriteCommand } from './command.ts';
import { compact } from './compact.ts';
import { deleteRange } from './delete-range.ts';
import { del } from './delete.ts';
import { leaseGrant } from './lease-grant.ts';
import { leaseImport } from './lease-import.ts';
import { leaseKeepAlive } from './lease-keep-alive.ts';
import { leaseRevoke } from './lease-revoke.ts';
import { markCompacted } from './mark-compacted.ts';
import { patch } from './patch.ts';
import { putUpload } from './put-upload.ts';
import { put } from './put.ts';
import { setAccess } from './set-access.ts';
import { setRetention } from './set-retention.ts';
import { setTtl } from './set-ttl.ts';
import { setWorkLimit } from './set-work-limit.ts';
import { skipAhead } from './skip-ahead.ts';
import { transaction } from './transaction.ts';
import { uploadBegin } from './upload-begin.ts';
import { uploadChunk } from './upload-chunk.ts';
import { uploadDiscard } from './upload-discard.ts';
import type { WriteType } from './write-type.ts';

const writes: {
  readonly [Kind in WriteCommand['kind']]: WriteType<Extract<WriteCommand, { kind: Kind }>>;
} = {
  put,
  patch,
  delete: del,
  'set-ttl': setTtl,
  'delete-range': deleteRange,
  transaction,
  'nested-transaction': nestedTransaction,
  'lease-grant': leaseGrant,
  'lease-import': leaseImport,
  'lease-keep-alive': leaseKeepAlive,
  'lease-revoke': leaseRevoke,
  compact,
  'mark-compacted': markCompacted,
  'set-retention': setRetention,
  'set-work-limit': setWorkLimit,
  'upload-begin': uploadBegin,
  'upload-chunk': uploadChunk,
  'put-upload': putUpload,
  'upload-discard': uploadDiscard,
  'advance-revision': advanceRevision,
  'skip-ahead': skipAhead,
  'set-access': setAccess,
  'mirror-apply': mirrorApply,
  'mirror-control': mirrorControl,
  'active-active': activeActive,
  'change-definition': changeDefinition,
};

/** The returned type must only be used for commands of this kind. */
export function writeTypeOf(kind: WriteCommand['kind']): WriteType<WriteCommand> {
  return writes[kind];
}

const types = Object.values(writes);
const byNumber = new Map(types.map((type) => [type.number, type]));
assert(byNumber.size === types.length, 'each kind of write must have a unique number');

export function writeTypeByNumber(number: number): WriteType<WriteCommand> | undefined {
  return byNumber.get(number);
}

/** Why a write is invalid. Undefined if it is valid. */
export function invalidReason(command: WriteCommand, kinds: DefinitionKinds): string | undefined {
  return invalidWrite(command) ?? writeTypeOf(command.kind).invalidReason(command, kinds);
}
