/**
 * Builds the subject of an audit record: the namespace, keys and parameters in an operation's
 * input. Fields are selected by name, so text in a field that is added to the API later is not
 * recorded until it is listed here.
 *
 * `subjectOf` serves the operations on keys, leases and locks, and `administrativeSubjectOf` the
 * administrative ones. `deniedKeysOf` reads a batch's output instead of its input.
 */
import type { DefinitionKinds } from '@kvstore/state-machine';
import { USER_LIMIT_NAMES } from '../access/access-document.ts';
import { DEFAULT_NAMESPACE } from '../kv/kv-input.ts';
import { decodeKey } from '../operations/entry.ts';
import type { DeleteInput, GetInput, PutInput } from '../operations/operation.ts';

export interface Subject {
  readonly namespace?: string | undefined;
  /** The first `KEYS_MAX` keys. */
  readonly keys?: readonly string[] | undefined;
  /** The number of keys, if `keys` is truncated. */
  readonly count?: number | undefined;
  readonly parameters?: object | undefined;
}

type Message = Readonly<Record<string, unknown>>;

export const KEYS_MAX = 16;

/** Fields that hold a key, a list of keys, or a list of messages with a key. `name` is the name of a lock. */
const KEY_FIELDS = [
  'key',
  'name',
  'keys',
  'entries',
  'operations',
  'success',
  'failure',
  'compare',
];
/** The fields that `subjectOf` records as parameters, if they are set. */
const DATA_PARAMETERS = [
  'prefix',
  'start',
  'end',
  'lease',
  'revision',
  'from_revision',
  'time',
  'only_namespace',
  'sink',
  'after',
  'index',
];
/**
 * The text fields that `administrativeSubjectOf` records. Each kind of definition may add more in
 * `audit.textFields`.
 */
const ADMINISTRATIVE_TEXTS: ReadonlySet<string> = new Set([
  'namespace',
  'node',
  'role',
  'permissions',
  'username',
  'roles',
  'auth_method',
  'namespace_prefix',
  'namespaces',
  'clear',
  'id',
  'time',
  'backup',
  'only_namespace',
  'prefix',
  'from',
  'name',
  'if_cluster',
]);

/** The subject of an operation on keys, leases or locks. */
export function subjectOf(operation: string, input: object): Subject {
  // These three operations have their own input types, with the key as bytes. The others get a
  // message of the API.
  if (operation === 'Put') return oneKey(input as PutInput);
  if (operation === 'Get') return oneKey((input as GetInput).read);
  if (operation === 'Delete') return oneKey((input as DeleteInput).command);
  const message = input as Message;
  const items = KEY_FIELDS.flatMap((field) => message[field] || []) as (string | { key: string })[];
  const keys = [...new Set(items.map((item) => (typeof item === 'string' ? item : item.key)))];
  const parameters = DATA_PARAMETERS.filter((field) => message[field]);
  return {
    namespace: 'namespace' in input ? (input.namespace as string) || DEFAULT_NAMESPACE : undefined,
    keys: keys.length === 0 ? undefined : keys.slice(0, KEYS_MAX),
    count: keys.length > KEYS_MAX ? keys.length : undefined,
    parameters: objectUnlessEmpty(parameters.map((field) => [field, message[field]])),
  };
}

function oneKey({ namespace, key }: { namespace: string; key: Uint8Array }): Subject {
  return { namespace, keys: [decodeKey(key)] };
}

/**
 * The subject of an administrative operation: all its numbers and booleans, but only the text
 * fields that are explicitly listed.
 */
export function administrativeSubjectOf(input: object, kinds: DefinitionKinds): Subject {
  const fields = Object.entries(input).filter(([field, value]) => {
    if ('clear' in input && isUnnamed(field, value)) return false;
    const isListedText =
      ADMINISTRATIVE_TEXTS.has(field) ||
      kinds.all.some(({ audit }) => audit.textFields.includes(field));
    if (isListedText) return value !== '';
    return typeof value === 'number' || typeof value === 'boolean';
  });
  if ('password' in input && input.password) fields.push(['password_set', true]);
  return { parameters: objectUnlessEmpty(fields) };
}

/**
 * Whether a request with `clear` leaves this field as it is. Recording the field would make it look
 * removed.
 */
function isUnnamed(field: string, value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return value === 0 && USER_LIMIT_NAMES.some((name) => name === field);
}

/**
 * The keys of a batch to which access was denied, or undefined if there are none. The batch itself
 * succeeds even then.
 */
export function deniedKeysOf(output: object): readonly string[] | undefined {
  const { results } = output as { results?: readonly { key: string; code?: string }[] };
  const denied = results?.filter(
    ({ code }) => code === 'PERMISSION_DENIED' || code === 'UNAUTHENTICATED',
  );
  return denied?.length ? denied.map(({ key }) => key) : undefined;
}

export function objectUnlessEmpty(
  fields: readonly (readonly [string, unknown])[],
): object | undefined {
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}
