/** Reads etcd's changes up to its current revision. Every etcd revision has at least one change. */
import { EventType } from '@kvstore/features/etcd/api';
import type { Connection } from './connection.ts';
import { type Change, entryOf, keyBytes } from './keys.ts';
import { timesOf } from './leases.ts';
import { presentState } from './snapshot.ts';

interface Replay {
  /** The replay starts after this revision. */
  readonly after: number;
  /** If false, `previousLease` is always 0. */
  readonly withPrevious: boolean;
  /** After a reconnect, this callback may receive the first changes of a revision again. */
  onChange(change: Change, previousLease: bigint): Promise<void>;
}

const ALL_KEYS = { key: keyBytes('\0'), range_end: keyBytes('\0') };

/** Returns the revision that the replay has reached. */
export async function replayChanges(source: Connection, replay: Replay): Promise<number> {
  const { revision: present } = await presentState(source);
  if (present <= replay.after) return present;
  let next = replay.after + 1;
  const request = () => ({
    create_request: {
      ...ALL_KEYS,
      start_revision: next,
      fragment: true,
      prev_kv: replay.withPrevious,
    },
  });
  await source.watch(request, async ({ events = [], fragment }) => {
    for (const { type, kv, prev_kv: previous } of events) {
      if (kv === undefined) continue;
      if (kv.mod_revision > present) return 'done';
      next = kv.mod_revision;
      const entry = entryOf(kv);
      const change = { key: entry.key, entry: type === EventType.DELETE ? undefined : entry };
      await replay.onChange(change, previous?.lease ?? 0n);
    }
    if (events.length > 0 && !fragment) next++;
    return next > present ? 'done' : 'more';
  });
  return present;
}

/**
 * Finds a key that a client has written after revision `after`. Keys deleted because their lease
 * expired or was revoked do not count.
 */
export async function writtenKey(source: Connection, after: number): Promise<string | undefined> {
  let written: string | undefined;
  let lastEnded: bigint | undefined;
  const hasEnded = async (lease: bigint): Promise<boolean> =>
    lease === lastEnded || (lease !== 0n && (await timesOf(source, lease)) === undefined);
  await replayChanges(source, {
    after,
    withPrevious: true,
    async onChange({ key, entry }, lease) {
      if (written !== undefined) return;
      if (entry === undefined && (await hasEnded(lease))) lastEnded = lease;
      else written = key;
    },
  });
  return written;
}
