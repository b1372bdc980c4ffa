/**
 * Stores a small value durably, as two checksummed copies in one file. Each copy has its own slot,
 * 4 KiB by default, and is overwritten in place. So a write allocates no disk space and changes no
 * metadata.
 *
 * A slot has these fields, with sizes in bytes. `2 + n` is a two-byte length followed by that many
 * bytes.
 *
 *   magic (8) · label (1 + n) · generation (8) · payload (2 + n) · extension (2 + n) · zeros
 *   · CRC-32C (4) of all preceding bytes
 *
 * The copy with the higher generation is the newer one. The extension is an optional second
 * payload. Releases before 0.2.0 ignore the extension, and write an empty one.
 *
 * A new file is written under another name and renamed when it is complete, so both slots start out
 * intact. The caller decides which slot is written when, and what it means if neither is intact.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  crc32c,
  DecodeError,
  encodeUtf8,
  equalBytes,
} from '@kvstore/std';
import type { Disk, DiskFile } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';

export const SLOT_BYTES = 4096;
const NO_EXTENSION: Uint8Array = new Uint8Array(0);

export type Slot =
  | {
      readonly kind: 'valid';
      readonly generation: number;
      readonly payload: Uint8Array;
      readonly extension: Uint8Array;
    }
  /** The slot is intact, but has another magic or label. */
  | { readonly kind: 'foreign' }
  | { readonly kind: 'bad' };

export interface SlotIdentity {
  /** Eight ASCII characters that name the kind of content. */
  readonly magic: string;
  /** The owner: cluster, group, node. At most 255 bytes of UTF-8. */
  readonly label: string;
  /** Size of one slot, a multiple of 4,096. Default: `SLOT_BYTES`. */
  readonly slotBytes?: number;
}

/** The content of an intact slot. */
export interface SlotContent<Value> {
  readonly value: Value;
  readonly generation: number;
  readonly slot: 0 | 1;
}

export class SlotFile {
  readonly #file: DiskFile;
  readonly #identity: SlotIdentity;

  constructor(file: DiskFile, identity: SlotIdentity) {
    this.#file = file;
    this.#identity = identity;
  }

