/**
 * The positions and counters of the state, in one record. It is read when the state machine is
 * created, and written at the end of every entry together with the entry's other writes. The class
 * also issues new revisions and ids.
 *
 * Invariants
 *   1. No field ever decreases, except `keys` and `bytes`. The times may also go back when a
 *      restore turns the state into a new store (`startOver`).
 *   2. watermark <= revision; openedAt <= logTime.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  logIndex,
  type LogIndex,
  logTimeMs,
  type LogTimeMs,
  revision,
  type Revision,
  term,
  type Term,
} from '@kvstore/std';
import { FEATURE_LEVEL, FeatureLevelError } from './feature-level.ts';
import { elapsedIds, ID_BASE_LEVEL, IDS_PER_ENTRY, TIMED_IDS_LEVEL } from './ids.ts';
import { META_KEY } from './keys/ordered-keys.ts';
import type { OrderedStore } from './keys/ordered-store.ts';

const META_BYTES_MAX = 82;

export class SystemState {
  /** Raised by a command when every process of the cluster knows the next level. */
  featureLevel = 1;
  /**
   * The index of the last applied entry. The store records its own log position too, and is damaged
   * if the two differ.
   */
  appliedIndex: LogIndex = logIndex(0);
  appliedTerm: Term = term(0);
  revision: Revision = revision(0);
  logTime: LogTimeMs = logTimeMs(0);
  /**
   * Log time of the latest leader's first (opening) entry. Sessions live for at least min(ttl, 5 s)
   * after it.
   */
  openedAt: LogTimeMs = logTimeMs(0);
  /** The oldest revision that can be read (`retention.ts`). */
  watermark: Revision = revision(0);
  /** Number of live keys: those whose newest version is a value. */
  keys = 0;
  /** Size of live keys and their values. */
  bytes = 0;
  /**
   * The offset from which ids of sessions, leases and uploads are counted (`ids.ts`). A restore
   * moves it far ahead, so that ids which clients still hold are not issued again.
   */
  idBase = 0;
  /**
   * Ids are derived from the entry's index at first, and from log time in later feature levels.
   * This is the last id that was derived from log time, or 0 if there is none.
   */
  #lastTimedId = 0;
  /** Reused for every entry, because the store copies what it is given. */
  readonly #writer = new ByteWriter(META_BYTES_MAX);

  /** Throws `DecodeError`, or `FeatureLevelError` if only newer builds can read the state. */
  static load(store: OrderedStore): SystemState {
    const state = new SystemState();
    const stored = store.get(META_KEY);
    if (stored === undefined) return state;
    const reader = new ByteReader(stored);
    state.featureLevel = reader.u16();
    if (state.featureLevel > FEATURE_LEVEL) {
      throw new FeatureLevelError('the data', state.featureLevel);
    }
    if (state.featureLevel === 0) throw new DecodeError('the state has no feature level');
    state.appliedIndex = logIndex(reader.u64());
    state.appliedTerm = term(reader.u64());
    state.revision = revision(reader.u64());
    state.logTime = logTimeMs(reader.u64());
    state.openedAt = logTimeMs(reader.u64());
    state.watermark = revision(reader.u64());
    state.keys = reader.u64();
    state.bytes = reader.u64();
    state.#readIdFields(reader);
    reader.end();
    return state;
  }

  /**
   * Reads the optional end of the record: `[u64 idBase · [u64 lastTimedId]]`. `save` omits trailing
   * fields that are 0, so the last one that is present must be above 0.
   */
  #readIdFields(reader: ByteReader): void {
    const hasIdBase = this.featureLevel >= ID_BASE_LEVEL && reader.remaining > 0;
    if (!hasIdBase) return;
    this.idBase = reader.u64();
    const hasTimedId = this.featureLevel >= TIMED_IDS_LEVEL && reader.remaining > 0;
    if (!hasTimedId) {
      if (this.idBase === 0) throw new DecodeError('the state stores an id base of 0');
      return;
    }
    this.#lastTimedId = reader.u64();
    if (this.#lastTimedId === 0) throw new DecodeError('the state stores a last id of 0');
  }

  save(store: OrderedStore): void {
    const writer = this.#writer.clear().u16(this.featureLevel);
    writer
      .u64(this.appliedIndex)
      .u64(this.appliedTerm)
      .u64(this.revision)
      .u64(this.logTime)
      .u64(this.openedAt);
    writer.u64(this.watermark).u64(this.keys).u64(this.bytes);
    if (this.#lastTimedId > 0) writer.u64(this.idBase).u64(this.#lastTimedId);
    else if (this.idBase > 0) writer.u64(this.idBase);
    store.put(META_KEY, writer.view());
  }

  /** An upper bound on the id base and on all ids that `nextId` has returned. */
  get lastId(): number {
    if (this.#lastTimedId === 0) return this.#firstIdOfEntry + IDS_PER_ENTRY;
    return Math.max(this.#lastTimedId, this.idBase);
  }

  /**
   * Issues the id of a session, lease or upload, in one of two ways.
   *
   * From `TIMED_IDS_LEVEL` on, the id is derived from log time, and each call returns a higher id.
   * So even a store that runs on an older copy of its directory issues new ids.
   *
   * Below that level, or while the clock has never been set (`elapsedIds` is 0), the id is derived
   * from the entry's index and the command's `position` in the entry. Calls without `position` then
   * get the same id within one entry, so the caller has to make its ids increase.
   */
  nextId(position = 0): number {
    const timeOffset = this.featureLevel < TIMED_IDS_LEVEL ? 0 : elapsedIds(this.logTime);
    const usesTimedIds = timeOffset > 0 || this.#lastTimedId > 0;
    if (!usesTimedIds) return this.#firstIdOfEntry + position;
    this.#lastTimedId = Math.max(this.lastId, this.idBase + timeOffset) + 1;
    return this.#lastTimedId;
  }

  get #firstIdOfEntry(): number {
    return this.idBase + this.appliedIndex * IDS_PER_ENTRY;
  }

  nextRevision(): Revision {
    this.revision = revision(this.revision + 1);
    return this.revision;
  }
}
