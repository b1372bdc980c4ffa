/** Builds the PERMISSION_DENIED failure, which names what the caller lacks and what it has. */
import { failure, type Failure } from '@kvstore/contract';
import { isUtf8 } from 'node:buffer';
import { prefixEnd } from '@kvstore/std';
import type { KeyRange } from './key-range.ts';
import type { Need } from './need.ts';
import { type KnownUser, rangesOf } from './rules.ts';

const SHOWN_RANGES_MAX = 5;

export function permissionDenied(user: KnownUser, need: Need): Failure {
  const { username, roles } = user;
  const permission = `${need.service}:${need.verb}`;
  if (need.service !== 'kvstore') {
    const has = roles.length === 0 ? 'it has no roles' : `its roles are ${roles.join(', ')}`;
    return failure('PERMISSION_DENIED', `${username} lacks ${permission}: ${has}.`);
  }
  const { keys, namespace, index } = need;
  const what = keysText(keys, index);
  const where = namespace === undefined ? 'all namespaces' : `the namespace ${namespace}`;
  const remedy =
    index === undefined || keys === 'some'
      ? ''
      : ' Set prefix to query only keys that it may list and read.';
  return failure(
    'PERMISSION_DENIED',
    `${username} lacks ${permission}${what} in ${where}. It has it for ${allowedText(user, need)}.${remedy}`,
  );
}

function keysText(keys: KeyRange | 'some', index: string | undefined): string {
  if (index === undefined) return keys === 'some' ? '' : ` for ${rangeText(keys)}`;
  const range = keys === 'some' ? '' : ` (${rangeText(keys)})`;
  return ` for the keys of the index ${index}${range}`;
}

function allowedText(user: KnownUser, need: Need): string {
  const ranges = rangesOf(user, need);
  if (ranges.length === 0) return 'no key';
  const shown = ranges.slice(0, SHOWN_RANGES_MAX).map(rangeText);
  const more = ranges.length > shown.length ? ' and others' : '';
  const { namespaces } = user;
  const where = namespaces === undefined ? '' : ` in ${namespaces.join(', ') || 'no namespace'}`;
  return `${shown.join(', ')}${more}${where}`;
}

function rangeText({ from, to }: KeyRange): string {
  if (from.length === 0 && to === undefined) return 'all keys';
  if (to === undefined) return `keys from ${keyText(from)} on`;
  const isOneKey = to.length === from.length + 1 && Buffer.compare(to.subarray(0, -1), from) === 0;
  if (isOneKey) return keyText(from);
  const end = prefixEnd(from, from.length);
  const isPrefix = from.length > 0 && end !== undefined && Buffer.compare(end, to) === 0;
  if (isPrefix) return `keys that begin with ${keyText(from)}`;
  return `keys from ${keyText(from)} to ${keyText(to)}`;
}

function keyText(key: Uint8Array): string {
  const bytes = Buffer.from(key);
  return isUtf8(bytes) ? JSON.stringify(bytes.toString('utf8')) : `0x${bytes.toString('hex')}`;
}
