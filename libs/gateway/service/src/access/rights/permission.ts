/**
 * The permissions of a role, written as `service:verb`, or `kvstore:verb:keys`.
 *
 *   kvstore:read     get values, read their history, watch
 *   kvstore:write    put, delete, use leases and locks
 *   kvstore:create   put a key that does not exist, without expiry; `write` includes it
 *   kvstore:list     list keys
 *   kvstore:history  as an isolated user, read what was replaced more than two minutes ago; `*` omits it
 *   cluster:read     read the status, members and quotas
 *   cluster:write    change members, leader, history, quotas, sinks, mirrors and schemas; reseal
 *   cluster:access   manage roles and users
 *   backup:read      list backups
 *   backup:write     back up, verify, restore
 *
 * A restore also needs kvstore:write for all keys of its range.
 *
 * Examples
 *   kvstore:list:app:*    list the keys that begin with `app:`
 *   kvstore:read:config   read only the key `config`
 *   kvstore:*             read, write and list all keys
 */
import { nearestName } from '@kvstore/std';
import { ALL_KEYS, type KeyRange, keysWithPrefix, onlyKey } from './key-range.ts';

const VERBS = {
  kvstore: ['read', 'write', 'create', 'list', 'history'],
  cluster: ['read', 'write', 'access'],
  backup: ['read', 'write'],
} as const;

export type Service = keyof typeof VERBS;
export type KeyVerb = (typeof VERBS)['kvstore'][number];
export type Verb = (typeof VERBS)[Service][number];

export interface Permission {
  readonly service: Service;
  readonly verbs: readonly Verb[];
  /** Only permissions of the service `kvstore` restrict keys. */
  readonly keys: KeyRange;
}

/** Returns the permission, or the reason why the text is invalid. */
export function parsePermission(text: string): Permission | string {
  const [name = '', verb = '', ...rest] = text.split(':');
  const verbs: readonly Verb[] | undefined = Object.hasOwn(VERBS, name)
    ? VERBS[name as Service]
    : undefined;
  if (verbs === undefined) return unknownPartMessage(text, name, Object.keys(VERBS));
  const grantedVerbs = verbs.filter((each) => (verb === '*' ? each !== 'history' : verb === each));
  if (grantedVerbs.length === 0) return unknownPartMessage(text, verb, [...verbs, '*']);
  const service = name as Service;
  if (rest.length === 0) return { service, verbs: grantedVerbs, keys: ALL_KEYS };
  const keys = rest.join(':');
  if (service !== 'kvstore')
    return `"${text}" names keys, but only kvstore permissions can be restricted to keys`;
  if (keys === '') return `"${text}" ends with a colon: name a key, or "*" for all keys`;
  return { service, verbs: grantedVerbs, keys: keysOf(keys) };
}

export function isCreatePermission(text: string): boolean {
  return /^kvstore:create(:|$)/.test(text);
}

export function isHistoryPermission(text: string): boolean {
  return /^kvstore:history(:|$)/.test(text);
}

/** A trailing `*` makes the text a prefix. */
function keysOf(text: string): KeyRange {
  return text.endsWith('*')
    ? keysWithPrefix(Buffer.from(text.slice(0, -1)))
    : onlyKey(Buffer.from(text));
}

function unknownPartMessage(text: string, part: string, known: readonly string[]): string {
  // Never suggest `*`, because it grants everything.
  const nearest = nearestName(
    part,
    known.filter((name) => name !== '*'),
  );
  const hint = nearest === undefined ? '' : `; the nearest is "${nearest}"`;
  return `"${text}" has "${part}" where one of ${known.join(', ')} is expected${hint}`;
}
