/**
 * The states of the active-active namespaces, or of one with the next writes that its peer needs. Both are of the
 * same state of the store, which is what makes an acknowledgement safe. A large value ends the result.
 *
 *   query:  u8+namespace (empty: all) · u8 has a position · [position]
 *   result: u8 states × state · u16 writes × (u64 stamp · u16+key · u32+stored record, empty: none) · position · u8 more
 */
import { type ByteReader, type ByteWriter, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import {
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  userKeyOf,
  versionPrefixLength,
} from '../../../../../state-machine/src/ordered-keys.ts';
import { KeyWalk } from '../../../../../state-machine/src/queries/key-walk.ts';
import type { Source } from '../../../../../state-machine/src/queries/read-point.ts';
import type { Slice } from '../../../../../state-machine/src/queries/slice.ts';
import { decodeRecord, readModRevision, readVersion, type StoredRecord } from '../../../../../state-machine/src/stored-record.ts';
import {
  type ActivePosition,
  type ActiveState,
  type ActiveTable,
  readActivePosition,
  readActiveState,
  writeActivePosition,
  writeActiveState,
} from './active-table.ts';

export interface ActiveQuery {
  readonly kind: 'active';
  /** Empty: all. */
  readonly namespace: string;
  /** Undefined: no writes. */
  readonly after: ActivePosition | undefined;
}

interface ActiveSource extends Pick<Source, 'store' | 'state' | 'uploads'> {
  readonly active: ActiveTable;
}

export interface ActiveResult {
  /** Without the removed ones. */
  readonly states: readonly ActiveState[];
  readonly writes: readonly StampedWrite<StoredRecord | undefined>[];
  readonly next: ActivePosition;
  readonly more: boolean;
}

interface StampedWrite<Record> {
  /** 0: the key is from before the namespace was added. */
  readonly stamp: number;
  readonly key: Uint8Array;
  /** The key's present record. */
  readonly record: Record;
}

/** The result becomes one command. The first write always fits. */
const RESULT_MAX = { writes: 500, bytes: 160 * 1024 } as const;
const NOTHING = new Uint8Array(0);

export function writeActiveQuery(writer: ByteWriter, { namespace, after }: ActiveQuery): void {
  writer.bytes8(encodeUtf8(namespace)).u8(Number(after !== undefined));
  if (after !== undefined) writeActivePosition(writer, after);
}

export function readActiveQuery(reader: ByteReader): ActiveQuery {
  const namespace = decodeUtf8(reader.bytes8());
  const after = reader.flag() ? readActivePosition(reader) : undefined;
  return { kind: 'active', namespace, after };
}

export function readActiveResult(reader: ByteReader): ActiveResult {
  const states = reader.list(reader.u8(), () => readActiveState(reader));
  const writes = reader.list(reader.u16(), () => {
    const [stamp, key, stored] = [reader.u64(), reader.bytes16(), reader.bytes32()];
    return { stamp, key, record: stored.length === 0 ? undefined : decodeRecord(stored) };
  });
  return { states, writes, next: readActivePosition(reader), more: reader.flag() };
}

/** Appends the result. */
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
  const page = new Page(source, after ?? { stamp: 0, key: undefined });
  const state = source.active.find(namespace);
  if (after !== undefined && state?.phase === 'running') {
    if (after.key === undefined) page.readBacklog(state);
    else page.readCopy(state, after.key, slice);
  }
  writer.u16(page.writes.length);
  for (const { stamp, key, record } of page.writes) writer.u64(stamp).bytes16(key).bytes32(record);
  writeActivePosition(writer, page.next).u8(Number(page.more));
}

class Page {
  readonly writes: StampedWrite<Uint8Array>[] = [];
  next: ActivePosition;
  more = false;
  readonly #source: ActiveSource;
  #room: number = RESULT_MAX.bytes;

  constructor(source: ActiveSource, after: ActivePosition) {
    this.#source = source;
    this.next = after;
  }

  readBacklog({ namespace, acknowledged, clock }: ActiveState): void {
    const { active, store } = this.#source;
    const after = Math.max(this.next.stamp, acknowledged);
    for (const { key, stamp } of active.entries(namespace, after, clock, RESULT_MAX.writes + 1)) {
      const probe = newestVersionKey(namespace, key);
      const record = store.newest(probe, versionPrefixLength(probe)) ?? NOTHING;
      this.more = !this.#add({ stamp, key, record });
      if (this.more) return;
      this.next = { stamp, key: undefined };
    }
  }

  /** Keys that were written since the namespace was added are in the backlog, or have come from the peer. */
  readCopy({ namespace, isSeed, since }: ActiveState, from: Uint8Array, slice: Slice): void {
    const { store, state } = this.#source;
    [this.next, this.more] = [{ stamp: 0, key: undefined }, true];
    if (!isSeed) return;
    const bounds = { from: newestVersionKey(namespace, from), to: namespaceEnd(namespace) };
    const walk = new KeyWalk(store, { ...bounds, reverse: false }, state, slice);
    const keyAt = namespacePrefix(namespace).length;
    let rest: Uint8Array | undefined;
    try {
      while (rest === undefined && walk.next()) {
        const { versionKey, record = NOTHING } = walk;
        if (readModRevision(record) > since) continue;
        if (!this.#add({ stamp: 0, key: userKeyOf(versionKey, keyAt), record })) rest = versionKey;
      }
      rest ??= walk.ahead;
    } finally {
      walk.close();
    }
    this.next = { stamp: 0, key: rest && userKeyOf(rest, keyAt) };
  }

  /** False: it has no room. */
  #add(write: StampedWrite<Uint8Array>): boolean {
    const { key, record } = write;
    const { length } = this.writes;
    this.#room -= key.length + record.length;
    if (length === RESULT_MAX.writes || (length > 0 && this.#room < 0)) return false;
    this.writes.push(write);
    if (record.length > 0 && readVersion(record)?.chunks !== undefined) this.#room = 0;
    return true;
  }
}
