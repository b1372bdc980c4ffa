/** Text that the writers of JSON and protobuf copy four bytes at a time, instead of encoding it again. */
export interface Literal {
  readonly words: Int32Array;
  /** In UTF-8. */
  readonly length: number;
}

const NAMES_MAX = 256;
const NAME_LENGTH_MAX = 64;
/** The two hexadecimal digits of each byte, the first one in the low half. */
const HEX = Uint16Array.from({ length: 256 }, (_, byte) => {
  const digits = byte.toString(16).padStart(2, '0');
  return digits.charCodeAt(0) | (digits.charCodeAt(1) << 8);
});

export function literal(text: string): Literal {
  const bytes = Buffer.from(text);
  const padded = Buffer.concat([bytes, Buffer.alloc(3)]);
  const count = Math.ceil(bytes.length / 4);
  const words = Int32Array.from({ length: count }, (_, word) => padded.readInt32LE(4 * word));
  return { words, length: bytes.length };
}

/** Overwrites up to three more bytes. Returns where the text ends. */
export function putLiteral(view: DataView, at: number, { words, length }: Literal): number {
  for (let word = 0; word < words.length; word++) {
    view.setInt32(at + 4 * word, words[word] as number, true);
  }
  return at + length;
}

/** Eight hexadecimal digits. Returns where they end. */
export function putHex(view: DataView, at: number, value: number): number {
  for (let byte = 0; byte < 4; byte++) {
    view.setUint16(at + 2 * byte, HEX[(value >>> (24 - 8 * byte)) & 0xff] as number, true);
  }
  return at + 8;
}

/** The literals of the first short names that are asked for, such as namespaces and content types. */
export class KnownNames {
  readonly #known = new Map<string, Literal>();
  readonly #encode: (name: string) => string;

  constructor(encode: (name: string) => string) {
    this.#encode = encode;
  }

  get(name: string): Literal | undefined {
    let known = this.#known.get(name);
    if (known === undefined && this.#known.size < NAMES_MAX && name.length <= NAME_LENGTH_MAX) {
      known = literal(this.#encode(name));
      this.#known.set(name, known);
    }
    return known;
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
