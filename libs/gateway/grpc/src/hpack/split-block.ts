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
const LENGTH_PREFIX_BITS = 7;
/** A flag in the first byte of a literal (RFC 7541, section 6.2.1). */
const INCREMENTAL_INDEXING = 0x40;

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
  // A literal is `table index of the name · [name length · name] · value length · value`.
  // Each number is an HPACK integer, which begins in the low bits (the prefix) of its first byte.
  const indexPrefixBits = addsToDynamicTable(bytes) ? 6 : 4;
  const nameIndex = integerReader.read(bytes, 0, end, indexPrefixBits);
  const isNameSpelledOut = nameIndex === 0;
  const nameLength = isNameSpelledOut
    ? integerReader.read(bytes, integerReader.at, end, LENGTH_PREFIX_BITS)
    : 0;
  const valueStart = integerReader.at + nameLength;
  const valueLength = integerReader.read(bytes, valueStart, end, LENGTH_PREFIX_BITS);
  return integerReader.at + valueLength;
}

function addsToDynamicTable(bytes: Buffer): boolean {
  return ((bytes[0] as number) & INCREMENTAL_INDEXING) !== 0;
}
