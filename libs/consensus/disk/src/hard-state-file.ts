/**
 * Stores a replica's term and vote as two checksummed copies (slots) in one file (`slot-file.ts`).
 * A generation counter in each slot shows which is newer.
 *
 * The file also records two kinds of loss in the log: the term in which a repair began
 * (`repairTerm`), and how far a truncated end may have reached (`tornTail`). Both are recorded
 * during startup, before the Raft core saves any state.
 *
 * A replica that forgets its vote can vote twice in a term, and a replica that forgets its term can
 * accept an old leader. So recovery from a damaged copy must never return a state older than the
 * last completed save. A checksum cannot distinguish a torn write from later damage, but the order
 * of the writes makes the other copy safe to use in both cases.
 *
 * Invariants
 *   1. A save writes slot 0, syncs it, writes slot 1, syncs it, and only then resolves. So every
 *      state that the replica acted upon was written intact to both slots.
 *   2. If one slot is bad, the other holds the last completed save or a later state. A bad slot 0
 *      is either a torn save, which never completed, or damage after a completed save. In both
 *      cases slot 1 has the last completed save. If slot 1 is bad, slot 0 is at least as new,
 *      because it is written first.
 *   3. Opening rewrites the recovered state to both slots before it resolves, because that state
 *      may have been only in the page cache.
 *   4. The term never decreases, and a vote does not change within its term.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  DecodeError,
  DiskError,
  decodeUtf8,
  encodeUtf8,
  isNodeId,
  logIndex,
  term,
} from '@kvstore/std';
import type { Disk, LogIndex, Term, Timers } from '@kvstore/std';
import type { HardState, LogEnd } from '@kvstore/raft';
import { LogError } from '@kvstore/sequencer';
import type { HardStateStore } from '@kvstore/sequencer';
import { createSlotFile, joinPath, openSlotFile } from './slot-file.ts';
import type { SlotFile, SlotIdentity } from './slot-file.ts';
import { SpaceRetry } from './space-retry.ts';

export interface HardStateOptions {
  readonly disk: Disk;
  /** Created if it does not exist. */
  readonly directory: string;
  /** Cluster, group and node. A file with another label is refused. At most 255 bytes. */
  readonly label: string;
  readonly timers: Timers;
  /** True if this replica has run before. Then a missing file is damage, not a first start. */
  readonly mustExist?: boolean;
}

export const HARD_STATE_FILE = 'hard-state';

/** Rejects with `LogError` HARD_STATE_CORRUPT or LOG_FOREIGN, or with `DiskError`. */
export async function openHardState(options: HardStateOptions): Promise<HardStateFile> {
  const { disk, directory } = options;
  const identity: SlotIdentity = { magic: 'KVHARDST', label: options.label };
  const path = joinPath(directory, HARD_STATE_FILE);
  await disk.makeDirectory(directory);
  const names = await disk.list(directory);
  if (!names.includes(HARD_STATE_FILE)) {
    if (options.mustExist === true) throw corrupt(path, 'the file is missing');
    const initial: StoredHardState = {
      state: { term: term(0), vote: undefined },
      repairTerm: term(0),
    };
    const created = await createSlotFile(
      disk,
      directory,
      HARD_STATE_FILE,
      identity,
      encodeStored(initial),
    );
    return new HardStateFile(created, options, initial, /* generation */ 1);
  }
  return openSlotFile(disk, path, identity, decodeWithTornTail, async (slots, newest) => {
    if (newest === undefined) throw corrupt(path, 'both copies are damaged');
    const { generation, slot, value } = newest;
    const file = new HardStateFile(slots, options, value, generation);
    await file.rewriteBothSlots(slot);
    await disk.syncDirectory(directory);
    return file;
  });
}

export class HardStateFile implements HardStateStore {
  readonly #slots: SlotFile;
  readonly #path: string;
  /**
   * The values with which the replica starts: those read from the file, as amended by `beginRepair`
   * and `recordTornTail`.
   */
  #recovered: StoredHardState;
  /** The newest state, whose save may still be in progress. */
  #state: HardState;
  /**
   * A new file starts at 1, and each save adds one.
   */
  #generation: number;
  #failure: LogError | undefined;
  #closed = false;
  readonly #fullDiskRetry: SpaceRetry;
  #queueTail: Promise<void> = Promise.resolve();

  constructor(
    slots: SlotFile,
    { directory, timers }: HardStateOptions,
    stored: StoredHardState,
    generation: number,
  ) {
    this.#slots = slots;
    this.#path = joinPath(directory, HARD_STATE_FILE);
    this.#fullDiskRetry = new SpaceRetry(timers);
    this.#recovered = stored;
    this.#state = stored.state;
    this.#generation = generation;
  }

  get recovered(): HardState {
    return this.#recovered.state;
  }

  /**
   * The term to which `beginRepair` last advanced after log entries were lost, or 0 if that never
   * happened. The replica does not campaign until its log has an entry of this term or a later one.
   */
  get repairTerm(): Term {
    return this.#recovered.repairTerm;
  }

