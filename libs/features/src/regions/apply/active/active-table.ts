/**
 * In an active-active namespace, two regions accept writes and send them to each other. This table
 * remembers what the other region (the peer) has yet to acknowledge: the namespace's backlog.
 *
 * The backlog has an entry for each key whose last write was made here and is not acknowledged. The
 * entry holds the stamp (hybrid logical timestamp) of that write. A delete has a backlog entry too,
 * which serves as its tombstone. A backlog holds no values and needs no history. See
 * "Active-active" in DESIGN.md.
 *
 * The table also stores each namespace's `ActiveState`. Only a namespace in the phase `running`
 * records writes. Stopping it discards its backlog.
 *
 * A backlog entry is stored as two pairs:
 *
 *   ActivePart.stamp    key → u64 stamp   to find the entry of a key
 *   ActivePart.backlog  stamp → key       to read the entries in the order of their writes
 *
 * Invariants (the names are fields of `ActiveState`)
 *   1. A local write gets a stamp above `clock`, the highest stamp issued or received in its
 *      namespace.
 *   2. Backlog entries up to the stamp `acknowledged` count as gone, even before they are freed
 *      (deleted from the store). Freeing follows in small steps, and has reached the stamp `freed`.
 *   3. `backlog` is the number of stored backlog entries. Above `backlogMax` the namespace stops
 *      replicating, and all of them are freed.
 *   4. No stamp above `offered` (`clock` at the last send) has left this store. A peer with such a
 *      stamp proves that this store has lost writes.
 */
import {
  ACTIVE_LEVEL,
  type ActiveState,
  asciiTextLength,
  type OrderedStore,
  readActiveState,
  readU64,
  System,
  type SystemState,
  u64Bytes,
  writeActiveState,
  writeAsciiText,
} from '@kvstore/state-machine';
import { ByteReader, ByteWriter } from '@kvstore/std';
import type { MirrorTable } from '../mirror/mirror-table.ts';

/** A stamp is log time × this, plus a counter. */
const STAMPS_PER_MS = 1_024;
/** Caps the time so that stamps stay safe integers, whatever a clock says. */
const TIME_MS_MAX = 2 ** 42;
/**
 * The highest stamp accepted from the peer. The factor 1.5 leaves room for the counter above the
 * capped time, and stays below 2^53.
 */
export const STAMP_MAX = 1.5 * TIME_MS_MAX * STAMPS_PER_MS;
/**
 * How many backlog entries may be freed while one log entry is applied. The limit is lower if the
 * log entry has commands.
 */
const FREED_MAX = { withCommands: 200, without: 1_000 } as const;
/** The extra key-value pairs that each write stores: key → stamp, and stamp → key. */
export const PAIRS_PER_WRITE = 2;
const NOTHING = new Uint8Array(0);

const ActivePart = { state: 0, stamp: 1, backlog: 2 } as const;

type MutableState = { -readonly [Field in keyof ActiveState]: ActiveState[Field] };

