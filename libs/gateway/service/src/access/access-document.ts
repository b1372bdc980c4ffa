/**
 * Roles, users and rate limits, as administrators write them and as the store keeps them (JSON).
 *
 * Invariant: in a valid document, every role of a user exists.
 */
import { ANONYMOUS_PRINCIPAL } from '@kvstore/state-machine';
import { isUsername, USERNAME_FORM } from '@kvstore/std';
import { checkNamespace } from '../kv/kv-input.ts';
import {
  hasClaimPlaceholder,
  parseClaimPermission,
  unescapeClaims,
} from './rights/claim-permission.ts';
import { parsePermission } from './rights/permission.ts';

/** The ways in which a user can authenticate. */
export const AUTH_METHODS = ['certificate', 'jwt', 'password', 'ldap'] as const;
export type AuthMethod = (typeof AUTH_METHODS)[number];

export interface Role {
  readonly name: string;
  /** Permissions without claim placeholders. Unlike in `claim_permissions`, `${` is literal text here. */
  readonly permissions: readonly string[];
  /** Permissions with claim placeholders, such as `${sub}`. */
  readonly claim_permissions?: readonly string[];
  /** The permissions with the verb `create`, as they were written. */
  readonly create_permissions?: readonly string[];
  /** The same for the verb `history`. */
  readonly history_permissions?: readonly string[];
}

/** The limits of one caller. They apply to each gateway separately. */
export interface UserLimits {
  readonly requests_per_second?: number;
  readonly bytes_per_second?: number;
  readonly watches?: number;
}

export interface User extends UserLimits {
  readonly username: string;
  readonly roles: readonly string[];
  readonly auth_method: AuthMethod;
  /** Restricts the user's roles to keys with this prefix. */
  readonly namespace_prefix?: string;
  /** Restricts the user's roles to these namespaces. */
  readonly namespaces?: readonly string[];
  /** The result of `hashPassword`. The API never returns it. */
  readonly password_hash?: string;
}

/** The rate limits of a namespace at each gateway, for all callers together. */
export interface NamespaceLimit {
  readonly namespace: string;
  readonly requests_per_second?: number;
  readonly bytes_per_second?: number;
}

export interface AccessDocument {
  readonly roles: readonly Role[];
  readonly users: readonly User[];
  readonly limits?: readonly NamespaceLimit[];
  /** The mark of a store that has run with credentials. A gateway without any does not serve it. */
  readonly needs_credentials?: true | undefined;
  /**
   * The document was created only for the mark. The store has never had roles, users or limits, so
   * it still takes those of the configuration.
   */
  readonly is_blank?: true | undefined;
}

export const NO_DOCUMENT: AccessDocument = { roles: [], users: [] };

const ROLE_NAME_PATTERN = /^[A-Za-z0-9][\w.-]{0,62}$/;
/**
 * Names that no user may have, because the store uses them as the principals of its own token and
 * of requests without credentials.
 */
const RESERVED_USERNAMES: ReadonlySet<string> = new Set(['token', ANONYMOUS_PRINCIPAL]);
/**
 * The methods that use `Authorization: Basic`. Their user names cannot contain a colon, because the
 * first colon ends the name.
 */
const BASIC_AUTH_METHODS: readonly AuthMethod[] = ['password', 'ldap'];
export const USER_LIMIT_NAMES = ['requests_per_second', 'bytes_per_second', 'watches'] as const;

/** Returns the reason why the document is invalid, or undefined if it is valid. */
export function documentFault({ roles, users, limits = [] }: AccessDocument): string | undefined {
  const invalid = limits.find(({ namespace }) => checkNamespace(namespace) !== undefined);
  if (invalid !== undefined) return `${quoted(invalid.namespace)} is not a valid namespace.`;
  const roleNames = new Set<string>();
  for (const role of roles) {
    const fault = roleNames.has(role.name) ? 'is defined twice' : roleFault(role);
    if (fault !== undefined) return `The role ${quoted(role.name)} ${fault}.`;
    roleNames.add(role.name);
  }
  const usernames = new Set<string>();
  for (const user of users) {
    const { username } = user;
    const fault = usernames.has(username) ? 'is defined twice' : userFault(user, roleNames);
    if (fault !== undefined) return `The user ${quoted(username)} ${fault}.`;
    usernames.add(username);
  }
  return undefined;
}

