/** The loop of XXH32 over many bytes as a WebAssembly module, several times as fast as in JavaScript. */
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

/** Enough memory for the body of a log entry. */
const PAGES = 7;
export const DATA_BYTES = PAGES * WASM_PAGE_BYTES;
export const STRIPE_BYTES = 16;

/**
 * WebAssembly numbers a function's variables. Locals 0 to 2 are the parameters, and 3 to 6 are
 * XXH32's four accumulators ("lanes").
 */
const ADDRESS = local(0);
const END = local(1);
const SEED = local(2);
const LANES = [3, 4, 5, 6].map(local);
/**
 * The number of bits by which each lane is rotated before the lanes are added up.
 */
const ROTATIONS = [1, 7, 12, 18];

/**
 * Builds a function that hashes the 16-byte stripes between two addresses with a seed. `p1` and
 * `p2` are the first two primes of XXH32. The function returns the sum of the four rotated lanes.
 * The caller mixes in the length and the remaining bytes.
 */
export function xxh32Module(p1: number, p2: number): WasmFunction {
  const seedOffsets = [p1 + p2, p2, 0, -p1];
  const round = (lane: Code, input: Code): Code => {
    const sum = binary(Op.add, lane, binary(Op.multiply, input, constant(p2)));
    return binary(Op.multiply, binary(Op.rotateLeft, sum, constant(13)), constant(p1));
  };
  // The generated code has three steps:
  //   1. Initialize each lane from the seed.
  //   2. For each stripe, mix one of its four 32-bit words into each lane.
  //   3. Rotate the lanes, and add them up.
  return wasmFunction(PAGES, LANES.length, [
    ...LANES.flatMap((lane, n) =>
      lane.set(binary(Op.add, SEED.get, constant(seedOffsets[n] as number))),
    ),
    ...whileLoop(
      binary(Op.isLess, ADDRESS.get, END.get),
      ...LANES.map((lane, n) => lane.set(round(lane.get, load(ADDRESS.get, 4 * n)))),
      ADDRESS.set(binary(Op.add, ADDRESS.get, constant(STRIPE_BYTES))),
    ),
    ...LANES.map((lane, n) =>
      binary(Op.rotateLeft, lane.get, constant(ROTATIONS[n] as number)),
    ).reduce((a, b) => binary(Op.add, a, b)),
  ]);
}