export class ActiveTable {
  readonly #store: OrderedStore;
  readonly #system: SystemState;
  readonly #mirror: MirrorTable;
  readonly #states = new Map<string, MutableState>();
  readonly #dirty = new Set<MutableState>();
  #isApplyingFromPeer = false;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, system: SystemState, mirror: MirrorTable) {
    this.#store = store;
    this.#system = system;
    this.#mirror = mirror;
    if (system.featureLevel < ACTIVE_LEVEL) return;
    // This range holds the states of all namespaces, because `ActivePart.stamp` directly follows
    // `ActivePart.state`.
    const bounds = { from: stateKey(''), to: activeKey(ActivePart.stamp, '', NOTHING) };
    for (const { value } of store.scan(bounds)) {
      const state = readActiveState(new ByteReader(value.slice()));
      this.#states.set(state.namespace, state);
    }
  }

  /**
   * The states, sorted by namespace. A namespace in the phase `removed` is included until its
   * backlog is freed.
   */
  get all(): readonly ActiveState[] {
    return [...this.#states.values()].toSorted((a, b) => (a.namespace < b.namespace ? -1 : 1));
  }

  /** Whether acknowledged backlog entries wait to be freed. */
  get hasWork(): boolean {
    return this.#states.size > 0 && [...this.#states.values()].some(hasEntriesToFree);
  }

  /** Returns the live state object, which reflects later changes. */
  find(namespace: string): ActiveState | undefined {
    return this.#states.get(namespace);
  }

  isRunning(namespace: string): boolean {
    return this.#states.size > 0 && this.#states.get(namespace)?.phase === 'running';
  }

  set(state: ActiveState): void {
    const existing = this.#states.get(state.namespace);
    // Update an existing object in place, because callers of `find` may hold it.
    const stored = Object.assign(existing ?? {}, state);
    this.#states.set(state.namespace, stored);
    this.#dirty.add(stored);
  }

  update(namespace: string, changes: Partial<ActiveState>): void {
    this.set({ ...(this.find(namespace) as ActiveState), ...changes });
  }

  /**
   * Stops the namespace's replication, and discards its backlog by acknowledging everything up to
   * `clock`, the highest stamp. Also increments the counter `step`, as each replication command
   * does.
   */
  stop({ namespace, clock, step }: ActiveState, phase: ActiveState['phase']): void {
    this.update(namespace, { phase, acknowledged: clock, step: step + 1 });
  }

  /**
   * Stops all namespaces. Called when the store starts over, as in a restore, because its keys then
   * no longer match what it has exchanged with the peer.
   */
  stopAll(): void {
    for (const state of this.all) if (state.phase === 'running') this.stop(state, 'restored');
    this.#storeDirtyStates();
  }

  /** Records that a client has written or deleted the key, even if the key did not exist. */
  recordLocalWrite(namespace: string, key: Uint8Array): void {
    if (!this.isRunning(namespace) || this.#isApplyingFromPeer) return;
    const state = this.#states.get(namespace) as MutableState;
    const previousStamp = this.#storedStamp(namespace, key);
    if (previousStamp === undefined) state.backlog += 1;
    else this.#store.delete(backlogKey(namespace, previousStamp));
    const timeMs = Math.min(this.#system.logTime, TIME_MS_MAX);
    state.clock = Math.max(state.clock + 1, timeMs * STAMPS_PER_MS);
    this.#store.put(stampKey(namespace, key), u64Bytes(state.clock));
    this.#store.put(backlogKey(namespace, state.clock), key);
    this.#dirty.add(state);
    if (state.backlog > state.backlogMax) this.stop(state, 'overflowed');
  }

  /** Runs `write` for changes that come from the peer, so that they are not sent back. */
  applyFromPeer<Result>(write: () => Result): Result {
    this.#isApplyingFromPeer = true;
    const result = write();
    this.#isApplyingFromPeer = false;
    return result;
  }

  /** The stamp of the key's unacknowledged write, if it has one. */
  unacknowledgedStampOf(
    { namespace, acknowledged: acknowledgedUpTo }: ActiveState,
    key: Uint8Array,
  ): number | undefined {
    const stamp = this.#storedStamp(namespace, key);
    return stamp !== undefined && stamp > acknowledgedUpTo ? stamp : undefined;
  }

  removeBacklogEntry(namespace: string, { key, stamp }: BacklogEntry): void {
    const state = this.#states.get(namespace) as MutableState;
    this.#store.delete(stampKey(namespace, key));
    this.#store.delete(backlogKey(namespace, stamp));
    state.backlog -= 1;
    this.#dirty.add(state);
  }

  /** Returns the first `limit` backlog entries whose stamps are above `after` and at most `last`. */
  backlogEntries(namespace: string, after: number, last: number, limit: number): BacklogEntry[] {
    const entries: BacklogEntry[] = [];
    if (after >= last) return entries;
    const bounds = { from: backlogKey(namespace, after + 1), to: backlogKey(namespace, last + 1) };
    for (const { key, value } of this.#store.scan(bounds)) {
      // The stored key ends with the stamp, and the stored value is the client's key.
      entries.push({ key: value.slice(), stamp: readU64(key, key.length - 8) });
      if (entries.length === limit) break;
    }
    return entries;
  }

  /**
   * Called at the end of every log entry. Frees some acknowledged backlog entries, and stores the
   * changed states.
   */
  endEntry(hasCommands: boolean): void {
    if (this.#states.size === 0) return;
    let freeingBudget: number = hasCommands ? FREED_MAX.withCommands : FREED_MAX.without;
    for (const state of this.all) {
      // The lineage counts how often the store has started over. If it differs from the one that
      // the namespace recorded, the store has been restored since, without a call of `stopAll`.
      const isRestored = state.phase === 'running' && state.lineage !== this.#mirror.state.lineage;
      if (isRestored) this.stop(state, 'restored');
      if (freeingBudget > 0 && hasEntriesToFree(state))
        freeingBudget -= this.#freeAcknowledged(state, freeingBudget);
    }
    this.#storeDirtyStates();
  }

  #storeDirtyStates(): void {
    for (const state of this.#dirty) {
      const key = stateKey(state.namespace);
      if (state.phase === 'removed' && state.backlog === 0) {
        this.#states.delete(state.namespace);
        this.#store.delete(key);
      } else {
        this.#store.put(key, writeActiveState(new ByteWriter(256), state).finish());
      }
    }
    this.#dirty.clear();
  }

  /** Deletes up to `limit` acknowledged backlog entries, and returns their number. */
  #freeAcknowledged(
    { namespace, freed: freedUpTo, acknowledged: acknowledgedUpTo }: ActiveState,
    limit: number,
  ): number {
    const entries = this.backlogEntries(namespace, freedUpTo, acknowledgedUpTo, limit);
    for (const entry of entries) this.removeBacklogEntry(namespace, entry);
    const isFinished = entries.length < limit;
    const freed = isFinished ? acknowledgedUpTo : (entries.at(-1) as BacklogEntry).stamp;
    this.update(namespace, { freed });
    return entries.length;
  }

  #storedStamp(namespace: string, key: Uint8Array): number | undefined {
    const stored = this.#store.get(stampKey(namespace, key));
    return stored && readU64(stored, 0);
  }
}

interface BacklogEntry {
  readonly key: Uint8Array;
  readonly stamp: number;
}

function hasEntriesToFree({
  freed: freedUpTo,
  acknowledged: acknowledgedUpTo,
}: ActiveState): boolean {
  return freedUpTo < acknowledgedUpTo;
}

function stateKey(namespace: string): Uint8Array {
  return activeKey(ActivePart.state, namespace, NOTHING);
}

function stampKey(namespace: string, key: Uint8Array): Uint8Array {
  return activeKey(ActivePart.stamp, namespace, key);
}

function backlogKey(namespace: string, stamp: number): Uint8Array {
  return activeKey(ActivePart.backlog, namespace, u64Bytes(stamp));
}

/**
 * Builds a store key: the byte 0 of all system keys, `System.active`, `part`, the namespace, and
 * `rest`.
 */
function activeKey(part: number, namespace: string, rest: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(3 + asciiTextLength(namespace) + rest.length);
  bytes[1] = System.active;
  bytes[2] = part;
  bytes.set(rest, writeAsciiText(bytes, 3, namespace));
  return bytes;
}
