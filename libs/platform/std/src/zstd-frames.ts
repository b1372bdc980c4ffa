/**
 * Splits zstd data into its frames (RFC 8878, 3.1). `node:zlib` stops after the first frame without
 * an error, and some of its versions mistake a truncated frame for a complete one.
 */

const FRAME_MAGIC = 0xfd2f_b528;
/** The magic number of a skippable frame. The low four bits may have any value. */
const SKIPPABLE_MAGIC = 0x184d_2a50;
const RUN_LENGTH_BLOCK = 1;

/**
 * Yields each frame, except skippable frames, which hold no compressed data. Throws if the data is
 * not a sequence of whole frames.
 */
export function* zstdFrames(data: Uint8Array): Generator<Uint8Array> {
  const readLittleEndian = (at: number, length: number): number => {
    if (at + length > data.length) throw new Error('unexpected end of file');
    return data.subarray(at, at + length).reduceRight((sum, byte) => sum * 256 + byte, 0);
  };
  const endOfFrame = (start: number): number => {
    const flags = readLittleEndian(start + 4, 1);
    const isSingleSegment = (flags & 0x20) !== 0;
    // The top two bits select the length of the content size field: 0, 2, 4 or 8 bytes. A
    // single-segment frame has 1 byte instead of 0.
    const sizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6);
    // The low two bits select the length of the dictionary id: 0, 1, 2 or 4 bytes.
    const dictionaryBytes = (1 << (flags & 3)) >> 1;
    // Skip the frame header: magic number and flags (5 bytes), window descriptor (absent in a
    // single-segment frame), dictionary id and content size.
    let at = start + 5 + Number(!isSingleSegment) + dictionaryBytes + sizeBytes;
    for (let isLast = false; !isLast;) {
      // A block header has a last-block bit, two bits of type, and the size. A run-length block
      // stores only one byte.
      const header = readLittleEndian(at, 3);
      isLast = (header & 1) === 1;
      const blockType = (header >> 1) & 3;
      const contentBytes = blockType === RUN_LENGTH_BLOCK ? 1 : header >> 3;
      at += 3 + contentBytes;
    }
    const hasChecksum = (flags & 0x04) !== 0;
    const checksumBytes = hasChecksum ? 4 : 0;
    return at + checksumBytes;
  };
  let at = 0;
  do {
    const magic = readLittleEndian(at, 4);
    if (magic !== FRAME_MAGIC && (magic & ~15) !== SKIPPABLE_MAGIC)
      throw new Error('unknown frame');
    // A skippable frame consists of the magic number, a 4-byte length, and that many bytes.
    const end = magic === FRAME_MAGIC ? endOfFrame(at) : at + 8 + readLittleEndian(at + 4, 4);
    if (end > data.length) throw new Error('unexpected end of file');
    if (magic === FRAME_MAGIC) yield data.subarray(at, end);
    at = end;
  } while (at < data.length);
}
