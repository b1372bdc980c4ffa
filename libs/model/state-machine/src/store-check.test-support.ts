/**
 * Checks a store for contradictions between data that is stored twice: indexes, counters, windows.
 */
import { assert, equalBytes, type Revision } from '@kvstore/std';
import { identityOfChange } from './authors/change-value.ts';
import { decodeReleasedEntry } from './uploads/ended-chunks.ts';
import { readU32, readU64 } from './records/fixed-fields.ts';
import { decodeLease } from './leases/lease-table.ts';
import { hex, type MemoryStore } from './keys/memory-store.test-support.ts';
import { decodeExpiryKey, expiryKey, ExpiryKind } from './expiry/expiry-keys.ts';
import {
  changeKey,
  decodeIdentity,
  identityOf,
  LEASE_COUNT_KEY,
  leaseAliasKey,
  identityOfLeaseMember,
  newestVersionKeyOf,
  RESERVED_NAMESPACE_PREFIX,
  setRevision,
  System,
} from './keys/ordered-keys.ts';
import type { KeyValue } from './keys/ordered-store.ts';
import { decodeRecord, type StoredRecord } from './records/stored-record.ts';
import { SystemState } from './system-state.ts';
import { decodeUpload } from './uploads/upload-table.ts';

export function checkStore(store: MemoryStore): void {
  const state = SystemState.load(store);
  const pairs = store.pairs();
  /**
   * For each key, the revision of the last version visited, which is when the next older version
   * was replaced.
   */
  const ends = new Map<string, number>();
  const newest = new Map<
    string,
    { keyLength: number; identity: Uint8Array; record: StoredRecord }
  >();
  const changes = changesOf(pairs, state);
  const chunked = new Map<number, number>();
  let versions = 0;
  for (const { key, value } of pairs.filter((pair) => pair.key[0] === 1)) {
    const identity = identityOf(key);
    const { namespace, key: userKey } = decodeIdentity(identity);
    const record = decodeRecord(value);
    const revision = record.modRevision;
    const expectedKey = newestVersionKeyOf(identity);
    setRevision(expectedKey, revision);
    assert(equalBytes(key, expectedKey), 'a record under the key of another revision');
    // Index rows have no change records. Index build steps have them, but do not count as keys.
    if (namespace.startsWith(RESERVED_NAMESPACE_PREFIX) && namespace !== RESERVED_NAMESPACE_PREFIX)
      continue;
    versions += 1;
    assert(changes.has(`${revision} ${hex(identity)}`), 'a version without its change');
    if (namespace === RESERVED_NAMESPACE_PREFIX) continue;
    const id = hex(identity);
    if (record.kind === 'value' && record.chunks !== undefined) {
      const { upload, count } = record.chunks;
      // Below the watermark, chunks may be gone, except those of the value that was current then.
      const isPresent = !newest.has(id);
      if (isPresent || (ends.get(id) ?? 0) > state.watermark) chunked.set(upload, count);
    }
    ends.set(id, revision);
    if (!newest.has(id)) newest.set(id, { keyLength: userKey.length, identity, record });
  }
  assert(changes.size === versions, 'a change without version');
  const expected = new Set<string>();
  const leased = new Map<number, string[]>();
  let keys = 0;
  let bytes = 0;
  for (const { keyLength, identity, record } of newest.values()) {
    if (record.kind !== 'value') continue;
    keys += 1;
    bytes += keyLength + (record.chunks?.bytes ?? record.value.length);
    if (record.expiresAt !== undefined) {
      expected.add(hex(expiryKey(record.expiresAt, ExpiryKind.key, identity)));
    }
    if (record.lease === undefined) continue;
    assert(record.expiresAt === undefined, 'a key with a lease and a time to live');
    leased.set(record.lease, [...(leased.get(record.lease) ?? []), hex(identity)]);
  }
  assert(keys === state.keys && bytes === state.bytes, 'live keys and bytes are miscounted');
  checkSystem(store, expected);
  checkLeases(store, leased);
  checkChunks(store, chunked);
}

/**
 * Every chunk must belong to a version that can be read, to an upload, or to what is removed soon.
 * `chunked` has the number of chunks of each version that can be read.
 */
function checkChunks(store: MemoryStore, chunked: ReadonlyMap<number, number>): void {
  const stored = new Map<number, number>();
  const due = new Map(chunked);
  let [uploads, bytes, chunks] = [0, 0, 0];
  const totals = [0, 0, 0];
  for (const { key, value } of store.pairs().filter((pair) => pair.key[0] === 0)) {
    const kind = key[1] ?? 0;
    if (kind === 10 && key.length === 2) {
      totals.splice(0, 3, readU32(value, 8), readU64(value, 12), readU64(value, 20));
    } else if (kind === 10) {
      const upload = decodeUpload(readU64(key, 2), value);
      due.set(upload.id, upload.chunks);
      uploads += 1;
      bytes += upload.bytes;
    } else if (kind === 11) {
      const upload = readU64(key, 2);
      stored.set(upload, (stored.get(upload) ?? 0) + 1);
      assert(readU32(key, 10) === (stored.get(upload) ?? 0) - 1, 'a chunk is missing');
      chunks += 1;
    } else if (kind === 12) {
      const ended = decodeReleasedEntry(key, value);
      due.set(ended.upload, ended.chunks);
    }
  }
  const text = (map: ReadonlyMap<number, number>): string =>
    [...map]
      .filter(([, count]) => count > 0)
      .toSorted(([a], [b]) => a - b)
      .join(' ');
  assert(text(due) === text(stored), 'chunks without an owner, or an owner without its chunks');
  assert([uploads, bytes, chunks].join() === totals.join(), 'uploads are miscounted');
}

