/**
 * Replays etcd's changes through a watch, up to its current revision. Every etcd revision has at
 * least one change, so a watch on all keys is sure to receive events of the current revision. They
 * mark the end of the replay.
 *
 * `findWrittenKey` uses a replay to check whether clients have written to etcd since a revision.
 */
import { EventType } from '@kvstore/features/etcd/api';
import type { Connection } from './connection.ts';
import { type Change, entryOf, keyBytes } from './keys.ts';
import { fetchLeaseTtls } from './leases.ts';
import { currentState } from './snapshot.ts';

interface Replay {
  /** The replay starts after this revision. */
  readonly after: number;
  /**
   * Whether to fetch each key's state before the change. If false, `onChange` always gets
   * 0 (no lease) as `previousLease`.
   */
  readonly withPrevious: boolean;
  /** After a reconnect, this callback may receive the first changes of a revision again. */
  onChange(change: Change, previousLease: bigint): Promise<void>;
}

const NO_LEASE = 0n;
const ALL_KEYS = { key: keyBytes('\0'), range_end: keyBytes('\0') };

/** Returns the revision that the replay has reached. */
export async function replayChanges(source: Connection, replay: Replay): Promise<number> {
  const { revision: currentRevision } = await currentState(source);
  if (currentRevision <= replay.after) return currentRevision;
  // The first revision that has not been replayed completely. After a reconnect, the watch starts
  // there.
  let nextRevision = replay.after + 1;
  const request = () => ({
    create_request: {
      ...ALL_KEYS,
      start_revision: nextRevision,
      fragment: true,
      prev_kv: replay.withPrevious,
    },
  });
  await source.watch(request, async ({ events = [], fragment }) => {
    for (const { type, kv, prev_kv: previous } of events) {
      if (kv === undefined) continue;
      if (kv.mod_revision > currentRevision) return 'done';
      nextRevision = kv.mod_revision;
      const entry = entryOf(kv);
      const change = { key: entry.key, entry: type === EventType.DELETE ? undefined : entry };
      await replay.onChange(change, previous?.lease ?? NO_LEASE);
    }
    // etcd splits a large response into fragments. Unless more fragments follow, the revision is
    // complete.
    if (events.length > 0 && !fragment) nextRevision++;
    return nextRevision > currentRevision ? 'done' : 'more';
  });
  return currentRevision;
}

/**
 * Finds a key that a client has written after revision `after`. Keys deleted because their lease
 * expired or was revoked do not count.
 */
export async function findWrittenKey(
  source: Connection,
  after: number,
): Promise<string | undefined> {
  let writtenKey: string | undefined;
  // Saves a request for each further key of the same lease.
  let lastGoneLease: bigint | undefined;
  const isLeaseGone = async (lease: bigint): Promise<boolean> => {
    if (lease === NO_LEASE) return false;
    if (lease === lastGoneLease) return true;
    // A lease that has expired or was revoked has no TTLs.
    return (await fetchLeaseTtls(source, lease)) === undefined;
  };
  await replayChanges(source, {
    after,
    withPrevious: true,
    async onChange({ key, entry }, previousLease) {
      if (writtenKey !== undefined) return;
      const isDeletedWithLease = entry === undefined && (await isLeaseGone(previousLease));
      if (isDeletedWithLease) lastGoneLease = previousLease;
      else writtenKey = key;
    },
  });
  return writtenKey;
}
