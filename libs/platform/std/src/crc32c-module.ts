/**
 * The loop of CRC-32C over many bytes as a WebAssembly module, which is several times as fast as
 * JavaScript from 64 bytes on. Long data is first folded into a short remainder (`crc32c-fold.ts`).
 *
 * The usual algorithm looks up one byte at a time in a table, and each lookup needs the result of
 * the one before. "Slicing by 16" (Kounavis & Berry 2005) takes 16 bytes per step instead. Each of
 * the 16 positions has its own table (a slice), so the lookups are independent, and are combined
 * by xor. The module's memory holds the 16 tables, then room for the data.
 *
 * Helpers such as `binary`, `load` and `lookUp` compute no CRC: they return instructions (`Code`).
 */
import { fold, FOLD_MARGIN_BYTES } from './crc32c-fold.ts';
import {
  binary,
  type Code,
  constant,
  load,
  local,
  Op,
  WASM_PAGE_BYTES,
  wasmFunction,
  type WasmFunction,
  whileLoop,
} from './wasm.ts';

const SLICES = 16;
const SLICE_BYTES = 256 * Int32Array.BYTES_PER_ELEMENT;
const PAGES = 2;

/** Where the data begins. */
export const DATA_AT = SLICES * SLICE_BYTES + FOLD_MARGIN_BYTES;
export const DATA_BYTES = PAGES * WASM_PAGE_BYTES - DATA_AT - FOLD_MARGIN_BYTES;

/**
 * The WebAssembly function's locals: its three parameters, then the four 32-bit words of a step.
 */
const AT = local(0);
const END = local(1);
const CRC = local(2);
const WORDS = [3, 4, 5, 6].map(local);

/**
 * Builds a function that continues a CRC over the bytes between two addresses, without the initial
 * and final inversion. The first address is `DATA_AT`, and the bytes are overwritten. `byteTable` is
 * the standard lookup table for single bytes.
 */
export function crc32cModule(byteTable: Int32Array): WasmFunction {
  const body = [...fold(AT, END, CRC), ...stepLoop(), ...byteLoop(), ...CRC.get];
  const module = wasmFunction(PAGES, WORDS.length, body);
  const table = new Int32Array(module.memory.buffer, 0, SLICES * 256);
  table.set(byteTable);
  // Derive each table from the previous one. Table n holds the CRC of each byte value followed by n
  // zero bytes.
  for (let at = 256; at < table.length; at++) {
    const before = table[at - 256] as number;
    table[at] = (byteTable[before & 0xff] as number) ^ (before >>> 8);
  }
  return module;
}

/**
 * Processes whole steps:
 *
 *   while (at + 16 <= end)
 *     load four words, and xor the first with crc
 *     crc = the xor of the table lookups for their 16 bytes
 *     at += 16
 */
function stepLoop(): Code {
  const stepEnd = binary(Op.add, AT.get, constant(SLICES));
  const loadWords = WORDS.map((word, n) => {
    const loaded = load(AT.get, 4 * n);
    return word.set(n === 0 ? binary(Op.xor, CRC.get, loaded) : loaded);
  });
  const lookups = WORDS.flatMap((word, n) => lookupsOfWord(word.get, n));
  return whileLoop(
    binary(Op.isAtMost, stepEnd, END.get),
    ...loadWords,
    CRC.set(lookups.reduce((a, b) => binary(Op.xor, a, b))),
    AT.set(stepEnd),
  );
}

/**
 * Processes the remaining bytes:
 *
 *   while (at < end)
 *     crc = table0[(crc ^ memory[at]) & 0xff] ^ (crc >>> 8)
 *     at += 1
 */
function byteLoop(): Code {
  const byte = [...AT.get, Op.loadByte, /* alignment */ 0, /* offset */ 0];
  const tableEntry = lookUp(0, lowByte(binary(Op.xor, CRC.get, byte)));
  const shiftedCrc = binary(Op.shiftRight, CRC.get, constant(8));
  return whileLoop(
    binary(Op.isLess, AT.get, END.get),
    CRC.set(binary(Op.xor, tableEntry, shiftedCrc)),
    AT.set(binary(Op.add, AT.get, constant(1))),
  );
}

/**
 * The table lookups for the four bytes of the `nth` word in a step. A byte that is followed by k
 * more bytes of the step uses table k.
 */
function lookupsOfWord(word: Code, nth: number): readonly Code[] {
  return [0, 8, 16, 24].map((shift, placeInWord) => {
    const placeInStep = 4 * nth + placeInWord;
    const followingBytes = SLICES - 1 - placeInStep;
    return lookUp(followingBytes, lowByte(binary(Op.shiftRight, word, constant(shift))));
  });
}

function lowByte(value: Code): Code {
  return binary(Op.and, value, constant(0xff));
}

/**
 * Loads the entry for `byte` from table number `slice`. The shift multiplies by 4, the size of an
 * entry.
 */
function lookUp(slice: number, byte: Code): Code {
  return load(binary(Op.shiftLeft, byte, constant(2)), slice * SLICE_BYTES);
}
