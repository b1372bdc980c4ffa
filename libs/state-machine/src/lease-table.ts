/**
 * Leases: groups of keys that expire together when their client no longer extends the lease.
 *
 * Invariants
 *   1. A lease lists exactly the live keys whose newest version names it, at most 1,000.
 *   2. A lease is alive until an entry removes it together with all its keys. So no read sees only
 *      a part of them.
 *   3. Ids increase, and none is reused.
 *   4. The owner of a lease never changes. The gateway decides what an owner may do.
 *
 * A lease's entry in the expiry index may be too early, because extending a lease does not change
 * the index. When the entry is due, it is moved to the real expiry. Leases have their own index, so
 * they never wait for many keys that expire at the same time.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';
import type { ExpiryIndex } from './expiry-index.ts';
import { readU64, u64Bytes, writeU64 } from './fixed-fields.ts';
import { after } from './log-time.ts';
import { ExpiryKind } from './expiry-keys.ts';
import {
  identityOf,
  LEASE_COUNT_KEY,
  leaseKey,
  leaseMemberKey,
  memberOf,
  newestVersionKey,
} from './ordered-keys.ts';
import type { OrderedStore } from './ordered-store.ts';
import type { SystemState } from './system-state.ts';

export const LEASE_KEYS_MAX = 1_000;
/** A leader's opening entry extends leases by their time to live, but by no more than this. */
const OPENING_EXTENSION_MS_MAX = 5_000;
/** An id is higher than the last one, and at least the entry's index × this. */
const IDS_PER_ENTRY = 1_024;
/** The first feature level at which a lease records its owner. */
const OWNER_LEVEL = 8;
const HAS_OWNER = 2 ** 31;
const NOTHING = new Uint8Array(0);

export interface Lease {
  readonly id: number;
  /** All its keys are in this namespace. */
  readonly namespace: string;
  readonly ttlMs: number;
  /** The end, unless an opening entry has extended it (`endOf`). */
  readonly expiresAt: LogTimeMs;
  /** Its due time in the expiry index. */
  readonly indexedAt: LogTimeMs;
  /** Number of its keys. */
  readonly keys: number;
  /** The principal that granted it. Undefined: it was granted below feature level 8. */
  readonly owner: string | undefined;
}

export class LeaseTable {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #expiry: ExpiryIndex;
  /** The last id that was assigned. */
  #last = 0;
  #count = 0;

  constructor(store: OrderedStore, state: SystemState, expiry: ExpiryIndex) {
    this.#store = store;
    this.#state = state;
    this.#expiry = expiry;
    const stored = store.get(LEASE_COUNT_KEY);
    if (stored === undefined) return;
    this.#count = readU64(stored, 0);
    this.#last = readU64(stored, 8);
  }

  /** Number of live leases. */
  get count(): number {
    return this.#count;
  }

