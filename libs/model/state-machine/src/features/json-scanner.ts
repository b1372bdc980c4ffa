/**
 * Finds the members that JSON pointers name, in one pass that checks the whole text (RFC 8259) and
 * builds no tree. The state machine cannot use `JSON.parse`, which rounds numbers, hides repeated
 * members, and has limits that differ between versions of Node.js.
 *
 * The set of texts that this scanner accepts is part of a feature level, and must never change. It
 * refuses more than `JSON.parse`: deep nesting, and a repeated member on the path of a pointer.
 * Unlike `JSON.parse`, it accepts a byte order mark.
 *
 * A scan yields only offsets. `elements`, `numberEnd` and `unescaped` help to read the values
 * there.
 *
 * A `pointerMask` is the set of pointers that lead to or into the current value, with bit n for
 * pointer n. With the pointers `/a/x` and `/b`, the mask is 0b11 at the root, 0b01 at the member
 * `a`, 0b10 at `b`, and 0 at any other. Loops over a mask stop after its highest set bit.
 */
import { encodeUtf8 } from '@kvstore/std';

/** The maximum nesting depth of objects and arrays. */
export const DEPTH_MAX = 64;

/** One step of a JSON pointer. `/a/0` has the segments `a` and `0`. */
interface Segment {
  readonly name: Uint8Array;
  /** The array index that this segment names, or -1. */
  readonly arrayIndex: number;
}

const FAILED = -1;
const [QUOTE, BACKSLASH, COMMA, COLON] = [0x22, 0x5c, 0x2c, 0x3a];
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d];
const [MINUS, PLUS, DOT, ZERO, LETTER_U] = [0x2d, 0x2b, 0x2e, 0x30, 0x75];
const [FIRST_PRINTABLE, FIRST_NON_ASCII] = [0x20, 0x80];
/** The length of an escape such as `\u00e9`. */
const UNICODE_ESCAPE_BYTES = 6;
const LITERALS = ['true', 'false', 'null'].map(encodeUtf8);
const ESCAPE_LETTERS = encodeUtf8('"\\/bfnrt');
const ESCAPE_VALUES = encodeUtf8('"\\/\b\f\n\r\t');
const NOTHING: Uint8Array = new Uint8Array(0);

export class JsonScanner {
  /**
   * The start and end offsets of each pointer's value, set by `scan`. If there is no such value,
   * the start is -1, and the end has no meaning.
   */
  readonly starts: number[];
  readonly ends: number[];
  readonly #pointerSegments: readonly (readonly Segment[])[];
  #bytes = NOTHING;
  #problem = '';
  /** Whether the last scanned string contains an escape. `#matchName` must then decode it. */
  #hasEscape = false;

  constructor(pointers: readonly string[]) {
    this.#pointerSegments = pointers.map((pointer) => pointer.split('/').slice(1).map(segmentOf));
    this.starts = pointers.map(() => -1);
    this.ends = pointers.map(() => -1);
  }

