/**
 * A block of a time series: the samples of one append request that fall into the same hour, in
 * ascending order of time. A block is stored as the value of a key.
 *
 * Numbers without a stated size are LEB128, and signed ones are zigzag-encoded first. The header
 * has, in this order:
 *
 *   u8 format (1), salt, sample count, first time, last time − first time, u8 digits
 *
 * `digits` is the number of decimal places of the values, or 255 if they are stored as floats. The
 * salt only affects the block's key and one flag (see the end). Each sample then has a time and a
 * value:
 *
 *   time   the gap since the previous sample, minus the gap before that (signed).
 *          The first sample omits it.
 *   value  if digits is 0–9: (value − previous value) × 10^digits (signed).
 *          If digits is 255: the 8 bytes of a float, big-endian.
 *
 * For example, samples at 1000, 1010 and 1020 ms have the times (omitted), 10 and 0. Their values
 * 2.5, 2.6 and 2.4 have one digit, and become 25, 1 and -2. So a regular measurement with a few
 * decimals takes two or three bytes. Every value is read back bit for bit.
 *
 * A block's key contains a hash of these bytes. The salt therefore decides whether two appends of
 * equal samples write the same key, or two keys. Its size also serves as a flag:
 *   below 2^48     The salt is the retention in seconds. A repeated append writes the same key.
 *   2^48 to 2^49   The salt is a hash (`uniqueSalt`), so the block gets a key of its own.
 *   from 2^49      As before, and the block has the flag `keepsOthers`: its samples do not replace
 *                  earlier ones with the same time.
 */
import { hash } from 'node:crypto';
import { ByteReader, ByteWriter, DecodeError } from '@kvstore/std';

export interface Sample {
  readonly time_ms: number;
  readonly value: number;
}

export const BLOCK_CONTENT_TYPE = 'application/vnd.kvstore.samples';

const FORMAT = 1;
const UNIQUE_SALT_MIN = 2 ** 48;
const KEEP_OTHERS_SALT_MIN = 2 ** 49;
/** The factor that turns a value into an integer, indexed by `digits`. */
const SCALES = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
const FLOAT_ENCODING = 255;
/**
 * The largest magnitude of a scaled value (value × 10^digits). The difference of two such values is
 * at most 2^51, and zigzag encoding doubles it, so the result is still a safe integer.
 */
const SCALED_MAX = 2 ** 50;
const VARINT_BYTES_MAX = 8;
const BEFORE_FIRST_SAMPLE = -1;
const FLOAT_VIEW = new DataView(new ArrayBuffer(8));

/**
 * Derives a salt from `seed`: equal seeds give equal salts. With `keepsOthers`, the block's samples
 * do not replace earlier ones with the same time.
 */
export function uniqueSalt(seed: string, keepsOthers: boolean): number {
  const min = keepsOthers ? KEEP_OTHERS_SALT_MIN : UNIQUE_SALT_MIN;
  return min + hash('sha256', seed, 'buffer').readUIntBE(0, 6);
}

/** `samples` must be non-empty and in strictly ascending order of time. */
export function encodeBlock(samples: readonly Sample[], salt: number): Uint8Array {
  const [firstTime, lastTime] = [samples[0]?.time_ms ?? 0, samples.at(-1)?.time_ms ?? 0];
  // Find the fewest decimal places that represent all values exactly. If no number of places does,
  // `scale` is undefined, and the values are stored as floats.
  const digits = SCALES.findIndex((scale) => samples.every(({ value }) => isExact(value, scale)));
  const scale = SCALES[digits];
  const writer = new ByteWriter(32 + 4 * samples.length).u8(FORMAT);
  for (const each of [salt, samples.length, firstTime, lastTime - firstTime])
    writeVarint(writer, each);
  writer.u8(scale === undefined ? FLOAT_ENCODING : digits);
  let previousTime = firstTime;
  let previousGap = 0;
  let previousScaled = 0;
  for (const { time_ms: time, value } of samples) {
    const gap = time - previousTime;
    if (time !== firstTime) writeSigned(writer, gap - previousGap);
    previousGap = gap;
    previousTime = time;
    if (scale === undefined) {
      FLOAT_VIEW.setFloat64(0, value);
      writer.u32(FLOAT_VIEW.getUint32(0)).u32(FLOAT_VIEW.getUint32(4));
    } else {
      const nextScaled = Math.round(value * scale);
      writeSigned(writer, nextScaled - previousScaled);
      previousScaled = nextScaled;
    }
  }
  return writer.finish();
}

