/**
 * Computes the terms under which an index lists a key. The store sorts only bytes, so a term
 * encodes the indexed fields such that byte order matches the order of their values. Field
 * encodings are prefix-free, so a prefix scan selects terms by their leading fields.
 * A field is a member of the JSON value, one of the key's tags, which is encoded as a string, or
 * the revision in which the key was created, which is encoded as a number.
 * Each field has one declared type, so the encodings of different types may coincide. In hex:
 *
 *   string           each UTF-8 byte plus 2, then the terminator 01, which therefore sorts first
 *   false            01
 *   true             02
 *   negative number  01, then the magnitude with all bits flipped
 *   zero             02
 *   positive number  03, then the magnitude
 *
 * For its magnitude, a number is written as 0.d1d2… × 10^e, where neither the first nor the last
 * digit is 0: 120 is 0.12 × 10^3, and 0.05 is 0.5 × 10^-1. The magnitude is e + 0x808080 as a u24,
 * then the digits in ASCII, then 01. So 120 becomes 03 · 80 80 83 · 31 32 · 01.
 *
 * Numbers never become floating point: `1`, `1.0` and `10e-1` have one term, and 2^53 + 1 has its
 * own. A field with the option `nocase:` is case-folded first. A field with the option `each:` is
 * an array, and the value has a term for each distinct element. All of this is part of a feature
 * level, and must never change.
 */
import {
  type Chunks,
  type IndexField,
  type IndexQuery,
  JsonScanner,
  numberEnd,
  type StoredRecord,
  type Tag,
  type TermRange,
  unescaped,
} from '@kvstore/state-machine';
import {
  ByteWriter,
  compareBytes,
  decodeUtf8,
  encodeUtf8,
  equalBytes,
  prefixEnd,
  type Revision,
} from '@kvstore/std';
import { ArrayElements } from './array-elements.ts';
import { foldCase } from './case-folding.ts';
import { fieldText } from './index-definition.ts';

/** The size limit of one indexed field, as text. */
const FIELD_BYTES_MAX = 256;
const EXPONENT_MAX = 999_999;
const EXPONENT_BIAS = 0x80_8080;
const END = 1;
/** Lifts every byte of a string above `END`. UTF-8 has no byte that would overflow. */
const STRING_BYTE_OFFSET = 2;
/** No term begins with this byte. */
const ABOVE_ALL_TERMS = Uint8Array.of(0xff);
const NumberSign = { negative: 1, zero: 2, positive: 3 } as const;
const [BACKSLASH, MINUS, DOT, ZERO, LOWER_E, UPPER_E] = [0x5c, 0x2d, 0x2e, 0x30, 0x65, 0x45];
/** The type of a JSON value by its first byte. Any other byte begins a number. */
const JSON_TYPES = new Map(
  Object.entries({
    '"': 'string',
    t: 'boolean',
    f: 'boolean',
    n: 'null',
    '{': 'object',
    '[': 'array',
  }).map(([first, type]) => [first.charCodeAt(0), type]),
);

/** A new value of a key, or a stored one. */
export interface Indexable {
  readonly value: Uint8Array;
  readonly tags: readonly Tag[];
  readonly contentEncoding?: string | undefined;
  readonly chunks?: Chunks | undefined;
  readonly keptCreateRevision?: Revision | undefined;
}

/**
 * Stands in for the `create_revision` of a key that is not written yet. No revision has a longer
 * encoding, so work that is predicted with it is an upper bound.
 */
export const UNKNOWN_REVISION = Number.MAX_SAFE_INTEGER as Revision;

/**
 * The result of adding a field to a term: true if the field was added, false if it is missing or
 * null, and the reason as a string if it is invalid.
 */
type AddedOrReason = boolean | string;

interface ArrayField {
  readonly path: string;
  readonly elements: ArrayElements;
  /** The position of the array's JSON pointer among those that the scanner looks for. */
  readonly pointerIndex: number;
}

/**
 * A missing or empty array is read as one null, so that the other fields are still checked. An
 * index without an array field uses this list too, so that `termsOf` runs its loop once.
 */
const SINGLE_NULL: readonly Uint8Array[] = [encodeUtf8('null')];

export class TermReader {
  readonly #fields: readonly IndexField[];
  /** Undefined if no field is a member of the value, which can then be anything. */
  readonly #scanner: JsonScanner | undefined;
  /** The field with `each:`, if the index has one. */
  readonly #arrayField: ArrayField | undefined;
  readonly #termWriter = new ByteWriter(0);

  constructor(fields: readonly IndexField[]) {
    const pointers: string[] = [];
    for (const { type, path, isArray } of fields) {
      if (isArray) {
        this.#arrayField = {
          path,
          elements: new ArrayElements(path),
          pointerIndex: pointers.length,
        };
        pointers.push(this.#arrayField.elements.pointer);
      } else if (type !== 'tag' && type !== 'create_revision') pointers.push(path);
    }
    this.#fields = fields;
    this.#scanner = pointers.length === 0 ? undefined : new JsonScanner(pointers);
  }

