/** Extracts the audit log details from an etcd request: keys, leases and revisions, never values. */
import { Limits } from '@kvstore/contract';
import { KEYS_MAX, type Subject, decodeKey } from '@kvstore/service';
import { AlarmAction } from './messages.ts';

type Message = Readonly<Record<string, unknown>>;

/** The request fields that are audited as keys. `name` is the name of a lock or an election. */
const KEY_FIELDS = ['key', 'name'];
const NESTED_FIELDS = [
  'compare',
  'success',
  'failure',
  'leader',
  'request_range',
  'request_put',
  'request_delete_range',
  'request_txn',
];
/** Maps request fields to their names in the audit record. */
const PARAMETERS = {
  range_end: 'end',
  lease: 'lease',
  ID: 'lease',
  revision: 'revision',
  start_revision: 'from_revision',
};

/**
 * The operation of each field that holds a range. Deletes come first, so that they are kept when a
 * long list of ranges is truncated.
 */
const RANGE_OPERATIONS = {
  request_delete_range: 'delete',
  compare: 'compare',
  request_range: 'read',
};

/** The response fields that can hold a lease id, which the store may have generated. */
interface Leased {
  readonly ID?: bigint;
  readonly lease?: bigint;
  readonly leader?: Leased;
}

export function etcdSubjectOf(namespace: string, request: object, response: Leased = {}): Subject {
  const messages = messagesIn(request as Message);
  const keys = [...new Set(messages.flatMap(keysOf))];
  const parameters = parametersOf(request as Message, response, rangesOf(messages));
  return {
    namespace,
    keys: keys.length === 0 ? undefined : keys.slice(0, KEYS_MAX),
    count: keys.length > KEYS_MAX ? keys.length : undefined,
    parameters: parameters.size === 0 ? undefined : Object.fromEntries(parameters),
  };
}

/** Collects the audited parameters that are set. The response's lease overrides the request's. */
function parametersOf(
  request: Message,
  response: Leased,
  ranges: readonly object[],
): Map<string, unknown> {
  const parameters = new Map<string, unknown>();
  for (const [field, name] of Object.entries(PARAMETERS)) {
    const value = toAuditValue(request[field]);
    if (value) parameters.set(name, value);
  }
  const responseLease = toAuditValue(response.ID ?? (response.leader ?? response).lease);
  if (responseLease) parameters.set('lease', responseLease);
  if (request['action'] === AlarmAction.DEACTIVATE) parameters.set('disarm', true);
  if (ranges.length > 0) parameters.set('ranges', ranges.slice(0, KEYS_MAX));
  if (ranges.length > KEYS_MAX) parameters.set('range_count', ranges.length);
  return parameters;
}

/** Returns the message and all messages nested in it. */
function messagesIn(message: Message): Message[] {
  const inner = NESTED_FIELDS.flatMap((field) => message[field] ?? []) as Message[];
  return [message, ...inner.flatMap(messagesIn)];
}

function keysOf(message: Message): string[] {
  return KEY_FIELDS.map((field) => message[field])
    .filter((key) => key instanceof Uint8Array)
    .map(truncatedKeyText);
}

/**
 * Lists the key ranges within a transaction. An operation without `range_end` names a single key,
 * and is left out.
 */
function rangesOf(messages: readonly Message[]): object[] {
  return Object.entries(RANGE_OPERATIONS).flatMap(([field, operation]) =>
    (messages.flatMap((message) => message[field] ?? []) as Message[])
      .map(({ key, range_end }) => ({
        operation,
        key: toAuditValue(key),
        end: toAuditValue(range_end),
      }))
      .filter(({ end }) => end),
  );
}

/**
 * Converts keys and 64-bit integers to text. `0n` means that a field is unset, and is left as it
 * is, so that it is dropped as falsy.
 */
function toAuditValue(value: unknown): unknown {
  if (value instanceof Uint8Array) return truncatedKeyText(value);
  return typeof value === 'bigint' && value !== 0n ? String(value) : value;
}

/** Truncates the key to the maximum length, because rejected requests with oversized keys are audited too. */
function truncatedKeyText(key: Uint8Array): string {
  return decodeKey(key.subarray(0, Limits.keyBytesMax));
}