  /**
   * Returns undefined if the text is valid. Otherwise returns a phrase such as "is not JSON", which
   * completes a sentence that begins with "the value".
   */
  scan(bytes: Uint8Array): string | undefined {
    this.#bytes = bytes;
    this.starts.fill(-1);
    const hasBom = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
    // The mask has one bit for each pointer. Every pointer starts at the root value.
    const allPointers = (1 << this.#pointerSegments.length) - 1;
    let end = this.#scanValue(this.#skipSpace(hasBom ? 3 : 0), /* depth */ 0, allPointers);
    if (end !== FAILED && this.#skipSpace(end) < bytes.length)
      end = this.#failAsNotJson(this.#skipSpace(end));
    this.#bytes = NOTHING;
    return end === FAILED ? this.#problem : undefined;
  }

  /** Views of the first `limit` elements of an array that `scan` has accepted. */
  elements(array: Uint8Array, limit: number): Uint8Array[] {
    this.#bytes = array;
    const elements: Uint8Array[] = [];
    let offset = this.#skipSpace(1);
    while (offset < array.length - 1 && elements.length < limit) {
      // Scan at depth 1, looking for no pointer. Then step over the comma or the closing bracket.
      const end = this.#scanValue(offset, 1, 0);
      elements.push(array.subarray(offset, end));
      offset = this.#skipSpace(this.#skipSpace(end) + 1);
    }
    this.#bytes = NOTHING;
    return elements;
  }

  /**
   * Scans one value. Like the other `#scan…` methods, returns the offset after the value, or
   * `FAILED`. `depth` is the number of objects and arrays around the value. A pointer to the value
   * has that many segments.
   */
  #scanValue(offset: number, depth: number, pointerMask: number): number {
    const first = this.#bytes[offset];
    let end: number;
    if (first === QUOTE) end = this.#scanString(offset);
    else if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) end = this.#scanScalar(offset);
    else if (depth === DEPTH_MAX) end = this.#fail(`is nested deeper than ${DEPTH_MAX} levels`);
    else end = this.#scanContainer(offset, depth, pointerMask);
    // Record the offsets for each pointer that ends at this value.
    for (let n = 0; pointerMask >> n !== 0; n++) {
      if ((pointerMask & (1 << n)) === 0 || this.#pointerSegments[n]?.length !== depth) continue;
      this.starts[n] = offset;
      this.ends[n] = end;
    }
    return end;
  }

  #scanContainer(openingOffset: number, depth: number, pointerMask: number): number {
    const bytes = this.#bytes;
    const isObject = bytes[openingOffset] === OPEN_OBJECT;
    const closingByte = isObject ? CLOSE_OBJECT : CLOSE_ARRAY;
    let offset = this.#skipSpace(openingOffset + 1);
    if (bytes[offset] === closingByte) return offset + 1;
    // The pointers that earlier members have matched. A second match means a repeated member.
    let seenPointers = 0;
    for (let arrayIndex = 0; ; arrayIndex++) {
      let matchedPointers: number;
      if (isObject) {
        const end =
          bytes[offset] === QUOTE ? this.#scanString(offset) : this.#failAsNotJson(offset);
        if (end === FAILED) return FAILED;
        matchedPointers = this.#matchName(offset + 1, end - 1, depth, pointerMask);
        if ((matchedPointers & seenPointers) !== 0)
          return this.#fail(`has an indexed member twice (at byte ${offset})`);
        seenPointers |= matchedPointers;
        offset = this.#skipSpace(end);
        if (bytes[offset] !== COLON) return this.#failAsNotJson(offset);
        offset = this.#skipSpace(offset + 1);
      } else {
        matchedPointers = this.#matchIndex(arrayIndex, depth, pointerMask);
      }
      offset = this.#scanValue(offset, depth + 1, matchedPointers);
      if (offset === FAILED) return FAILED;
      offset = this.#skipSpace(offset);
      if (bytes[offset] === closingByte) return offset + 1;
      if (bytes[offset] !== COMMA) return this.#failAsNotJson(offset);
      offset = this.#skipSpace(offset + 1);
    }
  }

