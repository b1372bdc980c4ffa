/**
 * A literal is text that is encoded as UTF-8 once, so that the writers of JSON and protobuf only
 * have to copy it. The bytes are held as 64-bit floats, to be copied eight at a time.
 *
 * Copying a float preserves its bits unless it is a NaN, and no eight bytes of UTF-8 form a NaN. A
 * little-endian NaN ends in a byte of 0xF0 or more followed by 0x7F or 0xFF, which is invalid
 * UTF-8.
 */
export interface Literal {
  readonly words: Float64Array;
  /** The length in UTF-8 bytes. */
  readonly length: number;
}

/** `putLiteral` writes whole words of eight bytes, so it may overwrite this many bytes after the text. */
export const LITERAL_SLACK_BYTES = 7;

const NAMES_MAX = 256;
const NAME_LENGTH_MAX = 64;
/** The two hexadecimal digits of each byte, with the first digit in the low byte. */
const HEX = Uint16Array.from({ length: 256 }, (_, byte) => {
  const digits = byte.toString(16).padStart(2, '0');
  return digits.charCodeAt(0) | (digits.charCodeAt(1) << 8);
});

export function literal(text: string): Literal {
  const bytes = Buffer.from(text);
  const padded = Buffer.concat([bytes, Buffer.alloc(LITERAL_SLACK_BYTES)]);
  const count = Math.ceil(bytes.length / 8);
  const words = Float64Array.from({ length: count }, (_, word) => padded.readDoubleLE(8 * word));
  return { words, length: bytes.length };
}

/** Returns the end offset. */
export function putLiteral(view: DataView, at: number, { words, length }: Literal): number {
  for (let done = 0; done < length; done += 8) {
    view.setFloat64(at + done, words[done >> 3] as number, true);
  }
  return at + length;
}

/** The ASCII digits of a 16-bit value, packed so that a little-endian write puts them in order. */
function fourHexDigits(value: number): number {
  const firstTwo = HEX[value >>> 8] as number;
  const lastTwo = HEX[value & 0xff] as number;
  return firstTwo | (lastTwo << 16);
}

/** Writes eight hexadecimal digits, and returns the end offset. */
export function putHex(view: DataView, at: number, value: number): number {
  view.setInt32(at, fourHexDigits(value >>> 16), true);
  view.setInt32(at + 4, fourHexDigits(value & 0xffff), true);
  return at + 8;
}

/**
 * Caches the literals of frequently repeated names, such as namespaces and content types. Keeps the
 * first short names that it sees, and the most recent name.
 */
export class LiteralCache {
  readonly #cache = new Map<string, Literal>();
  readonly #encode: (name: string) => string;
  #lastName = '';
  #last: Literal;

  constructor(encode: (name: string) => string) {
    this.#encode = encode;
    this.#last = literal(encode(''));
  }

  get(name: string): Literal {
    if (name !== this.#lastName) {
      this.#last = this.#cache.get(name) ?? this.#add(name);
      this.#lastName = name;
    }
    return this.#last;
  }

  #add(name: string): Literal {
    const encoded = literal(this.#encode(name));
    if (this.#cache.size < NAMES_MAX && name.length <= NAME_LENGTH_MAX)
      this.#cache.set(name, encoded);
    return encoded;
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
