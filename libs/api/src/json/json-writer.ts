/**
 * Writes JSON as UTF-8, with the bytes that `JSON.stringify` gives, and makes no string on the way. One document at a
 * time goes into a scratch buffer that is kept; `finish` hands out a copy, or the scratch itself when it has become
 * large. The caller writes the punctuation, as `literal`s.
 */
import { isUtf8 } from 'node:buffer';
import { type Literal, LITERAL_SLACK_BYTES, putLiteral, viewOf } from '../literal.ts';
import { textOfBytes } from './encoding.ts';
import { INT_BYTES_MAX, putInt } from './json-numbers.ts';

const SCRATCH_BYTES = 16 * 1024;
/** A page of a hundred entries fits into a scratch that is kept. */
const KEPT_BYTES_MAX = 256 * 1024;
/** Longer texts are converted faster by the runtime. */
const ASCII_LOOP_MAX = 64;
/** Longer bytes are copied as a whole, and then checked eight at a time. */
const LOOP_BYTES_MAX = 32;
const ESCAPE_BYTES_MAX = '\\u0000'.length;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

export class JsonWriter {
  #bytes = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  #view = viewOf(this.#bytes);
  #at = 0;

  get length(): number {
    return this.#at;
  }

  literal(text: Literal): this {
    this.#reserve(text.length + LITERAL_SLACK_BYTES);
    this.#at = putLiteral(this.#view, this.#at, text);
    return this;
  }

  /** For a caller that puts up to `count` bytes from `length` on by itself, and then calls `commit`. */
  reserve(count: number): DataView {
    this.#reserve(count);
    return this.#view;
  }

  commit(end: number): this {
    this.#at = end;
    return this;
  }

  /** Text that is JSON already. */
  raw(json: string): this {
    this.#reserve(Buffer.byteLength(json));
    this.#at += this.#bytes.write(json, this.#at);
    return this;
  }

  /** A string, with its quotes. */
  text(text: string): this {
    const { length } = text;
    if (length > ASCII_LOOP_MAX) return this.raw(JSON.stringify(text));
    this.#reserve(length + 2);
    const into = this.#bytes;
    let at = this.#at;
    into[at++] = QUOTE;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (!isPlain(code)) return this.raw(JSON.stringify(text));
      into[at++] = code;
    }
    into[at++] = QUOTE;
    this.#at = at;
    return this;
  }

  /** `bytes[from, to)` as a string. Returns false, and writes nothing, if they are not UTF-8. */
  utf8(bytes: Uint8Array, from: number, to: number): boolean {
    const start = this.#at;
    this.#reserve(to - from + 2);
    let into = this.#bytes;
    let isChecked = false;
    into[start] = QUOTE;
    const plain = to - from > LOOP_BYTES_MAX ? this.#copyPlain(bytes, from, to, start + 1) : 0;
    let at = start + 1 + plain;
    for (let i = from + plain; i < to; i++) {
      const byte = bytes[i] as number;
      if (isPlain(byte)) {
        into[at++] = byte;
      } else if (byte >= 0x80) {
        if (!isChecked && !isUtf8(bytes.subarray(i, to))) {
          this.#at = start;
          return false;
        }
        isChecked = true;
        into[at++] = byte;
      } else {
        this.#at = at;
        this.#reserve(ESCAPE_BYTES_MAX + to - i);
        into = this.#bytes;
        const escape = ESCAPES[byte] as string;
        for (let n = 0; n < escape.length; n++) into[at++] = escape.charCodeAt(n);
      }
    }
    into[at++] = QUOTE;
    this.#at = at;
    return true;
  }

  /** A string. */
  base64(bytes: Uint8Array): this {
    const text = textOfBytes(bytes, 'base64');
    this.#reserve(text.length + 2);
    this.#bytes[this.#at++] = QUOTE;
    this.#at += this.#bytes.write(text, this.#at, 'latin1');
    this.#bytes[this.#at++] = QUOTE;
    return this;
  }

  /** An integer within 2^53-1 of 0. */
  int(value: number): this {
    return this.commit(putInt(this.reserve(INT_BYTES_MAX), this.#at, value));
  }

  /** The document, owned by the caller; the writer starts again empty. */
  finish(): Buffer {
    const length = this.#at;
    const scratch = this.#bytes;
    this.#at = 0;
    if (scratch.length > KEPT_BYTES_MAX) {
      this.#use(Buffer.allocUnsafeSlow(SCRATCH_BYTES));
      return scratch.subarray(0, length);
    }
    const document = Buffer.allocUnsafe(length);
    scratch.copy(document, 0, 0, length);
    return document;
  }

  /** Discards what a failed write has left. */
  clear(): this {
    this.#at = 0;
    return this;
  }

  /** Copies all to `at`, and returns how many of the first bytes are sure to stand for themselves. */
  #copyPlain(bytes: Uint8Array, from: number, to: number, at: number): number {
    const length = to - from;
    this.#bytes.set(length === bytes.length ? bytes : bytes.subarray(from, to), at);
    const view = this.#view;
    let plain = 0;
    for (; plain + 8 <= length; plain += 8) {
      const low = specialBits(view.getInt32(at + plain, true));
      if ((low | specialBits(view.getInt32(at + plain + 4, true))) & 0x8080_8080) break;
    }
    return plain;
  }

  #reserve(count: number): void {
    if (this.#at + count > this.#bytes.length) this.#grow(this.#at + count);
  }

  #grow(needed: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(grown, 0, 0, this.#at);
    this.#use(grown);
  }

  #use(scratch: Buffer<ArrayBuffer>): void {
    this.#bytes = scratch;
    this.#view = viewOf(scratch);
  }
}

/** By the code of a character, up to the backslash. */
const ESCAPES = Array.from({ length: BACKSLASH + 1 }, (_, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

/** ASCII that stands for itself in a string. */
function isPlain(code: number): boolean {
  return code >= 0x20 && code < 0x80 && code !== QUOTE && code !== BACKSLASH;
}

/** The high bits of all four bytes are 0 if each `isPlain`: a subtraction sets that of a byte below its bound. */
function specialBits(word: number): number {
  const control = (word - 0x2020_2020) | 0;
  const quote = ((word ^ 0x2222_2222) - 0x0101_0101) | 0;
  const backslash = ((word ^ 0x5c5c_5c5c) - 0x0101_0101) | 0;
  return word | control | quote | backslash;
}