  /**
   * Returns the value's distinct terms in ascending order. The caller owns them. The list is empty
   * if a field is missing or null. Returns the reason as a string if the value cannot be indexed.
   */
  termsOf(content: Indexable, createRevision: Revision): Uint8Array[] | string {
    const whyUnreadable = this.#scan(content);
    if (whyUnreadable !== undefined) return `the value ${whyUnreadable}`;
    const elements = this.#arrayField
      ? this.#elementsOf(this.#arrayField, content.value)
      : SINGLE_NULL;
    if (typeof elements === 'string') return elements;
    const terms: Uint8Array[] = [];
    for (const element of elements) {
      const term = this.#termWith(content, createRevision, element);
      if (typeof term === 'string') return term;
      if (term !== undefined) terms.push(term);
    }
    return terms.length > 1 ? sortedDistinct(terms) : terms;
  }

  /** The terms for which a stored version has index rows. */
  termsOfRecord(record: StoredRecord): readonly Uint8Array[] {
    const terms = record.kind === 'value' ? this.termsOf(record, record.createRevision) : [];
    return typeof terms === 'string' ? [] : terms;
  }

  /** Returns the terms that a query selects, or the reason why it does not fit the index. */
  rangeOf(query: Pick<IndexQuery, 'equal' | 'from' | 'to'>): TermRange | string {
    const { equal } = query;
    const from = this.termOfTexts(query.from === undefined ? equal : [...equal, query.from]);
    const toTerm = this.termOfTexts(query.to === undefined ? equal : [...equal, query.to]);
    if (typeof from === 'string') return from;
    if (typeof toTerm === 'string') return toTerm;
    // Without an upper bound, the range ends after all terms that begin with the fields in `equal`.
    const to = query.to === undefined ? prefixEnd(toTerm, toTerm.length) : toTerm;
    return { from, to: to ?? ABOVE_ALL_TERMS };
  }

  /**
   * Encodes a query's field values, which are given as text. The result is the prefix that all
   * terms with those leading values share. Returns the reason as a string if a text does not fit
   * its field.
   */
  termOfTexts(texts: readonly string[]): Uint8Array | string {
    const term = this.#termWriter.clear();
    for (const [position, text] of texts.entries()) {
      const field = this.#fields[position];
      if (field === undefined) {
        return `the query names ${texts.length} fields, and the index has ${position}`;
      }
      const addedOrReason = addText(term, field, text);
      if (addedOrReason !== true) return `the value for ${fieldText(field)} ${addedOrReason}`;
    }
    return term.finishCopy();
  }

  /**
   * Locates the indexed fields in the value, and leaves their offsets in the scanner's `starts` and
   * `ends`. Returns why the value cannot be read, or undefined on success.
   */
  #scan({ value, contentEncoding, chunks }: Indexable): string | undefined {
    if (this.#scanner === undefined) return undefined;
    if (chunks !== undefined) return 'is larger than 320 KiB';
    return contentEncoding === undefined ? this.#scanner.scan(value) : 'is compressed';
  }

  /** Returns the JSON texts to index for the array field, or the reason why it is invalid. */
  #elementsOf(
    { path, elements, pointerIndex }: ArrayField,
    value: Uint8Array,
  ): readonly Uint8Array[] | string {
    const from = this.#scanner?.starts[pointerIndex] as number;
    const jsonType = jsonTypeAt(value, from);
    if (jsonType === 'null') return SINGLE_NULL;
    if (jsonType !== 'array') {
      return `${elements.pointer || 'the value'} has the type ${jsonType}, not array`;
    }
    const values = elements.valuesOf(value.subarray(from, this.#scanner?.ends[pointerIndex]));
    if (typeof values === 'string') return `${path} ${values}`;
    return values.length === 0 ? SINGLE_NULL : values;
  }

  /**
   * Builds the term of the scanned value, with `element` in the field that has `each:`. Returns
   * undefined if a field is missing or null, and the reason as a string if a field is invalid.
   */
  #termWith(
    { value, tags }: Indexable,
    createRevision: Revision,
    element: Uint8Array,
  ): Uint8Array | string | undefined {
    const term = this.#termWriter.clear();
    let isComplete = true;
    // The field's position among the scanner's JSON pointers. Only members of the value have one.
    let position = 0;
    for (const field of this.#fields) {
      let addedOrReason: AddedOrReason;
      if (field.type === 'tag') {
        addedOrReason = addTag(term, field, tags);
      } else if (field.type === 'create_revision') {
        addedOrReason = addText(term, field, String(createRevision));
      } else {
        const { starts, ends } = this.#scanner as JsonScanner;
        addedOrReason = field.isArray
          ? addJson(term, field, element, 0, element.length)
          : addJson(term, field, value, starts[position] as number, ends[position] as number);
        position += 1;
      }
      if (typeof addedOrReason === 'string') {
        return `${field.isArray ? 'an element of ' : ''}${field.path} ${addedOrReason}`;
      }
      isComplete &&= addedOrReason;
    }
    return isComplete ? term.finishCopy() : undefined;
  }
}

function sortedDistinct(terms: readonly Uint8Array[]): Uint8Array[] {
  const sorted = terms.toSorted(compareBytes);
  return sorted.filter((term, n) => n === 0 || !equalBytes(term, sorted[n - 1] as Uint8Array));
}