  /** Number of keys that belong to a lease. It reads every lease. */
  countKeys(): number {
    const bounds = { from: leaseKey(0), to: leaseKey(this.#last + 1) };
    let keys = 0;
    for (const { value } of this.#store.scan(bounds)) keys += decodeLease(0, value).keys;
    return keys;
  }

  /** It reads every lease. */
  hasAnyIn(namespace: string): boolean {
    for (const { value } of this.#store.scan({ from: leaseKey(0), to: leaseKey(this.#last + 1) })) {
      if (decodeLease(0, value).namespace === namespace) return true;
    }
    return false;
  }

  grant(namespace: string, ttlMs: number, principal: string): Lease {
    const id = Math.max(this.#last + 1, this.#state.appliedIndex * IDS_PER_ENTRY);
    this.#last = id;
    const expiresAt = after(this.#state.logTime, ttlMs);
    const owner = this.#state.featureLevel < OWNER_LEVEL ? undefined : principal;
    const lease = { id, namespace, ttlMs, expiresAt, indexedAt: expiresAt, keys: 0, owner };
    this.#write(lease);
    this.#expiry.insert(expiresAt, ExpiryKind.lease, u64Bytes(id));
    this.#changeCount(1);
    return lease;
  }

  /** Later leases get ids above this one. */
  skipIdsTo(id: number): void {
    this.#last = Math.max(this.#last, id);
    this.#changeCount(0);
  }

  find(id: number): Lease | undefined {
    const stored = this.#store.get(leaseKey(id));
    return stored && decodeLease(id, stored);
  }

  /** When the lease expires if it is not extended. */
  endOf({ ttlMs, expiresAt }: Lease): LogTimeMs {
    const extension = Math.min(ttlMs, OPENING_EXTENSION_MS_MAX);
    const opened = after(this.#state.openedAt, extension);
    return opened > expiresAt ? opened : expiresAt;
  }

  /** Extends the lease by its whole time to live from now on. */
  keepAlive(lease: Lease): Lease {
    const kept = { ...lease, expiresAt: after(this.#state.logTime, lease.ttlMs) };
    this.#write(kept);
    return kept;
  }

  /** Moves a key from lease `from` to lease `to`. Undefined: no lease. */
  move(identity: Uint8Array, from: number | undefined, to: number | undefined): void {
    if (from === to) return;
    if (from !== undefined) {
      this.#store.delete(leaseMemberKey(from, identity));
      this.#changeKeys(from, -1);
    }
    if (to !== undefined) {
      this.#store.put(leaseMemberKey(to, identity), NOTHING);
      this.#changeKeys(to, 1);
    }
  }

  /** Identities of its keys in order, beginning with key `from` if given. The caller owns them. */
  membersOf({ id, namespace }: Lease, from?: Uint8Array): readonly Uint8Array[] {
    const first = from === undefined ? NOTHING : identityOf(newestVersionKey(namespace, from));
    const bounds = { from: leaseMemberKey(id, first), to: leaseMemberKey(id + 1, NOTHING) };
    return Array.from(this.#store.scan(bounds), ({ key }) => memberOf(key.slice()));
  }

  /** Removes the lease and returns the identities of its keys. The caller must remove the keys. */
  remove(lease: Lease): readonly Uint8Array[] {
    const { id, indexedAt, keys } = lease;
    const members = this.membersOf(lease);
    assert(members.length === keys, 'a lease has other keys than it counts');
    for (const identity of members) this.#store.delete(leaseMemberKey(id, identity));
    this.#store.delete(leaseKey(id));
    this.#expiry.remove(indexedAt, ExpiryKind.lease, u64Bytes(id));
    this.#changeCount(-1);
    return members;
  }

  /**
   * Examines the first lease in the index if it is due. Either it has ended, or it was extended;
   * then its entry is moved.
   */
  firstDue(): Lease | 'extended' | undefined {
    const { logTime } = this.#state;
    const [item] = this.#expiry.due(logTime, 1);
    if (item === undefined) return undefined;
    const lease = this.find(readU64(item.id, 0));
    assert(lease?.indexedAt === item.dueAt, 'the expiry index disagrees with the lease');
    const end = this.endOf(lease);
    if (end === item.dueAt) return lease;
    this.#expiry.remove(lease.indexedAt, ExpiryKind.lease, item.id);
    this.#expiry.insert(end, ExpiryKind.lease, item.id);
    this.#write({ ...lease, indexedAt: end });
    return 'extended';
  }

  #changeKeys(id: number, by: number): void {
    const lease = this.find(id);
    assert(lease !== undefined, 'a key of a lease that does not exist');
    const keys = lease.keys + by;
    assert(keys >= 0 && keys <= LEASE_KEYS_MAX, 'a lease with more keys than it may have');
    this.#write({ ...lease, keys });
  }

  #write(lease: Lease): void {
    this.#store.put(leaseKey(lease.id), encodeLease(lease));
  }

  #changeCount(by: number): void {
    this.#count += by;
    const bytes = new Uint8Array(16);
    writeU64(bytes, 0, this.#count);
    writeU64(bytes, 8, this.#last);
    this.#store.put(LEASE_COUNT_KEY, bytes);
  }
}

export function encodeLease(lease: Lease): Uint8Array {
  const { namespace, ttlMs, expiresAt, indexedAt } = lease;
  const writer = new ByteWriter(64).bytes8(encodeUtf8(namespace)).u64(ttlMs).u64(expiresAt);
  writeKeysAndOwner(writer.u64(indexedAt), lease);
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
  };
  reader.end();
  return lease;
}

/**
 *   u32 number of keys, plus 2^31 if there is an owner · then: u16+owner
 *
 * Without an owner these are the bytes of feature level 7.
 */
export function writeKeysAndOwner(writer: ByteWriter, { keys, owner }: Lease): void {
  if (owner === undefined) writer.u32(keys);
  else writer.u32(keys + HAS_OWNER).bytes16(encodeUtf8(owner));
}

export function readKeysAndOwner(reader: ByteReader): Pick<Lease, 'keys' | 'owner'> {
  const keys = reader.u32();
  if (keys < HAS_OWNER) return { keys, owner: undefined };
  return { keys: keys - HAS_OWNER, owner: decodeUtf8(reader.bytes16()) };
}
