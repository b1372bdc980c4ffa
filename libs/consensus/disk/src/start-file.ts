/**
 * Records the process starts of this member and of the others, so that a rolled-back disk (one
 * restored from an older copy) can be detected. See `disk-starts.ts` in the sequencer.
 *
 * Each start is identified by a mark: a counter (`at`) and a random token. These marks are
 * unrelated to the leader's marks. A member announces its mark at each start. This member's disk
 * was rolled back if it has no record of a start that another member remembers. For example, a
 * disk is copied during start 5, and restored after start 6. The others remember 6, but the disk
 * knows only 5.
 *
 * Starts and marks do not match one to one. If a start never takes part in Raft, the next start
 * reuses its mark. A running member can also get a new mark (`advanceMark`, `advanceMarkPast`).
 *
 * The file also records whether the running member has found that its log lacks entries.
 *
 * The file stores its content twice, in two checksummed slots. A save writes one and then the
 * other, so they differ only after an interrupted save. If the newer slot is then damaged, the
 * older slot is used, so this start may be announced under an older mark. The other members then
 * treat this disk as rolled back, which costs a repair but loses no data. If neither slot is
 * intact, or the file does not exist (as in directories of the first version), no start is known.
 */
import type { StartStore } from '@kvstore/sequencer';
import {
  assert,
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  type Disk,
  DiskError,
  encodeUtf8,
  isNodeId,
  type NodeId,
} from '@kvstore/std';
import { createSlotFile, joinPath, openSlotFile, type SlotFile } from './slot-file.ts';

export interface StartFileOptions {
  readonly disk: Disk;
  /** The directory must exist. */
  readonly directory: string;
  /** Cluster, group and node; at most 255 bytes. */
  readonly label: string;
  /** The incarnation number of this process start, which is a lower bound for the counter in its mark. */
  readonly incarnation: number;
  /** Returns at most 32 characters that differ for every start. */
  readonly newToken: () => string;
}

type StartMark = StartStore['ownStart']['mark'];

const START_FILE = 'starts';
const SLOT_BYTES = 8192;
/** The Raft core's limit on the number of members. */
const NODES_MAX = 64;
/** The generation (number of saves) with which `createSlotFile` writes a new file. */
const FIRST_GENERATION = 1;
const TOOK_PART_FLAG = 1;
const DOUBTED_FLAG = 2;

export interface StoredStarts {
  readonly mark: StartMark;
  /** The mark that `mark` comes after: this disk's previous one, if it had one. */
  readonly after: StartMark | undefined;
  /** Whether this start has taken part in Raft. If not, the next start reuses its mark. */
  readonly tookPart: boolean;
  /**
   * Whether the running member has discovered that its log lacks entries that it had acknowledged
   * (LOG_OUTDATED). The next start then repairs the log.
   */
  readonly isDoubted: boolean;
  readonly others: ReadonlyMap<NodeId, StartMark>;
}

/**
 * Opens or creates the file, and records this start in it. The start gets a new mark, unless the
 * previous start never took part in Raft. Rejects with `LogError` LOG_FOREIGN, or with `DiskError`.
 */
export async function openStarts(options: StartFileOptions): Promise<StartStore> {
  const { disk, directory, incarnation, newToken } = options;
  const identity = { magic: 'KVSTARTS', label: options.label, slotBytes: SLOT_BYTES };
  const initialStarts = (): StoredStarts => ({
    mark: { at: incarnation, token: newToken() },
    after: undefined,
    tookPart: false,
    isDoubted: false,
    others: new Map(),
  });
  const names = await disk.list(directory);
  if (!names.includes(START_FILE)) {
    const stored = initialStarts();
    const payload = encodeStarts(stored);
    const slots = await createSlotFile(disk, directory, START_FILE, identity, payload).catch(
      // A full disk is tolerated, so that a directory from an earlier version still opens. The next
      // start creates the file.
      ignoreDiskFull,
    );
    return new StartFile(slots, newToken, stored, FIRST_GENERATION);
  }
  const path = joinPath(directory, START_FILE);
  return openSlotFile(disk, path, identity, decodeStarts, async (slots, newest) => {
    const stored = newest?.value ?? initialStarts();
    const next = stored.tookPart ? withNextMark(stored, options) : stored;
    const file = new StartFile(slots, newToken, next, newest?.generation ?? 0);
    // Write `next` to the disk, without further changes.
    await file.save({});
    return file;
  });
}

function withNextMark(
  stored: StoredStarts,
  { incarnation, newToken }: Pick<StartFileOptions, 'incarnation' | 'newToken'>,
): StoredStarts {
  const { mark: earlierMark } = stored;
  const mark = { at: Math.max(earlierMark.at + 1, incarnation), token: newToken() };
  return { ...stored, mark, after: earlierMark, tookPart: false };
}

function ignoreDiskFull(error: unknown): undefined {
  if (!(error instanceof DiskError) || error.code !== 'DISK_FULL') throw error;
}

class StartFile implements StartStore {
  /** Undefined if the file could not be created. Nothing is stored then. */
  readonly #slots: SlotFile | undefined;
  readonly #newToken: () => string;
  #starts: StoredStarts;
  /** The number of saves. It is stored in each slot, to identify the newer slot. */
  #generation: number;
  /** Saves run one after another. This promise resolves when the last one has ended. */
  #queueTail: Promise<void> = Promise.resolve();