function isExact(value: number, scale: number): boolean {
  // Adding 0 turns -0 into 0, as the integer encoding would.
  const scaled = Math.round(value * scale) + 0;
  return Math.abs(scaled) <= SCALED_MAX && Object.is(scaled / scale, value);
}

/** Iterates over the samples of a block. Throws `DecodeError`. */
export class BlockReader {
  /** The times of the block's first and last samples, in milliseconds. */
  readonly first: number;
  readonly last: number;
  /**
   * Whether earlier samples with the same time are kept, instead of being replaced by this block's
   * samples.
   */
  readonly keepsOthers: boolean;
  /** The time and value of the current sample. `next` sets them. */
  time = BEFORE_FIRST_SAMPLE;
  value = 0;
  readonly #reader: ByteReader;
  /** Undefined if the values are stored as floats. */
  readonly #scale: number | undefined;
  #remainingSamples: number;
  #gapMs = 0;
  #scaledValue = 0;

  constructor(bytes: Uint8Array) {
    const reader = new ByteReader(bytes);
    this.#reader = reader;
    if (reader.u8() !== FORMAT) throw new DecodeError('an unknown format');
    const salt = readVarint(reader);
    this.keepsOthers = salt >= KEEP_OTHERS_SALT_MIN;
    this.#remainingSamples = readVarint(reader);
    this.first = readVarint(reader);
    this.last = this.first + readVarint(reader);
    const digits = reader.u8();
    this.#scale = SCALES[digits];
    if (this.#scale === undefined && digits !== FLOAT_ENCODING)
      throw new DecodeError('unknown digits');
  }

  /** Moves to the next sample. Returns false at the end of the block. */
  next(): boolean {
    const reader = this.#reader;
    if (this.#remainingSamples === 0) {
      if (this.time !== this.last) throw new DecodeError('the last sample is missing');
      reader.end();
      return false;
    }
    this.#remainingSamples -= 1;
    if (this.time === BEFORE_FIRST_SAMPLE) this.time = this.first;
    else {
      this.#gapMs += readSigned(reader);
      this.time += this.#gapMs;
      if (this.#gapMs < 1 || this.time > this.last) throw new DecodeError('times out of order');
    }
    if (this.#scale !== undefined) {
      this.#scaledValue += readSigned(reader);
      this.value = this.#scaledValue / this.#scale;
    } else {
      FLOAT_VIEW.setUint32(0, reader.u32());
      FLOAT_VIEW.setUint32(4, reader.u32());
      this.value = FLOAT_VIEW.getFloat64(0);
      if (!Number.isFinite(this.value)) throw new DecodeError('a value is not finite');
    }
    return true;
  }
}

/** Zigzag encoding maps 0, -1, 1, -2, 2 to 0, 1, 2, 3, 4, so small negative numbers stay short. */
function writeSigned(writer: ByteWriter, value: number): void {
  writeVarint(writer, value < 0 ? -2 * value - 1 : 2 * value);
}

function readSigned(reader: ByteReader): number {
  const zigzag = readVarint(reader);
  return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
}

function writeVarint(writer: ByteWriter, value: number): void {
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) writer.u8(0x80 + (rest % 0x80));
  writer.u8(rest);
}

function readVarint(reader: ByteReader): number {
  let value = 0;
  for (let n = 0, scale = 1; n < VARINT_BYTES_MAX; n++, scale *= 0x80) {
    const byte = reader.u8();
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
  throw new DecodeError('an unterminated varint');
}
