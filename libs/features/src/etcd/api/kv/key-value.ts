/** A stored record as etcd's `KeyValue`. */
import type { KvEntry } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { OperationContext } from '@kvstore/service';
import { wideLeaseId } from '@kvstore/state-machine';
import type { KeyValue } from '../messages.ts';

type Stored = Pick<KvEntry, 'createRevision' | 'modRevision' | 'version' | 'value'> &
  Parameters<typeof wideLeaseId>[0];

/** The value is empty if it is stored in chunks: see `wholeValue`. */
export function keyValueOf(key: Uint8Array, record: Stored): KeyValue {
  return {
    key,
    create_revision: record.createRevision,
    mod_revision: record.modRevision,
    version: record.version,
    value: record.value,
    lease: wideLeaseId(record),
  };
}

/**
 * Reads a value from its chunks. The value may be large, and the caller must account for its
 * memory. Throws `FailureException`.
 */
export async function wholeValue(
  entry: KvEntry,
  { kv, timeoutMs }: OperationContext,
): Promise<Uint8Array> {
  return orThrow(await kv.values.readWhole(entry, timeoutMs));
}
