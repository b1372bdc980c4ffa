/**
 * Maps LDAP or JWT groups to roles, for people who have no user account in the store.
 *
 * Such a mapped user is not added to the access rules. Its principal is `ldap:NAME` or `jwt:NAME`,
 * so an LDAP user and a JWT user of the same name share no leases. The prefix also keeps a mapped
 * user from becoming the principal `token` or `anonymous`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Config } from '@kvstore/config';
import type { Claims } from '@kvstore/identity';
import { StartError } from '@kvstore/lifecycle';
import { checkNamespace } from '../../kv/kv-input.ts';
import {
  isRoleName,
  USER_LIMIT_NAMES,
  limitsFault,
  type User,
  type UserLimits,
} from '../access-document.ts';
import { NO_CLAIMS } from './claims.ts';
import { type ProvisionalMark, unaskedMarkOf } from './provisional-tokens.ts';
import { readRequiredClaims, type RequiredClaims, unmetClaim } from './required-claims.ts';

export type GroupSource = 'jwt' | 'ldap';

/** As a group, this matches every valid JWT. As a namespace, it stands for all. */
export const WILDCARD = '*';

export interface RoleBinding {
  readonly roles: readonly string[];
  /** The namespaces in which these roles apply. Undefined means all namespaces. */
  readonly namespaces?: readonly string[] | undefined;
}

interface Mapping extends RoleBinding, UserLimits {
  readonly claims?: RequiredClaims | undefined;
}

/** The mappings, keyed by group. An empty map disables group mapping. */
export type GroupRoles = ReadonlyMap<string, readonly Mapping[]>;

/** A caller whose role names come from the configuration. The store need not have roles of these names. */
export interface MappedUser extends Pick<User, 'username'>, UserLimits {
  /** `none` for a guest. */
  readonly auth_method: GroupSource | 'none';
  /** The name in the directory or the JWT. `username` is the principal. */
  readonly sourceName: string;
  /**
   * The roles that apply in all namespaces. They are kept apart from `bindings` for compatibility:
   * a sink stores this object as its owner, and release 0.3.0 reads `roles` but not `bindings`.
   */
  readonly roles: readonly string[];
  /** The roles that apply in some namespaces. */
  readonly bindings?: readonly RoleBinding[];
  /** Why some mappings could not be considered. */
  readonly warning?: string | undefined;
}

const FIELDS: ReadonlySet<string> = new Set([
  'group',
  'claims',
  'roles',
  'namespaces',
  ...USER_LIMIT_NAMES,
]);

const CLAIMS_FORM =
  'as names with a value, a list of values or values to exclude, as in { hd: example.com, app.plan: [pro, team], status: { not: banned } }';

/** Throws `StartError`. */
export function readGroupRoles(
  source: GroupSource,
  items: Config['jwtGroupRoles'] = [],
): GroupRoles {
  const mappings = new Map<string, readonly Mapping[]>();
  for (const [i, item] of items.entries()) {
    const configError = (fault: string): StartError =>
      new StartError(
        'CONFIGURATION',
        `${source}.group_roles[${i}] ${fault}`,
        'Write each group once, as in { group: NAME, roles: [ROLE], namespaces: [NAMESPACE] }.',
      );
    const { group, claims: givenClaims, roles, namespaces, ...limits } = item;
    const unknown = Object.keys(item).find((field) => !FIELDS.has(field));
    if (unknown !== undefined) throw configError(`has the unknown field ${unknown}`);
    if (typeof group !== 'string' || group === '') throw configError('needs a group, as a string');
    const claims = readRequiredClaims(givenClaims);
    if (givenClaims !== undefined) {
      if (source !== 'jwt') throw configError('has claims, which only a JWT can meet');
      if (claims === undefined) throw configError(`needs claims ${CLAIMS_FORM}`);
    }
    const earlier = mappings.get(group) ?? [];
    if (earlier.some((each) => isDeepStrictEqual(each.claims, claims)))
      throw configError(`repeats the group ${group}`);
    if (!isListOf(roles, isRoleName)) throw configError('needs roles, as a list of role names');
    if (!isListOf(namespaces, isNamespaceOrWildcard)) {
      throw configError('needs namespaces as a list of their names, or ["*"] for all');
    }
    const fault = limitsFault(limits);
    if (fault !== undefined) throw configError(fault);
    mappings.set(group, [...earlier, { ...limits, claims, roles, namespaces }]);
  }
  return mappings;
}

function isListOf(value: unknown, isValid: (text: string) => boolean): value is readonly string[] {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every((each) => typeof each === 'string' && isValid(each));
}

function isNamespaceOrWildcard(name: string): boolean {
  return name === WILDCARD || checkNamespace(name) === undefined;
}

export function mapUser(
  source: GroupSource,
  name: string,
  groups: readonly string[],
  mappings: GroupRoles,
  claims = NO_CLAIMS,
): MappedUser {
  // The requirements are dropped, because a sink stores the bindings of its owner.
  const matching = mappingsOf(groups, mappings).flatMap(({ claims: required, ...mapping }) =>
    (unmetClaim(required, claims) ?? unaskedMarkOf(claims, required)) === undefined
      ? [mapping]
      : [],
  );
  return {
    sourceName: name,
    username: `${source}:${name}`,
    auth_method: source,
    roles: rolesOf(matching.filter(appliesEverywhere)).toSorted(),
    bindings: matching.filter((each) => !appliesEverywhere(each)),
    ...highestLimits(matching),
  };
}

/** Describes the first claim that keeps a mapping of these groups from applying. */
export function unmetClaimOf(
  groups: readonly string[],
  mappings: GroupRoles,
  claims: Claims,
): string | undefined {
  return mappingsOf(groups, mappings)
    .map((mapping) => unmetClaim(mapping.claims, claims))
    .find((unmet) => unmet !== undefined);
}

/** The mark of an anonymous or pending token, unless a mapping of these groups asks for it. */
export function unadmittedMarkOf(
  groups: readonly string[],
  mappings: GroupRoles,
  claims: Claims,
): ProvisionalMark | undefined {
  const isAskedFor = mappingsOf(groups, mappings).some(
    (mapping) => unaskedMarkOf(claims, mapping.claims) === undefined,
  );
  return isAskedFor ? undefined : unaskedMarkOf(claims);
}

function mappingsOf(groups: readonly string[], mappings: GroupRoles): Mapping[] {
  return [...new Set([WILDCARD, ...groups])]
    .toSorted()
    .flatMap((group) => mappings.get(group) ?? []);
}

export function rolesOf(bindings: readonly RoleBinding[]): string[] {
  return [...new Set(bindings.flatMap(({ roles }) => roles))];
}

export function bindingsOf({ roles, bindings = [] }: MappedUser): readonly RoleBinding[] {
  return [{ roles }, ...bindings];
}

function appliesEverywhere({ namespaces }: Mapping): boolean {
  return namespaces?.includes(WILDCARD) ?? true;
}

/**
 * Returns the highest value of each limit. A mapping that sets no limit does not remove another
 * mapping's limit.
 */
function highestLimits(mappings: readonly Mapping[]): UserLimits {
  return Object.fromEntries(
    USER_LIMIT_NAMES.flatMap((name) => {
      const given = mappings.flatMap((mapping) => mapping[name] ?? []);
      return given.length === 0 ? [] : [[name, Math.max(...given)]];
    }),
  );
}
