/**
 * Enforces `kvstore:create`. A put that this permission allows (`orCreate` in `need.ts`) either has
 * the condition that its key does not exist, or has no condition at all and gets that one here.
 *
 * Invariant: a user without `kvstore:write` for a key never changes it, because apply checks the
 * absence in the same step that writes.
 */
import type { WriteResult } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  type Compare,
  type DefinitionKinds,
  RejectCode,
  type WriteRequest,
} from '@kvstore/state-machine';
import { checkWrite } from '../../kv/check-write.ts';
import { failureOfRejection } from '../../kv/rejection.ts';
import { onlyKey } from './key-range.ts';
import type { KnownUser } from './known-user.ts';
import { needsOfWrite } from './need.ts';
import { keyText } from './refused.ts';
import { allows } from './rules.ts';

type Creation = Extract<WriteRequest, { readonly kind: 'put' | 'put-upload' | 'transaction' }>;

/**
 * Returns an authorized request with the checks that it lacks, or undefined if it lacks none. Fails
 * if they make it too large.
 *
 * The beginning of an upload gets no check, because it would refuse the retry of a put that has
 * succeeded. The upload's last command is checked.
 */
export function withAbsenceChecks(
  user: KnownUser,
  request: WriteRequest,
): Creation | Failure | undefined {
  if (!user.hasCreateGrant) return undefined;
  const { namespace } = request;
  const mayOnlyCreate = (key: Uint8Array): boolean =>
    !allows(user, { service: 'kvstore', verb: 'write', namespace, keys: onlyKey(key) });
  if (request.kind === 'put' || request.kind === 'put-upload') {
    if (request.conditions.length > 0 || !mayOnlyCreate(request.key)) return undefined;
    return { ...request, conditions: [{ kind: 'absent' }] };
  }
  if (request.kind !== 'transaction' || request.compares.length > 0) return undefined;
  const compares = request.success
    .filter(({ kind, key }) => kind === 'put' && mayOnlyCreate(key))
    .map(({ key }): Compare => ({ key, target: 'exists', relation: 'equal', operand: 0 }));
  if (compares.length === 0) return undefined;
  const checked = { ...request, compares };
  return checkWrite(checked) ?? checked;
}

/** Reports a failed check of `withAbsenceChecks` as a refusal, because the caller set no condition. */
export function refusalOfExistingKey(
  { username }: KnownUser,
  creation: Creation,
  result: WriteResult,
): Failure | undefined {
  const key = existingKey(creation, result);
  if (key === undefined) return undefined;
  return failure(
    'PERMISSION_DENIED',
    `Nothing was changed: ${keyText(key)} exists, and ${username} has only kvstore:create for it. Use a new key.`,
  );
}

/**
 * Reports an exceeded quota to a user who may create the keys of the request but not delete them,
 * and so cannot make room. Returns undefined for any other user or result.
 */
export function refusalOfFullQuota(
  user: KnownUser,
  request: WriteRequest,
  kinds: DefinitionKinds,
  result: WriteResult,
): Failure | undefined {
  if (isFailure(result) || result.outcome.kind !== 'rejected') return undefined;
  const { code } = result.outcome;
  if (code !== RejectCode.quotaExceeded && code !== RejectCode.folderQuotaExceeded)
    return undefined;
  const mayDelete = needsOfWrite(request, kinds).every(
    (need) => need.service !== 'kvstore' || allows(user, { ...need, orCreate: false }),
  );
  return mayDelete ? undefined : failureOfRejection(result.outcome, { mayDelete });
}

function existingKey(creation: Creation, result: WriteResult): Uint8Array | undefined {
  if (isFailure(result)) return undefined;
  const { outcome } = result;
  if (creation.kind === 'transaction') {
    const [failed] = outcome.kind === 'transaction' ? outcome.failed : [];
    // Conditions on ranges have the first places, and are the caller's own.
    return failed && creation.compares[failed.place - (creation.ranges?.length ?? 0)]?.key;
  }
  const hasFailed = outcome.kind === 'rejected' && outcome.code === RejectCode.conditionFailed;
  return hasFailed ? creation.key : undefined;
}
