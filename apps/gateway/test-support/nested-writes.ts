/** Nested transactions, which only etcd's API sends. */
import type { NestedOperation, NestedPut } from '@kvstore/state-machine';

export function nestedPut(
  key: string | Uint8Array,
  value: string,
  more: Partial<NestedPut> = {},
): NestedPut {
  const flags = { keepsValue: false, keepsLease: false, withPrevious: false };
  return {
    kind: 'put',
    key: Buffer.from(key),
    value: Buffer.from(value),
    lease: 0n,
    ...flags,
    ...more,
  };
}

export function nested(
  success: readonly NestedOperation[],
  failure: readonly NestedOperation[] = [],
) {
  const write = { namespace: 'default', principal: 'anonymous', idempotencyKey: undefined };
  return { kind: 'nested-transaction', ...write, compares: [], success, failure } as const;
}