/** Each lease must list exactly the keys that name it, and have one entry in the index. */
function checkLeases(store: MemoryStore, leased: ReadonlyMap<number, readonly string[]>): void {
  const places: string[] = [];
  const listed: string[] = [];
  const indexed: string[] = [];
  const [chosen, aliases]: [string[], string[]] = [[], []];
  for (const { key, value } of store.pairs().filter((pair) => pair.key[0] === 0)) {
    const id = ![6, 7, 8].includes(key[1] ?? 0) || key.length < 10 ? 0 : readU64(key, 2);
    if (key[1] === 6 && key.length === 10) {
      const { keys, indexedAt, namespace, wideId = BigInt(id) } = decodeLease(id, value);
      if (wideId !== BigInt(id)) chosen.push(`${hex(leaseAliasKey(namespace, wideId))} ${id}`);
      assert(keys === (leased.get(id)?.length ?? 0), 'keys of a lease are miscounted');
      places.push(`${indexedAt} ${id}`);
    }
    if (key[1] === 7) listed.push(`${id} ${hex(identityOfLeaseMember(key))}`);
    if (key[1] === System.leaseAlias) aliases.push(`${hex(key)} ${readU64(value, 0)}`);
    if (key[1] === 8) indexed.push(`${id} ${readU64(decodeExpiryKey(key).id, 0)}`);
  }
  const named = [...leased].flatMap(([id, keys]) => keys.map((key) => `${id} ${key}`));
  assert(named.toSorted().join() === listed.toSorted().join(), 'a lease lists other keys');
  assert(places.toSorted().join() === indexed.toSorted().join(), 'the index has other leases');
  assert(chosen.toSorted().join() === aliases.join(), 'leases have other aliases');
  const count = store.get(LEASE_COUNT_KEY);
  assert(places.length === (count === undefined ? 0 : readU64(count, 0)), 'leases are miscounted');
}

/**
 * Every revision must have changes, numbered from 0. Only an empty store may skip revisions, up to
 * the watermark. No key may occur twice in a revision.
 */
function changesOf(
  pairs: readonly KeyValue[],
  { revision, watermark }: SystemState,
): ReadonlySet<string> {
  const changes = new Set<string>();
  let last = { at: 0, n: 0 };
  for (const { key, value: stored } of pairs.filter((pair) => pair.key[0] === 2)) {
    const value = identityOfChange(stored);
    const at = readU64(key, 1);
    const n = at === last.at ? last.n + 1 : 0;
    const isAhead = at > last.at + 1 && at <= watermark + 1;
    last = { at: n > 0 || isAhead ? at : last.at + 1, n };
    assert(equalBytes(key, changeKey(last.at as Revision, n)), 'a revision or a change is missing');
    assert(n === 0 || value === stored, 'an attribution is stored twice in one revision');
    assert(!changes.has(`${last.at} ${hex(value)}`), 'a key is changed twice in one revision');
    changes.add(`${last.at} ${hex(value)}`);
  }
  assert(Math.max(last.at, watermark) === revision, 'revisions without a change');
  return changes;
}

function checkSystem(store: MemoryStore, expected: Set<string>): void {
  const system = store.pairs().filter((pair) => pair.key[0] === 0);
  const sessions = new Map<number, { doneBelow: number; highest: number; expiresAt: number }>();
  for (const { key, value } of system) {
    if (key[1] === 2) {
      const [expiresAt, doneBelow, highest] = [
        readU64(value, 8),
        readU64(value, 16),
        readU64(value, 24),
      ];
      assert(highest < doneBelow + 4096, 'a window of more than 4,096');
      sessions.set(readU64(key, 2), { doneBelow, highest, expiresAt });
    }
    if (key[1] === 3) {
      const session = sessions.get(readU64(key, 2));
      const batchNo = readU64(key, 10);
      assert(session !== undefined, 'an outcome without a session');
      assert(batchNo >= session.doneBelow && batchNo <= session.highest, 'outcome out of window');
    }
    if (key[1] === 4) {
      expected.add(hex(expiryKey(readU64(value, 8), ExpiryKind.idempotency, key)));
    }
    if (key[1] === 10 && key.length === 10) {
      const { dueAt } = decodeUpload(readU64(key, 2), value);
      expected.add(hex(expiryKey(dueAt, ExpiryKind.upload, key.slice(2))));
    }
  }
  let indexed = 0;
  const sessionEntries = new Set<number>();
  for (const { key } of system.filter((pair) => pair.key[1] === 5)) {
    const item = decodeExpiryKey(key);
    if (item.kind === ExpiryKind.session) {
      const id = readU64(item.id, 0);
      const session = sessions.get(id);
      assert(session !== undefined && !sessionEntries.has(id), 'a stray session entry');
      sessionEntries.add(id);
    } else {
      indexed += 1;
      assert(expected.has(hex(key)), 'an expiry entry without its owner');
    }
  }
  assert(indexed === expected.size, 'an owner without its expiry entry');
  assert(sessionEntries.size === sessions.size, 'a session without its expiry entry');
}
