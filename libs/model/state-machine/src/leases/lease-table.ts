/**
 * Leases: groups of keys that expire together when their client no longer extends the lease.
 *
 * The store assigns every lease a numeric `id`. A "wide" lease is an etcd-style lease, which also
 * has a 64-bit "wide id". The wide id equals `id`, unless the client chose another value, which is
 * then called an "alias". For example, a client asks for the wide id 99, and the store assigns the
 * id 7. The lease is stored under 7, and a second record maps the alias 99 to 7.
 *
 * A lease lists each of its keys in a separate record, under a "member key": the lease's id, then
 * the key's "identity" (its encoded namespace and name). That record holds the key's work.
 *
 * Invariants
 *   1. A lease lists exactly the live keys whose newest version names it: at most 1,000, or 100,000
 *      if it is wide (etcd-style).
 *   2. A lease is alive until an entry removes it together with all its keys. So no read sees only
 *      a part of them.
 *   3. Ids increase, and none is reused.
 *   4. The owner of a lease never changes. The gateway decides what an owner may do.
 *   5. No two live leases of a namespace have the same wide id (`wide-ids.ts`).
 *   6. A lease's `work` (the cost of removing it) is the sum of the work recorded for its keys.
 *
 * A lease's due time in the expiry index may be too early, because extending a lease does not
 * change the index. When that time comes, the lease is indexed again at its real expiry. Leases
 * have their own index, so they never wait for many keys that expire at the same time.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
  prefixEnd,
} from '@kvstore/std';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { readU64, u64Bytes, writeU64 } from '../records/fixed-fields.ts';
import { after } from '../expiry/log-time.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import {
  identityOf,
  LEASE_ALIAS_BOUNDS,
  LEASE_COUNT_KEY,
  leaseAliasKey,
  leaseKey,
  leaseMemberKey,
  identityOfLeaseMember,
  newestVersionKey,
  type UserKey,
} from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';
import { type LeaseId, readWideId, nonZeroId, writeWideId } from './wide-ids.ts';

const KeysMax = { plain: 1_000, wide: 100_000 } as const;
/**
 * Clients cannot renew their leases while there is no leader. So an election extends every lease:
 * it lasts at least its time to live, counted from the new leader's opening entry. This constant
 * caps that extension, except for wide leases.
 */
const OPENING_EXTENSION_MS_MAX = 5_000;
/** The first feature level at which a lease records its owner. */
const OWNER_LEVEL = 8;
/**
 * `HAS_OWNER` and `IS_WIDE` are flags in the top bits of a lease's encoded key count (see
 * `writeKeysAndOwner`).
 */
const HAS_OWNER = 2 ** 31;
const IS_WIDE = 2 ** 30;
const KEY_COUNT_MASK = IS_WIDE - 1;
const U32_END = 2 ** 32;
const NOTHING = new Uint8Array(0);

export interface Lease {
  readonly id: number;
  /** All keys of the lease are in this namespace. */
  readonly namespace: string;
  readonly ttlMs: number;
  /** The expiry without any extension by an election. `expiryOf` returns the real expiry. */
  readonly expiresAt: LogTimeMs;
  /** The lease's due time in the expiry index. */
  readonly indexedAt: LogTimeMs;
  /** The number of keys attached to the lease. */
  readonly keys: number;
  /** The principal that granted the lease. Undefined if it was imported, or granted below feature level 8. */
  readonly owner: string | undefined;
  /**
   * The 64-bit id of a wide lease, which has etcd's limits. Equal to `id` unless the client chose
   * an id. Absent if the lease is not wide.
   */
  readonly wideId?: bigint;
  /**
   * The log time at which the command `lease-import` set the lease's time to live and expiry. An
   * election before that time does not extend the lease.
   */
  readonly importedAt?: LogTimeMs;
  /**
   * The work of deleting the lease's keys. A key written below the feature level `WORK_LIMIT_LEVEL`
   * is not included until it is written again.
   */
  readonly work?: number;
}

