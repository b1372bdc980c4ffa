/**
 * The `usage` query: the number and size of the keys with a prefix, grouped by folder. The query
 * visits every key, one slice at a time, and sends no value. All slices use the same read point (a
 * revision and a log time), so their sum is consistent.
 */
import { constant, emptyAsNone, Field, list, struct, type ValueOf } from '@kvstore/std';
import { READ_POINT, resultPoint } from '../queries/read-point.ts';

export type UsageQuery = ValueOf<typeof USAGE_QUERY>;
export const USAGE_QUERY = struct({
  kind: constant('usage'),
  namespace: Field.text8,
  prefix: Field.bytes16,
  /** A folder name ends at the first delimiter after `prefix`. If empty, each key is a group of its own. */
  delimiter: Field.bytes16,
  /** Undefined reads the current state. Later slices pass the read point of the first slice. */
  at: READ_POINT,
  /** Where the previous slice ended. Undefined for the first slice. */
  resumeAt: emptyAsNone(Field.bytes16),
});

/** A folder, or a key that is not in any folder. */
export type UsageGroup = ValueOf<typeof USAGE_GROUP>;
const USAGE_GROUP = struct({
  name: Field.bytes16,
  keys: Field.u32,
  /** The size of the keys and values, as a quota counts it. */
  bytes: Field.u64,
});

export type UsageResult = ValueOf<typeof USAGE_RESULT>;
/** `runUsage` writes the groups while it walks the keys, without this layout. */
export const USAGE_RESULT = struct({
  at: resultPoint('usage without its point'),
  /** In the order of their keys. The last one may continue in the next slice. */
  groups: list(Field.u32, USAGE_GROUP),
  /** Where the next slice begins. Undefined after the last slice. */
  resumeAt: emptyAsNone(Field.bytes16),
});
