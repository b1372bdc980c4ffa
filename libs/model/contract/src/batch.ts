/**
 * Batches, and the entries that carry them through the log.
 *
 *   batch: u8 format · u64 session · u64 batch number · u64 done-below · u16 commands × (u32+command)
 *   entry body: u8 format · u64 stamp ms · u32 epoch · u16 batches × (u32+batch) [· u16+configuration]
 *
 * The leader never decodes commands: it concatenates as many whole batches as `countBatchesThatFit`
 * allows. An entry without batches normally carries only its timestamp and epoch (the number of the
 * stream that archives the log). Such an entry opens a term, advances the clock, or starts an
 * epoch. A configuration entry has no batches either.
 *
 * Entries normally have format 2. Format 1 predates epochs, and has no epoch field. Format 3 is
 * that of a configuration entry: it ends with a Raft configuration, which storages ignore.
 */
import { ByteReader, ByteWriter, DecodeError, logTimeMs, type LogTimeMs } from '@kvstore/std';
import { type Batch, type Command, decodeCommand, Pause } from '@kvstore/state-machine';
import { Limits } from './limits.ts';

const BATCH_FORMAT = 1;
const ENTRY_FORMAT = 2;
const ENTRY_FORMAT_WITHOUT_EPOCH = 1;
const ENTRY_FORMAT_CONFIGURATION = 3;
/** The `u32` length in front of each command and each batch. */
const LENGTH_BYTES = 4;
const ENTRY_HEADER_BYTES = 1 + 8 + 4 + 2;
const BATCH_HEADER_BYTES = 1 + 8 + 8 + 8 + 2;
const COMMAND_COUNT_OFFSET = BATCH_HEADER_BYTES - 2;

export interface BatchHeader {
  readonly session: number;
  readonly batchNo: number;
  /** The gateway has the outcomes of all batches below this number, and will not send them again. */
  readonly doneBelow: number;
  /** The number of commands in the batch. */
  readonly commands: number;
}

/** Starts a batch in `writer`; add each command with `appendCommand`. */
export function beginBatch(writer: ByteWriter, header: BatchHeader): void {
  writer
    .u8(BATCH_FORMAT)
    .u64(header.session)
    .u64(header.batchNo)
    .u64(header.doneBelow)
    .u16(header.commands);
}

/** Appends the command that `encode` writes. The 4-byte length in front of it is filled in afterwards. */
export function appendCommand(writer: ByteWriter, encode: (writer: ByteWriter) => void): void {
  const lengthOffset = writer.length;
  writer.u32(0);
  encode(writer);
  writer.patchU32(lengthOffset, writer.length - lengthOffset - LENGTH_BYTES);
}

/**
 * True when the batch is well-formed down to its command lengths and within the size limits, so
 * that a leader may put it into an entry. Commands stay opaque.
 */
