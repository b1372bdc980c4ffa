/**
 * Writes JSON as UTF-8, with the bytes that `JSON.stringify` gives, and makes no string on the way. One document at a
 * time goes into a scratch buffer that is kept; `finish` hands out a copy, or the scratch itself when it has become
 * large. The caller writes the punctuation, as `literal`s.
 */
import { isUtf8 } from 'node:buffer';
import { KnownNames, type Literal, literal, putHex, putLiteral, viewOf } from '../literal.ts';
import { textOfBytes } from './encoding.ts';
import { isoTime } from './iso-time.ts';

const SCRATCH_BYTES = 16 * 1024;
/** A page of a hundred entries fits into a scratch that is kept. */
const KEPT_BYTES_MAX = 256 * 1024;
/** Longer texts are converted faster by the runtime. */
const ASCII_LOOP_MAX = 64;
/** Longer bytes are copied as a whole, and then checked four at a time. */
const LOOP_BYTES_MAX = 32;
const ESCAPE_BYTES_MAX = '\\u0000'.length;
const INT32_MAX = 0x7fff_ffff;
const DAY_MS = 86_400_000;
/** From then on, years have more than four digits. */
const YEAR_10000_MS = Date.UTC(10_000, 0);
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ZERO = 0x30;
const TIME = literal('"0000-00-00T00:00:00.000Z"');

export class JsonWriter {
  #bytes = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  #view = viewOf(this.#bytes);
  #at = 0;
  readonly #names = new KnownNames((name) => JSON.stringify(name));

  get length(): number {
    return this.#at;
  }

  literal(text: Literal): this {
    this.#reserve(text.length + 3);
    this.#at = putLiteral(this.#view, this.#at, text);
    return this;
  }

  /** Eight hexadecimal digits, within a string. */
  hex(value: number): this {
    this.#reserve(8);
    this.#at = putHex(this.#view, this.#at, value);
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

  /** As `text`, for names of which the same few come repeatedly. */
  name(text: string): this {
    const known = this.#names.get(text);
    return known === undefined ? this.text(text) : this.literal(known);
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
    if (value < 0 || value > INT32_MAX) return this.raw(String(value));
    let digits = 1;
    for (let bound = 10; bound <= value; bound *= 10) digits++;
    this.#reserve(digits);
    this.#at += digits;
    putDigits(this.#bytes, this.#at, value | 0);
    return this;
  }

  /** Milliseconds since 1970, as a string in ISO 8601. */
  time(timeMs: number): this {
    if (timeMs < 0 || timeMs >= YEAR_10000_MS) return this.text(isoTime(timeMs));
    const at = this.#at;
    const into = this.literal(TIME).#bytes;
    const day = Math.floor(timeMs / DAY_MS) | 0;
    const ofDay = (timeMs - day * DAY_MS) | 0;
    putDate(into, at + 1, day);
    putDigits(into, at + 14, (ofDay / 3_600_000) | 0);
    putDigits(into, at + 17, ((ofDay / 60_000) | 0) % 60);
    putDigits(into, at + 20, ((ofDay / 1_000) | 0) % 60);
    putDigits(into, at + 24, ofDay % 1_000);
    return this;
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
    while (plain + 4 <= length && isPlainWord(view.getInt32(at + plain, true))) plain += 4;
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

/** As `isPlain` for four bytes. Each subtraction sets the high bit of a byte that is below its bound. */
function isPlainWord(word: number): boolean {
  const control = word - 0x2020_2020;
  const quote = (word ^ 0x2222_2222) - 0x0101_0101;
  const backslash = (word ^ 0x5c5c_5c5c) - 0x0101_0101;
  return ((word | control | quote | backslash) & 0x8080_8080) === 0;
}

/** Writes the digits of a 31-bit number so that they end before `end`. */
function putDigits(into: Uint8Array, end: number, value: number): void {
  let at = end;
  let rest = value;
  do {
    const tens = (rest / 10) | 0;
    into[--at] = ZERO + rest - 10 * tens;
    rest = tens;
  } while (rest > 0);
}

/**
 * Fills in `0000-00-00` for a day since 1970. Years are counted from March, so that a leap day is the last one, in
 * cycles of 400 years (Hinnant, "chrono-Compatible Low-Level Date Algorithms").
 */
function putDate(into: Uint8Array, at: number, day: number): void {
  const sinceYear0 = day + 719_468;
  const ofCycle = sinceYear0 % 146_097;
  const leapDays = ((ofCycle / 1_460) | 0) - ((ofCycle / 36_524) | 0) + ((ofCycle / 146_096) | 0);
  const year = ((ofCycle - leapDays) / 365) | 0;
  const ofYear = ofCycle - 365 * year - (year >> 2) + ((year / 100) | 0);
  const month = ((5 * ofYear + 2) / 153) | 0;
  putDigits(into, at + 4, 400 * ((sinceYear0 / 146_097) | 0) + year + (month < 10 ? 0 : 1));
  putDigits(into, at + 7, month < 10 ? month + 3 : month - 9);
  putDigits(into, at + 10, ofYear - (((153 * month + 2) / 5) | 0) + 1);
}