export function keysMaxOf({ wideId }: Lease): number {
  return wideId === undefined ? KeysMax.plain : KeysMax.wide;
}

/** Returns the lease's wide id if that differs from the assigned id. */
function aliasOfLease({ id, wideId }: Lease): bigint | undefined {
  return wideId === undefined || wideId === BigInt(id) ? undefined : wideId;
}

export class LeaseTable {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #expiry: ExpiryIndex;
  /** The last id that was assigned or skipped. */
  #lastId = 0;
  #count = 0;
  /** If false, no lease has an alias, so alias lookups are skipped. */
  #mayHaveAliases = false;

  constructor(store: OrderedStore, state: SystemState, expiry: ExpiryIndex) {
    this.#store = store;
    this.#state = state;
    this.#expiry = expiry;
    const stored = store.get(LEASE_COUNT_KEY);
    if (stored === undefined) return;
    this.#count = readU64(stored, 0);
    this.#lastId = readU64(stored, 8);
    const [first] = store.scan(LEASE_ALIAS_BOUNDS);
    this.#mayHaveAliases = first !== undefined;
  }

  /** Number of live leases. */
  get count(): number {
    return this.#count;
  }

  /** The last id that was assigned or skipped. */
  get lastId(): number {
    return this.#lastId;
  }

  /** Counts the keys of all leases, by reading every lease. */
  countKeys(): number {
    let keyCount = 0;
    for (const lease of this.leasesFrom(0)) keyCount += lease.keys;
    return keyCount;
  }

  /** Whether the namespace has any lease. May scan all leases. */
  hasAnyIn(namespace: string): boolean {
    for (const lease of this.leasesFrom(0)) {
      if (lease.namespace === namespace) return true;
    }
    return false;
  }

