/**
 * Resolves a caller's roles to its permissions. A permission may refer to a claim (an attribute of
 * the caller's identity), as in `${sub}`. The caller's values are substituted for such references.
 *
 * A claim value is unusable if it contains a separator: `/`, or a character that follows a claim in
 * some permission. Such a value could reach the keys of another user. For example, under the prefix
 * `home/${sub}/`, the user `ann/x` would get keys that belong to `ann`.
 */
import type { Claims } from '@kvstore/identity';
import { permissionsByForm, type Role, type User, type UserLimits } from '../access-document.ts';
import {
  type ClaimPermission,
  expandClaimPermission,
  type LiteralPermission,
  parseClaimPermission,
  CLAIM_RANGES_MAX,
  separatorsOf,
} from './claim-permission.ts';
import { usableClaimValues } from './claims.ts';
import { bindingsOf, type MappedUser, type RoleBinding, rolesOf } from './group-roles.ts';
import { ALL_KEYS, common, type KeyRange, keysWithPrefix } from './key-range.ts';
import { isCreatePermission, parsePermission, type Permission } from './permission.ts';

interface Grant extends Permission {
  /** Undefined means all namespaces. */
  readonly namespaces: readonly string[] | undefined;
}

export interface KnownUser extends UserLimits {
  readonly username: string;
  /** The user's roles, excluding any that do not exist. */
  readonly roles: readonly string[];
  readonly namespace_prefix?: string;
  /** The namespaces in which some role applies. Undefined means all namespaces. */
  readonly namespaces: readonly string[] | undefined;
  readonly isGuest: boolean;
  /**
   * The user's values for the claims that its roles refer to. Unusable values are left out.
   * Undefined if the roles refer to no claim.
   */
  readonly claimValues: Readonly<Record<string, readonly string[]>> | undefined;
  /**
   * The permissions of all the user's roles, as text. `grants` has them parsed, and narrowed to the
   * keys under `namespace_prefix`.
   */
  readonly permissionTexts: readonly string[];
  readonly grants: readonly Grant[];
  /** Whether the user has `kvstore:create` on its own for some key. */
  readonly hasCreateGrant: boolean;
  /** Explanations for permissions that grant this user nothing. */
  readonly warnings: readonly string[];
}

interface ParsedRole {
  readonly literal: readonly LiteralPermission[];
  readonly withClaims: readonly ClaimPermission[];
  /** Set if a literal permission looks like a claim reference, as in some roles stored by 0.3.0. */
  readonly warning: string | undefined;
}

/** The roles of validated access rules, parsed once for all callers. */
export class RoleTable {
  readonly #roles: ReadonlyMap<string, ParsedRole>;
  readonly #separators: readonly string[];

