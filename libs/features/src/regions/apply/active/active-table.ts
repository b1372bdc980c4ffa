/**
 * Active-active namespaces, and their backlogs. A backlog has one entry for each key whose last write was made
 * here and is not acknowledged by the peer: the stamp of that write. The entry of a deleted key is its tombstone.
 * Values are not part of it, and it needs no history. See "Active-active" in DESIGN.md.
 *
 *   state    u8+namespace · u8 phase · u64 epoch · u8+peer · u64 its epoch · u8 wins ties · u8 is the seed · u64 since
 *            · u64 lineage · u64 clock · u64 acknowledged · u64 freed · u64 backlog · u64 its limit · position
 *            · u64 step · u8+holder · u64 synced at · u8 is behind · u16+problem · u64 conflicts · u64 upload (0: none)
 *            · [u64 offered, if the phase has 128 added]
 *   position u64 stamp · u8 is within the copy · [u16+next key]
 *   stamp    key → u64 stamp
 *   backlog  stamp → key
 *
 * Invariants
 *   1. A local write gets a stamp above every stamp that was given or received in its namespace.
 *   2. Entries up to `acknowledged` count as gone, whether they are freed yet or not.
 *   3. `backlog` counts the stored entries. Above `backlogMax` the namespace stops, and all are freed.
 *   4. No stamp above `offered` has left this store. A peer that has one proves that this store has lost writes.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  revision,
  type Revision,
} from '@kvstore/std';
import { readU64, u64Bytes } from '../../../../../state-machine/src/fixed-fields.ts';
import type { MirrorTable } from '../mirror/mirror-table.ts';
import { activeKey, ActivePart } from '../../../../../state-machine/src/ordered-keys.ts';
import type { OrderedStore } from '../../../../../state-machine/src/ordered-store.ts';
import type { SystemState } from '../../../../../state-machine/src/system-state.ts';

export const ACTIVE_LEVEL = 15;
/** A stamp is log time × this, plus a counter. */
const STAMPS_PER_MS = 1_024;
/** So that stamps stay safe integers, whatever a clock says. */
const TIME_MS_MAX = 2 ** 42;
export const STAMP_MAX = 1.5 * TIME_MS_MAX * STAMPS_PER_MS;
/** Entries that one entry of the log frees. */
const FREED_MAX = { withCommands: 200, without: 1_000 } as const;
const NOTHING = new Uint8Array(0);

/** All but the first are stopped, and ordinary namespaces. A removed one is gone once its backlog is freed. */
const PHASES = ['running', 'restored', 'overflowed', 'removed', 'rolled-back'] as const;
const HAS_OFFERED = 128;

/** A place in what a region sends: first the keys that it had, then its backlog. */
export interface ActivePosition {
  /** The entries up to this stamp are behind. */
  readonly stamp: number;
  /** The next key of the copy. Undefined: that is complete. */
  readonly key: Uint8Array | undefined;
}

export interface ActiveState {
  readonly namespace: string;
  readonly phase: (typeof PHASES)[number];
  /** Random, and new whenever the namespace is added. */
  readonly epoch: number;
  /** The id of the other cluster. */
  readonly peer: string;
  /** 0: nothing has come from it yet. */
  readonly peerEpoch: number;
  readonly winsTies: boolean;
  /** It had keys when it was added, at revision `since`. Only one region may. */
  readonly isSeed: boolean;
  readonly since: Revision;
  /** Of this store, when it was added. */
  readonly lineage: number;
  /** The highest stamp so far. */
  readonly clock: number;
  /** The clock when writes were last sent. Undefined: none were since feature level 21. */
  readonly offered: number | undefined;
  readonly acknowledged: number;
  readonly freed: number;
  readonly backlog: number;
  readonly backlogMax: number;
  /** What has come from the peer. */
  readonly cursor: ActivePosition;
  /** Rises with every command for this namespace. */
  readonly step: number;
  /** The gateway that made the last step. */
  readonly holder: string;
  /** Unix time in ms, by that gateway's clock, at which the peer had nothing newer. 0: never. */
  readonly syncedAt: number;
  /** The peer had more at the last step. */
  readonly isBehind: boolean;
  readonly problem: string;
  /** Writes of the peer that met an unacknowledged write of the same key. */
  readonly conflicts: number;
  /** Takes the chunks of the next large value. */
  readonly upload: number | undefined;
}

