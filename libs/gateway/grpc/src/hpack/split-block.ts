/**
 * A header block that arrives in parts. Complete fields are decoded at once, and only an incomplete
 * one is kept. A literal (a field that is spelled out, not indexed) of more than 32 KiB is skipped:
 * it fits neither the header list nor HPACK's dynamic table, so only its length matters. Memory is
 * therefore bounded, whatever the size of the block.
 */
import type { HeaderDecoder, HeaderList } from './header-decoder.ts';
import { BlockEndsError } from './hpack-error.ts';
import { IntegerReader } from './integer.ts';

/**
 * The most bytes kept of an incomplete field. Huffman coding takes at most 30 bits per octet, so a
 * longer literal decodes to more than 8 KiB, which is too large to be accepted.
 */
const HELD_BYTES_MAX = 32 * 1024;
const NOTHING = Buffer.alloc(0);

export class SplitBlock {
  readonly #decoder: HeaderDecoder;
  /** The beginning of an incomplete field. */
  #partialField = NOTHING;
  /** Number of octets of a skipped literal that have not arrived yet. */
  #bytesToSkip = 0;

  constructor(decoder: HeaderDecoder) {
    this.#decoder = decoder;
  }

  begin(): void {
    this.#decoder.begin();
  }

  /** Throws `HpackError`. */
  add(part: Buffer): void {
    const skipped = Math.min(this.#bytesToSkip, part.length);
    this.#bytesToSkip -= skipped;
    const rest = part.subarray(skipped);
    const bytes =
      this.#partialField.length === 0 ? rest : Buffer.concat([this.#partialField, rest]);
    const consumedBytes = this.#decoder.decodePart(bytes);
    const incompleteField = bytes.subarray(consumedBytes);
    if (incompleteField.length <= HELD_BYTES_MAX) {
      this.#partialField = Buffer.from(incompleteField);
      return;
    }
    this.#bytesToSkip = literalEnd(incompleteField) - incompleteField.length;
    this.#partialField = NOTHING;
    this.#decoder.skipField(addsToDynamicTable(incompleteField));
  }

  /** Returns the whole list. Throws `HpackError` if a field is incomplete. */
  finish(): HeaderList {
    if (this.#partialField.length > 0 || this.#bytesToSkip > 0) {
      throw new BlockEndsError('a header block ends within a field');
    }
    return this.#decoder.finish();
  }
}

/**
 * Returns the end offset of the literal at the start of `bytes`. The end may lie beyond the
 * available bytes, but the name must be complete.
 */
function literalEnd(bytes: Buffer): number {
  const integerReader = new IntegerReader();
  const end = bytes.length;
  let valueStart = 0;
  // A literal starts with the table index of its name, an HPACK integer that begins in the low 6 or
  // 4 bits of the first byte. Index 0 means that the name follows as a string. The value comes
  // last. Each string starts with its length, an integer that begins in the low 7 bits.
  const nameIndex = integerReader.read(bytes, 0, end, addsToDynamicTable(bytes) ? 6 : 4);
  if (nameIndex === 0) {
    const nameLength = integerReader.read(bytes, integerReader.at, end, 7);
    valueStart = integerReader.at + nameLength;
  } else {
    valueStart = integerReader.at;
  }
  const valueLength = integerReader.read(bytes, valueStart, end, 7);
  return integerReader.at + valueLength;
}

function addsToDynamicTable(bytes: Buffer): boolean {
  return ((bytes[0] as number) & 0x40) !== 0;
}