/** A missing member, which has the offset -1, counts as null. */
function jsonTypeAt(json: Uint8Array, at: number): string {
  return at < 0 ? 'null' : (JSON_TYPES.get(json[at] as number) ?? 'number');
}

/** Adds the JSON value that lies between the offsets `from` and `to`. */
function addJson(
  term: ByteWriter,
  field: IndexField,
  json: Uint8Array,
  from: number,
  to: number,
): AddedOrReason {
  const jsonType = jsonTypeAt(json, from);
  if (jsonType === 'null') return false;
  if (jsonType !== field.type) return `has the type ${jsonType}, not ${field.type}`;
  if (jsonType === 'number') return addNumber(term, json, from, to);
  // The length distinguishes `true` from `false`.
  if (jsonType === 'boolean') return addBoolean(term, to - from === 'true'.length);
  return addJsonString(term, field, json, from + 1, to - 1);
}

/** Adds a JSON string. The offsets exclude its quotes. */
function addJsonString(
  term: ByteWriter,
  field: IndexField,
  json: Uint8Array,
  from: number,
  to: number,
): true | string {
  let at = from;
  while (at < to && json[at] !== BACKSLASH) at += 1;
  const hasEscapes = at < to;
  if (!hasEscapes && !field.ignoresCase) return addString(term, json, from, to);
  const text = unescaped(json, from, to);
  // In UTF-8, a surrogate code point is ED followed by A0 or above.
  const hasSurrogate = text.some((byte, n) => byte === 0xed && (text[n + 1] as number) >= 0xa0);
  if (hasSurrogate) return 'has a lone surrogate';
  return field.ignoresCase
    ? addText(term, field, decodeUtf8(text))
    : addString(term, text, 0, text.length);
}

function addTag(term: ByteWriter, field: IndexField, tags: readonly Tag[]): AddedOrReason {
  const tag = tags.find(({ name }) => name === field.path);
  return tag !== undefined && addText(term, field, tag.value);
}

/** Adds a field that is given as text: a query value, a tag, a revision, or an unescaped JSON string. */
function addText(term: ByteWriter, { type, ignoresCase }: IndexField, text: string): true | string {
  if (type === 'boolean') {
    const isBoolean = text === 'true' || text === 'false';
    return isBoolean ? addBoolean(term, text === 'true') : 'is not true or false';
  }
  const bytes = encodeUtf8(ignoresCase ? foldCase(text) : text);
  if (type === 'string' || type === 'tag') return addString(term, bytes, 0, bytes.length);
  const isNumber = numberEnd(bytes, 0) === bytes.length;
  return isNumber ? addNumber(term, bytes, 0, bytes.length) : 'is not a number';
}

function addBoolean(term: ByteWriter, value: boolean): true {
  term.u8(value ? 2 : 1);
  return true;
}

function addString(term: ByteWriter, bytes: Uint8Array, from: number, to: number): true | string {
  if (to - from > FIELD_BYTES_MAX) return `is longer than ${FIELD_BYTES_MAX} bytes`;
  for (let at = from; at < to; at++) term.u8((bytes[at] as number) + STRING_BYTE_OFFSET);
  term.u8(END);
  return true;
}

/** The bytes must be a valid JSON number. */
function addNumber(term: ByteWriter, bytes: Uint8Array, from: number, to: number): true | string {
  if (to - from > FIELD_BYTES_MAX) return `is longer than ${FIELD_BYTES_MAX} bytes`;
  const isNegative = bytes[from] === MINUS;
  const digits: number[] = [];
  let exponent = 0;
  let isFraction = false;
  let at = isNegative ? from + 1 : from;
  // Collects the digits without leading zeros, and finds the exponent of the form 0.d1d2… × 10^e.
  // Each collected digit before the dot raises the exponent, and each leading zero after the dot
  // lowers it.
  for (; at < to && bytes[at] !== LOWER_E && bytes[at] !== UPPER_E; at++) {
    const byte = bytes[at] as number;
    const isLeadingZero = byte === ZERO && digits.length === 0;
    if (byte === DOT) {
      isFraction = true;
    } else if (isLeadingZero) {
      if (isFraction) exponent -= 1;
    } else {
      digits.push(byte);
      if (!isFraction) exponent += 1;
    }
  }
  // Add the written exponent, if there is one: the -3 of 1.5e-3.
  if (at < to) exponent += Number(String.fromCharCode(...bytes.subarray(at + 1, to)));
  while (digits.at(-1) === ZERO) digits.pop();
  if (digits.length === 0) {
    term.u8(NumberSign.zero);
    return true;
  }
  if (Math.abs(exponent) > EXPONENT_MAX) return `has an exponent beyond ${EXPONENT_MAX}`;
  const biased = exponent + EXPONENT_BIAS;
  term.u8(isNegative ? NumberSign.negative : NumberSign.positive);
  for (const byte of [biased >> 16, (biased >> 8) & 0xff, biased & 0xff, ...digits, END]) {
    term.u8(isNegative ? 0xff - byte : byte);
  }
  return true;
}
