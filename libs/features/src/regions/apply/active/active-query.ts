/**
 * Answers the `active` query. In an active-active namespace, two regions accept writes and send
 * them to each other. The query reads the state of this exchange and, if asked, a page of the
 * writes to send to the peer region. The writes come in two phases:
 *
 *   1. The initial copy: the keys that the namespace had when it became active-active.
 *   2. The backlog: the later writes that the peer has not acknowledged, by timestamp (`stamp`).
 *
 * An `ActivePosition` says where to continue. With a `key`, the initial copy continues at that key.
 * Without a key, the backlog continues after the position's `stamp`.
 */
import {
  ACTIVE_POSITION,
  type ActivePosition,
  type ActiveQuery,
  type ActiveState,
  KeyWalk,
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  type QueryableState,
  readLiveVersion,
  readModRevision,
  type Slice,
  type StampedWrite,
  userKeyOf,
  versionPrefixLength,
  writeActiveState,
} from '@kvstore/state-machine';
import type { ByteWriter } from '@kvstore/std';
import type { ActiveTable } from './active-table.ts';

interface ActiveSource extends Pick<QueryableState, 'store' | 'state' | 'uploads'> {
  readonly active: ActiveTable;
}

/** Size limits of a result, which must fit into one command. The first write is always included. */
const RESULT_MAX = { writes: 500, bytes: 160 * 1024 } as const;
const NOTHING = new Uint8Array(0);
/** The stamp of the keys in the initial copy, which predate all stamped writes. */
const COPY_STAMP = 0;
const BACKLOG_START: ActivePosition = { stamp: COPY_STAMP, key: undefined };

/**
 * Appends the namespace's state and a page of its writes to `writer`. An empty `namespace` selects
 * the states of all active-active namespaces. The page is empty unless the position `after` is
 * given and the namespace's replication is running.
 */
export function runActiveQuery(
  source: ActiveSource,
  { namespace, after }: ActiveQuery,
  slice: Slice,
  writer: ByteWriter,
): void {
  const states = source.active.all.filter(
    (each) => each.phase !== 'removed' && (namespace === '' || each.namespace === namespace),
  );
  writer.u8(states.length);
  for (const state of states) writeActiveState(writer, state);
  const page = new Page(source, after ?? BACKLOG_START);
  const state = source.active.find(namespace);
  if (after !== undefined && state?.phase === 'running') {
    if (after.key === undefined) page.readBacklog(state);
    else page.readCopy(state, after.key, slice);
  }
  writer.u16(page.writes.length);
  for (const { stamp, key, record } of page.writes) writer.u64(stamp).bytes16(key).bytes32(record);
  ACTIVE_POSITION.write(writer, page.next).u8(Number(page.more));
}

class Page {
  readonly writes: StampedWrite<Uint8Array>[] = [];
  /** Where the next page begins. */
  next: ActivePosition;
  /** Whether further writes may follow at `next`. */
  more = false;
  readonly #source: ActiveSource;
  #bytesLeft: number = RESULT_MAX.bytes;

  constructor(source: ActiveSource, after: ActivePosition) {
    this.#source = source;
    this.next = after;
  }

  /**
   * Reads the backlog: the writes with stamps above `acknowledged`, up to `clock`, which is the
   * highest stamp so far.
   */
  readBacklog({ namespace, acknowledged, clock }: ActiveState): void {
    const { active, store } = this.#source;
    const after = Math.max(this.next.stamp, acknowledged);
    // One write more than a page holds reveals whether another page follows.
    const entries = active.backlogEntries(namespace, after, clock, RESULT_MAX.writes + 1);
    for (const { key, stamp } of entries) {
      // The backlog lists only keys, so look up the key's current record. An empty record is sent
      // if the store has none.
      const probe = newestVersionKey(namespace, key);
      const record = store.newest(probe, versionPrefixLength(probe)) ?? NOTHING;
      const wasAdded = this.#tryAdd({ stamp, key, record });
      if (!wasAdded) {
        this.more = true;
        return;
      }
      this.next = { stamp, key: undefined };
    }
  }

  /**
   * Reads the initial copy. `since` is the revision at which the namespace became active-active.
   * Keys written later are skipped: they are in the backlog, or came from the peer.
   */
  readCopy({ namespace, isSeed, since }: ActiveState, from: Uint8Array, slice: Slice): void {
    const { store, state: currentReadPoint } = this.#source;
    // Even after the last key of the initial copy, the backlog remains to be read.
    this.more = true;
    // Only the seed, the region whose namespace had keys when it became active-active, has a copy
    // to send.
    if (!isSeed) {
      this.next = BACKLOG_START;
      return;
    }
    const bounds = { from: newestVersionKey(namespace, from), to: namespaceEnd(namespace) };
    const walk = new KeyWalk(store, { ...bounds, reverse: false }, currentReadPoint, slice);
    const userKeyOffset = namespacePrefix(namespace).length;
    let resumeKey: Uint8Array | undefined;
    try {
      while (resumeKey === undefined && walk.nextLive()) {
        const { versionKey, recordOffset, recordLength } = walk;
        if (readModRevision(walk.headBytes.subarray(recordOffset)) > since) continue;
        const record = walk.wholeBytes.subarray(recordOffset, recordOffset + recordLength);
        const key = userKeyOf(versionKey, userKeyOffset);
        const wasAdded = this.#tryAdd({ stamp: COPY_STAMP, key, record });
        if (!wasAdded) resumeKey = versionKey;
      }
      // The walk also stops when `slice`, the work limit of one page, is used up. `nextVersionKey`
      // is undefined only if no key remains.
      resumeKey ??= walk.nextVersionKey;
    } finally {
      walk.close();
    }
    if (resumeKey === undefined) this.next = BACKLOG_START;
    else this.next = { stamp: COPY_STAMP, key: userKeyOf(resumeKey, userKeyOffset) };
  }

  /** Returns false if the page is full. */
  #tryAdd(write: StampedWrite<Uint8Array>): boolean {
    const { key, record } = write;
    const { length } = this.writes;
    this.#bytesLeft -= key.length + record.length;
    if (length === RESULT_MAX.writes || (length > 0 && this.#bytesLeft < 0)) return false;
    this.writes.push(write);
    // A value that is stored in chunks ends the page, because only the last write may have chunks.
    if (record.length > 0 && readLiveVersion(record)?.chunks !== undefined) this.#bytesLeft = 0;
    return true;
  }
}
