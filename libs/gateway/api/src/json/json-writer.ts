/**
 * Writes JSON as UTF-8, byte for byte like `JSON.stringify`, without intermediate strings for
 * integers, UTF-8 bytes and short plain text. One document at a time goes into a reused scratch
 * buffer; `finish` hands out a copy, or the buffer itself when it has become large. The caller
 * writes the punctuation, as `literal`s.
 */
import { isUtf8 } from 'node:buffer';
import { ESCAPED_INPUT_BYTES_MAX, escapeForJson } from '@kvstore/std';
import { type Literal, LITERAL_SLACK_BYTES, putLiteral, viewOf } from '../literal.ts';
import { textOfBytes } from './encoding.ts';
import { INT_BYTES_MAX, putInt } from './json-numbers.ts';

const SCRATCH_BYTES_INITIAL = 16 * 1024;
/** The largest scratch buffer that is reused. A page of a hundred entries fits. */
const SCRATCH_BYTES_MAX = 256 * 1024;
/** Strings up to this length are copied in a loop. For longer ones, `JSON.stringify` is faster. */
const TEXT_LOOP_CHARS_MAX = 64;
/** Longer byte strings are copied in one go, and then checked eight bytes at a time. */
const UTF8_LOOP_BYTES_MAX = 32;
const ESCAPE_BYTES_MAX = '\\u0000'.length;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const HIGH_BIT_OF_EACH_BYTE = 0x8080_8080;

export class JsonWriter {
  #buffer = Buffer.allocUnsafeSlow(SCRATCH_BYTES_INITIAL);
  #view = viewOf(this.#buffer);
  #offset = 0;

  get length(): number {
    return this.#offset;
  }

  literal(text: Literal): this {
    this.#ensureCapacity(text.length + LITERAL_SLACK_BYTES);
    this.#offset = putLiteral(this.#view, this.#offset, text);
    return this;
  }

  /**
   * Lets the caller write up to `count` bytes directly into the returned view, starting at
   * `this.length`. The caller must then call `commit` with the offset at which its bytes end.
   */
  reserve(count: number): DataView {
    this.#ensureCapacity(count);
    return this.#view;
  }

  commit(end: number): this {
    this.#offset = end;
    return this;
  }

  /** Writes text that is already JSON. */
  raw(json: string): this {
    this.#ensureCapacity(Buffer.byteLength(json));
    this.#offset += this.#buffer.write(json, this.#offset);
    return this;
  }

