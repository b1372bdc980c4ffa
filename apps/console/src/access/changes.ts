/** Turns the form of a user into a request, and says in words what a save has changed. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import { checkGrantedPrefix } from '@kvstore/client/folders';
import type { Fields } from '../parts/links.ts';

export type User = NonNullable<ReplyOf<'UserSet'>['user']>;

const TITLES = {
  roles: 'Roles',
  namespace_prefix: 'Key prefix',
  namespaces: 'Namespaces',
  requests_per_second: 'Requests per second',
  bytes_per_second: 'Bytes per second',
  watches: 'Watches',
} as const;
type Name = keyof typeof TITLES;
const NAMES = Object.keys(TITLES) as readonly Name[];

/** The texts with which the form of a user begins. */
export function formOf(user: User): Readonly<Record<Name, string>> {
  const { roles = [], namespace_prefix: prefix = '', namespaces = [] } = user;
  return {
    roles: roles.join(' '),
    namespace_prefix: prefix,
    // Beside a prefix, an empty field would mean the namespace `default`.
    namespaces: namespaces.join(' ') || (prefix && '*'),
    requests_per_second: String(user.requests_per_second || ''),
    bytes_per_second: String(user.bytes_per_second || ''),
    watches: String(user.watches || ''),
  };
}

/**
 * Returns only the fields that were edited, so that a save keeps what others have changed since the
 * table was loaded. Emptying a field removes it, but only * opens all namespaces.
 */
export function changedFields(user: User, fields: Fields): Omit<RequestOf<'UserSet'>, 'username'> {
  const before = formOf(user);
  const edited = NAMES.filter((name) => (fields[name] ?? before[name]) !== before[name]);
  // The store would take a new prefix to mean `default`, although the form says all namespaces.
  if (edited.includes('namespace_prefix') && fields['namespaces'] === '*')
    edited.push('namespaces');
  if (edited.includes('namespace_prefix')) checkGrantedPrefix(fields['namespace_prefix'] ?? '');
  const isEmptied = (name: Name): boolean => fields[name]?.trim() === '';
  if (edited.includes('namespaces') && isEmptied('namespaces') && !fields['namespace_prefix'])
    throw new Error('Namespaces is empty. Name at least one, or write * for all.');
  const clear: readonly Name[] = edited.filter((name) => isEmptied(name) && name !== 'namespaces');
  const values = edited
    .filter((name) => !clear.includes(name))
    .map((name) => [name, valueOf(name, fields[name])] as const);
  return { ...Object.fromEntries(values), ...(clear.length > 0 && { clear }) };
}

function valueOf(name: Name, text = ''): string | number | readonly string[] {
  if (name === 'namespace_prefix') return text;
  const words = text.split(/\s+/).filter(Boolean);
  if (name === 'namespaces') return words.length > 0 ? words : ['default'];
  return name === 'roles' ? words : Number(text);
}

export function describeUser(user: User): string {
  const names = ['roles', 'namespace_prefix', 'namespaces'] as const;
  return names.map((name) => `${TITLES[name]}: ${shown(user, name)}.`).join(' ');
}

/** `sent` names the fields of the request. A new key prefix can change the namespaces, too. */
export function describeUserChange(before: User, after: User, sent: readonly string[]): string {
  const changes = NAMES.filter((name) => sent.includes(name) || name === 'namespaces')
    .filter((name) => shown(before, name) !== shown(after, name))
    .map((name) => `${TITLES[name]}: ${shown(after, name)} (was ${shown(before, name)}).`);
  const subject = `The user ${before.username}`;
  if (changes.length === 0) return `${subject} is unchanged.`;
  return [`${subject} was changed.`, ...changes].join(' ');
}

function shown(user: User, name: Name): string {
  return name === 'namespaces' ? user.namespaces?.join(' ') || 'all' : formOf(user)[name] || 'none';
}

export function describeRoleChange(
  role: string,
  before: readonly string[],
  after: readonly string[],
): string {
  const added = after.filter((each) => !before.includes(each)).join(' ');
  const removed = before.filter((each) => !after.includes(each)).join(' ');
  const changes = [added && `Added: ${added}.`, removed && `Removed: ${removed}.`].filter(Boolean);
  if (changes.length === 0) return `The role ${role} is unchanged.`;
  return [`The role ${role} was changed.`, ...changes].join(' ');
}
