/**
 * In an active-active namespace, two regions accept writes and send them to each other.
 *
 * The `active` query returns the states of all active-active namespaces, or the state of one
 * namespace and the next local writes to send to its peer region. The list of writes ends at the
 * first large value.
 *
 * The state is sent along with the writes, and acknowledges the peer's writes. The peer resolves a
 * conflict by stamps (logical timestamps) only while its own write is unacknowledged. So the state
 * and the writes must come from the same snapshot. With two reads, this could happen:
 *   1. The local write A is read.
 *   2. The peer's newer write B arrives, and replaces A.
 *   3. The state is read, and acknowledges B.
 *   4. The peer gets A with that acknowledgement, sees no conflict, and overwrites B with A.
 *
 *   result: u8 count × state · u16 count × write · position · u8 more
 *   write:  u64 stamp · u16+key · u32+stored record (empty: none)
 */
import { type ByteReader, constant, Field, optional, struct, type ValueOf } from '@kvstore/std';
import { decodeRecord, type StoredRecord } from '../records/stored-record.ts';
import {
  ACTIVE_POSITION,
  type ActivePosition,
  type ActiveState,
  readActiveState,
} from './active-state.ts';

export type ActiveQuery = ValueOf<typeof ACTIVE_QUERY>;
export const ACTIVE_QUERY = struct({
  kind: constant('active'),
  /** Empty means all namespaces. */
  namespace: Field.text8,
  /**
   * The position in this region's outgoing stream after which writes are returned. If undefined, no
   * writes are returned.
   */
  after: optional(ACTIVE_POSITION),
});

export interface ActiveResult {
  /** Removed namespaces are left out. */
  readonly states: readonly ActiveState[];
  readonly writes: readonly StampedWrite<StoredRecord | undefined>[];
  readonly next: ActivePosition;
  readonly more: boolean;
}

export interface StampedWrite<Record> {
  /** The write's logical timestamp, or 0 if the key was written before the namespace became active-active. */
  readonly stamp: number;
  readonly key: Uint8Array;
  /** The key's current record, if it has one. */
  readonly record: Record;
}

export function readActiveResult(reader: ByteReader): ActiveResult {
  const states = reader.list(reader.u8(), () => readActiveState(reader));
  const writes = reader.list(reader.u16(), () => {
    const [stamp, key, stored] = [reader.u64(), reader.bytes16(), reader.bytes32()];
    return { stamp, key, record: stored.length === 0 ? undefined : decodeRecord(stored) };
  });
  return { states, writes, next: ACTIVE_POSITION.read(reader), more: reader.flag() };
}