  async read(): Promise<readonly [Slot, Slot]> {
    const slotBytes = slotBytesOf(this.#identity);
    const bytes = await this.#file.read(0, 2 * slotBytes);
    return [
      decodeSlot(bytes.subarray(0, slotBytes), this.#identity),
      decodeSlot(bytes.subarray(slotBytes), this.#identity),
    ];
  }

  /** Resolves when the slot is durable. */
  async write(
    slot: 0 | 1,
    generation: number,
    payload: Uint8Array,
    extension = NO_EXTENSION,
  ): Promise<void> {
    const bytes = encodeSlot(this.#identity, generation, payload, extension);
    await this.#file.write(slot * bytes.length, bytes);
    await this.#file.sync();
  }

  /**
   * Writes slot `first`, then the other one. At least one slot is intact at all times, and both are
   * once the call resolves.
   */
  async writeBoth(
    generation: number,
    payload: Uint8Array,
    first: 0 | 1 = 0,
    extension = NO_EXTENSION,
  ): Promise<void> {
    await this.write(first, generation, payload, extension);
    await this.write(first === 0 ? 1 : 0, generation, payload, extension);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/**
 * Opens the file and calls `use` with its newest intact copy. If anything fails, the file is
 * closed. A payload for which `decode` throws `DecodeError` counts as damaged. Rejects with
 * `LogError` LOG_FOREIGN if a slot has another magic or label.
 */
export async function openSlotFile<Value, Opened>(
  disk: Disk,
  path: string,
  identity: SlotIdentity,
  decode: (payload: Uint8Array, extension: Uint8Array) => Value,
  use: (slotFile: SlotFile, newest: SlotContent<Value> | undefined) => Promise<Opened>,
): Promise<Opened> {
  const slotFile = new SlotFile(await disk.open(path), identity);
  try {
    const bothSlots = await slotFile.read();
    if (bothSlots.some(({ kind }) => kind === 'foreign')) {
      const owner = `another cluster, group or node, not ${identity.label}`;
      throw new LogError('LOG_FOREIGN', `${path} belongs to ${owner}`);
    }
    const [first, second] = [
      decodeCopy(bothSlots[0], 0, decode),
      decodeCopy(bothSlots[1], 1, decode),
    ];
    if (first === undefined || second === undefined) return await use(slotFile, first ?? second);
    return await use(slotFile, second.generation > first.generation ? second : first);
  } catch (error) {
    await slotFile.close();
    throw error;
  }
}

/** Undefined if the slot is damaged. */
function decodeCopy<Value>(
  slot: Slot,
  slotNumber: 0 | 1,
  decode: (payload: Uint8Array, extension: Uint8Array) => Value,
): SlotContent<Value> | undefined {
  if (slot.kind !== 'valid') return undefined;
  try {
    return {
      value: decode(slot.payload, slot.extension),
      generation: slot.generation,
      slot: slotNumber,
    };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Creates the file durably in `directory`, with `payload` in both slots. */
export async function createSlotFile(
  disk: Disk,
  directory: string,
  name: string,
  identity: SlotIdentity,
  payload: Uint8Array,
): Promise<SlotFile> {
  const path = joinPath(directory, name);
  const temporaryPath = `${path}.tmp`;
  const names = await disk.list(directory);
  if (names.includes(`${name}.tmp`)) await disk.unlink(temporaryPath);
  const slot = encodeSlot(identity, 1, payload);
  const bothSlots = new Uint8Array(2 * slot.length);
  bothSlots.set(slot);
  bothSlots.set(slot, slot.length);
  const file = await disk.create(temporaryPath);
  try {
    await file.write(0, bothSlots);
    await file.sync();
    await disk.rename(temporaryPath, path);
    await disk.syncDirectory(directory);
  } catch (error) {
    await file.close();
    throw error;
  }
  return new SlotFile(file, identity);
}

export function joinPath(directory: string, name: string): string {
  return directory === '' ? name : `${directory}/${name}`;
}

function slotBytesOf({ slotBytes }: SlotIdentity): number {
  return slotBytes ?? SLOT_BYTES;
}

/** The payload must fit into its slot. */
export function encodeSlot(
  identity: SlotIdentity,
  generation: number,
  payload: Uint8Array,
  extension = NO_EXTENSION,
): Uint8Array {
  const slotBytes = slotBytesOf(identity);
  const writer = new ByteWriter(slotBytes);
  writer.raw(encodeUtf8(identity.magic)).bytes8(encodeUtf8(identity.label));
  writer.u64(generation).bytes16(payload);
  // An empty extension is not written, because the zero padding reads as a length of 0.
  if (extension.length > 0) writer.bytes16(extension);
  // The last 4 bytes of the slot are for the checksum.
  assert(writer.length <= slotBytes - 4, 'the payload must fit its slot');
  writer.raw(new Uint8Array(slotBytes - 4 - writer.length));
  return writer.u32(crc32c(writer.view())).finish();
}

/** Never throws. */
export function decodeSlot(bytes: Uint8Array, identity: SlotIdentity): Slot {
  const slotBytes = slotBytesOf(identity);
  if (bytes.length !== slotBytes) return { kind: 'bad' };
  const body = bytes.subarray(0, slotBytes - 4);
  if (new ByteReader(bytes.subarray(slotBytes - 4)).u32() !== crc32c(body)) return { kind: 'bad' };
  try {
    const reader = new ByteReader(body);
    const magic = reader.raw(8);
    const label = reader.bytes8();
    const generation = reader.u64();
    const payload = reader.bytes16();
    // A payload that fills the slot leaves no room even for the extension's length.
    const extension = reader.remaining < 2 ? NO_EXTENSION : reader.bytes16();
    const matchesIdentity =
      equalBytes(magic, encodeUtf8(identity.magic)) &&
      equalBytes(label, encodeUtf8(identity.label));
    return matchesIdentity
      ? { kind: 'valid', generation, payload, extension }
      : { kind: 'foreign' };
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'bad' };
    throw error;
  }
}
