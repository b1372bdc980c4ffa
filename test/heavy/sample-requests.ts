/**
 * The operations for which no request causes more work than their sample in the access matrix. Each
 * is listed with the conditions that its sample lacks. They are also sent with the longest texts and lists.
 */
import type { OperationName } from '@kvstore/api';
import { rows } from '../../apps/gateway/test/access/operations.ts';
import type { Fields } from './rest-request.ts';

const WITHOUT_CONDITIONS =
  `IndexGet IndexList HotKeys LeaseGrant LockGet LockRelease Status Metrics Advice
  Retention SetRetention WorkLimitGet WorkLimitSet Compact AuditAnchors QuotaGet QuotaList
  FolderQuotaGet FolderQuotaList SchemaGet SchemaList SchemaDelete SinkAdd SinkGet SinkList SinkPause
  SinkResume SinkRemove MirrorStatus MirrorDemote FailoverStatus ActiveAdd ActiveList ActiveRemove
  ActiveRead MemberList MemberCanStop MemberAdd Init Invite MemberRemove MemberPromote MemberPriority
  LeaderTransfer EncryptionStatus EncryptionReseal BackupList RestoreCancel WhoAmI RoleList RoleDelete
  UserList UserDelete LimitList LimitSet`.split(/\s+/);

export const SAMPLED: Partial<Readonly<Record<OperationName, Fields>>> = {
  ...Object.fromEntries(WITHOUT_CONDITIONS.map((name) => [name, {}])),
  MirrorFollow: { dry_run: false },
  MirrorPromote: { dry_run: false },
  RoleSet: { if_exists: false },
  UserSet: { if_exists: false },
};

export function sampleOf(name: OperationName): Fields {
  return { ...rows[name].request, ...SAMPLED[name] };
}