export function isProposableBatch(batch: Uint8Array): boolean {
  // The batch and its 4-byte length must fit an otherwise empty entry.
  if (batch.length > Limits.entryBytesMax - ENTRY_HEADER_BYTES - LENGTH_BYTES) return false;
  const reader = new ByteReader(batch);
  try {
    const { commands } = readBatchHeader(reader);
    if (commands === 0 || commands > Limits.batchCommandsMax) return false;
    for (let i = 0; i < commands; i++) reader.bytes32();
    return reader.remaining === 0;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

export function decodeBatch(batch: Uint8Array): Batch {
  const reader = new ByteReader(batch);
  const { session, batchNo, doneBelow, commands: count } = readBatchHeader(reader);
  const commands: Command[] = [];
  for (let i = 0; i < count; i++) commands.push(decodeCommand(reader.bytes32()));
  reader.end();
  return { session, batchNo, doneBelow, commands };
}

function readBatchHeader(reader: ByteReader): BatchHeader {
  if (reader.u8() !== BATCH_FORMAT) throw new DecodeError('unknown batch format');
  return {
    session: reader.u64(),
    batchNo: reader.u64(),
    doneBelow: reader.u64(),
    commands: reader.u16(),
  };
}

/** Whether a well-formed batch is outside any session. Such a batch can only register one. */
export function isRegistrationBatch(batch: Uint8Array): boolean {
  return readBatchHeader(new ByteReader(batch)).session === 0;
}

/** The batches of an entry without commands, in which the background work of `pause` waits. */
export function batchesOfPause(pause: Pause): readonly Uint8Array[] {
  if (pause === Pause.none) return [];
  const writer = new ByteWriter(BATCH_HEADER_BYTES);
  beginBatch(writer, { session: 0, batchNo: pause, doneBelow: 0, commands: 0 });
  return [writer.finish()];
}

/** Number of commands of an encoded batch, without decoding anything else. */
function commandCountOf(batch: Uint8Array): number {
  return (
    ((batch[COMMAND_COUNT_OFFSET] as number) << 8) | (batch[COMMAND_COUNT_OFFSET + 1] as number)
  );
}

export interface EntryHeader {
  readonly stamp: LogTimeMs;
  /** The epoch of the stream that archives the log from this entry on. Never decreases along the log. */
  readonly epoch: number;
}

export interface EntryBody extends EntryHeader {
  readonly batches: readonly Uint8Array[];
}

export function encodeEntryBody(
  { stamp, epoch }: EntryHeader,
  batches: readonly Uint8Array[],
): Uint8Array {
  let bytes = ENTRY_HEADER_BYTES;
  for (const batch of batches) bytes += LENGTH_BYTES + batch.length;
  const writer = new ByteWriter(bytes).u8(ENTRY_FORMAT).u64(stamp).u32(epoch).u16(batches.length);
  for (const batch of batches) writer.bytes32(batch);
  return writer.finish();
}

/** The body of a configuration entry. */
export function encodeConfigurationBody(
  { stamp, epoch }: EntryHeader,
  configuration: Uint8Array,
): Uint8Array {
  return new ByteWriter(ENTRY_HEADER_BYTES + 2 + configuration.length)
    .u8(ENTRY_FORMAT_CONFIGURATION)
    .u64(stamp)
    .u32(epoch)
    .u16(0)
    .bytes16(configuration)
    .finish();
}

/** Throws `DecodeError`. The returned batches are views into `body`. */
export function decodeEntryBody(body: Uint8Array): EntryBody {
  return decodeBody(body).entry;
}

/** Returns a view of the configuration in an entry's body, or undefined if it has none. */
export function decodeConfigurationBody(body: Uint8Array): Uint8Array | undefined {
  return decodeBody(body).configuration;
}

function decodeBody(body: Uint8Array) {
  const reader = new ByteReader(body);
  const header = readEntryHeader(reader);
  const batches = reader.list(reader.u16(), () => reader.bytes32());
  const configuration = body[0] === ENTRY_FORMAT_CONFIGURATION ? reader.bytes16() : undefined;
  reader.end();
  return { entry: { stamp: header.stamp, epoch: header.epoch, batches }, configuration };
}

/** The fixed part of an entry's body, without looking at its batches. Throws `DecodeError`. */
export function decodeEntryHeader(body: Uint8Array): EntryHeader {
  return readEntryHeader(new ByteReader(body));
}

function readEntryHeader(reader: ByteReader): EntryHeader {
  const format = reader.u8();
  if (format < ENTRY_FORMAT_WITHOUT_EPOCH || format > ENTRY_FORMAT_CONFIGURATION) {
    throw new DecodeError('unknown entry format');
  }
  const stamp = logTimeMs(reader.u64());
  return { stamp, epoch: format === ENTRY_FORMAT_WITHOUT_EPOCH ? 0 : reader.u32() };
}

/**
 * Returns how many batches from the start of the list fit in one entry. At least one, unless the
 * list is empty.
 */
export function countBatchesThatFit(batches: readonly Uint8Array[]): number {
  let bytes = ENTRY_HEADER_BYTES;
  let commands = 0;
  let batchCount = 0;
  for (const batch of batches) {
    bytes += LENGTH_BYTES + batch.length;
    commands += commandCountOf(batch);
    const exceedsLimit = bytes > Limits.entryBytesMax || commands > Limits.entryCommandsMax;
    if (batchCount > 0 && exceedsLimit) break;
    batchCount += 1;
  }
  return batchCount;
}
