/**
 * Stores where the log begins after a cut, which compacts its first entries away:
 *   - The base: the position before the first remaining entry.
 *   - The sequence number of the first remaining record. Records are numbered as they are written,
 *     so this number differs from the log index once entries have been replaced.
 *
 * The file has two slots, each with a checksummed copy (`slot-file.ts`). The file is created with
 * the log, so that the log can be cut even on a full disk.
 *
 * Invariants
 *   1. A save writes slot 0, syncs it, writes slot 1, syncs it, and only then resolves. Entries
 *      below the new base are deleted after that. So if one slot is damaged, the other never has an
 *      older base that would need deleted entries.
 *   2. `openLogBase` writes the newest copy into both slots before it resolves, because that copy
 *      may have been only in the page cache. The newer slot is written first: until it is synced,
 *      the older slot may be the only durable one, and must not be overwritten.
 *
 * The payload is the first sequence number (u64), followed by the base (`encodeLogBase`). If the
 * log is encrypted, an encryption header follows: the wrapped data key and the base's encrypted
 * chain hash (`log-cipher.ts`). The payload of a log that was never cut is empty.
 */
import type { DataKey } from '@kvstore/encryption';
import { assert, ByteReader, ByteWriter, LOG_START } from '@kvstore/std';
import type { Chain, Disk, LogPosition } from '@kvstore/std';
import type { LogBase } from '@kvstore/raft';
import { decodeLogBase, encodeLogBase, LogError } from '@kvstore/sequencer';
import { LogCipher, NO_CHAIN, readEncryptionHeader, writeEncryptionHeader } from './log-cipher.ts';
import type { OpenedKeys, EncryptionHeader } from './log-cipher.ts';
import { createSlotFile, joinPath, openSlotFile } from './slot-file.ts';
import type { SlotFile, SlotIdentity } from './slot-file.ts';

export const LOG_BASE_FILE = 'base';
/** Large enough for a base with the largest Raft configuration (list of members). */
const BASE_SLOT_BYTES = 32 << 10;
export const BASE_FILE_BYTES = 2 * BASE_SLOT_BYTES;

export interface StoredBase {
  /** Undefined if the log begins at LOG_START. */
  readonly base: LogBase | undefined;
  /**
   * Sequence of the log's first record. Segments before it are left over from a cut that a crash
   * interrupted.
   */
  readonly firstSequence: number;
  /**
   * Set if the base was saved with encryption. On disk, the base's chain hash is then stored only
   * in the encryption header, and the plain field holds `NO_CHAIN`.
   */
  readonly encryption?: EncryptionHeader | undefined;
}

const NEVER_CUT: StoredBase = { base: undefined, firstSequence: 1 };

export function basePosition({ base }: StoredBase): LogPosition {
  return base?.position ?? LOG_START;
}

export class LogBaseFile {
  readonly #slots: SlotFile;
  /**
   * Starts at 1, and rises with every save. If the two slots differ, the one with the higher
   * generation is newer.
   */
  #generation: number;
  #stored: StoredBase;

  constructor(slots: SlotFile, generation: number, stored: StoredBase) {
    this.#slots = slots;
    this.#generation = generation;
    this.#stored = stored;
  }

  get stored(): StoredBase {
    return this.#stored;
  }

  /** Resolves when both copies are durable. Must not be called concurrently. */
  async save(base: LogBase, firstSequence: number, key: DataKey | undefined): Promise<void> {
    const isLater = base.position.index > basePosition(this.#stored).index;
    // The current base may be saved again, to encrypt it under a new master key.
    assert(isLater || base === this.#stored.base, 'the base must not move backwards');
    assert(
      firstSequence >= this.#stored.firstSequence,
      'the first sequence number must not decrease',
    );
    const encryption = key && LogCipher.create(key, base.position.chain).encryption;
    const stored = { base, firstSequence, encryption };
    this.#generation += 1;
    await this.#slots.writeBoth(this.#generation, encodeStored(stored));
    this.#stored = stored;
  }

  close(): Promise<void> {
    return this.#slots.close();
  }
}

export async function createLogBase(
  disk: Disk,
  directory: string,
  label: string,
): Promise<LogBaseFile> {
  const payload = encodeStored(NEVER_CUT);
  const slots = await createSlotFile(disk, directory, LOG_BASE_FILE, identityOf(label), payload);
  // `createSlotFile` has written generation 1.
  return new LogBaseFile(slots, 1, NEVER_CUT);
}

/** Rejects with LOG_CORRUPT when neither copy can be read. */
export async function openLogBase(
  disk: Disk,
  directory: string,
  label: string,
  keys: OpenedKeys,
): Promise<LogBaseFile> {
  const path = joinPath(directory, LOG_BASE_FILE);
  return openSlotFile(disk, path, identityOf(label), decodeStored, async (slots, newest) => {
    if (newest === undefined) {
      throw new LogError(
        'LOG_CORRUPT',
        `both copies in ${path} are damaged: where the log begins is not known`,
      );
    }
    const { generation, slot, value } = newest;
    const { base, encryption } = value;
    // If the log is encrypted, restore the base's real chain hash from the encryption header.
    const decrypted =
      base && encryption && withChain(base, LogCipher.open(keys, encryption, path).startChain);
    // Rewrite both slots, beginning with `slot` (invariant 2).
    await slots.writeBoth(generation, encodeStored(value), slot);
    return new LogBaseFile(slots, generation, { ...value, base: decrypted ?? base });
  });
}

/**
 * Reads the base without writing or decrypting anything. Undefined when neither copy can be read.
 */
export function peekLogBase(
  disk: Disk,
  directory: string,
  label: string,
): Promise<StoredBase | undefined> {
  const path = joinPath(directory, LOG_BASE_FILE);
  return openSlotFile(disk, path, identityOf(label), decodeStored, async (slots, newest) => {
    await slots.close();
    return newest?.value;
  });
}

function withChain(base: LogBase, chain: Chain): LogBase {
  return { ...base, position: { ...base.position, chain } };
}

function identityOf(label: string): SlotIdentity {
  return { magic: 'KVLOGBAS', label, slotBytes: BASE_SLOT_BYTES };
}

export function encodeStored({ base, firstSequence, encryption }: StoredBase): Uint8Array {
  if (base === undefined) return new Uint8Array(0);
  const writer = new ByteWriter().u64(firstSequence);
  if (encryption === undefined) encodeLogBase(writer, base);
  else writeEncryptionHeader(encodeLogBase(writer, withChain(base, NO_CHAIN)), encryption);
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeStored(payload: Uint8Array): StoredBase {
  if (payload.length === 0) return NEVER_CUT;
  const reader = new ByteReader(payload);
  const firstSequence = reader.u64();
  const base = decodeLogBase(reader);
  const isEncrypted = reader.remaining > 0 && base.position.chain === NO_CHAIN;
  if (!isEncrypted) {
    reader.end();
    return { base, firstSequence };
  }
  const encryption = readEncryptionHeader(reader);
  reader.end();
  return { base, firstSequence, encryption };
}
