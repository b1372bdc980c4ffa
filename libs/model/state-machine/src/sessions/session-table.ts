/**
 * Sessions: a batch that is proposed twice is applied once (Raft thesis, 6.3).
 *
 * A session belongs to one start of a gateway, which numbers its batches. The session stores the
 * outcome of each applied batch, and answers a duplicate with it, in whatever order batches arrive.
 * With each batch the gateway reports `doneBelow`. For example, 7 means that it no longer needs the
 * outcomes of batches 1 to 6. These are then deleted, and a late copy of batch 5 is refused.
 *
 * Applying one log entry may take only a limited amount of work. If a batch uses up that budget,
 * its session is paused. The writes of a paused session are deferred: they are not applied, and the
 * gateway sends them again. Their batch still counts as applied, with outcomes that say so. If
 * batch 8 causes the pause, and 9 is already on its way, 9 is deferred too. The pause ends with a
 * `doneBelow` of 10, which shows that the gateway has both outcomes.
 *
 * A session has a time to live, which each applied batch renews. The outcomes of an expired session
 * are removed gradually.
 *
 * Invariants
 *   1. A live session has outcomes stored exactly for the applied batches from doneBelow to
 *      highestBatchNo.
 *   2. highestBatchNo < doneBelow + 4,096, so there are at most that many.
 *   3. doneBelow and expiresAt never decrease. A live session is never removed from the store.
 *   4. After a batch that has used up its entry's work budget, the writes of the session are
 *      deferred until its gateway has that outcome. So no write overtakes a deferred one, and no
 *      heavy entries queue up in the log.
 *
 * A session's header (its stored record, without the outcomes) changes with nearly every batch. So
 * headers are changed in memory and written once per entry. Between entries, memory is only a
 * bounded cache of the store.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  compareBytes,
  DecodeError,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { readU64, u64Bytes } from '../records/fixed-fields.ts';
import { after } from '../expiry/log-time.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import { sessionBatchKey, sessionKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { encodeOutcomes, STALE, WINDOW_EXCEEDED } from '../outcomes/outcome-codec.ts';
import type { SystemState } from '../system-state.ts';

/** Batches of one session that may be outstanding. */
const OUTSTANDING_MAX = 4096;
/**
 * A gateway cannot extend its session while there is no leader. So after a new leader's opening
 * entry (at `state.openedAt`), every session lives for at least this long, or for its time to live
 * if that is shorter.
 */
const OPENING_EXTENSION_MS_MAX = 5_000;
/** The size of an encoded header, without the optional `pausedAtBatchNo`. */
const HEADER_BYTES = 32;
const RIVAL_IDLE_MS_MAX = 2_000;
const RIVALS_EXAMINED_MAX = 1_024;
const KEPT_ALIVE = encodeOutcomes({ kind: 'applied', outcomes: [{ kind: 'kept-alive' }] });

/**
 * Only `SessionTable` may modify a session. The object that `findLive` returns is valid for the
 * duration of one batch.
 */
export interface Session {
  readonly id: number;
  readonly ttlMs: number;
  expiresAt: LogTimeMs;
  doneBelow: number;
  /** The highest batch number that was applied, or 0 if there is none. */
  highestBatchNo: number;
  /**
   * The number of the last batch that was deferred or used up its entry's work budget. 0 once the
   * gateway has that batch's outcome.
   */
  pausedAtBatchNo: number;
  /** Whether the session differs from the stored header. */
  changed: boolean;
}

interface BatchNumbers {
  readonly batchNo: number;
  readonly doneBelow: number;
}

export class SessionTable {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #expiryIndex: ExpiryIndex;
  readonly #cachedSessionsMax: number;
  /**
   * The cached sessions, least recently used first. The cache may exceed its limit while a log
   * entry is applied.
   */
  readonly #cache = new Map<number, Session>();
  readonly #changedSessions: Session[] = [];

  constructor(
    store: OrderedStore,
    state: SystemState,
    expiry: ExpiryIndex,
    cachedSessionsMax: number,
  ) {
    this.#store = store;
    this.#state = state;
    this.#expiryIndex = expiry;
    this.#cachedSessionsMax = cachedSessionsMax;
  }