  constructor(roles: readonly Role[]) {
    this.#roles = new Map(roles.map((role) => [role.name, parseRole(role)]));
    const withClaims = [...this.#roles.values()].flatMap((role) => role.withClaims);
    this.#separators = [...new Set(['/', ...withClaims.flatMap(separatorsOf)])];
  }

  has(role: string): boolean {
    return this.#roles.has(role);
  }

  /** The text of `${sub}` for these claims, if it is usable. */
  usableSubClaimOf(claims: Claims): string | undefined {
    return usableClaimValues(claims('sub'), this.#separators).usable[0];
  }

  /**
   * Returns the user with the permissions that its roles grant. A `User` is stored in the access
   * rules. A `MappedUser` is not: it gets its roles from its groups, or as a guest. A binding is a
   * set of roles with the namespaces in which they apply.
   */
  resolve(user: User | MappedUser, claims: Claims): KnownUser {
    const isMapped = 'sourceName' in user;
    const isGuest = user.auth_method === 'none';
    const bindings = isMapped ? bindingsOf(user) : [storedUserBinding(user)];
    const keyPrefix = isMapped ? '' : (user.namespace_prefix ?? '');
    const prefixRange = keysWithPrefix(Buffer.from(keyPrefix));
    const expander = new ClaimExpander(claims, this.#separators);
    const unnarrowedGrants = bindings.flatMap((binding) =>
      this.#grantsOf(binding, expander, isGuest),
    );
    // If none of a binding's roles exist, the binding gives a mapped user no namespaces. A stored
    // user keeps its namespaces in any case.
    const effectiveBindings = bindings.filter(
      ({ roles }) => !isMapped || roles.some((it) => this.has(it)),
    );
    const roleNames = rolesOf(bindings);
    const missingRoles = roleNames.filter((role) => !this.has(role));
    return {
      ...user,
      roles: roleNames.filter((role) => this.has(role)),
      namespaces: namespacesOf(effectiveBindings),
      isGuest,
      claimValues: expander.values.size === 0 ? undefined : Object.fromEntries(expander.values),
      permissionTexts: [...new Set(unnarrowedGrants.map(({ text }) => text))],
      grants: unnarrowedGrants.flatMap((grant) => narrowGrant(grant, prefixRange) ?? []),
      hasCreateGrant: unnarrowedGrants.some(({ text }) => isCreatePermission(text)),
      warnings: [
        ...(isMapped && user.warning !== undefined ? [user.warning] : []),
        ...missingRoles.map((role) => `The role ${role} does not exist.`),
        ...expander.warnings,
        ...roleNames.flatMap((role) => this.#roles.get(role)?.warning ?? []),
      ],
    };
  }

  /** A guest gets only permissions on keys (the service `kvstore`), whatever its roles grant. */
  #grantsOf(
    { roles, namespaces }: RoleBinding,
    expander: ClaimExpander,
    isGuest: boolean,
  ): (Grant & LiteralPermission)[] {
    return roles
      .flatMap((name) => this.#roles.get(name) ?? [])
      .flatMap((role) => expander.permissionsOf(role))
      .filter(({ service }) => service === 'kvstore' || !isGuest)
      .map((permission) => ({ ...permission, namespaces }));
  }
}

/** Inserts the claims of one caller into permissions, and reads each claim once. */
class ClaimExpander {
  readonly values = new Map<string, readonly string[]>();
  readonly warnings = new Set<string>();
  readonly #claims: Claims;
  readonly #separators: readonly string[];

  constructor(claims: Claims, separators: readonly string[]) {
    this.#claims = claims;
    this.#separators = separators;
  }

  permissionsOf({ literal, withClaims }: ParsedRole): readonly LiteralPermission[] {
    return [...literal, ...withClaims.flatMap((permission) => this.#expand(permission))];
  }

  #expand(permission: ClaimPermission): readonly LiteralPermission[] {
    const expanded = expandClaimPermission(
      permission,
      (name) => this.values.get(name) ?? this.#readClaim(name),
    );
    if (expanded !== undefined) return expanded;
    this.warnings.add(
      `"${permission.text}" grants nothing, because its claims expand to more than ${CLAIM_RANGES_MAX} ranges.`,
    );
    return [];
  }

  #readClaim(name: string): readonly string[] {
    const { usable, fault } = usableClaimValues(this.#claims(name), this.#separators);
    if (fault !== undefined) this.warnings.add(`The claim ${name} ${fault}, and grants nothing.`);
    this.values.set(name, usable);
    return usable;
  }
}

/** Drops invalid permissions, for which the parsers return an error message as a string. */
function parseRole(role: Role): ParsedRole {
  const { name, permissions } = role;
  const { literal, withClaims } = permissionsByForm(role);
  const lookalike = permissions.find((text) => text.includes('${'));
  return {
    literal: literal.flatMap((text) => {
      const permission = parsePermission(text);
      return typeof permission === 'string' ? [] : { ...permission, text };
    }),
    withClaims: withClaims.map(parseClaimPermission).filter((each) => typeof each !== 'string'),
    warning:
      lookalike &&
      `In the role ${name}, "${lookalike}" is literal text. If a claim is meant, set the role again with \`kvstore role set\`.`,
  };
}

/** Returns the only binding of a stored user. An empty list of namespaces means all namespaces. */
function storedUserBinding({ roles, namespaces = [] }: User): RoleBinding {
  return namespaces.length === 0 ? { roles } : { roles, namespaces };
}

function namespacesOf(bindings: readonly RoleBinding[]): readonly string[] | undefined {
  if (bindings.some(({ namespaces }) => namespaces === undefined)) return undefined;
  return [...new Set(bindings.flatMap(({ namespaces = [] }) => namespaces))];
}

/**
 * Restricts a grant to the keys in a range. Returns undefined if the grant has no key in that
 * range. Grants of other services than `kvstore` do not concern keys, and are not restricted.
 */
function narrowGrant(grant: Grant, prefixRange: KeyRange): Grant | undefined {
  const { service, verbs, namespaces } = grant;
  const keys = service === 'kvstore' ? common(grant.keys, prefixRange) : ALL_KEYS;
  return keys && { service, verbs, keys, namespaces };
}
