/**
 * Gives the puts of a watch with `reverse` an `order` that ascends while their index terms and keys
 * descend. So clients sort every result by the same rule.
 */
import { type WatchedChange, WatchedRevision } from '@kvstore/cluster-client';

/** Sorts after every hexadecimal digit, so that a key comes after the longer keys that begin with it. */
const END = 'g';

export function withReversedOrder({
  revision,
  changes,
  snapshot,
}: WatchedRevision): WatchedRevision {
  return new WatchedRevision(revision, changes.map(reversed), snapshot);
}

function reversed(change: WatchedChange): WatchedChange {
  if (change.record.kind === 'tombstone') return change;
  const row = Buffer.concat([Buffer.from(change.order ?? '', 'hex'), change.key]);
  for (const [at, byte] of row.entries()) row[at] = 0xff - byte;
  return { ...change, order: row.toString('hex') + END };
}