  register(id: number, ttlMs: number): void {
    const expiresAt = after(this.#state.logTime, ttlMs);
    const session = {
      id,
      ttlMs,
      expiresAt,
      doneBelow: 1,
      highestBatchNo: 0,
      pausedAtBatchNo: 0,
      changed: false,
    };
    this.#cache.set(id, session);
    this.#markChanged(session);
    this.#expiryIndex.insert(expiresAt, ExpiryKind.session, u64Bytes(id));
  }

  /** Undefined if the session is unknown or expired, even if it is not removed yet. */
  findLive(id: number): Session | undefined {
    const session = this.#find(id);
    return session !== undefined && this.#expiryOf(session) > this.#state.logTime
      ? session
      : undefined;
  }

  /** Ids of live sessions, at most `limit`. */
  liveIds(limit: number): readonly number[] {
    return this.#liveSessions(limit).map(({ id }) => id);
  }

  /** Whether a session other than `id` has recently sent more than a keep-alive. */
  hasRivals(id: number): boolean {
    return this.#liveSessions(RIVALS_EXAMINED_MAX).some((other) => {
      const idleMs = this.#state.logTime - (other.expiresAt - other.ttlMs);
      if (other.id === id || idleMs > RIVAL_IDLE_MS_MAX) return false;
      const last = this.#store.get(sessionBatchKey(other.id, other.highestBatchNo));
      return last !== undefined && compareBytes(last, KEPT_ALIVE) !== 0;
    });
  }

  #liveSessions(limit: number): readonly Session[] {
    // The scan reads the store, so the changed headers must be written early.
    this.#writeChanged();
    const live: Session[] = [];
    const bounds = { from: sessionKey(0), to: sessionKey(Number.MAX_SAFE_INTEGER) };
    for (const { key, value } of this.#store.scan(bounds)) {
      // In a session's key, the id follows a prefix of two bytes.
      const session = decodeSession(readU64(key, 2), value);
      if (this.#expiryOf(session) > this.#state.logTime) live.push(session);
      if (live.length === limit) break;
    }
    return live;
  }

  /**
   * Returns the encoded answer for a batch that must not be applied: the stored outcome if the
   * batch is a duplicate, or else `STALE` or `WINDOW_EXCEEDED`. Returns undefined if the batch must
   * be applied.
   */
  answerWithoutApplying(session: Session, batch: BatchNumbers): Uint8Array | undefined {
    const { batchNo } = batch;
    if (batchNo < session.doneBelow) return STALE;
    if (batchNo <= session.highestBatchNo) {
      const stored = this.#store.get(sessionBatchKey(session.id, batchNo));
      if (stored !== undefined) return stored.slice();
    }
    const doneBelow = doneBelowAfter(session, batch);
    return batchNo >= doneBelow + OUTSTANDING_MAX ? WINDOW_EXCEEDED : undefined;
  }

  /**
   * Whether the writes of this batch must be deferred. The pause lasts until `doneBelow` shows that
   * the gateway has the outcome of batch `pausedAtBatchNo` (invariant 4).
   */
  isPaused(session: Session, batch: BatchNumbers): boolean {
    return session.pausedAtBatchNo >= doneBelowAfter(session, batch);
  }

  /**
   * Records an applied batch and stores its encoded outcomes. `defersLaterWrites` pauses the
   * session at this batch (see `pausedAtBatchNo`).
   */
  recordApplied(
    session: Session,
    batch: BatchNumbers,
    outcomes: Uint8Array,
    defersLaterWrites: boolean,
  ): void {
    this.#store.put(sessionBatchKey(session.id, batch.batchNo), outcomes);
    this.#forgetBelow(session, doneBelowAfter(session, batch));
    session.highestBatchNo = Math.max(session.highestBatchNo, batch.batchNo);
    if (defersLaterWrites)
      session.pausedAtBatchNo = Math.max(session.pausedAtBatchNo, batch.batchNo);
    else if (session.pausedAtBatchNo < session.doneBelow) session.pausedAtBatchNo = 0;
    const extended = after(this.#state.logTime, session.ttlMs);
    if (extended > session.expiresAt) session.expiresAt = extended;
    this.#markChanged(session);
    assert(session.highestBatchNo < session.doneBelow + OUTSTANDING_MAX, 'session window exceeded');
  }

  /**
   * Called at the end of an entry. Writes the changed headers and reduces the cache to its limit.
   */
  flush(): void {
    this.#writeChanged();
    for (const id of this.#cache.keys()) {
      if (this.#cache.size <= this.#cachedSessionsMax) break;
      this.#cache.delete(id);
    }
  }

  /**
   * Called when a session is due in the expiry index. Extending a session does not update that
   * index, so there are two cases:
   *   - The session is still live. Its index entry moves to the new expiry.
   *   - The session has expired, and is removed with up to `removalsMax` (at least 1) outcomes.
   *     While outcomes may remain, the index entry stays, so that a later call removes them.
   *
   * Returns the cost of the call: the number of removed outcomes, but at least 1.
   */
  expire(encodedId: Uint8Array, dueAt: LogTimeMs, removalsMax: number): number {
    assert(
      this.#changedSessions.length === 0,
      'sessions must expire before any batch of the entry is applied',
    );
    const id = readU64(encodedId, 0);
    const session = this.#find(id);
    // The session is missing if an earlier call removed it, but left some of its outcomes.
    const end = session === undefined ? dueAt : this.#expiryOf(session);
    if (end > this.#state.logTime) {
      this.#expiryIndex.remove(dueAt, ExpiryKind.session, encodedId);
      this.#expiryIndex.insert(end, ExpiryKind.session, encodedId);
      return 1;
    }
    if (session !== undefined) {
      this.#store.delete(sessionKey(id));
      this.#cache.delete(id);
    }
    const outcomeKeys = this.#outcomeKeys(id, removalsMax);
    for (const key of outcomeKeys) this.#store.delete(key);
    if (outcomeKeys.length < removalsMax)
      this.#expiryIndex.remove(dueAt, ExpiryKind.session, encodedId);
    return Math.max(1, outcomeKeys.length);
  }

  /** Returns the answer that a retry of the batch would get, if it is known. */
  outcome(id: number, batchNo: number): Uint8Array | 'unknown-session' | 'not-applied' {
    const stored = this.#store.get(sessionBatchKey(id, batchNo));
    if (stored !== undefined) return stored.slice();
    const session = this.findLive(id);
    if (session === undefined) return 'unknown-session';
    return batchNo < session.doneBelow ? STALE : 'not-applied';
  }

  #find(id: number): Session | undefined {
    // A cached session is inserted again, which makes it the most recently used.
    const cached = this.#cache.get(id);
    if (cached !== undefined) {
      this.#cache.delete(id);
      this.#cache.set(id, cached);
      return cached;
    }
    const stored = this.#store.get(sessionKey(id));
    if (stored === undefined) return undefined;
    const session = decodeSession(id, stored);
    this.#cache.set(id, session);
    return session;
  }

  /**
   * Returns when the session really expires: at `expiresAt`, or later if a new leader has extended
   * it (see `OPENING_EXTENSION_MS_MAX`).
   */
  #expiryOf(session: Session): LogTimeMs {
    const extension = Math.min(session.ttlMs, OPENING_EXTENSION_MS_MAX);
    const expiryAfterOpening = after(this.#state.openedAt, extension);
    return expiryAfterOpening > session.expiresAt ? expiryAfterOpening : session.expiresAt;
  }

  #markChanged(session: Session): void {
    if (session.changed) return;
    session.changed = true;
    this.#changedSessions.push(session);
  }

  /**
   * Advances the session's `doneBelow`, and deletes the outcomes below it. Invariant 2 limits the
   * loop, however far `doneBelow` moves.
   */
  #forgetBelow(session: Session, doneBelow: number): void {
    const end = Math.min(doneBelow, session.highestBatchNo + 1);
    for (let batchNo = session.doneBelow; batchNo < end; batchNo++) {
      this.#store.delete(sessionBatchKey(session.id, batchNo));
    }
    session.doneBelow = doneBelow;
  }

  #writeChanged(): void {
    for (const session of this.#changedSessions) this.#writeHeader(session);
    this.#changedSessions.length = 0;
  }

  #writeHeader(session: Session): void {
    this.#store.put(sessionKey(session.id), encodeSession(session));
    session.changed = false;
  }

  #outcomeKeys(id: number, limit: number): readonly Uint8Array[] {
    const keys: Uint8Array[] = [];
    const bounds = { from: sessionBatchKey(id, 0), to: sessionBatchKey(id + 1, 0) };
    for (const { key } of this.#store.scan(bounds)) {
      keys.push(key.slice());
      if (keys.length === limit) break;
    }
    return keys;
  }
}