export function isRoleName(name: unknown): name is string {
  return typeof name === 'string' && ROLE_NAME_PATTERN.test(name);
}

/** All permissions of a role: those for `parsePermission`, and those for `parseClaimPermission`. */
export function permissionsByForm(role: Role): Record<'literal' | 'withClaims', readonly string[]> {
  const { permissions, claim_permissions = [] } = role;
  const asWritten = [...(role.create_permissions ?? []), ...(role.history_permissions ?? [])];
  const withoutClaims = asWritten.filter((text) => !hasClaimPlaceholder(text));
  return {
    literal: [...permissions, ...withoutClaims.map(unescapeClaims)],
    withClaims: [...claim_permissions, ...asWritten.filter(hasClaimPlaceholder)],
  };
}

function roleFault(role: Role): string | undefined {
  if (!isRoleName(role.name)) {
    return 'has an invalid name: use up to 63 letters, digits, ".", "_" and "-", beginning with a letter or digit';
  }
  const { literal, withClaims } = permissionsByForm(role);
  const parsed = [...literal.map(parsePermission), ...withClaims.map(parseClaimPermission)];
  // For an invalid permission, the parsers return a string with the reason.
  const fault = parsed.find((each) => typeof each === 'string');
  return fault && `has an invalid permission: ${fault}`;
}

/**
 * Returns the first fault, worded to follow "The user …", or undefined if the user is valid.
 * `roles` has the names of the existing roles.
 */
function userFault(user: User, roles: ReadonlySet<string>): string | undefined {
  const { username, auth_method: method, namespaces = [], password_hash: hash } = user;
  const name = usernameFault(username);
  if (name !== undefined) return name;
  if (!AUTH_METHODS.includes(method)) {
    return `has the auth_method ${quoted(method)}, which is not one of ${AUTH_METHODS.join(', ')}`;
  }
  const unknownRole = user.roles.find((role) => !roles.has(role));
  if (unknownRole !== undefined) return `has the role ${quoted(unknownRole)}, which does not exist`;
  const invalid = namespaces.find((each) => checkNamespace(each) !== undefined);
  if (invalid !== undefined)
    return `has ${quoted(invalid)} in namespaces, which is not a valid namespace`;
  if (method === 'password' && hash === undefined) return 'has no password';
  if (BASIC_AUTH_METHODS.includes(method) && username.includes(':')) {
    return `has a colon in its name, which cannot be sent with auth_method ${method}`;
  }
  if (method !== 'password' && hash !== undefined) {
    return `has a password, but its auth_method is ${method}`;
  }
  return limitsFault(user);
}

export function limitsFault(limits: { readonly [Name in keyof UserLimits]: unknown }):
  string | undefined {
  const name = USER_LIMIT_NAMES.find(
    (each) => limits[each] !== undefined && !isLimit(limits[each]),
  );
  return name && `has ${name} ${JSON.stringify(limits[name])}, which is not a whole number above 0`;
}

function usernameFault(username: string): string | undefined {
  if (RESERVED_USERNAMES.has(username)) return 'has a name that is reserved by the store';
  return isUsername(username) ? undefined : `has an invalid name: use ${USERNAME_FORM}`;
}

function isLimit(value: unknown): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0;
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 100));
}

export function encodeDocument(document: AccessDocument): Uint8Array {
  return Buffer.from(JSON.stringify(document));
}

/** Returns undefined if this build cannot read the document. */
export function decodeDocument(bytes: Uint8Array): AccessDocument | undefined {
  try {
    const document = JSON.parse(Buffer.from(bytes).toString('utf8')) as AccessDocument;
    if (documentFault(document) !== undefined) return undefined;
    // Writers keep the fields that they do not know, so the first edit leaves `is_blank` in place.
    const { is_blank: _, ...edited } = document;
    const { roles, users, limits = [] } = document;
    return roles.length + users.length + limits.length > 0 ? edited : document;
  } catch {
    return undefined;
  }
}