  constructor(
    slots: SlotFile | undefined,
    newToken: () => string,
    stored: StoredStarts,
    generation: number,
  ) {
    this.#slots = slots;
    this.#newToken = newToken;
    this.#starts = stored;
    this.#generation = generation;
  }

  get ownStart(): StartStore['ownStart'] {
    const { mark, after: earlierMark } = this.#starts;
    return { mark, after: earlierMark };
  }

  get hasLostEntries(): boolean {
    return this.#starts.isDoubted;
  }

  lastStartOf(node: NodeId): StartMark | undefined {
    return this.#starts.others.get(node);
  }

  recordStartOf(node: NodeId, mark: StartMark): Promise<void> {
    const others = new Map(this.#starts.others);
    others.delete(node);
    others.set(node, mark);
    // The map is in the order of the updates, so this keeps the most recently updated nodes.
    return this.save({ others: new Map([...others].slice(-NODES_MAX)) });
  }

  /**
   * Raises this start's counter above that of `earlierMark`, if necessary. Called before a
   * rolled-back disk is repaired: the disk has forgotten that earlier start, and so may have chosen
   * too low a counter. The stored previous mark (`after`) does not change.
   */
  advanceMarkPast(earlierMark: StartMark): Promise<void> {
    if (earlierMark.at < this.#starts.mark.at) return Promise.resolve();
    return this.save({ mark: { at: earlierMark.at + 1, token: this.#newToken() } });
  }

  recordParticipation(): Promise<void> {
    return this.save({ tookPart: true, isDoubted: false });
  }

  /**
   * Gives a running member a new mark, so that a copy of its disk made during this run is detected
   * too.
   */
  advanceMark(): Promise<void> {
    const { mark } = this.#starts;
    const next = { at: mark.at + 1, token: this.#newToken() };
    return this.save({ mark: next, after: mark, tookPart: true });
  }

  recordLostEntries(): Promise<void> {
    return this.save({ isDoubted: true });
  }

  save(changes: Partial<StoredStarts>): Promise<void> {
    this.#starts = { ...this.#starts, ...changes };
    this.#generation += 1;
    const [payload, generation] = [encodeStarts(this.#starts), this.#generation];
    // Even this overwrite can fail on a full disk, if the file system is copy-on-write. That
    // failure is ignored, because a start that is not recorded costs a repair at most.
    const saved = this.#queueTail
      .then(() => this.#slots?.writeBoth(generation, payload))
      .catch(ignoreDiskFull);
    this.#queueTail = saved.catch(() => undefined);
    return saved;
  }

  async close(): Promise<void> {
    await this.#queueTail;
    await this.#slots?.close();
  }
}

/**
 * Layout, in order:
 *
 *   u8 flags (1: `tookPart`, 2: `isDoubted`)
 *   `mark`
 *   u8 1 followed by `after`, or u8 0 if `after` is undefined
 *   u8 count, and that many pairs of node and mark
 *
 * A mark is a u64 counter and a token. Tokens and nodes have a u8 length prefix.
 */
export function encodeStarts(stored: StoredStarts): Uint8Array {
  const { mark, after: earlierMark, tookPart, isDoubted, others } = stored;
  const flags = (tookPart ? TOOK_PART_FLAG : 0) | (isDoubted ? DOUBTED_FLAG : 0);
  const writer = new ByteWriter(256).u8(flags);
  const writeMark = ({ at, token }: StartMark): void =>
    void writer.u64(at).bytes8(encodeUtf8(token));
  writeMark(mark);
  writer.u8(earlierMark === undefined ? 0 : 1);
  if (earlierMark !== undefined) writeMark(earlierMark);
  assert(others.size <= NODES_MAX, 'the number of recorded nodes must not exceed the member limit');
  writer.u8(others.size);
  for (const [node, each] of others) {
    writer.bytes8(encodeUtf8(node));
    writeMark(each);
  }
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeStarts(payload: Uint8Array): StoredStarts {
  const reader = new ByteReader(payload);
  const flags = readBoundedU8(reader, TOOK_PART_FLAG | DOUBTED_FLAG);
  const mark = readMark(reader);
  const earlierMark = readBoundedU8(reader, 1) === 0 ? undefined : readMark(reader);
  const others = new Map<NodeId, StartMark>();
  const count = readBoundedU8(reader, NODES_MAX);
  while (others.size < count) {
    const node = decodeUtf8(reader.bytes8());
    if (!isNodeId(node) || others.has(node)) throw new DecodeError('invalid or duplicate node id');
    others.set(node, readMark(reader));
  }
  reader.end();
  return {
    mark,
    after: earlierMark,
    tookPart: (flags & TOOK_PART_FLAG) !== 0,
    isDoubted: (flags & DOUBTED_FLAG) !== 0,
    others,
  };
}

function readBoundedU8(reader: ByteReader, max: number): number {
  const value = reader.u8();
  if (value > max) throw new DecodeError(`${value} is above ${max}`);
  return value;
}

function readMark(reader: ByteReader): StartMark {
  return { at: reader.u64(), token: decodeUtf8(reader.bytes8()) };
}
