/**
 * Stores user keys with their history. Nothing is overwritten: every write adds a version of the
 * key, and a removal adds a version too (a tombstone). Each version is stored as two pairs:
 *
 *   version key (namespace · key · revision)  →  record     to read a key at a revision
 *   change key (revision · index within it)   →  identity   the "change list", in revision order
 *
 * The first change of a revision also has its author and message (`authors/change-value.ts`).
 *
 * Newer versions sort first. So a lookup starts at `newestVersionKey`, which sorts before them all.
 *
 * An expired key keeps its live version until it is removed: by `expire`, or when a command loads
 * it. Meanwhile `read` hides it, but `peek` and the counts do not.
 *
 * Commands also reach the other tables of the state, such as leases and definitions, through the
 * fields of this class.
 *
 * Terms
 *   identity      A key's encoded namespace and key, without a revision.
 *   live version  A key's newest version, unless that is a tombstone.
 *   watermark     The oldest revision that can still be read.
 *   chunks        The parts of a large value, which `UploadTable` stores outside the record.
 *   loaded key    The result of `loadForWrite`, which a command passes on to `put` or `delete`.
 *
 * Invariants
 *   1. The newest version of a key has the highest revision of all its versions, at most
 *      state.revision.
 *   2. state.keys and state.bytes count exactly the user keys whose newest version is a value. The
 *      hook `usageChanged` reports every change of them.
 *   3. A live version with an expiry has exactly one entry in the expiry index, at that time.
 *   4. A live version with a lease is listed by that lease, and has no expiry of its own.
 *   5. All changes of one command share a revision (`inOneRevision`), apart from the removal of
 *      expired keys that it loads. No key changes twice in a revision.
 *   6. The chunks of a live version are stored, and those of older versions down to the watermark.
 *   7. A key's derived data, such as index rows, changes in the same revision as the key.
 */
import {
  assert,
  type ClassOf,
  compareBytes,
  equalBytes,
  type LogTimeMs,
  type Revision,
  sharesPrefix,
} from '@kvstore/std';
import { createRevisionAfter } from '../commands/content.ts';
import { AccessRules } from '../access-rules.ts';
import { Attributor, identityOfChange } from '../authors/change-value.ts';
import { encodeBareRecord } from '../records/bare-record.ts';
import { isKey, isNamespace } from '../command-validity.ts';
import { CompactionMarks } from '../history/compaction-marks.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import { DefinitionTable } from '../features/definition-table.ts';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import { LIVE_SCANS_LEVEL } from '../feature-level.ts';
import { keyGrowthOf, type KeyMetering, type LoadedKey, type NewValue } from './key-change.ts';
import type { KeyspaceFeatures } from './keyspace-hooks.ts';
import { LazyRecord, lookUpLive } from '../records/lazy-record.ts';
import type { LeaseTable } from '../leases/lease-table.ts';
import { after } from '../expiry/log-time.ts';
import {
  changeKey,
  CHANGES_END,
  decodeIdentity,
  identityOf,
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  RESERVED_NAMESPACE_PREFIX,
  revisionOf,
  setRevision,
  type UserKey,
  userKeyOf,
  versionPrefixLength,
} from './ordered-keys.ts';
import type { DeletedOutcome, PutOutcome } from '../outcomes/outcome.ts';
import { CountCache } from '../queries/count-cache.ts';
import { KeyWalk } from '../queries/key-walk.ts';
import type { ReadPoint } from '../queries/read-point.ts';
import { RangeSurveys } from '../queries/range-surveys.ts';
import { Slice } from '../queries/slice.ts';
import { Retention } from '../history/retention.ts';
import { Scratch } from '../records/scratch.ts';
import { Slab } from '../records/slab.ts';
import {
  decodeRecord,
  encodeTombstone,
  encodeValueRecord,
  isValueRecord,
  readExpiresAt,
  readLiveVersion,
  readModRevision,
  type TombstoneCause,
  type ValueRecord,
  type LiveVersion,
  withExpiry,
} from '../records/stored-record.ts';
import type { SystemState } from '../system-state.ts';
import { UploadTable } from '../uploads/upload-table.ts';
import { leasedKeyRemovalWork } from '../work/change-work.ts';
import { LOOKUP_WORK, PAIR_WORK, readWork } from '../work/prices.ts';
import { WorkMeter } from '../work/work-meter.ts';

