/**
 * The access rules of the store, prepared for authorizing requests. Immutable.
 *
 * Invariant: what no role allows is refused. A document that this build cannot read allows nothing.
 */
import { foldUsername } from '@kvstore/std';
import {
  type AccessDocument,
  decodeDocument,
  type NamespaceLimit,
  NO_DOCUMENT,
  type User,
} from './access-document.ts';
import type { MappedUser } from './group-roles.ts';
import { ALL_KEYS, common, covers, type KeyRange, keysWithPrefix } from './key-range.ts';
import type { Need } from './need.ts';
import { parsePermission, type Permission, type Service, type Verb } from './permission.ts';

interface Grant {
  readonly service: Service;
  readonly verb: Verb;
  readonly keys: KeyRange;
}

/** A user with what its roles allow. */
export interface KnownUser extends User {
  /** The permissions of all its roles. */
  readonly allowed: readonly string[];
  readonly grants: readonly Grant[];
}

export class Rules {
  /** The revision of the stored rules. 0: the store has none. */
  readonly revision: number;
  /** As it is stored, or empty if this build cannot read it. */
  readonly document: AccessDocument;
  readonly isUnreadable: boolean;
  readonly #users: ReadonlyMap<string, KnownUser>;
  readonly #limits: ReadonlyMap<string, NamespaceLimit>;
  /** By role. */
  readonly #permissions: ReadonlyMap<string, readonly string[]>;
  readonly #mapped = new WeakMap<MappedUser, KnownUser>();
  #foldedNames: ReadonlySet<string> | undefined;

  constructor(revision: number, stored: Uint8Array | undefined) {
    const document = stored === undefined ? NO_DOCUMENT : decodeDocument(stored);
    this.revision = revision;
    this.document = document ?? NO_DOCUMENT;
    this.isUnreadable = document === undefined;
    const { roles, users, limits = [] } = this.document;
    this.#limits = new Map(limits.map((limit) => [limit.namespace, limit]));
    this.#permissions = new Map(roles.map((role) => [role.name, role.permissions]));
    this.#users = new Map(users.map((user) => [user.username, this.#withGrants(user)]));
  }

  limitOf(namespace: string): NamespaceLimit | undefined {
    return this.#limits.get(namespace);
  }

  /** Without users, requests need no credentials. */
  get hasUsers(): boolean {
    return this.isUnreadable || this.#users.size > 0;
  }

  userOf(username: string): KnownUser | undefined {
    return this.#users.get(username);
  }

  /**
   * Whether a stored user has this name in any spelling. That user takes precedence over groups.
   */
  hasNameLike(name: string): boolean {
    this.#foldedNames ??= new Set(Array.from(this.#users.keys(), foldUsername));
    return this.#foldedNames.has(foldUsername(name));
  }

  /**
   * Resolves the roles of a mapped user, ignoring those that do not exist. Returns undefined if a
   * user of the store has the same name.
   */
  mappedUserOf(mapped: MappedUser): KnownUser | undefined {
    let user = this.#mapped.get(mapped);
    if (user !== undefined) return user;
    if (this.hasNameLike(mapped.sourceName) || this.hasNameLike(mapped.username)) return undefined;
    user = this.#withGrants({
      ...mapped,
      roles: mapped.roles.filter((role) => this.#permissions.has(role)),
    });
    this.#mapped.set(mapped, user);
    return user;
  }

  #withGrants(user: User): KnownUser {
    const allowed = [...new Set(user.roles.flatMap((role) => this.#permissions.get(role) ?? []))];
    return { ...user, allowed, grants: grantsOf(user, allowed) };
  }
}

export const NO_RULES = new Rules(0, undefined);

/** Names of the roles that may change the rules. */
export function administratorRoles({ roles }: AccessDocument): ReadonlySet<string> {
  return new Set(
    roles
      .filter(({ permissions }) =>
        permissions.map(parsePermission).some((each) => permits(each, 'cluster', 'access')),
      )
      .map(({ name }) => name),
  );
}

function permits(permission: Permission | string, service: Service, verb: Verb): boolean {
  if (typeof permission === 'string' || permission.service !== service) return false;
  return permission.verbs.includes(verb);
}

function grantsOf({ namespace_prefix: prefix = '' }: User, texts: readonly string[]): Grant[] {
  const within = prefix === '' ? ALL_KEYS : keysWithPrefix(Buffer.from(prefix));
  return texts.flatMap((text) => {
    const permission = parsePermission(text);
    if (typeof permission === 'string') return [];
    const { service, verbs } = permission;
    const keys = service === 'kvstore' ? common(permission.keys, within) : ALL_KEYS;
    return keys === undefined ? [] : verbs.map((verb) => ({ service, verb, keys }));
  });
}

export function allows(user: KnownUser, need: Need): boolean {
  if (need.service !== 'kvstore') {
    return user.grants.some(({ service, verb }) => service === need.service && verb === need.verb);
  }
  if (!isInNamespace(user, need.namespace)) return false;
  const { keys } = need;
  const granted = rangesOf(user, need);
  return keys === 'some' ? granted.length > 0 : granted.some((range) => covers(range, keys));
}

/** The key ranges for which the user has this verb, in the namespaces that it may use. */
export function rangesOf(user: KnownUser, need: Pick<Need, 'verb'>): readonly KeyRange[] {
  return user.grants.flatMap(({ service, verb, keys }) =>
    service === 'kvstore' && verb === need.verb ? [keys] : [],
  );
}

function isInNamespace({ namespaces }: User, namespace: string | undefined): boolean {
  if (namespaces === undefined || namespaces.length === 0) return true;
  return namespace !== undefined && namespaces.includes(namespace);
}
