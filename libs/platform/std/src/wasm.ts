/**
 * Assembles WebAssembly modules with a single function that processes bytes in the module's memory.
 * They need no compiler and no binary file. All locals are i32.
 *
 * Core Specification 1.0, 5.4 (instructions) and 5.5 (modules).
 */
export type Code = readonly number[];

const MAGIC = [0x00, 0x61, 0x73, 0x6d];
const VERSION = [1, 0, 0, 0];
const Section = { type: 1, function: 3, memory: 5, export: 7, code: 10 } as const;
const ExportKind = { function: 0, memory: 2 } as const;
const FUNCTION_TYPE = 0x60;
const HAS_MAXIMUM = 1;
/** A module has one type, one function and one memory, so each of them has this index. */
const ONLY_INDEX = 0;
const I32 = 0x7f;
const NO_RESULT = 0x40;
export const WASM_PAGE_BYTES = 64 * 1024;

export const Op = {
  block: 0x02,
  loop: 0x03,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  localGet: 0x20,
  localSet: 0x21,
  load: 0x28,
  loadByte: 0x2d,
  store: 0x36,
  const: 0x41,
  isZero: 0x45,
  isAtMost: 0x4d,
  add: 0x6a,
  and: 0x71,
  or: 0x72,
  xor: 0x73,
  shiftLeft: 0x74,
  shiftRight: 0x76,
} as const;

export interface WasmFunction {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly run: (from: number, to: number, seed: number) => number;
}

/**
 * Builds and instantiates a module with `pages` of memory. `code` is the function's body, and
 * leaves the result on the stack. Locals 0 to 2 are the parameters, and `locals` is the number of
 * additional ones.
 */
export function wasmFunction(pages: number, locals: number, code: Code): WasmFunction {
  // The body begins by declaring one group of additional locals, all of type i32.
  const body = [1, locals, I32, ...code, Op.end];
  // A list is encoded as its length, followed by its items.
  const parameters = [3, I32, I32, I32];
  const results = [1, I32];
  const [minimumPages, maximumPages] = [pages, pages];
  const bytes = new Uint8Array([
    ...MAGIC,
    ...VERSION,
    ...section(Section.type, [FUNCTION_TYPE, ...parameters, ...results]),
    // This section gives each function the index of its type.
    ...section(Section.function, [ONLY_INDEX]),
    ...section(Section.memory, [HAS_MAXIMUM, minimumPages, maximumPages]),
    ...section(
      Section.export,
      [...name('memory'), ExportKind.memory, ONLY_INDEX],
      [...name('run'), ExportKind.function, ONLY_INDEX],
    ),
    ...section(Section.code, [...unsignedLeb128(body.length), ...body]),
  ]);
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes));
  return exports as unknown as WasmFunction;
}

/**
 * Loads the i32 at `address + offset`. The 0 in the instruction is its alignment hint, and allows
 * any address.
 */
export function load(address: Code, offset: number): Code {
  return [...address, Op.load, 0, ...unsignedLeb128(offset)];
}

/** Stores an i32 at any address. */
export function store(address: Code, value: Code): Code {
  return [...address, ...value, Op.store, /* alignment */ 0, /* offset */ 0];
}

export function binary(operation: number, left: Code, right: Code): Code {
  return [...left, ...right, operation];
}

export function constant(value: number): Code {
  return [Op.const, ...signedLeb128(value | 0)];
}

export interface Local {
  readonly get: Code;
  readonly set: (value: Code) => Code;
}

export function local(number: number): Local {
  return {
    get: [Op.localGet, number],
    set: (value) => [...value, Op.localSet, number],
  };
}

/**
 * Builds a `while` loop, as a `loop` inside a `block`. A branch names its target by nesting depth:
 * `brIf 1` leaves the outer block, and `br 0` jumps back to the start of the loop.
 */
export function whileLoop(condition: Code, ...steps: readonly Code[]): Code {
  const exitIfFalse = [...condition, Op.isZero, Op.brIf, 1];
  const repeatLoop = [Op.br, 0, Op.end, Op.end];
  return [Op.block, NO_RESULT, Op.loop, NO_RESULT, ...exitIfFalse, ...steps.flat(), ...repeatLoop];
}

function section(id: number, ...entries: readonly Code[]): Code {
  const content = [...unsignedLeb128(entries.length), ...entries.flat()];
  return [id, ...unsignedLeb128(content.length), ...content];
}

function name(text: string): Code {
  return [text.length, ...new TextEncoder().encode(text)];
}

/** LEB128 stores 7 bits per byte, lowest first. The bit 0x80 says that another byte follows. */
function unsignedLeb128(value: number): Code {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsignedLeb128(value >>> 7)];
}

/** Signed LEB128. The highest bit of the last 7-bit group is the sign. */
function signedLeb128(value: number): Code {
  const [bits, rest] = [value & 0x7f, value >> 7];
  // A decoder fills the remaining bits with the sign. Stop once that gives the right value.
  const signExtension = bits < 0x40 ? 0 : -1;
  const isLast = rest === signExtension;
  return isLast ? [bits] : [bits | 0x80, ...signedLeb128(rest)];
}
