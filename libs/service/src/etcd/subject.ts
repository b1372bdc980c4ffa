/** What the audit log says about a request of etcd's API: keys, leases and revisions, never values. */
import { Limits } from '@kvstore/contract';
import { KEYS_MAX, type Subject } from '../audit/subject.ts';
import { textOf } from '../operations/entry.ts';

type Message = Readonly<Record<string, unknown>>;

/** `name` is that of a lock or an election. */
const KEY_FIELDS = ['key', 'name'];
const NESTED_FIELDS = [
  ...['compare', 'success', 'failure', 'leader'],
  ...['request_range', 'request_put', 'request_delete_range', 'request_txn'],
];
const PARAMETERS = {
  range_end: 'end',
  lease: 'lease',
  ID: 'lease',
  revision: 'revision',
  start_revision: 'from_revision',
};

export function etcdSubjectOf(namespace: string, request: object): Subject {
  const keys = [...new Set(keysIn(request as Message))];
  const parameters = Object.entries(PARAMETERS).flatMap(([field, name]) => {
    const value = shown((request as Message)[field]);
    return value ? [[name, value] as const] : [];
  });
  return {
    namespace,
    keys: keys.length === 0 ? undefined : keys.slice(0, KEYS_MAX),
    count: keys.length > KEYS_MAX ? keys.length : undefined,
    parameters: parameters.length === 0 ? undefined : Object.fromEntries(parameters),
  };
}

function keysIn(message: Message): string[] {
  const own = KEY_FIELDS.map((field) => message[field]).filter((key) => key instanceof Uint8Array);
  const inner = NESTED_FIELDS.flatMap((field) => message[field] ?? []) as Message[];
  return [...own.map(shortText), ...inner.flatMap(keysIn)];
}

function shown(value: unknown): unknown {
  if (value instanceof Uint8Array) return shortText(value);
  return typeof value === 'bigint' && value !== 0n ? String(value) : value;
}

/** The request may not have been checked. */
function shortText(key: Uint8Array): string {
  return textOf(key.subarray(0, Limits.keyBytesMax));
}