  /** Writes a string with its quotes. */
  text(text: string): this {
    const { length } = text;
    if (length > TEXT_LOOP_CHARS_MAX) return this.raw(JSON.stringify(text));
    this.#ensureCapacity(length + 2);
    const into = this.#buffer;
    let at = this.#offset;
    into[at++] = QUOTE;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      // The offset has not advanced yet, so `raw` overwrites what this loop has written.
      if (!isPlainAscii(code)) return this.raw(JSON.stringify(text));
      into[at++] = code;
    }
    into[at++] = QUOTE;
    this.#offset = at;
    return this;
  }

  /**
   * Writes `bytes[from, to)` as a string. Returns false, and writes nothing, if they are not UTF-8.
   *
   * Plain ASCII is copied. The first other byte triggers one UTF-8 check of all remaining bytes.
   * Control characters, quotes and backslashes are escaped.
   */
  tryUtf8(bytes: Uint8Array, from: number, to: number): boolean {
    const start = this.#offset;
    this.#ensureCapacity(to - from + 2);
    this.#buffer[start] = QUOTE;
    const plainLength = this.#copyPlainPrefix(bytes, from, to, start + 1);
    this.#offset = start + 1 + plainLength;
    if (from + plainLength < to) {
      const rest = bytes.subarray(from + plainLength, to);
      if (!isUtf8(rest)) {
        this.#offset = start;
        return false;
      }
      this.#writeEscaped(rest);
    }
    this.#buffer[this.#offset++] = QUOTE;
    return true;
  }

  /** Leaves room for the closing quote. */
  #writeEscaped(utf8: Uint8Array): void {
    for (let from = 0; from < utf8.length; from += ESCAPED_INPUT_BYTES_MAX) {
      const isOneSlice = utf8.length <= ESCAPED_INPUT_BYTES_MAX;
      const slice = isOneSlice ? utf8 : utf8.subarray(from, from + ESCAPED_INPUT_BYTES_MAX);
      const escaped = slice.length > UTF8_LOOP_BYTES_MAX ? escapeForJson(slice) : undefined;
      if (escaped === undefined) {
        this.#writeEscapedByByte(slice);
        continue;
      }
      this.#ensureCapacity(escaped.length + 1);
      this.#buffer.set(escaped, this.#offset);
      this.#offset += escaped.length;
    }
  }

  #writeEscapedByByte(utf8: Uint8Array): void {
    for (const byte of utf8) {
      this.#ensureCapacity(ESCAPE_BYTES_MAX + 1);
      const into = this.#buffer;
      const escape = ESCAPES[byte];
      if (escape === undefined) into[this.#offset++] = byte;
      else for (let n = 0; n < escape.length; n++) into[this.#offset++] = escape.charCodeAt(n);
    }
  }

  /** Writes the bytes as a base64 string. */
  base64(bytes: Uint8Array): this {
    const text = textOfBytes(bytes, 'base64');
    this.#ensureCapacity(text.length + 2);
    this.#buffer[this.#offset++] = QUOTE;
    this.#offset += this.#buffer.write(text, this.#offset, 'latin1');
    this.#buffer[this.#offset++] = QUOTE;
    return this;
  }

  /** Writes a safe integer (within 2^53-1 of 0). */
  int(value: number): this {
    return this.commit(putInt(this.reserve(INT_BYTES_MAX), this.#offset, value));
  }

  /** Returns the document, which the caller then owns, and resets the writer. */
  finish(): Buffer {
    const length = this.#offset;
    const scratch = this.#buffer;
    this.#offset = 0;
    if (scratch.length > SCRATCH_BYTES_MAX) {
      this.#setBuffer(Buffer.allocUnsafeSlow(SCRATCH_BYTES_INITIAL));
      return scratch.subarray(0, length);
    }
    const document = Buffer.allocUnsafe(length);
    scratch.copy(document, 0, 0, length);
    return document;
  }

  /** Discards what a failed write has left. */
  clear(): this {
    this.#offset = 0;
    return this;
  }

  /** Copies the leading bytes that are plain ASCII to offset `at`, and returns their number. */
  #copyPlainPrefix(bytes: Uint8Array, from: number, to: number, at: number): number {
    const into = this.#buffer;
    // A JSON object or a list of strings has a quote as its second byte, and would be copied in vain.
    const mayBePlain = to - from > UTF8_LOOP_BYTES_MAX && bytes[from + 1] !== QUOTE;
    let count = mayBePlain ? this.#copyAndMeasureWords(bytes, from, to, at) : 0;
    for (; from + count < to && isPlainAscii(bytes[from + count] as number); count++)
      into[at + count] = bytes[from + count] as number;
    return count;
  }

  /** Copies all the bytes, and returns the length of the leading words that are plain ASCII. */
  #copyAndMeasureWords(bytes: Uint8Array, from: number, to: number, at: number): number {
    const length = to - from;
    this.#buffer.set(length === bytes.length ? bytes : bytes.subarray(from, to), at);
    const view = this.#view;
    let plainLength = 0;
    for (; plainLength + 8 <= length; plainLength += 8) {
      const low = specialBits(view.getInt32(at + plainLength, true));
      const high = specialBits(view.getInt32(at + plainLength + 4, true));
      const hasSpecialByte = ((low | high) & HIGH_BIT_OF_EACH_BYTE) !== 0;
      if (hasSpecialByte) break;
    }
    return plainLength;
  }

  #ensureCapacity(count: number): void {
    if (this.#offset + count > this.#buffer.length) this.#grow(this.#offset + count);
  }

  #grow(needed: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
    this.#buffer.copy(grown, 0, 0, this.#offset);
    this.#setBuffer(grown);
  }

  #setBuffer(scratch: Buffer<ArrayBuffer>): void {
    this.#buffer = scratch;
    this.#view = viewOf(scratch);
  }
}

/** The JSON form of each character up to the backslash, indexed by character code. */
const ESCAPES = Array.from({ length: BACKSLASH + 1 }, (_, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

/** Whether the code is ASCII that needs no escaping in a string. */
function isPlainAscii(code: number): boolean {
  return code >= 0x20 && code < 0x80 && code !== QUOTE && code !== BACKSLASH;
}

/**
 * Tests four bytes at once. If any of them is special (fails `isPlainAscii`), some byte of the
 * result has its high bit set:
 *   - A non-ASCII byte has that bit set already.
 *   - A control character wraps around when 0x20 is subtracted: 0x0a becomes 0xea.
 *   - XOR turns a quote or backslash into 0, which wraps around to 0xff when 1 is subtracted.
 */
function specialBits(word: number): number {
  const control = (word - 0x2020_2020) | 0;
  const quote = ((word ^ 0x2222_2222) - 0x0101_0101) | 0;
  const backslash = ((word ^ 0x5c5c_5c5c) - 0x0101_0101) | 0;
  return word | control | quote | backslash;
}
