/**
 * Determines which keys an API operation touches, so that calls can be ordered. The store validates
 * the request itself.
 */
import type { OperationName } from '../http/operation-call.ts';
import type { Range } from '../model/range.ts';
import type { Claim } from './call-order.ts';

type Fields = Readonly<Record<string, unknown>>;

const READS: ReadonlySet<OperationName> = new Set(['Get', 'History', 'BatchGet']);
const WRITES: ReadonlySet<OperationName> = new Set([
  'Put',
  'Delete',
  'SetTtl',
  'Patch',
  'BatchPut',
  'BatchDelete',
  'Transaction',
]);
/** Request fields that list keys, or objects with a `key`. */
const LISTS = ['keys', 'entries', 'operations', 'compare', 'success', 'failure'];

/**
 * Returns the call's claim: the keys that it touches, and whether it writes them. Returns undefined
 * for operations that wait for no other call, such as listings, leases and locks.
 */
export function claimOf(
  name: OperationName,
  request: object,
  clientNamespace: string,
): Claim | undefined {
  const fields = request as Fields;
  const text = (field: string): string => (typeof fields[field] === 'string' ? fields[field] : '');
  const namespace = namespaceOf(fields, clientNamespace);
  if (name === 'DeleteRange') {
    const range = { prefix: text('prefix'), start: text('start'), end: text('end') };
    return { namespace, keys: [], range, isWrite: true };
  }
  const writes = WRITES.has(name);
  if (!writes && !READS.has(name)) return undefined;
  // Each item is a key, or an object with a `key`. The request itself is the first item, because a
  // single-key request has its `key` at the top level.
  const items = [fields, ...LISTS.flatMap((list) => fields[list] ?? [])];
  const keys = items.map((item) =>
    typeof item === 'object' ? (item as Fields | null)?.['key'] : item,
  );
  const claim = { namespace, keys: keys.filter((key) => typeof key === 'string'), isWrite: writes };
  // A condition on a range must see the client's earlier writes, and none of its later ones.
  const [range, ...others] = [fields['if_unchanged'] ?? []].flat() as readonly Range[];
  return range ? { ...claim, range: others.length === 0 ? range : {} } : claim;
}

/** A missing namespace means the client's, and an empty one means `default`. */
function namespaceOf(fields: Fields, clientNamespace: string): string {
  const requested = fields['namespace'] ?? clientNamespace;
  if (requested === clientNamespace) return clientNamespace;
  return typeof requested === 'string' && requested !== '' ? requested : 'default';
}
