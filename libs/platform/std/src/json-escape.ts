/**
 * Escapes UTF-8 for a JSON string, in a WebAssembly module. In a JSON value about every sixth byte is
 * a quote, at places that the processor cannot predict. So the loop looks up the form of each byte in
 * a table, and never branches on it.
 *
 * The module's memory holds that table, then the input, then the output.
 */
import {
  binary,
  type Code,
  constant,
  load,
  local,
  Op,
  store,
  WASM_PAGE_BYTES,
  wasmFunction,
  type WasmFunction,
  whileLoop,
} from './wasm.ts';

export const ESCAPED_INPUT_BYTES_MAX = 32 * 1024;
const PAGES = 2;
const INPUT_AT = 256 * Int32Array.BYTES_PER_ELEMENT;
const OUTPUT_AT = WASM_PAGE_BYTES - ESCAPED_INPUT_BYTES_MAX / 2;
/** A form has the one or two bytes to write, and their number from this bit on. */
const LENGTH_SHIFT = 16;
/** The form of a byte that takes six, such as `\u0000`. Its length reads as 0. */
const LONG_FORM = 1 << 31;
const BYTES_PER_STEP = 4;

const [AT, END, OUT, FORM, ALL_FORMS] = [local(0), local(1), local(2), local(3), local(4)];

let module: (WasmFunction & { readonly bytes: Uint8Array }) | undefined;

/**
 * Returns the bytes as `JSON.stringify` would write them between its quotes, valid until the next
 * call. Undefined if one of them is a control character without a short escape.
 */
export function escapeForJson(utf8: Uint8Array): Uint8Array | undefined {
  module ??= escapeModule();
  module.bytes.set(utf8, INPUT_AT);
  const end = module.run(INPUT_AT, INPUT_AT + utf8.length, OUTPUT_AT);
  return (end & LONG_FORM) === 0 ? module.bytes.subarray(OUTPUT_AT, end) : undefined;
}

/** The function returns where its output ends, with the bit `LONG_FORM` if it has met one. */
function escapeModule(): NonNullable<typeof module> {
  const loop = (count: number): Code => {
    const stepEnd = binary(Op.add, AT.get, constant(count));
    const bytes = Array.from({ length: count }, (_, offset) => escapeByte(offset));
    return whileLoop(binary(Op.isAtMost, stepEnd, END.get), ...bytes, AT.set(stepEnd));
  };
  const result = binary(Op.xor, OUT.get, binary(Op.and, ALL_FORMS.get, constant(LONG_FORM)));
  const { memory, run } = wasmFunction(PAGES, 2, [...loop(BYTES_PER_STEP), ...loop(1), ...result]);
  new Int32Array(memory.buffer).set(Array.from({ length: 256 }, (_, byte) => formOf(byte)));
  return { memory, run, bytes: new Uint8Array(memory.buffer) };
}

/** Writes all four bytes of the form. The next byte overwrites those beyond its length. */
function escapeByte(offset: number): Code {
  const byte = [...AT.get, Op.loadByte, /* alignment */ 0, offset];
  const length = binary(
    Op.and,
    binary(Op.shiftRight, FORM.get, constant(LENGTH_SHIFT)),
    constant(3),
  );
  return [
    ...FORM.set(load(binary(Op.shiftLeft, byte, constant(2)), 0)),
    ...store(OUT.get, FORM.get),
    ...OUT.set(binary(Op.add, OUT.get, length)),
    ...ALL_FORMS.set(binary(Op.or, ALL_FORMS.get, FORM.get)),
  ];
}

function formOf(byte: number): number {
  const text = JSON.stringify(String.fromCharCode(byte)).slice(1, -1);
  if (text.length > 2) return LONG_FORM;
  return (text.length << LENGTH_SHIFT) | (text.charCodeAt(1) << 8) | text.charCodeAt(0);
}