  /**
   * Called before a damaged or rolled-back log is repaired. Advances to the first term that is
   * higher than both the current term and `termToExceed`, and clears the vote. The new term is also stored
   * as `repairTerm`.
   */
  async beginRepair(termToExceed = this.#state.term): Promise<void> {
    assert(this.#state === this.#recovered.state, 'a repair must begin before any state is saved');
    const repairTerm = term(Math.max(this.#state.term, termToExceed) + 1);
    this.#recovered = {
      ...this.#recovered,
      state: { term: repairTerm, vote: undefined },
      repairTerm,
    };
    await this.save(this.#recovered.state);
  }

  get tornTail(): LogEnd | undefined {
    return this.#recovered.tornTail;
  }

  /**
   * Called before a torn tail (an unreadable end of the log) is truncated. The tail may have held
   * acknowledged entries, so its highest possible position is recorded: `index`, in the current
   * term. Then advances to the next term.
   */
  async recordTornTail(index: LogIndex): Promise<void> {
    assert(
      this.#state === this.#recovered.state,
      'a torn tail must be recorded before any state is saved',
    );
    const tornTail = { index, term: this.#state.term };
    const state = { term: term(tornTail.term + 1), vote: undefined };
    this.#recovered = { ...this.#recovered, state, tornTail };
    await this.save(state);
  }

  save(state: HardState): Promise<void> {
    if (this.#closed) return Promise.reject(new LogError('LOG_CLOSED', `${this.#path} is closed`));
    assertFollows(this.#state, state);
    this.#state = state;
    this.#generation += 1;
    const [payload, generation] = [this.#payloadOf(state), this.#generation];
    const extension = encodeTornTail(this.tornTail);
    // Write slot 0 first (invariant 1). Retry on a full disk, because a copy-on-write file system
    // needs room even for an overwrite. A vote is not sent until the write succeeds.
    return this.#enqueue(() =>
      this.#fullDiskRetry.run(() => this.#slots.writeBoth(generation, payload, 0, extension)),
    );
  }

  /**
   * Writes the recovered state into both slots (invariant 3). The slot that it was read from is
   * written first, even if that is slot 1, and with identical bytes. A crash during that write is
   * harmless:
   *   - If the bytes were already on disk, a partial write changes nothing.
   *   - If they were only in the page cache, their save never completed. The other slot is then
   *     intact, and has the last completed save.
   */
  rewriteBothSlots(recoveredSlot: 0 | 1): Promise<void> {
    const payload = this.#payloadOf(this.#state);
    const extension = encodeTornTail(this.tornTail);
    return this.#enqueue(() =>
      this.#slots.writeBoth(this.#generation, payload, recoveredSlot, extension),
    );
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#fullDiskRetry.stop();
    await this.#queueTail.catch(() => undefined);
    await this.#slots.close();
  }

  #payloadOf(state: HardState): Uint8Array {
    return encodeStored({ state, repairTerm: this.repairTerm });
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    const saved = this.#queueTail.then(() => this.#writeUnlessFailed(write));
    this.#queueTail = saved.catch(() => undefined);
    return saved;
  }

  async #writeUnlessFailed(write: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      await write();
    } catch (error) {
      if (!(error instanceof DiskError) || error.retryable) throw error;
      this.#failure = new LogError(
        'FSYNC_FAILED',
        `term and vote could not be made durable in ${this.#path}: ${error.message}`,
        error,
      );
      throw this.#failure;
    }
  }
}

function assertFollows(previous: HardState, next: HardState): void {
  assert(next.term >= previous.term, 'the term went back');
  const revoted =
    next.term === previous.term && previous.vote !== undefined && next.vote !== previous.vote;
  assert(!revoted, 'the vote changed within a term');
}

export interface StoredHardState {
  readonly state: HardState;
  readonly repairTerm: Term;
  readonly tornTail?: LogEnd;
}

/**
 * Encodes, in this order: u64 term, u8 length of the vote, the vote (empty if there is none), u64
 * repair term.
 */
export function encodeStored({ state, repairTerm }: StoredHardState): Uint8Array {
  const vote = encodeUtf8(state.vote ?? '');
  return new ByteWriter(64).u64(state.term).bytes8(vote).u64(repairTerm).finish();
}

/**
 * The torn tail goes into the slot's extension, an optional field after the payload: u64 index,
 * then u64 term. The extension is empty if there is no torn tail.
 */
function encodeTornTail(end: LogEnd | undefined): Uint8Array {
  const writer = new ByteWriter(16);
  return (end === undefined ? writer : writer.u64(end.index).u64(end.term)).finish();
}

/** Throws `DecodeError`. */
function decodeWithTornTail(payload: Uint8Array, extension: Uint8Array): StoredHardState {
  const stored = decodeStored(payload);
  if (extension.length === 0) return stored;
  const reader = new ByteReader(extension);
  return { ...stored, tornTail: { index: logIndex(reader.u64()), term: term(reader.u64()) } };
}

/** Throws `DecodeError`. */
export function decodeStored(payload: Uint8Array): StoredHardState {
  const reader = new ByteReader(payload);
  const storedTerm = term(reader.u64());
  const vote = decodeUtf8(reader.bytes8());
  const repairTerm = term(reader.u64());
  reader.end();
  if (vote === '') return { state: { term: storedTerm, vote: undefined }, repairTerm };
  if (!isNodeId(vote)) throw new DecodeError('the vote has an invalid node id');
  return { state: { term: storedTerm, vote }, repairTerm };
}

function corrupt(path: string, what: string): LogError {
  return new LogError('HARD_STATE_CORRUPT', `term and vote in ${path}: ${what}`);
}
