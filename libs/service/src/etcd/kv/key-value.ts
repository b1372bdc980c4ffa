/** A key as etcd shows it. */
import { wideLeaseId } from '@kvstore/state-machine';
import type { KeyValue } from '../messages.ts';

type Stored = Parameters<typeof wideLeaseId>[0] & {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
};

export function keyValueOf(key: Uint8Array, record: Stored, value: Uint8Array): KeyValue {
  return {
    key,
    create_revision: record.createRevision,
    mod_revision: record.modRevision,
    version: record.version,
    value,
    lease: wideLeaseId(record),
  };
}
