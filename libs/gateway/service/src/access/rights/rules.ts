/**
 * The access rules of the store, prepared for authorizing requests. Immutable, apart from caches.
 *
 * A grant is one permission of a user, and a need is what a request requires.
 *
 * Invariant: once the store has users, a request is refused unless a role allows it. A document
 * that this build cannot read allows nothing.
 */
import type { Claims } from '@kvstore/identity';
import { foldUsername } from '@kvstore/std';
import {
  type AccessDocument,
  decodeDocument,
  type NamespaceLimit,
  NO_DOCUMENT,
  type User,
} from '../access-document.ts';
import { NO_CLAIMS } from './claims.ts';
import type { MappedUser } from './group-roles.ts';
import { common, covers, type KeyRange } from './key-range.ts';
import { type KnownUser, RoleTable } from './known-user.ts';
import type { KeyNeed, Need } from './need.ts';
import { parsePermission, type Permission, type Service, type Verb } from './permission.ts';

/**
 * The fields of an authenticated caller that the rules need:
 *   - `mapped`: the user and roles that the configuration gives the caller, for example through
 *     group mappings. Undefined for a stored user.
 *   - `claims`: the attributes of the caller's identity, to which permissions can refer.
 */
interface Login {
  readonly principal: string;
  readonly mapped?: MappedUser | undefined;
  readonly claims?: Claims | undefined;
}

/**
 * The cache of resolved logins is cleared when it holds this many grants. Grants are counted
 * instead of logins, because a claim with many values gives one login many grants.
 */
const CACHED_GRANTS_MAX = 100_000;

export class Rules {
  /** The revision of the stored rules, or 0 if the store has none. */
  readonly revision: number;
  /** The stored document, or an empty one if this build cannot read it. */
  readonly document: AccessDocument;
  readonly isUnreadable: boolean;
  readonly roles: RoleTable;
  readonly #users: ReadonlyMap<string, User>;
  readonly #limits: ReadonlyMap<string, NamespaceLimit>;
  #usersByLogin = new WeakMap<Login, KnownUser>();
  #cachedGrantCount = 0;
  #foldedNames: ReadonlySet<string> | undefined;

  constructor(revision: number, stored: Uint8Array | undefined) {
    const document = stored === undefined ? NO_DOCUMENT : decodeDocument(stored);
    this.revision = revision;
    this.document = document ?? NO_DOCUMENT;
    this.isUnreadable = document === undefined;
    const { roles, users, limits = [] } = this.document;
    this.#limits = new Map(limits.map((limit) => [limit.namespace, limit]));
    this.roles = new RoleTable(roles);
    this.#users = new Map(users.map((user) => [user.username, user]));
  }

  namespaceLimitOf(namespace: string): NamespaceLimit | undefined {
    return this.#limits.get(namespace);
  }

  /**
   * Whether the store has users. An unreadable document counts as having users, so that it cannot
   * open the store to everyone.
   */
  get hasUsers(): boolean {
    return this.isUnreadable || this.#users.size > 0;
  }

  get needsCredentials(): boolean {
    return this.document.needs_credentials === true;
  }

  userOf(username: string): User | undefined {
    return this.#users.get(username);
  }

  /**
   * Whether a stored user has this name, ignoring differences such as case (`foldUsername`). A
   * stored user takes precedence over group mappings.
   */
  hasUserWithSimilarName(name: string): boolean {
    this.#foldedNames ??= new Set(Array.from(this.#users.keys(), foldUsername));
    return this.#foldedNames.has(foldUsername(name));
  }

  /**
   * Whether a stored user takes precedence over the given group-mapped user. `sourceName` is the
   * mapped user's name in the LDAP directory or the JWT.
   */
  overridesMappedUser({ sourceName, username }: MappedUser): boolean {
    return this.hasUserWithSimilarName(sourceName) || this.hasUserWithSimilarName(username);
  }

  /**
   * Returns undefined if the login's user does not exist, or is a group-mapped user that a stored
   * user overrides.
   */
  resolve(login: Login): KnownUser | undefined {
    const cached = this.#usersByLogin.get(login);
    if (cached !== undefined) return cached;
    const { principal, mapped: mappedUser, claims = NO_CLAIMS } = login;
    const user = mappedUser ?? this.#users.get(principal);
    if (user === undefined) return undefined;
    if (mappedUser !== undefined && this.overridesMappedUser(mappedUser)) return undefined;
    if (this.#cachedGrantCount > CACHED_GRANTS_MAX) {
      this.#usersByLogin = new WeakMap();
      this.#cachedGrantCount = 0;
    }
    const resolvedUser = this.roles.resolve(user, claims);
    this.#usersByLogin.set(login, resolvedUser);
    this.#cachedGrantCount += resolvedUser.grants.length;
    return resolvedUser;
  }
}

export const NO_RULES = new Rules(0, undefined);

/** Names of the roles that may change the rules. */
export function administratorRoles({ roles }: AccessDocument): ReadonlySet<string> {
  return new Set(
    roles
      .filter(({ permissions }) =>
        permissions.map(parsePermission).some((each) => includesVerb(each, 'cluster', 'access')),
      )
      .map(({ name }) => name),
  );
}

/** A `permission` that is a string could not be parsed, and permits nothing. */
function includesVerb(permission: Permission | string, service: Service, verb: Verb): boolean {
  if (typeof permission === 'string' || permission.service !== service) return false;
  return permission.verbs.includes(verb);
}

/**
 * Whether the user has a needed permission. With `keys: 'some'`, a grant for any key of the
 * namespace suffices.
 */
export function allows(user: KnownUser, need: Need): boolean {
  if (need.service !== 'kvstore') {
    return user.grants.some((grant) => includesVerb(grant, need.service, need.verb));
  }
  if (isIndexOutsideGrants(user, need)) return false;
  const { keys } = need;
  const granted = grantedRangesOf(user, need);
  const isGranted =
    keys === 'some' ? granted.length > 0 : granted.some((range) => covers(range, keys));
  if (isGranted || need.orCreate !== true) return isGranted;
  return user.hasCreateGrant && allows(user, { ...need, verb: 'create', orCreate: false });
}

/** The key ranges for which the user has this verb in this namespace. */
export function grantedRangesOf(
  { grants }: KnownUser,
  { verb, namespace }: Pick<KeyNeed, 'verb' | 'namespace'>,
): readonly KeyRange[] {
  return grants
    .filter(
      (grant) =>
        includesVerb(grant, 'kvstore', verb) && isNamespaceCovered(namespace, grant.namespaces),
    )
    .map(({ keys }) => keys);
}

/** Whether `need` refers to an index that covers none of the user's keys. */
export function isIndexOutsideGrants(user: KnownUser, need: KeyNeed): boolean {
  const { indexKeys } = need;
  if (indexKeys === undefined) return false;
  return grantedRangesOf(user, need).every((range) => common(range, indexKeys) === undefined);
}

/**
 * Whether the user shares its namespaces with untrusted users. That is true for a guest, and for a
 * user who has claim-based permissions and is not an administrator.
 */
export function isIsolated(user: KnownUser): boolean {
  // `claimValues` is undefined if none of the user's roles refers to a claim.
  if (user.claimValues === undefined) return user.isGuest;
  return !allows(user, { service: 'cluster', verb: 'access' });
}

/**
 * An undefined `namespaces` stands for a grant in all namespaces. Only such a grant satisfies a
 * need that names no `namespace`.
 */
function isNamespaceCovered(
  namespace: string | undefined,
  namespaces: readonly string[] | undefined,
): boolean {
  return namespaces === undefined || (namespace !== undefined && namespaces.includes(namespace));
}
