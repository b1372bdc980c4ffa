/**
 * Splits zstd data into its frames (RFC 8878, 3.1). `node:zlib` stops after the first frame without
 * an error, and some of its versions mistake a truncated frame for a complete one.
 *
 * A frame does not state its length, so its end is found by skipping from block to block:
 *
 *   u32 magic · u8 flags · [u8 window] · [dictionary id] · [content size] · blocks · [u32 checksum]
 *
 * A skippable frame is `u32 magic · u32 length · bytes`. All numbers are little-endian.
 */

const FRAME_MAGIC = 0xfd2f_b528;
/** The magic number of a skippable frame. The low four bits may have any value. */
const SKIPPABLE_MAGIC = 0x184d_2a50;
const SINGLE_SEGMENT_FLAG = 0x20;
const CHECKSUM_FLAG = 0x04;
/** The type of a block that stores a single byte. Its size says how often that byte repeats. */
const RUN_LENGTH_BLOCK = 1;

const MAGIC_BYTES = 4;
const FLAGS_BYTES = 1;
const BLOCK_HEADER_BYTES = 3;
const CHECKSUM_BYTES = 4;
const SKIPPABLE_LENGTH_BYTES = 4;
/** Indexed by the low two bits of the flags. */
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
/** Indexed by the top two bits of the flags. */
const CONTENT_SIZE_BYTES = [0, 2, 4, 8];
const SINGLE_SEGMENT_CONTENT_SIZE_BYTES = [1, 2, 4, 8];

/**
 * Yields each frame, except skippable frames, which hold no compressed data. Throws if the data is
 * not a sequence of whole frames.
 */
export function* zstdFrames(data: Uint8Array): Generator<Uint8Array> {
  let at = 0;
  do {
    const magic = readLittleEndian(data, at, MAGIC_BYTES);
    const isSkippable = (magic & ~0b1111) === SKIPPABLE_MAGIC;
    if (magic !== FRAME_MAGIC && !isSkippable) throw new Error('unknown frame');
    const end = isSkippable ? endOfSkippableFrame(data, at) : endOfFrame(data, at);
    if (end > data.length) throw new Error('unexpected end of file');
    if (!isSkippable) yield data.subarray(at, end);
    at = end;
  } while (at < data.length);
}

function endOfSkippableFrame(data: Uint8Array, start: number): number {
  const length = readLittleEndian(data, start + MAGIC_BYTES, SKIPPABLE_LENGTH_BYTES);
  return start + MAGIC_BYTES + SKIPPABLE_LENGTH_BYTES + length;
}

function endOfFrame(data: Uint8Array, start: number): number {
  const flags = readLittleEndian(data, start + MAGIC_BYTES, FLAGS_BYTES);
  let at = start + frameHeaderBytes(flags);
  let isLastBlock = false;
  while (!isLastBlock) {
    // From its lowest bit up, a block header has a last-block bit, two bits of type, and the size.
    const header = readLittleEndian(data, at, BLOCK_HEADER_BYTES);
    isLastBlock = (header & 1) === 1;
    const blockType = (header >> 1) & 0b11;
    const blockSize = header >> 3;
    at += BLOCK_HEADER_BYTES + (blockType === RUN_LENGTH_BLOCK ? 1 : blockSize);
  }
  const hasChecksum = (flags & CHECKSUM_FLAG) !== 0;
  return hasChecksum ? at + CHECKSUM_BYTES : at;
}

function frameHeaderBytes(flags: number): number {
  const isSingleSegment = (flags & SINGLE_SEGMENT_FLAG) !== 0;
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryIdBytes = DICTIONARY_ID_BYTES[flags & 0b11] as number;
  const sizeTable = isSingleSegment ? SINGLE_SEGMENT_CONTENT_SIZE_BYTES : CONTENT_SIZE_BYTES;
  const contentSizeBytes = sizeTable[flags >> 6] as number;
  return MAGIC_BYTES + FLAGS_BYTES + windowBytes + dictionaryIdBytes + contentSizeBytes;
}

function readLittleEndian(data: Uint8Array, at: number, length: number): number {
  if (at + length > data.length) throw new Error('unexpected end of file');
  return data.subarray(at, at + length).reduceRight((sum, byte) => sum * 256 + byte, 0);
}
