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
  withField,
} from '@kvstore/contract';
import { ACCESS_DOCUMENT_BYTES_MAX, GUEST_PRINCIPAL, RejectCode } from '@kvstore/state-machine';
import { phrase } from '@kvstore/std';
import {
  type AccessDocument,
  type AuthMethod,
  decodeDocument,
  documentFault,
  encodeDocument,
  isRoleName,
  type NamespaceLimit,
  NO_DOCUMENT,
  type Role,
  type User,
} from '../../access/access-document.ts';
import { ALL_LOGINS, assignsRoles, lockoutOf, mapsGroups } from '../../access/logins.ts';
import { storedRole, warningsOfRole, writtenRole } from '../../access/rights/written-role.ts';
import { changedUser, type UserChange } from '../../access/user-change.ts';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { checkLiteralPrefix, refuseField } from '../fields.ts';
import { failureOfRejection } from '../../kv/rejection.ts';
import { namedChanges } from '../named-changes.ts';
import type { Handlers, OperationContext } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

const TRIES_MAX = 10;
const HTTP_CONFLICT = 409;
const RETRY_AFTER_MS = 1_000;

/** How a reply shows the fields that the document leaves out. */
const NO_RATES = { requests_per_second: 0, bytes_per_second: 0 };
const UNRESTRICTED = { namespace_prefix: '', namespaces: [], ...NO_RATES, watches: 0 };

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
  RoleSet: async ({ role: name, permissions, if_exists }, context) => {
    const requestedRole = { name, permissions };
    const result = await editRulesAndGetRevision(context, ({ roles, ...rest }) => {
      const others = roles.filter((role) => role.name !== name);
      const refusal = checkExistence(`the role ${name}`, others.length < roles.length, if_exists);
      return refusal ?? { ...rest, roles: [...others, storedRole(requestedRole)] };
    });
    if (isFailure(result)) return withFieldOfRole(result, requestedRole);
    return { ...result, warnings: warningsOfRole(requestedRole) };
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
    const { username, if_exists } = request;
    const change = await userChangeOf(request);
    let user: User | undefined;
    let created = false;
    const result = await editRulesAndGetRevision(context, ({ users, ...rest }) => {
      const before = users.find((each) => each.username === username);
      const refusal =
        checkExistence(`the user ${username}`, before !== undefined, if_exists) ??
        (before ? checkUserChange(before, change) : checkNewName(username));
      if (refusal !== undefined) return refusal;
      user = changedUser(before, change);
      created = before === undefined;
      return { ...rest, users: [...users.filter((each) => each !== before), user] };
    });
    if (isFailure(result)) return result;
    return { ...result, created, user: user && { ...UNRESTRICTED, ...withoutPasswordHash(user) } };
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
  LimitSet: async (request, context) => {
    const { namespace } = request;
    const changes = namedChanges('LimitSet', request);
    if (Object.keys(changes).length === 0) {
      refuseField(
        'requests_per_second',
        phrase`or {bytes_per_second} is required: to remove a limit, list it in clear`,
      );
    }
    let limit: NamespaceLimit = { namespace };
    const result = await editRulesAndGetRevision(context, ({ limits = [], ...rest }) => {
      const before = limits.find((each) => each.namespace === namespace);
      const { requests_per_second: requests, bytes_per_second: bytes } = { ...before, ...changes };
      limit = {
        namespace,
        ...(requests !== undefined && { requests_per_second: requests }),
        ...(bytes !== undefined && { bytes_per_second: bytes }),
      };
      const others = limits.filter((each) => each !== before);
      const hasLimit = requests !== undefined || bytes !== undefined;
      return { ...rest, limits: hasLimit ? [...others, limit] : others };
    });
    return isFailure(result) ? result : { ...result, limit: { ...NO_RATES, ...limit } };
  },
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

/** The rules are checked as a whole, so this finds the permission that causes the refusal alone. */
function withFieldOfRole(refusal: Failure, { name, permissions }: Role): Failure {
  if (refusal.code !== 'INVALID_ARGUMENT') return refusal;
  if (!isRoleName(name)) return withField(refusal, 'role');
  const index = permissions.findIndex((permission) => {
    const roles = [storedRole({ name, permissions: [permission] })];
    return documentFault({ roles, users: [] }) === refusal.detail;
  });
  return index === -1 ? refusal : withField(refusal, `permissions[${index}]`);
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
  return fault === undefined ? hashPassword(password) : refuseField('password', fault);
}

async function userChangeOf(request: RequestOf<'UserSet'>): Promise<UserChange> {
  const { username, auth_method: method, password } = request;
  checkLiteralPrefix(request.namespace_prefix, 'namespace_prefix');
  const changes = namedChanges('UserSet', request);
  const hash = await validateAndHashPassword(password);
  const usesPassword = method === '' || method === 'password';
  return {
    ...(changes as Partial<UserChange>),
    username,
    ...(method !== '' && { auth_method: method as AuthMethod }),
    ...(hash !== undefined && usesPassword && { password_hash: hash }),
  };
}

/** Stored rules may have a user of this name, and must stay readable. So only a new one is refused. */
function checkNewName(username: string): Failure | undefined {
  if (username !== GUEST_PRINCIPAL) return undefined;
  return failure('INVALID_ARGUMENT', `${username} is the name of all guests: choose another one.`);
}

/** Refuses a change of an existing user that would not have the effect that its sender expects. */
function checkUserChange(before: User, change: UserChange): Failure | undefined {
  const { username, auth_method: method = before.auth_method, ...others } = change;
  if (change.password_hash !== undefined && method !== 'password') {
    const detail = `Nothing was changed: the user ${username} logs in by ${method}. To give it a password, also set its method to password (auth_method, or --method).`;
    return failure('INVALID_ARGUMENT', detail);
  }
  // Over gRPC, an empty list of roles looks like this, and the user would silently keep its roles.
  const namesNothing = method === before.auth_method && Object.keys(others).length === 0;
  if (!namesNothing || before.roles.length === 0) return undefined;
  const detail = `The request changes nothing about the user ${username}. To remove its roles, list roles in clear, or pass --role none.`;
  return failure('INVALID_ARGUMENT', detail);
}

/** `expected` is the request's `if_exists`. */
function checkExistence(
  subject: string,
  exists: boolean,
  expected: boolean | undefined,
): Failure | undefined {
  if (expected === undefined || expected === exists) return undefined;
  return conflictFailure('mismatch', `${subject} ${exists ? 'already exists' : 'does not exist'}`);
}

function withoutPasswordHash({ password_hash: _, ...user }: User): Draft<ShownUser> {
  return user;
}