export type ReadResult =
  /** `record` is a view, valid until the next entry is applied. See `decodeRecord`. */
  | { readonly kind: 'found'; readonly record: Uint8Array }
  | { readonly kind: 'not-found' }
  /** The history at that revision was dropped. */
  | { readonly kind: 'compacted'; readonly oldest: Revision }
  /** The revision does not exist yet. */
  | { readonly kind: 'future' };

const NOT_FOUND: ReadResult = { kind: 'not-found' };
const FUTURE: ReadResult = { kind: 'future' };
/** The maximum number of changes that `mayHaveChanged` and `keysChangedSince` read. */
const CHANGES_READ_MAX = 50_000;
/**
 * A `LoadedKey` keeps its record only up to this size. A record is a view that keeps its whole
 * block in memory, and a transaction may load thousands of keys.
 */
const HELD_RECORD_BYTES_MAX = 1_024;
/**
 * The reserved key that `allocateRevision` writes. A revision that changes no user key would
 * otherwise have no record, and so no timestamp.
 */
const PLACEHOLDER_KEY: UserKey = { namespace: RESERVED_NAMESPACE_PREFIX, key: Uint8Array.of(1) };

export class Keyspace<Features extends KeyspaceFeatures = KeyspaceFeatures> {
  readonly access: AccessRules;
  readonly attributor: Attributor;
  /** Caches the number of keys in ranges. */
  readonly countCache: CountCache;
  readonly rangeSurveys: RangeSurveys;
  readonly definitions: DefinitionTable;
  readonly features: Features;
  /** The revision up to which etcd clients have compacted each namespace. */
  readonly compactionMarks: CompactionMarks;
  readonly retention: Retention;
  readonly uploads: UploadTable;
  readonly work: WorkMeter;
  readonly #store: TrackedStore;
  readonly #state: SystemState;
  readonly #expiryIndex: ExpiryIndex;
  readonly leases: LeaseTable;
  readonly #slab = new Slab();
  /** A `Scratch` is a reused buffer, whose content is valid until its next use. */
  readonly #versionKeyScratch = new Scratch();
  readonly #recordScratch = new Scratch();
  readonly #changeKeyScratch = new Scratch();
  readonly #identityScratch = new Scratch();
  /** The number of changes made so far within `inOneRevision`. Undefined outside of it. */
  #changesInRevision: number | undefined;

  constructor(
    store: TrackedStore,
    state: SystemState,
    expiry: ExpiryIndex,
    leases: LeaseTable,
    openFeatures: (keyspace: Keyspace) => Features,
  ) {
    this.#store = store;
    this.#state = state;
    this.#expiryIndex = expiry;
    this.leases = leases;
    this.access = new AccessRules(store, state);
    this.attributor = new Attributor(state);
    this.countCache = new CountCache(store);
    this.rangeSurveys = new RangeSurveys(store);
    this.definitions = new DefinitionTable(store, state);
    this.compactionMarks = new CompactionMarks(store, state);
    this.retention = new Retention(store, state, () => this.features);
    this.uploads = new UploadTable(store, state, expiry, () => this.features);
    this.work = new WorkMeter(store, state);
    this.features = openFeatures(this);
  }

  /** Finds the table of a feature. */
  featureTable<Table>(type: ClassOf<Table>): Table {
    return this.features.tables.get(type);
  }

