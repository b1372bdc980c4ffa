/** `Restore` and `RestorePreview`: validate the request, and ask the backup service to start the job. */
import type { Draft, RequestOf, RestoreState as RestoreMessage } from '@kvstore/api';
import {
  BACKUP_ID,
  type BackupTrouble,
  type ErrorCode,
  type Failure,
  isFailure,
  type RestoreRequest,
  type RestoreState,
} from '@kvstore/contract';
import { phrase } from '@kvstore/std';
import { newTicket } from '../../access/restore/restore-ticket.ts';
import { ANONYMOUS } from '../../auth/authenticator.ts';
import { checkKey, DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { bytesOf, checkedCount, validatedNamespace, refuseField } from '../fields.ts';
import type { Handler, OperationContext } from '../operation.ts';
import { timeOf } from '../time-field.ts';

/** Longer than any id or name of a cluster. */
const FROM_LENGTH_MAX = 1_024;
const PLAN = /^[0-9a-f]{16}$/;

export const restore: Handler<'Restore'> = async (request, context) => {
  const { client, timeoutMs, principal, restoreAccess } = context;
  // A restore may bring back users, and so lock out an anonymous caller. That caller therefore gets
  // a ticket: a secret with which it can follow the restore without credentials.
  const { ticket, hash } = principal === ANONYMOUS.principal ? newTicket() : {};
  const restoreRequest = { ...requestOf(request, context), ticketHash: hash };
  const report = await client.admin.backups(restoreRequest, timeoutMs);
  if (isFailure(report)) return report;
  if (report.refused !== undefined) return refusalOf(report.refused);
  const state = report.restore && (await restoreAccess.withAccessWarning(report.restore));
  // Return the ticket only if the backup service has echoed its hash. An older service ignores
  // tickets.
  const acceptedTicket = state?.ticketHash === hash ? ticket : undefined;
  return { restore: state && { ...restoreDocument(state), ticket: acceptedTicket } };
};

export const restorePreview: Handler<'RestorePreview'> = async (request, context) => {
  const previewRequest = { ...requestOf(request, context), kind: 'restore-preview' } as const;
  const report = await context.client.admin.backups(previewRequest, context.timeoutMs);
  if (isFailure(report)) return report;
  if (report.refused !== undefined) return refusalOf(report.refused);
  return { restore: report.preview && restoreDocument(report.preview) };
};

function requestOf(
  request: RequestOf<'Restore'>,
  { restoreAccess }: OperationContext,
): RestoreRequest {
  const { time, revision, backup, only_namespace: namespace, prefix, from, replace } = request;
  // There are three ways to choose the point to restore to, and a request may use at most one.
  const points = { time: time !== '', revision: revision !== 0, backup: backup !== '' };
  const [given, other] = Object.entries(points).flatMap(([name, isSet]) => (isSet ? [name] : []));
  if (other !== undefined) refuseField(other, `cannot be combined with ${given}: specify only one`);
  const refusal = prefix === '' ? undefined : checkKey(bytesOf(prefix));
  if (refusal !== undefined) refuseField('prefix', 'exceeds the maximum key length');
  if (from.length > FROM_LENGTH_MAX)
    refuseField(
      'from',
      'is too long: specify the id or the name of the cluster that made the backups',
    );
  const { expected_plan: expectedPlan } = request;
  if (expectedPlan !== undefined && !PLAN.test(expectedPlan))
    refuseField('expected_plan', 'is not the plan of a dry run, which has 16 hexadecimal digits');
  const isWholeStore = namespace === '' && prefix === '';
  if (request.all && !isWholeStore)
    refuseField(
      'all',
      phrase`cannot be combined with {only_namespace} or prefix: specify only one`,
    );
  // An empty field equals an absent one, so an unset variable must not widen the range to everything.
  if (replace && isWholeStore && !request.all) {
    refuseField(
      'replace',
      'without a namespace or a prefix would replace the keys of every namespace: name one, or give `--all` on the command line, or `all` in a request',
    );
  }
  return {
    kind: 'restore',
    time: points.time ? new Date(timeOf(time, 'time')).toISOString() : undefined,
    revision: points.revision ? checkedCount(revision, 'revision') : undefined,
    backup: points.backup ? backupIdOf(backup, 'backup') : undefined,
    namespace: isWholeStore
      ? undefined
      : validatedNamespace({ namespace: namespace || DEFAULT_NAMESPACE }),
    prefix: prefix || undefined,
    from: from || undefined,
    replace,
    expectedPlan,
    // Whether this gateway requires credentials even if the store has no users.
    isProtected: restoreAccess.isProtected,
    hasOpenAccess: restoreAccess.hasOpenAccess,
  };
}

export function backupIdOf(id: string, field: string): string {
  return BACKUP_ID.test(id) ? id : refuseField(field, `is "${id}", which is not a valid backup id`);
}

/**
 * Maps refusal reasons to error codes. Any other reason is a conflict with the state of the cluster
 * or of the backups.
 */
const CODES: Readonly<Record<string, ErrorCode>> = {
  OUT_OF_RANGE: 'INVALID_ARGUMENT',
  NOT_FOUND: 'INVALID_ARGUMENT',
  NO_KEYS: 'INVALID_ARGUMENT',
  SEVERAL_CLUSTERS: 'INVALID_ARGUMENT',
  TARGET_UNREACHABLE: 'UNAVAILABLE',
  NO_SOURCE: 'UNAVAILABLE',
};
const CONFLICT = 409;

export function refusalOf({ code: reason, message, remedy }: BackupTrouble): Failure {
  const code = CODES[reason] ?? 'CONDITION_FAILED';
  const detail = `Nothing was changed: ${message}. ${remedy}`.trim();
  // The reason is the code of the backup service, and not one of `CONDITION_REASONS`.
  const refusal: Failure = { kind: 'failure', code, detail, extra: { reason } };
  return code === 'CONDITION_FAILED' ? { ...refusal, http: CONFLICT } : refusal;
}

export function restoreDocument(state: RestoreState): Draft<RestoreMessage> {
  // The current phase has completed `done` out of `of` units: bytes, log entries or keys.
  const { since, phase, done, of, source, keys, expiredKeys, leasedKeys, newRevision, trouble } =
    state;
  // `changedKey` is a key that `trouble` is about. The backup service reports it apart from the
  // message, because not every user may see it.
  const example = state.changedKey ? `, such as to ${JSON.stringify(state.changedKey.key)}` : '';
  return {
    since: Date.parse(since),
    phase,
    done,
    of,
    keys,
    trouble: trouble && { ...trouble, message: `${trouble.message}${example}` },
    source: source && {
      cluster_id: source.clusterId,
      cluster: source.cluster,
      backup: source.backup,
      revision: source.revision,
      time: Date.parse(source.time),
    },
    expired_keys: expiredKeys,
    leased_keys: leasedKeys,
    written_keys: state.writtenKeys ?? 0,
    deleted_keys: state.deletedKeys ?? 0,
    plan: state.plan,
    needed_bytes: state.neededBytes ?? 0,
    kept_keys: state.keptKeys ?? 0,
    new_revision: newRevision,
    settings: state.settings,
    warnings: state.warnings ?? [],
  };
}