type Mutable = { -readonly [Field in keyof ActiveState]: ActiveState[Field] };

export class ActiveTable {
  readonly #store: OrderedStore;
  readonly #system: SystemState;
  readonly #mirror: MirrorTable;
  readonly #states = new Map<string, Mutable>();
  readonly #dirty = new Set<Mutable>();
  #isReceiving = false;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, system: SystemState, mirror: MirrorTable) {
    this.#store = store;
    this.#system = system;
    this.#mirror = mirror;
    if (system.featureLevel < ACTIVE_LEVEL) return;
    const bounds = { from: stateKey(''), to: activeKey(ActivePart.stamp, '', NOTHING) };
    for (const { value } of store.scan(bounds)) {
      const state = readActiveState(new ByteReader(value.slice()));
      this.#states.set(state.namespace, state);
    }
  }

  /** By namespace, also the removed ones. */
  get all(): readonly ActiveState[] {
    return [...this.#states.values()].toSorted((a, b) => (a.namespace < b.namespace ? -1 : 1));
  }

  /** Whether entries wait to be freed. */
  get hasWork(): boolean {
    return this.#states.size > 0 && [...this.#states.values()].some(hasGarbage);
  }

  /** Later changes show in the same object. */
  find(namespace: string): ActiveState | undefined {
    return this.#states.get(namespace);
  }

  isRunning(namespace: string): boolean {
    return this.#states.size > 0 && this.#states.get(namespace)?.phase === 'running';
  }

  set(state: ActiveState): void {
    const present = this.#states.get(state.namespace);
    const stored = Object.assign(present ?? {}, state);
    this.#states.set(state.namespace, stored);
    this.#dirty.add(stored);
  }

  update(namespace: string, changes: Partial<ActiveState>): void {
    this.set({ ...(this.find(namespace) as ActiveState), ...changes });
  }

  /** Gives up the backlog. */
  stop({ namespace, clock, step }: ActiveState, phase: ActiveState['phase']): void {
    this.update(namespace, { phase, acknowledged: clock, step: step + 1 });
  }

  /** The store starts over, so its keys no longer continue what its peer has seen. */
  stopAll(): void {
    for (const state of this.all) if (state.phase === 'running') this.stop(state, 'restored');
    this.#flush();
  }

  /** A client has written or deleted the key, also a missing one. */
  written(namespace: string, key: Uint8Array): void {
    if (!this.isRunning(namespace) || this.#isReceiving) return;
    const state = this.#states.get(namespace) as Mutable;
    const before = this.#storedStamp(namespace, key);
    if (before === undefined) state.backlog += 1;
    else this.#store.delete(backlogKey(namespace, before));
    const timeMs = Math.min(this.#system.logTime, TIME_MS_MAX);
    state.clock = Math.max(state.clock + 1, timeMs * STAMPS_PER_MS);
    this.#store.put(stampKey(namespace, key), u64Bytes(state.clock));
    this.#store.put(backlogKey(namespace, state.clock), key);
    this.#dirty.add(state);
    if (state.backlog > state.backlogMax) this.stop(state, 'overflowed');
  }

  /** What `write` changes comes from the peer, and is not sent back. */
  receive<Result>(write: () => Result): Result {
    this.#isReceiving = true;
    const result = write();
    this.#isReceiving = false;
    return result;
  }

  /** Of the key's unacknowledged write. */
  stampOf({ namespace, acknowledged }: ActiveState, key: Uint8Array): number | undefined {
    const stamp = this.#storedStamp(namespace, key);
    return stamp !== undefined && stamp > acknowledged ? stamp : undefined;
  }

  forget(namespace: string, { key, stamp }: BacklogEntry): void {
    const state = this.#states.get(namespace) as Mutable;
    this.#store.delete(stampKey(namespace, key));
    this.#store.delete(backlogKey(namespace, stamp));
    state.backlog -= 1;
    this.#dirty.add(state);
  }

  /** The first entries above `after`, up to `last`. */
  entries(namespace: string, after: number, last: number, limit: number): BacklogEntry[] {
    const entries: BacklogEntry[] = [];
    if (after >= last) return entries;
    const bounds = { from: backlogKey(namespace, after + 1), to: backlogKey(namespace, last + 1) };
    for (const { key, value } of this.#store.scan(bounds)) {
      const entry = { key: value.slice(), stamp: readU64(key, key.length - 8) };
      if (entries.push(entry) === limit) break;
    }
    return entries;
  }

  /** At the end of every entry of the log. */
  endEntry(hasCommands: boolean): void {
    if (this.#states.size === 0) return;
    let work: number = hasCommands ? FREED_MAX.withCommands : FREED_MAX.without;
    for (const state of this.all) {
      const isRestored = state.phase === 'running' && state.lineage !== this.#mirror.state.lineage;
      if (isRestored) this.stop(state, 'restored');
      if (work > 0 && hasGarbage(state)) work -= this.#free(state, work);
    }
    this.#flush();
  }

  #flush(): void {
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

  #free({ namespace, freed, acknowledged }: ActiveState, limit: number): number {
    const entries = this.entries(namespace, freed, acknowledged, limit);
    for (const entry of entries) this.forget(namespace, entry);
    this.update(namespace, { freed: entries[limit - 1]?.stamp ?? acknowledged });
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

function hasGarbage({ freed, acknowledged }: ActiveState): boolean {
  return freed < acknowledged;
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

export function writeActivePosition(writer: ByteWriter, position: ActivePosition): ByteWriter {
  writer.u64(position.stamp);
  return position.key === undefined ? writer.u8(0) : writer.u8(1).bytes16(position.key);
}

export function readActivePosition(reader: ByteReader): ActivePosition {
  return { stamp: reader.u64(), key: reader.flag() ? reader.bytes16().slice() : undefined };
}

export function writeActiveState(writer: ByteWriter, state: ActiveState): ByteWriter {
  const code = PHASES.indexOf(state.phase) + (state.offered === undefined ? 0 : HAS_OFFERED);
  writer.bytes8(encodeUtf8(state.namespace)).u8(code).u64(state.epoch);
  writer.bytes8(encodeUtf8(state.peer)).u64(state.peerEpoch).u8(Number(state.winsTies));
  writer.u8(Number(state.isSeed)).u64(state.since).u64(state.lineage).u64(state.clock);
  writer.u64(state.acknowledged).u64(state.freed).u64(state.backlog).u64(state.backlogMax);
  writeActivePosition(writer, state.cursor).u64(state.step).bytes8(encodeUtf8(state.holder));
  writer.u64(state.syncedAt).u8(Number(state.isBehind)).bytes16(encodeUtf8(state.problem));
  writer.u64(state.conflicts).u64(state.upload ?? 0);
  return state.offered === undefined ? writer : writer.u64(state.offered);
}

/** Throws `DecodeError`. */
export function readActiveState(reader: ByteReader): ActiveState {
  const [namespace, code] = [decodeUtf8(reader.bytes8()), reader.u8()];
  const phase = PHASES[code % HAS_OFFERED];
  if (phase === undefined) throw new DecodeError('unknown phase of an active-active namespace');
  return {
    namespace,
    phase,
    epoch: reader.u64(),
    peer: decodeUtf8(reader.bytes8()),
    peerEpoch: reader.u64(),
    winsTies: reader.flag(),
    isSeed: reader.flag(),
    since: revision(reader.u64()),
    lineage: reader.u64(),
    clock: reader.u64(),
    acknowledged: reader.u64(),
    freed: reader.u64(),
    backlog: reader.u64(),
    backlogMax: reader.u64(),
    cursor: readActivePosition(reader),
    step: reader.u64(),
    holder: decodeUtf8(reader.bytes8()),
    syncedAt: reader.u64(),
    isBehind: reader.flag(),
    problem: decodeUtf8(reader.bytes16()),
    conflicts: reader.u64(),
    upload: reader.u64() || undefined,
    offered: code >= HAS_OFFERED ? reader.u64() : undefined,
  };
}