  /**
   * Looks a key up for one command. If the key is expired but not removed yet, it is removed
   * here with its own revision. So no command sees an expired key.
   */
  loadForWrite(namespace: string, key: Uint8Array): LoadedKey {
    const loadedKey = this.peek(namespace, key);
    const { live } = loadedKey;
    if (live?.expiresAt === undefined || live.expiresAt > this.#state.logTime) return loadedKey;
    const { spent: spentBefore } = this.work;
    // The expiry is not the work of the command that has met the key.
    this.attributor.as(undefined, () => this.#remove(loadedKey, live, 'expire'));
    // `recordExpiryWork` may throw, to defer a command that has spent too much work on expired
    // keys. That must not happen within `inOneRevision`, where the command may be partly written.
    if (this.#changesInRevision === undefined)
      this.work.recordExpiryWork(this.work.spent - spentBefore);
    // The key is now absent, so there is no record to pass.
    return this.loadFromRecord(namespace, key, undefined);
  }

  /** Looks a key up and changes nothing, so an expired key is found as live. */
  peek(namespace: string, key: Uint8Array): LoadedKey {
    const loadedKey = this.lookUp(namespace, key);
    this.work.spend(PAIR_WORK + readWork(loadedKey.recordBytes));
    return loadedKey;
  }

  /**
   * Like `peek`, but spends no work. Of a large record only the head is read, so that a write does
   * not load the value that it replaces.
   */
  lookUp(namespace: string, key: Uint8Array): LoadedKey {
    const probe = newestVersionKey(namespace, key, this.#versionKeyScratch);
    const head = this.#store.newestHead(probe, versionPrefixLength(probe));
    if (head === undefined || head.bytes.length === head.length)
      return this.#loadFromBytes(namespace, key, head?.bytes);
    const load = () => this.#newestRecord(namespace, key) as Uint8Array;
    const record = new LazyRecord({
      head: head.bytes,
      trailer: head.trailer,
      length: head.length,
      load,
    });
    return this.loadFromRecord(namespace, key, record);
  }

  /** Like `lookUp`, for a key whose newest record the caller has found. */
  loadFromRecord(namespace: string, key: Uint8Array, newest: LazyRecord | undefined): LoadedKey {
    if (newest === undefined || newest.length <= HELD_RECORD_BYTES_MAX)
      return this.#loadFromBytes(namespace, key, newest?.whole);
    // A tombstone is never this large.
    const live = readLiveVersion(newest.head);
    const readRecord = () => newest.whole;
    return {
      namespace,
      key,
      live,
      smallRecord: undefined,
      recordBytes: newest.length,
      derived: this.features.lookUpDerived(namespace, key, live, readRecord),
      metering: this.#meteringOf(namespace, key, newest),
    };
  }

  #loadFromBytes(namespace: string, key: Uint8Array, newest: Uint8Array | undefined): LoadedKey {
    // `live` and `record` are both undefined if the key has no record, or the newest is a
    // tombstone.
    const live = newest && readLiveVersion(newest);
    const record = live === undefined ? undefined : newest;
    const recordBytes = record?.length ?? 0;
    const smallRecord = recordBytes <= HELD_RECORD_BYTES_MAX ? record : undefined;
    const readRecord = () => record as Uint8Array;
    const derived = this.features.lookUpDerived(namespace, key, live, readRecord);
    const metering = this.#meteringOf(namespace, key, record);
    return { namespace, key, live, smallRecord, recordBytes, derived, metering };
  }

  #meteringOf(
    namespace: string,
    key: Uint8Array,
    liveRecord: LazyRecord | Uint8Array | undefined,
  ): KeyMetering | undefined {
    const counters = this.features.countersOfKey(namespace, key);
    if (counters === undefined) return undefined;
    const record = liveRecord instanceof Uint8Array ? new LazyRecord(liveRecord) : liveRecord;
    return { counters, tagBytes: record?.tagBytes ?? 0 };
  }

  /**
   * A copy of the live version as it is stored, if it exceeds neither `bytesMax` nor
   * `HELD_RECORD_BYTES_MAX`. Must be called right after `loadForWrite`, before any write.
   */
  copyRecord({ live, smallRecord }: LoadedKey, bytesMax: number): Uint8Array | undefined {
    if (live === undefined || smallRecord === undefined || smallRecord.length > bytesMax)
      return undefined;
    const copy = this.#slab.allocate(smallRecord.length);
    copy.set(smallRecord);
    return copy;
  }

  get revision(): Revision {
    return this.#state.revision;
  }

  get watermark(): Revision {
    return this.#state.watermark;
  }

  get logTime(): LogTimeMs {
    return this.#state.logTime;
  }

  get featureLevel(): number {
    return this.#state.featureLevel;
  }

  /** Number of live keys, including those that are expired and not removed yet. */
  get keyCount(): number {
    return this.#state.keys;
  }

  /** Ensures that all later ids of sessions, leases and uploads are above `base`. */
  skipIdsTo(base: number): void {
    this.#state.idBase = Math.max(this.#state.idBase, base);
  }

  /**
   * All changes that `write` makes share one revision. Every key that it writes must have been
   * looked up with `loadForWrite` before.
   */
  inOneRevision<Result>(write: () => Result): Result {
    this.#changesInRevision = 0;
    const result = write();
    this.#changesInRevision = undefined;
    return result;
  }

  /**
   * Allocates a revision for a change that touches no user key, such as a step of building an
   * index. Writes `PLACEHOLDER_KEY`, which readers never see.
   */
  allocateRevision(): Revision {
    const revision = this.#revisionForNextChange();
    const record = encodeBareRecord(revision, this.#state.logTime, new Uint8Array(0));
    this.#writeVersion(this.#versionKeyOf(PLACEHOLDER_KEY, revision), revision, record);
    return revision;
  }

  /**
   * Returns the decoded record of the key's live version, or undefined if the key does not exist.
   * Unlike `copyRecord`, reads the store again, and so works for any size. Must be called before
   * the key is written.
   */
  recordOf(loadedKey: LoadedKey): ValueRecord | undefined {
    const bytes = this.#readLiveRecord(loadedKey);
    const record = bytes && decodeRecord(bytes);
    assert(record?.kind !== 'tombstone', 'a live key must have a value');
    return record;
  }

  /** The stored bytes of the key's live version: a view, valid until the next write. */
  #readLiveRecord({ namespace, key, live }: LoadedKey): Uint8Array | undefined {
    if (live === undefined) return undefined;
    const bytes = this.#newestRecord(namespace, key);
    assert(bytes !== undefined, 'a live key must have a value');
    return bytes;
  }

  /**
   * The beginning of a key's value, at least `length` bytes if the value is that long. Small values
   * are returned whole. Undefined if the key does not exist.
   */
  valueUpTo(loadedKey: LoadedKey, length: number): Uint8Array | undefined {
    const chunks = loadedKey.live?.chunks;
    if (chunks === undefined) return this.recordOf(loadedKey)?.value;
    const value = this.uploads.readLeadingBytes(chunks, length);
    this.work.spend(readWork(value.length));
    return value;
  }

  /**
   * Writes a new version of the key. `loadedKey` cannot be used afterwards.
   *
   * If `content.ttlMs` is 'keep', the key keeps its expiry time or lease. Only a restore sets
   * `content.restored`, which has the key's original version number and times.
   */
  put(loadedKey: LoadedKey, content: NewValue): PutOutcome {
    const { live } = loadedKey;
    const { chunks, checksum, restored } = content;
    const now = this.#state.logTime;
    const revision = this.#revisionForNextChange();
    // A restored key keeps its original expiry time. If that time has passed, the key expires now.
    const ttlMs =
      restored?.expiresAt === undefined ? content.ttlMs : Math.max(restored.expiresAt - now, 0);
    const expiresAt = ttlMs === 'keep' ? live?.expiresAt : this.#expiryAfter(now, ttlMs);
    const lease = content.ttlMs === 'keep' ? live?.lease : content.lease;
    const firstVersion = restored?.version ?? 1;
    // A new key starts at version 1, or at its original version if it is restored. A restore over
    // an existing key continues above both the current and the original version.
    const version = live === undefined ? firstVersion : Math.max(live.version, firstVersion) + 1;
    const createRevision = createRevisionAfter(content, live?.createRevision, revision);
    const createdAt = (restored ?? live)?.createdAt ?? now;
    const updatedAt = restored?.updatedAt ?? now;
    const record = encodeValueRecord(
      {
        modRevision: revision,
        createRevision,
        version,
        createdAt,
        updatedAt,
        expiresAt,
        contentType: content.contentType,
        tags: content.tags,
        value: content.value,
        contentEncoding: content.contentEncoding,
        lease,
        leaseAlias: this.leases.aliasOf(lease),
        checksum,
        chunks,
        restoredAt: restored && now,
      },
      this.#recordScratch,
    );
    const versionKey = this.#versionKeyOf(loadedKey, revision);
    const identity = this.#writeVersion(versionKey, revision, record);
    if (live?.chunks !== undefined) this.uploads.markReplaced(live.chunks, revision);
    const valueLength = chunks === undefined ? content.value.length : chunks.bytes;
    if (live === undefined)
      this.#updateUsage(loadedKey, versionKey, 1, loadedKey.key.length + valueLength);
    else this.#updateUsage(loadedKey, versionKey, 0, valueLength - live.valueLength);
    if (loadedKey.metering !== undefined)
      this.features.keyUsageChanged(
        loadedKey.namespace,
        keyGrowthOf(loadedKey, valueLength, content.tags),
      );
    this.#moveExpiry(identity, live?.expiresAt, expiresAt);
    this.leases.moveKey(
      identity,
      live?.lease,
      lease,
      this.#leaseRemovalWork(lease, loadedKey, content),
    );
    if (loadedKey.derived !== undefined) this.features.updateDerived(loadedKey, revision, content);
    this.features.keyWritten(loadedKey.namespace, loadedKey.key);
    return { kind: 'put', revision, version, createRevision, createdAt, updatedAt, expiresAt };
  }

  /** Writes a tombstone if the key exists. `loadedKey` cannot be used afterwards. */
  delete(loadedKey: LoadedKey, cause: TombstoneCause = 'delete'): DeletedOutcome {
    const existed = loadedKey.live !== undefined;
    if (loadedKey.live !== undefined) this.#remove(loadedKey, loadedKey.live, cause);
    this.features.keyWritten(loadedKey.namespace, loadedKey.key);
    return { kind: 'deleted', revision: this.#state.revision, existed };
  }

  /**
   * Yields the keys of a range in order: unexpired keys (`isLive`), expired keys, and with
   * `includesRemoved` the keys that were removed since the watermark. Every replica stores all of
   * these. The store must not be written during the iteration. `to` is exclusive, and undefined
   * means no bound.
   */
  *storedKeys(
    namespace: string,
    from: Uint8Array,
    to: Uint8Array | undefined,
    { includesRemoved = this.featureLevel < LIVE_SCANS_LEVEL } = {},
  ): Iterable<StoredKey> {
    const end = to === undefined ? namespaceEnd(namespace) : newestVersionKey(namespace, to);
    const bounds = {
      from: newestVersionKey(namespace, from),
      to: end,
      reverse: false,
      visitsAllRemoved: includesRemoved,
    };
    const keyOffset = namespacePrefix(namespace).length;
    // Give the walk an unlimited budget (`Slice`). Replicas store different amounts of old history,
    // so a limit would stop them at different keys.
    const slice = new Slice(() => false, Infinity);
    const walk = new KeyWalk(this.#store, bounds, this.#state, slice);
    try {
      while (walk.nextStored()) {
        const { isLive, record } = walk;
        const isRemoved = record?.isValue !== true;
        if (isRemoved && !includesRemoved) continue;
        const { versionKey } = walk;
        // The two revisions differ for a record from before a restore. A walk that skips removed
        // keys may have either one in `versionKey`, depending on the replica.
        const modRevision = includesRemoved
          ? revisionOf(versionKey)
          : readModRevision((record as LazyRecord).head);
        // Some replicas may have compacted away a key that was removed at or before the watermark.
        if (isRemoved && modRevision <= this.#state.watermark) continue;
        // The whole record is charged, loaded or not, because replicas differ in what they load.
        this.work.spend(PAIR_WORK + readWork(versionKey.length + (record?.length ?? 0)));
        yield { key: userKeyOf(versionKey, keyOffset), modRevision, isLive, record };
      }
    } finally {
      walk.close();
    }
  }

  /**
   * Returns false only if no key of the namespace has changed after `since`. Returns true if that
   * cannot be checked: the revision is compacted or in the future, or too many changes follow it.
   */
  mayHaveChanged(namespace: string, since: Revision): boolean {
    if (!this.#hasHistorySince(since)) return true;
    const isInNamespace = identityFilter(namespace);
    let changesLeft = CHANGES_READ_MAX;
    for (const identity of this.#identitiesChangedSince(since)) {
      if (changesLeft === 0 || isInNamespace(identity)) return true;
      changesLeft -= 1;
    }
    return false;
  }

  /**
   * The keys of the namespace that have changed or expired after a read point, in order. Undefined
   * in the cases that `mayHaveChanged` cannot check.
   */
  keysChangedSince(namespace: string, { revision, logTime }: ReadPoint): Uint8Array[] | undefined {
    if (!this.#hasHistorySince(revision)) return undefined;
    const isInNamespace = identityFilter(namespace);
    const due = this.#expiryIndex.dueItems(this.logTime, CHANGES_READ_MAX + 1, logTime);
    this.work.spend(due.length * PAIR_WORK);
    let changesLeft = CHANGES_READ_MAX - due.length;
    if (changesLeft < 0) return undefined;
    const keys = due
      .filter(({ kind, id }) => kind === ExpiryKind.key && isInNamespace(id))
      .map(({ id }) => decodeIdentity(id).key);
    for (const identity of this.#identitiesChangedSince(revision)) {
      if (changesLeft-- === 0) return undefined;
      this.work.spend(PAIR_WORK);
      if (isInNamespace(identity)) keys.push(decodeIdentity(identity).key);
    }
    return keys
      .sort(compareBytes)
      .filter((key, index) => index === 0 || !equalBytes(key, keys[index - 1] as Uint8Array));
  }

  /** Undefined if the key does not exist at a readable point, or has expired there. Reads no value. */
  modRevisionAt(namespace: string, key: Uint8Array, at: ReadPoint): Revision | undefined {
    this.work.spend(LOOKUP_WORK);
    const record = lookUpLive(
      this.#store,
      this.#versionKeyOf({ namespace, key }, at.revision),
      at.logTime,
    );
    return record && readModRevision(record.head);
  }

  #hasHistorySince(revision: Revision): boolean {
    return revision >= this.#state.watermark && revision <= this.#state.revision;
  }

  *#identitiesChangedSince(since: Revision): Iterable<Uint8Array> {
    const bounds = { from: changeKey((since + 1) as Revision, 0), to: CHANGES_END };
    for (const { value } of this.#store.scan(bounds)) yield identityOfChange(value);
  }

  /**
   * Sets the expiry of a key: after a time to live, with a lease, or never. With 'keep', the expiry
   * time and lease stay as they are. Returns undefined if the key does not exist. `loadedKey` cannot
   * be used afterwards.
   */
  setExpiry(
    loadedKey: LoadedKey,
    ttlMs: number | 'keep' | undefined,
    newLease?: number,
  ): PutOutcome | undefined {
    const { live } = loadedKey;
    const record = this.#readLiveRecord(loadedKey);
    if (live === undefined || record === undefined) return undefined;
    // The change creates a new version with the same value.
    const now = this.#state.logTime;
    const { createRevision, createdAt } = live;
    const revision = this.#revisionForNextChange();
    const expiresAt = ttlMs === 'keep' ? live.expiresAt : this.#expiryAfter(now, ttlMs);
    const lease = ttlMs === 'keep' ? live.lease : newLease;
    const leaseAlias = this.leases.aliasOf(lease);
    const version = live.version + 1;
    const changedFields = {
      modRevision: revision,
      version,
      updatedAt: now,
      expiresAt,
      lease,
      leaseAlias,
    };
    const identity = this.#writeVersion(
      this.#versionKeyOf(loadedKey, revision),
      revision,
      withExpiry(record, changedFields),
    );
    this.#moveExpiry(identity, live.expiresAt, expiresAt);
    // With 'keep', the removal work that the lease has recorded for this key stays as it is.
    const removalWork = ttlMs === 'keep' ? undefined : this.#leaseRemovalWork(lease, loadedKey);
    this.leases.moveKey(identity, live.lease, lease, removalWork);
    this.features.keyWritten(loadedKey.namespace, loadedKey.key);
    return { kind: 'put', revision, version, createRevision, createdAt, updatedAt: now, expiresAt };
  }

  /** Removes a key that the expiry index lists as due at `dueAt`. */
  expire(identity: Uint8Array, dueAt: LogTimeMs): void {
    const { namespace, key } = decodeIdentity(identity);
    const loadedKey = this.peek(namespace, key);
    assert(loadedKey.live?.expiresAt === dueAt, 'the expiry index disagrees with the key');
    this.#remove(loadedKey, loadedKey.live, 'expire');
  }

  /** Removes a key whose lease was removed just before. */
  removeWithLease(identity: Uint8Array, lease: number, cause: TombstoneCause): void {
    const { namespace, key } = decodeIdentity(identity);
    const loadedKey = this.peek(namespace, key);
    assert(loadedKey.live?.lease === lease, 'a lease lists a key that is not its own');
    // Clear `lease`, so that `#remove` does not try to detach the key from a lease that is gone.
    this.#remove(loadedKey, { ...loadedKey.live, lease: undefined }, cause);
  }

  /**
   * Reads the current value of a key, or its value at `atRevision`. In a current read, an expired
   * key is not found, even if it is not removed yet. At a revision, time is not considered, so the
   * answer never changes.
   */
  read(namespace: string, key: Uint8Array, atRevision: Revision | undefined): ReadResult {
    const { revision, watermark, logTime } = this.#state;
    if (atRevision !== undefined && atRevision > revision) return FUTURE;
    if (atRevision !== undefined && atRevision < watermark) {
      return { kind: 'compacted', oldest: watermark };
    }
    if (!isNamespace(namespace) || !isKey(key)) return NOT_FOUND;
    const probe = newestVersionKey(namespace, key, this.#versionKeyScratch);
    if (atRevision !== undefined) setRevision(probe, atRevision);
    const record = this.#store.newest(probe, versionPrefixLength(probe));
    if (record === undefined || !isValueRecord(record)) return NOT_FOUND;
    if (atRevision === undefined) {
      const expiresAt = readExpiresAt(record);
      if (expiresAt !== undefined && expiresAt <= logTime) return NOT_FOUND;
    }
    return { kind: 'found', record };
  }

  /** Returns a view of the key's newest record, which may be a tombstone. */
  #newestRecord(namespace: string, key: Uint8Array): Uint8Array | undefined {
    const probe = newestVersionKey(namespace, key, this.#versionKeyScratch);
    return this.#store.newest(probe, versionPrefixLength(probe));
  }

  /**
   * When a lease ends, all its keys are removed at once, so a lease records how much work that will
   * take. Returns this key's share. Undefined without a lease, or if work limits are not enforced.
   */
  #leaseRemovalWork(
    lease: number | undefined,
    loadedKey: LoadedKey,
    content?: NewValue,
  ): number | undefined {
    return lease !== undefined && this.work.isEnforced
      ? leasedKeyRemovalWork(this, loadedKey, content)
      : undefined;
  }

  #remove(loadedKey: LoadedKey, live: LiveVersion, cause: TombstoneCause): void {
    const revision = this.#revisionForNextChange();
    const versionKey = this.#versionKeyOf(loadedKey, revision);
    const identity = this.#writeVersion(
      versionKey,
      revision,
      encodeTombstone(revision, cause, this.#state.logTime),
    );
    this.#updateUsage(loadedKey, versionKey, -1, -(loadedKey.key.length + live.valueLength));
    assert(
      this.#state.keys >= 0 && this.#state.bytes >= 0,
      'the counts of live keys and bytes must not be negative',
    );
    if (loadedKey.metering !== undefined)
      this.features.keyUsageChanged(loadedKey.namespace, keyGrowthOf(loadedKey, undefined));
    this.#moveExpiry(identity, live.expiresAt, undefined);
    this.leases.moveKey(identity, live.lease, undefined);
    if (live.chunks !== undefined) this.uploads.markReplaced(live.chunks, revision);
    if (loadedKey.derived !== undefined)
      this.features.updateDerived(loadedKey, revision, undefined);
  }

  /** Adds `keys` and `bytes`, which may be negative, to the counts of live data (invariant 2). */
  #updateUsage({ namespace }: UserKey, versionKey: Uint8Array, keys: number, bytes: number): void {
    this.#state.keys += keys;
    this.#state.bytes += bytes;
    if (keys !== 0) this.countCache.invalidate(versionKey);
    this.features.usageChanged(namespace, versionKey, keys, bytes);
  }

  /**
   * Returns the store key of one version of a user key. The result is valid until the next key is
   * looked up or written.
   */
  #versionKeyOf({ namespace, key }: UserKey, revision: Revision): Uint8Array {
    const versionKey = newestVersionKey(namespace, key, this.#versionKeyScratch);
    setRevision(versionKey, revision);
    return versionKey;
  }

  /** Stores a version and its change. Returns the key's identity, valid until the next write. */
  #writeVersion(versionKey: Uint8Array, revision: Revision, record: Uint8Array): Uint8Array {
    const identity = identityOf(versionKey, this.#identityScratch);
    const indexInRevision = this.#changesInRevision ?? 0;
    if (this.#changesInRevision !== undefined) this.#changesInRevision += 1;
    this.#store.put(versionKey, record);
    const change = indexInRevision === 0 ? this.attributor.firstChange(identity) : identity;
    this.#store.put(changeKey(revision, indexInRevision, this.#changeKeyScratch), change);
    this.work.spend(2 * PAIR_WORK + identity.length + record.length + change.length);
    return identity;
  }

  /** Within `inOneRevision`, the first change takes a new revision, and later ones share it. */
  #revisionForNextChange(): Revision {
    return this.#changesInRevision === undefined || this.#changesInRevision === 0
      ? this.#state.nextRevision()
      : this.#state.revision;
  }

  #expiryAfter(now: LogTimeMs, ttlMs: number | undefined): LogTimeMs | undefined {
    return ttlMs === undefined ? undefined : after(now, ttlMs);
  }

  #moveExpiry(identity: Uint8Array, from: LogTimeMs | undefined, to: LogTimeMs | undefined): void {
    if (from === to) return;
    if (from !== undefined) this.#expiryIndex.remove(from, ExpiryKind.key, identity);
    if (to !== undefined) this.#expiryIndex.insert(to, ExpiryKind.key, identity);
  }
}

/** Tests whether an identity belongs to the namespace. */
function identityFilter(namespace: string): (identity: Uint8Array) => boolean {
  // An identity lacks the first byte (`Space.versions`) of a version key.
  const prefix = namespacePrefix(namespace).subarray(1);
  return (identity) => sharesPrefix(identity, prefix, prefix.length);
}

export interface StoredKey {
  readonly key: Uint8Array;
  readonly modRevision: Revision;
  readonly isLive: boolean;
  /** The record of the key's newest version. */
  readonly record: LazyRecord | undefined;
}
