/**
 * Builds the PERMISSION_DENIED failure, which names the missing permission and the access that the
 * caller does have.
 */
import { failure, type Failure } from '@kvstore/contract';
import { isUtf8 } from 'node:buffer';
import { prefixEnd } from '@kvstore/std';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import type { KeyRange } from './key-range.ts';
import type { KnownUser } from './known-user.ts';
import { isSeriesKey, type KeyNeed, type Need } from './need.ts';
import { allows, isIndexOutsideGrants, grantedRangesOf } from './rules.ts';

const SHOWN_RANGES_MAX = 5;
const SHOWN_WARNINGS_MAX = 3;

export function permissionDenied(user: KnownUser, need: Need): Failure {
  const { username, roles } = user;
  const permission = `${need.service}:${need.verb}`;
  if (need.service !== 'kvstore') {
    if (user.isGuest) {
      return failure('PERMISSION_DENIED', `Guests never have ${permission}. Send credentials.`);
    }
    const rolesText = roles.length === 0 ? 'it has no roles' : `its roles are ${roles.join(', ')}`;
    return failure('PERMISSION_DENIED', `${username} lacks ${permission}: ${rolesText}.`);
  }
  const { namespace, index } = need;
  // If the user has no access to any key of the index, its range is left out of the message, so as
  // not to reveal the index's prefix. `some` stands for no particular range.
  const keys = isIndexOutsideGrants(user, need) ? 'some' : need.keys;
  const keysClause = keysClauseOf(keys, index);
  const where = namespace === undefined ? 'all namespaces' : `the namespace ${namespace}`;
  const canNarrowIndexQuery = index !== undefined && keys !== 'some';
  const remedy = canNarrowIndexQuery
    ? ' Set prefix to query only keys that this user may list and read.'
    : '';
  return failure(
    'PERMISSION_DENIED',
    `${username} lacks ${permission}${keysClause} in ${where}. That permission is granted for ${grantedRangesText(user, need)}.${remedy}${hintForCreator(user, need)}${hintForPrefix(user, need)}${hintFor(user)}`,
  );
}

function hintForCreator(user: KnownUser, need: KeyNeed): string {
  if (need.verb !== 'write' || !allows(user, { ...need, verb: 'create' })) return '';
  if (need.keys !== 'some' && isSeriesKey(need.keys.from))
    return ' In a series, kvstore:create allows only an append without a retention.';
  return ' kvstore:create allows only the put of a new key, without a time to live or a lease. A transaction with comparisons must also require that key to be missing.';
}

/** A key prefix that was set without namespaces holds only in `default`. */
function hintForPrefix({ namespace_prefix: prefix, namespaces }: KnownUser, need: KeyNeed): string {
  const isOnlyInDefault = prefix !== undefined && namespaces?.join() === DEFAULT_NAMESPACE;
  if (!isOnlyInDefault || need.namespace === DEFAULT_NAMESPACE) return '';
  return ' An administrator can allow other namespaces with `kvstore user set --in-namespace`.';
}

function hintFor({ isGuest, warnings }: KnownUser): string {
  const hints = warnings.slice(0, SHOWN_WARNINGS_MAX);
  if (isGuest) hints.unshift('The request has no credentials.');
  return hints.map((hint) => ` ${hint}`).join('');
}

function keysClauseOf(keys: KeyRange | 'some', index: string | undefined): string {
  if (index === undefined) return keys === 'some' ? '' : ` for ${rangeText(keys)}`;
  const range = keys === 'some' ? '' : ` (${rangeText(keys)})`;
  return ` for the keys of the index ${index}${range}`;
}

/**
 * Describes the ranges that the user may access in the requested namespace or, if there are none,
 * in another namespace.
 */
function grantedRangesText(user: KnownUser, need: KeyNeed): string {
  const { verb } = need;
  const grantedNamespaces = new Set(user.grants.flatMap(({ namespaces = [] }) => namespaces));
  const namespace = [need.namespace, ...grantedNamespaces].find(
    (each) => grantedRangesOf(user, { verb, namespace: each }).length > 0,
  );
  // An undefined `namespace` selects only the grants that apply to all namespaces.
  const ranges = grantedRangesOf(user, { verb, namespace });
  if (ranges.length === 0) return 'no key';
  const shown = ranges.slice(0, SHOWN_RANGES_MAX).map(rangeText);
  const more = ranges.length > shown.length ? ' and others' : '';
  const where = grantedNamespaces.size === 0 || namespace === undefined ? '' : ` in ${namespace}`;
  return `${shown.join(', ')}${more}${where}`;
}

function rangeText({ from, to }: KeyRange): string {
  if (from.length === 0 && to === undefined) return 'all keys';
  if (to === undefined) return `keys from ${keyText(from)} on`;
  // `to` is exclusive, and the next possible key after `from` is `from` followed by a zero byte.
  const isOneKey = to.at(-1) === 0 && Buffer.compare(to.subarray(0, -1), from) === 0;
  if (isOneKey) return keyText(from);
  const end = prefixEnd(from, from.length);
  const isPrefix = from.length > 0 && end !== undefined && Buffer.compare(end, to) === 0;
  if (isPrefix) return `keys that begin with ${keyText(from)}`;
  return `keys from ${keyText(from)} to ${keyText(to)}`;
}

export function keyText(key: Uint8Array): string {
  const bytes = Buffer.from(key);
  return isUtf8(bytes) ? JSON.stringify(bytes.toString('utf8')) : `0x${bytes.toString('hex')}`;
}