  /** The leases of all namespaces in order, from this id on. The store must not be written meanwhile. */
  *leasesFrom(id: number): Iterable<Lease> {
    if (id > this.#lastId) return;
    const bounds = { from: leaseKey(id), to: leaseKey(this.#lastId + 1) };
    // In a lease's store key, the id follows a prefix of two bytes.
    for (const { key, value } of this.#store.scan(bounds))
      yield decodeLease(readU64(key, 2), value);
  }

  /**
   * Creates a lease, which is wide if `chosenWideId` is given. That id must be unused. 0n means
   * that the assigned id serves as the wide id.
   */
  grant(
    namespace: string,
    ttlMs: number,
    principal: string | undefined,
    chosenWideId?: bigint,
  ): Lease {
    // `nextId` may return the same id twice within one log entry, so enforce that ids increase
    // (invariant 3).
    let id = Math.max(this.#lastId + 1, this.#state.nextId());
    // Skip the ids that clients have chosen as aliases in this namespace (invariant 5).
    while (this.#mayHaveAliases && this.#idOfAlias(namespace, BigInt(id)) !== undefined) id += 1;
    this.#lastId = id;
    const expiresAt = after(this.#state.logTime, ttlMs);
    const owner = this.#state.featureLevel < OWNER_LEVEL ? undefined : principal;
    const plain = { id, namespace, ttlMs, expiresAt, indexedAt: expiresAt, keys: 0, owner };
    const wideId = chosenWideId === 0n ? BigInt(id) : chosenWideId;
    const lease = wideId === undefined ? plain : { ...plain, wideId };
    this.#write(lease);
    const alias = aliasOfLease(lease);
    if (alias !== undefined) {
      this.#store.put(leaseAliasKey(namespace, alias), u64Bytes(id));
      this.#mayHaveAliases = true;
    }
    this.#expiry.insert(expiresAt, ExpiryKind.lease, u64Bytes(id));
    this.#adjustLeaseCount(1);
    return lease;
  }

  /** Ensures that later leases get ids above `id`. */
  skipIdsTo(id: number): void {
    this.#lastId = Math.max(this.#lastId, id);
    this.#saveCountAndLastId();
  }

  find(id: number): Lease | undefined {
    const stored = this.#store.get(leaseKey(id));
    return stored && decodeLease(id, stored);
  }

  /**
   * Returns the lease with this id, if it belongs to the namespace. If `id` is a `number`, it is an
   * assigned id. A `bigint` is a wide id, and is looked up first as an alias, and then as the
   * assigned id of a lease that has no alias.
   */
  findIn(namespace: string, id: LeaseId): Lease | undefined {
    if (typeof id === 'number') {
      const lease = this.find(id);
      return lease?.namespace === namespace ? lease : undefined;
    }
    const assignedId = this.#mayHaveAliases ? this.#idOfAlias(namespace, id) : undefined;
    if (assignedId !== undefined) return this.find(assignedId);
    const mayBeAssignedId = id > 0 && id <= this.#lastId;
    if (!mayBeAssignedId) return undefined;
    const lease = this.findIn(namespace, Number(id));
    // If that lease has an alias, its wide id is the alias, not `id`.
    return lease && aliasOfLease(lease) === undefined ? lease : undefined;
  }

  /**
   * Returns the alias of a live lease, or undefined if it has none. The records of the lease's keys
   * store the alias, because history keeps those records after the lease is gone.
   */
  aliasOf(id: number | undefined): bigint | undefined {
    const lease = id !== undefined && this.#mayHaveAliases ? this.find(id) : undefined;
    return lease && aliasOfLease(lease);
  }

  #idOfAlias(namespace: string, alias: bigint): number | undefined {
    const stored = this.#store.get(leaseAliasKey(namespace, alias));
    return stored && readU64(stored, 0);
  }

  /**
   * When the lease expires without a further `keepAlive`. Includes the extension that the last
   * election has granted, which counts from `openedAt`, the log time of the leader's opening entry.
   */
  expiryOf({ ttlMs, expiresAt, wideId, importedAt }: Lease): LogTimeMs {
    if (importedAt !== undefined && this.#state.openedAt <= importedAt) return expiresAt;
    const extension = wideId === undefined ? Math.min(ttlMs, OPENING_EXTENSION_MS_MAX) : ttlMs;
    const expiryAfterOpening = after(this.#state.openedAt, extension);
    return expiryAfterOpening > expiresAt ? expiryAfterOpening : expiresAt;
  }

  /** Renews the lease, so that it expires one whole time to live from now. */
  keepAlive(lease: Lease): Lease {
    const renewed = { ...lease, expiresAt: after(this.#state.logTime, lease.ttlMs) };
    this.#write(renewed);
    return renewed;
  }

  /** Gives the lease another time to live, and an expiry that may be earlier than before. */
  importTimes(lease: Lease, ttlMs: number, remainingMs: number): Lease {
    const { logTime } = this.#state;
    const expiresAt = after(logTime, remainingMs);
    const imported = { ...lease, ttlMs, expiresAt, indexedAt: expiresAt, importedAt: logTime };
    this.#expiry.remove(lease.indexedAt, ExpiryKind.lease, u64Bytes(lease.id));
    this.#expiry.insert(expiresAt, ExpiryKind.lease, u64Bytes(lease.id));
    this.#write(imported);
    return imported;
  }

  /**
   * Moves a key from lease `from` to lease `to`. The two may be the same, and undefined means no
   * lease. The optional `work` is the cost of removing the key, and is recorded in lease `to`.
   */
  moveKey(
    identity: Uint8Array,
    from: number | undefined,
    to: number | undefined,
    work?: number,
  ): void {
    if (from === to) {
      if (to !== undefined && work !== undefined)
        this.#setWork(to, leaseMemberKey(to, identity), work);
      return;
    }
    if (from !== undefined) {
      const memberKey = leaseMemberKey(from, identity);
      this.#adjustTotals(from, -1, -this.#workOf(memberKey));
      this.#store.delete(memberKey);
    }
    if (to !== undefined) {
      this.#store.put(leaseMemberKey(to, identity), work === undefined ? NOTHING : u64Bytes(work));
      this.#adjustTotals(to, 1, work ?? 0);
    }
  }

  /** The recorded work that this key adds to removing its lease. */
  workOfKey(id: number, key: UserKey): number {
    return this.#workOf(memberKeyOf(id, key));
  }

  setWorkOfKey(id: number, key: UserKey, work: number): void {
    this.#setWork(id, memberKeyOf(id, key), work);
  }

  /**
   * Whether the lease's work may grow by `growth` without exceeding `workMax`. A write that adds no
   * work is always allowed, even if the lease exceeds a limit that was lowered.
   */
  hasRoomFor(id: number, growth: number, workMax: number): boolean {
    return growth <= 0 || (this.find(id)?.work ?? 0) + growth <= workMax;
  }

  /**
   * Returns the work recorded for one key of a lease. Member keys have no Bloom filter, so they are
   * read by a scan instead of a point lookup.
   */
  #workOf(memberKey: Uint8Array): number {
    const [pair] = this.#store.scan({
      from: memberKey,
      to: prefixEnd(memberKey, memberKey.length),
    });
    assert(pair !== undefined, 'a lease does not list one of its keys');
    return pair.value.length === 0 ? 0 : readU64(pair.value, 0);
  }

  #setWork(id: number, memberKey: Uint8Array, work: number): void {
    const growth = work - this.#workOf(memberKey);
    if (growth === 0) return;
    this.#store.put(memberKey, u64Bytes(work));
    this.#adjustTotals(id, 0, growth);
  }

  /**
   * Yields the identities of the lease's keys in order, beginning with key `from` if given. Each
   * identity is a copy, which the caller may keep. The store must not be written meanwhile.
   */
  *keyIdentitiesOf({ id, namespace }: Lease, from?: Uint8Array): Iterable<Uint8Array> {
    const first = from === undefined ? NOTHING : identityOf(newestVersionKey(namespace, from));
    const bounds = { from: leaseMemberKey(id, first), to: leaseMemberKey(id + 1, NOTHING) };
    for (const { key } of this.#store.scan(bounds)) yield identityOfLeaseMember(key.slice());
  }

  /** Removes the lease and returns the identities of its keys. The caller must remove the keys. */
  remove(lease: Lease): readonly Uint8Array[] {
    const { id, indexedAt, keys: keyCount } = lease;
    const identities = [...this.keyIdentitiesOf(lease)];
    assert(identities.length === keyCount, "a lease's key count must match the keys that it lists");
    for (const identity of identities) this.#store.delete(leaseMemberKey(id, identity));
    this.#store.delete(leaseKey(id));
    const alias = aliasOfLease(lease);
    if (alias !== undefined) this.#store.delete(leaseAliasKey(lease.namespace, alias));
    this.#expiry.remove(indexedAt, ExpiryKind.lease, u64Bytes(id));
    this.#adjustLeaseCount(-1);
    return identities;
  }

  /**
   * Examines the first lease that is due in the expiry index. Returns the lease if it has expired.
   * If it was extended, moves its index entry and returns 'extended'. Returns undefined if no lease
   * is due.
   */
  checkFirstDue(): Lease | 'extended' | undefined {
    const { logTime } = this.#state;
    const [item] = this.#expiry.dueItems(logTime, 1);
    if (item === undefined) return undefined;
    const lease = this.find(readU64(item.id, 0));
    assert(lease?.indexedAt === item.dueAt, 'the expiry index disagrees with the lease');
    const end = this.expiryOf(lease);
    if (end === item.dueAt) return lease;
    this.#expiry.remove(lease.indexedAt, ExpiryKind.lease, item.id);
    this.#expiry.insert(end, ExpiryKind.lease, item.id);
    this.#write({ ...lease, indexedAt: end });
    return 'extended';
  }

  #adjustTotals(id: number, countDelta: number, workDelta: number): void {
    const lease = this.find(id);
    assert(lease !== undefined, 'the lease of a key must exist');
    const keyCount = lease.keys + countDelta;
    assert(
      keyCount >= 0 && keyCount <= keysMaxOf(lease),
      "a lease's key count must be between 0 and its maximum",
    );
    this.#write({ ...lease, keys: keyCount, work: (lease.work ?? 0) + workDelta });
  }

  #write(lease: Lease): void {
    this.#store.put(leaseKey(lease.id), encodeLease(lease));
  }

  #adjustLeaseCount(countDelta: number): void {
    this.#count += countDelta;
    this.#saveCountAndLastId();
  }

  #saveCountAndLastId(): void {
    const bytes = new Uint8Array(16);
    writeU64(bytes, 0, this.#count);
    writeU64(bytes, 8, this.#lastId);
    this.#store.put(LEASE_COUNT_KEY, bytes);
  }
}

function memberKeyOf(id: number, { namespace, key }: UserKey): Uint8Array {
  return leaseMemberKey(id, identityOf(newestVersionKey(namespace, key)));
}

/**
 * Encodes a lease. Two optional fields come last: `importedAt` (8 bytes) and `work` (6 bytes). The
 * decoder tells which are present from the number of bytes that remain.
 */
export function encodeLease(lease: Lease): Uint8Array {
  const { namespace, ttlMs, expiresAt, indexedAt, work = 0 } = lease;
  const writer = new ByteWriter(64).bytes8(encodeUtf8(namespace)).u64(ttlMs).u64(expiresAt);
  writeKeysAndOwner(writer.u64(indexedAt), lease);
  if (lease.importedAt !== undefined) writer.u64(lease.importedAt);
  if (work > 0) writer.u16(Math.floor(work / U32_END)).u32(work % U32_END);
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeLease(id: number, bytes: Uint8Array): Lease {
  const reader = new ByteReader(bytes);
  const lease = {
    id,
    namespace: decodeUtf8(reader.bytes8()),
    ttlMs: reader.u64(),
    expiresAt: logTimeMs(reader.u64()),
    indexedAt: logTimeMs(reader.u64()),
    ...readKeysAndOwner(reader),
    ...(reader.remaining >= 8 && { importedAt: logTimeMs(reader.u64()) }),
    ...(reader.remaining >= 6 && { work: reader.u16() * U32_END + reader.u32() }),
  };
  reader.end();
  if (lease.work === 0) throw new DecodeError('a lease stores a work of 0');
  return lease;
}

/**
 * Writes a u32: the number of keys, plus the flags `HAS_OWNER` and `IS_WIDE`. The owner (u16
 * length, then text) and the wide id (i64) follow, each only if its flag is set.
 *
 * Without an owner the encoding is the same as at feature level 7.
 */
export function writeKeysAndOwner(
  writer: ByteWriter,
  { keys: keyCount, owner, wideId }: Lease,
): void {
  writer.u32(
    keyCount + (owner === undefined ? 0 : HAS_OWNER) + (wideId === undefined ? 0 : IS_WIDE),
  );
  if (owner !== undefined) writer.bytes16(encodeUtf8(owner));
  if (wideId !== undefined) writeWideId(writer, wideId);
}

export function readKeysAndOwner(reader: ByteReader): Pick<Lease, 'keys' | 'owner' | 'wideId'> {
  const countAndFlags = reader.u32();
  const keyCount = countAndFlags & KEY_COUNT_MASK;
  const hasOwner = (countAndFlags & HAS_OWNER) !== 0;
  const isWide = (countAndFlags & IS_WIDE) !== 0;
  const owner = hasOwner ? decodeUtf8(reader.bytes16()) : undefined;
  if (!isWide) return { keys: keyCount, owner };
  return { keys: keyCount, owner, wideId: nonZeroId(readWideId(reader)) };
}
