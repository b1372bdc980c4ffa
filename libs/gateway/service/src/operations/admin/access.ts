/**
 * The operations on roles, users and rate limits. All of these form one stored document (the
 * "rules"), which is replaced by compare-and-swap. So no change is lost, and no partial change is
 * ever in force.
 *
 * `WhoAmI` is here too. That operation only describes the caller.
 */
import type { Draft, RequestOf, User as ShownUser } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import {
  conditionFailed,
  type ConditionReason,
  failure,
  type Failure,
  isFailure,
} from '@kvstore/contract';
import { ACCESS_DOCUMENT_BYTES_MAX, RejectCode } from '@kvstore/state-machine';
import {
  type AccessDocument,
  type AuthMethod,
  decodeDocument,
  documentFault,
  encodeDocument,
  NO_DOCUMENT,
  type User,
} from '../../access/access-document.ts';
import { ALL_LOGINS, assignsRoles, lockoutOf, mapsGroups } from '../../access/logins.ts';
import { storedRole, warningsOfRole, writtenRole } from '../../access/rights/written-role.ts';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { refuseField } from '../fields.ts';
import { failureOfRejection } from '../../kv/rejection.ts';
import type { Handlers, OperationContext } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

const TRIES_MAX = 10;
const HTTP_CONFLICT = 409;
const RETRY_AFTER_MS = 1_000;

interface StoredRules {
  readonly document: AccessDocument;
  readonly revision: number;
}

/** Returns the same document if there is nothing to change. */
type Edit = (document: AccessDocument) => AccessDocument | Failure;

export const accessHandlers = {
  WhoAmI: async (_request, { client }) => {
    const callerInfo = await client.whoAmI();
    return isFailure(callerInfo) ? callerInfo : { ...callerInfo, time: client.logTimeMs };
  },
  RoleList: async (_request, context) => {
    const stored = await readAccess(context, context.timeoutMs);
    if (isFailure(stored)) return stored;
    return { roles: stored.document.roles.map(writtenRole), access_revision: stored.revision };
  },
  RoleSet: async ({ role: name, permissions }, context) => {
    const requestedRole = { name, permissions };
    const result = await editRulesAndGetRevision(context, ({ roles, ...rest }) => ({
      ...rest,
      roles: [...roles.filter((role) => role.name !== name), storedRole(requestedRole)],
    }));
    return isFailure(result) ? result : { ...result, warnings: warningsOfRole(requestedRole) };
  },
  RoleDelete: async ({ role: name }, context) =>
    editRules(context, (document) => {
      const { roles, users } = document;
      if (!roles.some((role) => role.name === name)) return document;
      const holders = users.filter((user) => user.roles.includes(name));
      if (holders.length === 0) {
        return { ...document, roles: roles.filter((role) => role.name !== name) };
      }
      const names = holders.slice(0, 10).map(({ username }) => username);
      return conflictFailure('role-in-use', `users have the role ${name}: ${names.join(', ')}`);
    }),
  UserList: async (_request, context) => {
    const stored = await readAccess(context, context.timeoutMs);
    if (isFailure(stored)) return stored;
    return {
      users: stored.document.users.map(withoutPasswordHash),
      access_revision: stored.revision,
    };
  },
  UserSet: async (request, context) => {
    const password_hash = await validateAndHashPassword(request.password);
    return editRulesAndGetRevision(context, ({ users, ...rest }) => {
      const { username } = request;
      const before = users.find((user) => user.username === username);
      // A request without a password keeps the user's current one.
      const user = userOf(request, password_hash ?? before?.password_hash);
      return { ...rest, users: [...users.filter((each) => each !== before), user] };
    });
  },
  UserDelete: async ({ username }, context) => {
    const result = await editRules(context, (document) => {
      const { users } = document;
      const others = users.filter((user) => user.username !== username);
      return others.length === users.length ? document : { ...document, users: others };
    });
    if (isFailure(result) || !result.existed || !mapsGroups(context.logins ?? ALL_LOGINS))
      return result;
    const warning = `A person named ${JSON.stringify(username)} can now log in through group_roles. To block that person, create the user again without roles.`;
    return { ...result, warnings: [warning] };
  },
  LimitList: async (_request, context) => {
    const stored = await readAccess(context, context.timeoutMs);
    if (isFailure(stored)) return stored;
    return { limits: stored.document.limits ?? [], access_revision: stored.revision };
  },
  LimitSet: async ({ namespace, ...given }, context) =>
    editRulesAndGetRevision(context, ({ limits = [], ...rest }) => {
      // A rate of 0 means no limit. If both rates are 0, the namespace's entry is removed.
      const { requests_per_second: requests, bytes_per_second: bytes } = given;
      const limit = {
        namespace,
        ...(requests > 0 && { requests_per_second: requests }),
        ...(bytes > 0 && { bytes_per_second: bytes }),
      };
      const others = limits.filter((each) => each.namespace !== namespace);
      return { ...rest, limits: requests + bytes === 0 ? others : [...others, limit] };
    }),
} satisfies Partial<Handlers>;

/** Like `editRules`, but returns only the revision of the rules. */
async function editRulesAndGetRevision(context: OperationContext, edit: Edit) {
  const result = await editRules(context, edit);
  return isFailure(result) ? result : { access_revision: result.access_revision };
}