  /** Returns the bits of `pointerMask` whose pointers continue with the name between `from` and `to`. */
  #matchName(from: number, to: number, depth: number, pointerMask: number): number {
    if (pointerMask === 0) return 0;
    // A name with escapes is decoded into a copy. Any other name is compared in place.
    const text = this.#hasEscape ? unescaped(this.#bytes, from, to) : this.#bytes;
    const start = this.#hasEscape ? 0 : from;
    const length = this.#hasEscape ? text.length : to - from;
    let matchedPointers = 0;
    for (let n = 0; pointerMask >> n !== 0; n++) {
      const name = this.#pointerSegments[n]?.[depth]?.name;
      if (name?.length === length && matchesAt(text, start, name)) matchedPointers |= 1 << n;
    }
    return matchedPointers & pointerMask;
  }

  #matchIndex(arrayIndex: number, depth: number, pointerMask: number): number {
    let matchedPointers = 0;
    for (let n = 0; pointerMask >> n !== 0; n++) {
      if (this.#pointerSegments[n]?.[depth]?.arrayIndex === arrayIndex) matchedPointers |= 1 << n;
    }
    return matchedPointers & pointerMask;
  }

  #scanString(openingOffset: number): number {
    const bytes = this.#bytes;
    this.#hasEscape = false;
    let offset = openingOffset + 1;
    while (offset < bytes.length) {
      const byte = bytes[offset] as number;
      if (byte === QUOTE) return offset + 1;
      if (byte < FIRST_PRINTABLE) return this.#failAsNotJson(offset);
      let length = 1;
      if (byte >= FIRST_NON_ASCII) length = utf8SequenceLength(bytes, offset);
      else if (byte === BACKSLASH) {
        length = escapeLength(bytes, offset);
        this.#hasEscape = true;
      }
      if (length === 0) return this.#failAsNotJson(offset);
      offset += length;
    }
    return this.#failAsNotJson(offset);
  }

  #scanScalar(offset: number): number {
    const end = numberEnd(this.#bytes, offset);
    if (end !== FAILED) return end;
    for (const literal of LITERALS)
      if (matchesAt(this.#bytes, offset, literal)) return offset + literal.length;
    return this.#failAsNotJson(offset);
  }

  #skipSpace(from: number): number {
    const bytes = this.#bytes;
    let offset = from;
    for (; offset < bytes.length; offset++) {
      const byte = bytes[offset];
      if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) break;
    }
    return offset;
  }

  #failAsNotJson(offset: number): number {
    return this.#fail(`is not JSON (at byte ${offset})`);
  }

  #fail(problem: string): number {
    this.#problem = problem;
    return FAILED;
  }
}

/** The offset after the JSON number at `from`, or -1 if there is no valid number. */
export function numberEnd(bytes: Uint8Array, from: number): number {
  let offset = bytes[from] === MINUS ? from + 1 : from;
  offset = bytes[offset] === ZERO ? offset + 1 : digitsEnd(bytes, offset);
  if (offset !== FAILED && bytes[offset] === DOT) offset = digitsEnd(bytes, offset + 1);
  // 0x65 and 0x45 are `e` and `E`, which begin an exponent.
  if (offset === FAILED || (bytes[offset] !== 0x65 && bytes[offset] !== 0x45)) return offset;
  const hasSign = bytes[offset + 1] === PLUS || bytes[offset + 1] === MINUS;
  return digitsEnd(bytes, hasSign ? offset + 2 : offset + 1);
}

/**
 * Returns the UTF-8 bytes of a scanned string, with its escapes resolved. `from` and `to` exclude
 * the quotes. A lone surrogate is encoded like any other code point, so the result then equals no
 * well-formed text.
 */
export function unescaped(bytes: Uint8Array, from: number, to: number): Uint8Array {
  const text: number[] = [];
  for (let offset = from; offset < to;) {
    if (bytes[offset] !== BACKSLASH) {
      text.push(bytes[offset++] as number);
    } else if (bytes[offset + 1] !== LETTER_U) {
      text.push(ESCAPE_VALUES[ESCAPE_LETTERS.indexOf(bytes[offset + 1] as number)] as number);
      offset += 2;
    } else {
      const unit = hexAt(bytes, offset + 2);
      offset += UNICODE_ESCAPE_BYTES;
      const hasNextUnit = bytes[offset] === BACKSLASH && bytes[offset + 1] === LETTER_U;
      const nextUnit = hasNextUnit ? hexAt(bytes, offset + 2) : 0;
      const isSurrogatePair = isWithin(unit, 0xd800, 0xdbff) && isWithin(nextUnit, 0xdc00, 0xdfff);
      pushUtf8(text, isSurrogatePair ? codePointOfSurrogates(unit, nextUnit) : unit);
      if (isSurrogatePair) offset += UNICODE_ESCAPE_BYTES;
    }
  }
  return Uint8Array.from(text);
}

function codePointOfSurrogates(high: number, low: number): number {
  return 0x1_0000 + ((high & 0x3ff) << 10) + (low & 0x3ff);
}

