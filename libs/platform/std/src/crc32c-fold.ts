/**
 * Shortens long data to about 200 bytes that have the same CRC-32C, with xor alone (Russell 2024,
 * "Chorba"). That takes under one load for each byte, and no table.
 *
 * A CRC is the remainder of a division by its polynomial, so dividing by a multiple of that
 * polynomial first does not change it. x^209 + x^144 + x^54 + x^39 + x^14 + 1 is such a multiple, and
 * so is its eighth power, which has the same six terms at distances of whole bytes. In that
 * division, a byte of the quotient is a byte of the data, xor five earlier bytes of the quotient.
 *
 * The instructions avoid SIMD, which V8 refuses on the default CPU of some hypervisors.
 */
import {
  binary,
  type Code,
  constant,
  ifThen,
  load,
  load64,
  type Local,
  Op,
  store,
  store64,
  whileLoop,
} from './wasm.ts';

const DEGREE = 209;
const DISTANCES = [144, 54, 39, 14, 0].map((exponent) => DEGREE - exponent);
const WORD_BYTES = 8;
const WORDS_PER_STEP = 2;
const STEP_BYTES = WORDS_PER_STEP * WORD_BYTES;
/** Shorter data would gain nothing. */
const FOLDED_BYTES_MIN = 384;
/** The remainder is written this far behind the bytes that it replaces, and so after the data. */
const REMAINDER_SHIFT = 256;
/** The memory before the data holds this many zeros, and that after it has as many spare bytes. */
export const FOLD_MARGIN_BYTES = 512;

/** Changes the three locals so that they describe the remainder instead of the data. */
export function fold(at: Local, end: Local, crc: Local): Code {
  const atPlus = (bytes: number) => binary(Op.add, at.get, constant(bytes));
  // An instruction's offset cannot be negative, so addresses are relative to the oldest byte needed.
  const oldest = atPlus(-DEGREE);
  const folded = (offset: number) =>
    [0, ...DISTANCES]
      .map((distance) => load64(oldest, DEGREE + offset - distance))
      .reduce((a, b) => binary(Op.xor64, a, b));
  const step = (word: (offset: number) => Code) => [
    ...Array.from({ length: WORDS_PER_STEP }, (_, n) => word(n * WORD_BYTES)).flat(),
    ...at.set(atPlus(STEP_BYTES)),
  ];
  const quotientLoop = whileLoop(
    binary(Op.isAtMost, atPlus(STEP_BYTES + DEGREE), end.get),
    step((offset) => store64(at.get, offset, folded(offset))),
  );
  // The quotient has ended, so the following steps must read zeros in its place.
  const remainderLoop = whileLoop(
    binary(Op.isLess, at.get, end.get),
    step((offset) => [
      ...store64(at.get, REMAINDER_SHIFT + offset, folded(offset)),
      ...store64(at.get, offset, [Op.const64, 0]),
    ]),
  );
  return ifThen(
    binary(Op.isAtMost, atPlus(FOLDED_BYTES_MIN), end.get),
    // Continuing from a CRC equals starting from 0, with that CRC added to the first four bytes.
    store(at.get, binary(Op.xor, load(at.get, 0), crc.get)),
    quotientLoop,
    // `crc` is free until the end, and keeps the address of the remainder.
    crc.set(atPlus(REMAINDER_SHIFT)),
    remainderLoop,
    at.set(crc.get),
    end.set(binary(Op.add, end.get, constant(REMAINDER_SHIFT))),
    crc.set(constant(0)),
  );
}