/** Needs the permission cluster:access. */
export async function readAccess(
  { client }: Pick<OperationContext, 'client'>,
  timeoutMs: number,
): Promise<StoredRules | Failure> {
  const answer = await client.query({ kind: 'access' }, LINEARIZABLE, timeoutMs);
  if (isFailure(answer)) return answer;
  const { revision, document: bytes } = answer.result;
  const document = revision === 0 ? NO_DOCUMENT : decodeDocument(bytes);
  if (document !== undefined) return { document, revision };
  return failure(
    'UNAVAILABLE',
    'The access rules were written by a newer version: upgrade this gateway.',
  );
}

/**
 * Applies `edit` to the stored rules, and retries after a concurrent change. `existed` is for the
 * replies of deletions: it is false if the edit changed nothing, which means that there was no such
 * role or user.
 */
async function editRules(
  context: OperationContext,
  edit: Edit,
): Promise<{ readonly access_revision: number; readonly existed: boolean } | Failure> {
  const timeLeft = new TimeLeft(context.timeoutMs);
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const stored = await readAccess(context, Math.max(timeLeft.ms, 1));
    if (isFailure(stored)) return stored;
    const edited = edit(stored.document);
    if (isFailure(edited)) return edited;
    if (edited === stored.document) return { access_revision: stored.revision, existed: false };
    const fault = documentFault(edited);
    if (fault !== undefined) return failure('INVALID_ARGUMENT', fault);
    const document = encodeDocument(edited);
    const refusal = checkSize(document) ?? checkLockout(context, stored.document, edited);
    if (refusal !== undefined) return refusal;
    const command = {
      kind: 'set-access',
      namespace: DEFAULT_NAMESPACE,
      principal: context.principal,
      idempotencyKey: undefined,
      replaces: stored.revision,
      document,
    } as const;
    const result = await context.client.write(command, Math.max(timeLeft.ms, 1));
    if (isFailure(result)) return result;
    const { outcome } = result;
    if (outcome.kind === 'access-set') return { access_revision: outcome.access, existed: true };
    if (outcome.kind === 'rejected' && outcome.code === RejectCode.notPrimary) {
      return failureOfRejection(outcome);
    }
    const hasLostRace = outcome.kind === 'rejected' && outcome.code === RejectCode.conditionFailed;
    if (!hasLostRace) return conflictFailure('rules-rejected', 'the store rejected the rules');
  }
  const detail = 'Other requests kept changing the access rules. Nothing was changed. Try again.';
  return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
}

function checkSize({ length }: Uint8Array): Failure | undefined {
  if (length <= ACCESS_DOCUMENT_BYTES_MAX) return undefined;
  const detail = `All roles and users together have ${length} bytes, the limit is ${ACCESS_DOCUMENT_BYTES_MAX}. Assign roles through group_roles, and grant per-user keys through a permission with \${sub}.`;
  return failure('VALUE_TOO_LARGE', detail);
}

/**
 * Refuses a change after which only the token of `auth_token_file` could administer the store. A
 * caller with that token (`isOwner`) may make such a change.
 */
function checkLockout(
  { caller, logins = ALL_LOGINS }: OperationContext,
  before: AccessDocument,
  edited: AccessDocument,
): Failure | undefined {
  const lockout = caller.isOwner === true ? undefined : lockoutOf(edited, logins);
  if (lockout === undefined) return undefined;
  // A store without users or configured role assignments has no administrator to lock out.
  const staysOpen = before.users.length === 0 && edited.users.length === 0 && !assignsRoles(logins);
  if (staysOpen) return undefined;
  if (lockout.kind === 'no-login') {
    return conflictFailure(
      'lockout',
      `no administrator could log in, because this gateway has no ${lockout.options}. Set that first, or keep an administrator with a password`,
    );
  }
  return conflictFailure(
    'lockout',
    'no user would be left with the permission cluster:access, which is needed to manage users and roles. Create such a user first, or send the token of auth_token_file',
  );
}

function conflictFailure(reason: ConditionReason, why: string): Failure {
  return conditionFailed(reason, `Nothing was changed: ${why}.`, { http: HTTP_CONFLICT });
}

/** Returns undefined if the request sets no password. Throws if the password is invalid. */
async function validateAndHashPassword(password: string): Promise<string | undefined> {
  if (password === '') return undefined;
  // Loaded on demand: few requests need it.
  const { hashPassword, whyPasswordIsInvalid } = await import('@kvstore/identity');
  const fault = whyPasswordIsInvalid(password);
  return fault === undefined ? hashPassword(password) : refuseField(`password ${fault}`);
}

/** Fields that the request does not set are left out of the document. */
function userOf(request: RequestOf<'UserSet'>, hash: string | undefined): User {
  const { username, roles, auth_method: method, namespace_prefix: prefix, namespaces } = request;
  const { requests_per_second: requests, bytes_per_second: bytes, watches } = request;
  const auth_method = (method || 'password') as AuthMethod;
  return {
    username,
    roles,
    auth_method,
    ...(prefix !== '' && { namespace_prefix: prefix }),
    ...(namespaces.length > 0 && { namespaces }),
    ...(requests > 0 && { requests_per_second: requests }),
    ...(bytes > 0 && { bytes_per_second: bytes }),
    ...(watches > 0 && { watches }),
    ...(hash !== undefined && auth_method === 'password' && { password_hash: hash }),
  };
}

function withoutPasswordHash({ password_hash: _, ...user }: User): Draft<ShownUser> {
  return user;
}