/** Appends a code point in UTF-8. */
function pushUtf8(text: number[], code: number): void {
  if (code < 0x80) {
    text.push(code);
  } else if (code < 0x800) {
    text.push(0xc0 | (code >> 6), continuationByte(code));
  } else if (code < 0x1_0000) {
    text.push(0xe0 | (code >> 12), continuationByte(code >> 6), continuationByte(code));
  } else {
    text.push(0xf0 | (code >> 18), continuationByte(code >> 12));
    text.push(continuationByte(code >> 6), continuationByte(code));
  }
}

/** The UTF-8 continuation byte that holds the lowest six of `bits`. */
function continuationByte(bits: number): number {
  return 0x80 | (bits & 0x3f);
}

function segmentOf(text: string): Segment {
  const name = encodeUtf8(text.replaceAll('~1', '/').replaceAll('~0', '~'));
  return { name, arrayIndex: /^(0|[1-9]\d{0,8})$/.test(text) ? Number(text) : -1 };
}

function digitsEnd(bytes: Uint8Array, from: number): number {
  let offset = from;
  while (offset < bytes.length && isWithin(bytes[offset], ZERO, ZERO + 9)) offset += 1;
  return offset === from ? FAILED : offset;
}

/** Returns 0 if the escape is invalid. */
function escapeLength(bytes: Uint8Array, offset: number): number {
  const kind = bytes[offset + 1] ?? 0;
  if (kind === LETTER_U) return hexAt(bytes, offset + 2) < 0 ? 0 : UNICODE_ESCAPE_BYTES;
  return ESCAPE_LETTERS.includes(kind) ? 2 : 0;
}

/** Returns the value of four hexadecimal digits, or -1 if they are invalid. */
function hexAt(bytes: Uint8Array, from: number): number {
  let unit = 0;
  for (let offset = from; offset < from + 4; offset++) {
    const byte = bytes[offset] ?? 0;
    // `| 0x20` makes a letter lowercase. Subtracting 0x57 then gives 10 for `a`, and 15 for `f`.
    if (isWithin(byte, ZERO, ZERO + 9)) unit = 16 * unit + byte - ZERO;
    else if (isWithin(byte | 0x20, 0x61, 0x66)) unit = 16 * unit + (byte | 0x20) - 0x57;
    else return -1;
  }
  return unit;
}

/**
 * Returns the length of the multi-byte UTF-8 sequence at `offset`, or 0 if it is malformed (Unicode,
 * table 3-7).
 */
function utf8SequenceLength(bytes: Uint8Array, offset: number): number {
  const first = bytes[offset] as number;
  if (!isWithin(first, 0xc2, 0xf4)) return 0;
  const length = lengthFromFirstByte(first);
  for (let n = 2; n < length; n++) if (!isWithin(bytes[offset + n], 0x80, 0xbf)) return 0;
  return isValidSecondByte(first, bytes[offset + 1]) ? length : 0;
}

function lengthFromFirstByte(first: number): number {
  if (first < 0xe0) return 2;
  return first < 0xf0 ? 3 : 4;
}

/** The narrower ranges exclude overlong encodings, surrogates, and code points above U+10FFFF. */
function isValidSecondByte(first: number, second: number | undefined): boolean {
  if (first === 0xe0) return isWithin(second, 0xa0, 0xbf);
  if (first === 0xf0) return isWithin(second, 0x90, 0xbf);
  if (first === 0xed) return isWithin(second, 0x80, 0x9f);
  if (first === 0xf4) return isWithin(second, 0x80, 0x8f);
  return isWithin(second, 0x80, 0xbf);
}

function isWithin(byte: number | undefined, low: number, high: number): boolean {
  return byte !== undefined && byte >= low && byte <= high;
}

function matchesAt(bytes: Uint8Array, offset: number, part: Uint8Array): boolean {
  for (let i = 0; i < part.length; i++) if (bytes[offset + i] !== part[i]) return false;
  return true;
}