/**
 * Returns the session's `doneBelow` after the batch. `batch.doneBelow` is capped at
 * `batch.batchNo`, so that a batch cannot discard its own outcome or later ones.
 */
function doneBelowAfter(session: Session, batch: BatchNumbers): number {
  return Math.max(session.doneBelow, Math.min(batch.doneBelow, batch.batchNo));
}

export function encodeSession({
  ttlMs,
  expiresAt,
  doneBelow,
  highestBatchNo,
  pausedAtBatchNo,
}: Session): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES).u64(ttlMs).u64(expiresAt);
  writer.u64(doneBelow).u64(highestBatchNo);
  return (pausedAtBatchNo === 0 ? writer : writer.u64(pausedAtBatchNo)).finish();
}

/** Throws `DecodeError`. */
export function decodeSession(id: number, bytes: Uint8Array): Session {
  const reader = new ByteReader(bytes);
  const ttlMs = reader.u64();
  const expiresAt = logTimeMs(reader.u64());
  const doneBelow = reader.u64();
  const highestBatchNo = reader.u64();
  const pausedAtBatchNo = reader.remaining >= 8 ? reader.u64() : undefined;
  if (pausedAtBatchNo === 0) throw new DecodeError('a session stores a pause at batch 0');
  reader.end();
  return {
    id,
    ttlMs,
    expiresAt,
    doneBelow,
    highestBatchNo,
    pausedAtBatchNo: pausedAtBatchNo ?? 0,
    changed: false,
  };
}
