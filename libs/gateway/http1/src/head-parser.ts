/**
 * Parses the head of a request in place: the request line and the header fields (RFC 9112, 3 and
 * 5).
 *
 * The parser accepts an unambiguous subset of what Node's parser accepts. An accepted head gets the
 * verdict `whole`, and an incomplete one `partial`. Anything else is `unusual`, and is handed over
 * to Node's server instead of being rejected. One parser serves all connections of a hot edge; its
 * public properties hold the last complete head until the next call.
 *
 * Invariants
 *   1. Node's parser reads a `whole` head the same way: same target, fields and body length.
 *   2. No byte is read before `start`, or past the end of the head or its size limit.
 *   3. A head is `partial` only if further bytes can still make it `whole`.
 */
import { FieldNames, FieldRole } from './field-names.ts';

export interface HeadSyntax {
  /** Methods of the hot routes, and whether a body may follow. */
  readonly methods: Readonly<Record<string, { readonly body: boolean; readonly prefix?: string }>>;
  /** The path prefix of hot routes, unless their method has a prefix of its own. */
  readonly prefix: string;
  /** The lower-case names of the fields that handlers need. Other fields are validated and skipped. */
  readonly fields: readonly string[];
  readonly headBytesMax: number;
  readonly bodyBytesMax: number;
}

/** What is known of a request before its body. */
export interface RequestHead {
  readonly method: string;
  /** The value of the `Host` field. */
  readonly host: string;
  /** Returns the value of a field listed in `HeadSyntax.fields`. `name` must be in lower case. */
  field(name: string): string | undefined;
}

/**
 * The result of parsing a head. Each private step of the parser returns the verdict for its own
 * part of the head.
 */
export type HeadVerdict = 'whole' | 'partial' | 'unusual';

interface Method {
  readonly name: string;
  readonly body: boolean;
  /** The bytes with which a request line begins: the method, a space and the prefix of the target. */
  readonly start: Buffer;
}

const NO_FIELDS: readonly string[] = [];
const REQUEST_LINE_END = Buffer.from(' HTTP/1.1\r\n', 'latin1');
const KEEP_ALIVE = Buffer.from('keep-alive', 'latin1');
const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const HASH = 0x23;
const COLON = 0x3a;
const ZERO = 0x30;
const VISIBLE_ASCII_MAX = 0x7e;
/** A length with more digits might not be a safe integer. */
const LENGTH_DIGITS_MAX = 15;

export class HeadParser implements RequestHead {
  method = '';
  target = '';
  host = '';
  /** The head's fields that are listed in `HeadSyntax.fields`, as alternating names and values. */
  fields: readonly string[] = NO_FIELDS;
  headBytes = 0;
  bodyBytes = 0;
  readonly #methods: readonly Method[];
  readonly #fieldNames: FieldNames;
  readonly #headBytesMax: number;
  readonly #bodyBytesMax: number;
  /** The input of the current `parse` call. The initial value is only a placeholder. */
  #bytes: Buffer = REQUEST_LINE_END;
  #offset = 0;
  #readLimit = 0;
  #allowsBody = false;
  #hostSeen = false;
  #lengthSeen = false;

  constructor({ methods, prefix, fields, headBytesMax, bodyBytesMax }: HeadSyntax) {
    this.#methods = Object.entries(methods).map(
      ([name, { body, prefix: methodPrefix = prefix }]) => ({
        name,
        body,
        start: Buffer.from(`${name} ${methodPrefix}`, 'latin1'),
      }),
    );
    this.#fieldNames = new FieldNames(fields);
    this.#headBytesMax = headBytesMax;
    this.#bodyBytesMax = bodyBytesMax;
  }

  /**
   * Parses the request head that begins at `start`. The head may continue beyond the end of `bytes`.
   * If its `Host` is `likelyHost`, that string is reused, and none is allocated.
   */
  parse(bytes: Buffer, start: number, likelyHost = ''): HeadVerdict {
    this.host = likelyHost;
    this.#bytes = bytes;
    this.#offset = start;
    this.#readLimit = Math.min(bytes.length, start + this.#headBytesMax);
    let verdict = this.#parseRequestLine();
    if (verdict === 'whole') verdict = this.#parseFieldLines();
    if (verdict === 'whole') this.headBytes = this.#offset - start;
    const isAtSizeLimit = this.#readLimit - start === this.#headBytesMax;
    return verdict === 'partial' && isAtSizeLimit ? 'unusual' : verdict;
  }

  field(name: string): string | undefined {
    const { fields } = this;
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  #parseRequestLine(): HeadVerdict {
    const start = this.#offset;
    const verdict = this.#parseMethodAndPrefix();
    if (verdict !== 'whole') return verdict;
    const bytes = this.#bytes;
    const end = this.#readLimit;
    let at = this.#offset;
    while (at < end) {
      const byte = bytes[at] as number;
      // The target ends at the first byte that is not visible ASCII, or at a `#`. Unless that byte
      // is a space, the check below makes the head unusual.
      if (byte <= SPACE || byte > VISIBLE_ASCII_MAX || byte === HASH) break;
      at++;
    }
    this.#offset = at;
    const lineVerdict = this.#consumeLiteral(REQUEST_LINE_END);
    if (lineVerdict === 'whole')
      this.target = bytes.toString('latin1', start + this.method.length + 1, at);
    return lineVerdict;
  }

  #parseMethodAndPrefix(): HeadVerdict {
    let mayStillMatch = false;
    for (const method of this.#methods) {
      const verdict = this.#consumeLiteral(method.start);
      if (verdict === 'whole') {
        this.method = method.name;
        this.#allowsBody = method.body;
        return verdict;
      }
      if (verdict === 'partial') mayStillMatch = true;
    }
    return mayStillMatch ? 'partial' : 'unusual';
  }

  #parseFieldLines(): HeadVerdict {
    this.fields = NO_FIELDS;
    this.bodyBytes = 0;
    this.#hostSeen = false;
    this.#lengthSeen = false;
    while (this.#offset < this.#readLimit) {
      if (this.#bytes[this.#offset] === CR) return this.#parseHeadEnd();
      const verdict = this.#parseFieldLine();
      if (verdict !== 'whole') return verdict;
    }
    return 'partial';
  }

  #parseHeadEnd(): HeadVerdict {
    if (this.#offset + 1 === this.#readLimit) return 'partial';
    if (this.#bytes[this.#offset + 1] !== LF || !this.#hostSeen) return 'unusual';
    this.#offset += 2;
    return 'whole';
  }

  /** `name: value CRLF`; a value that is empty, or ends in white space, is unusual. */
  #parseFieldLine(): HeadVerdict {
    const bytes = this.#bytes;
    const end = this.#readLimit;
    const nameStart = this.#offset;
    const nameEnd = this.#fieldNames.tokenEnd(bytes, nameStart, end);
    if (nameEnd === end) return 'partial';
    if (bytes[nameEnd] !== COLON || nameEnd === nameStart) return 'unusual';
    let valueStart = nameEnd + 1;
    while (valueStart < end && bytes[valueStart] === SPACE) valueStart++;
    let valueEnd = valueStart;
    while (valueEnd < end) {
      const byte = bytes[valueEnd] as number;
      if (byte < SPACE || byte > VISIBLE_ASCII_MAX) break;
      valueEnd++;
    }
    if (valueEnd === end) return 'partial';
    if (bytes[valueEnd] !== CR) return 'unusual';
    if (valueEnd === valueStart || bytes[valueEnd - 1] === SPACE) return 'unusual';
    const lineFeedAt = valueEnd + 1;
    if (lineFeedAt === end) return 'partial';
    if (bytes[lineFeedAt] !== LF) return 'unusual';
    this.#offset = lineFeedAt + 1;
    return this.#acceptField(nameStart, nameEnd, valueStart, valueEnd) ? 'whole' : 'unusual';
  }

  /**
   * Handles a field whose value lies between `start` and `end`. Returns false if the field makes
   * the request unusual.
   */
  #acceptField(nameStart: number, nameEnd: number, start: number, end: number): boolean {
    const bytes = this.#bytes;
    const found = this.#fieldNames.find(bytes, nameStart, nameEnd);
    switch (found.role) {
      case FieldRole.skipped:
        return true;
      case FieldRole.asked:
        return this.#storeField(found.name, bytes.toString('latin1', start, end));
      case FieldRole.host:
        if (this.#hostSeen) return false;
        this.#hostSeen = true;
        if (!equalsText(bytes, start, end, this.host))
          this.host = bytes.toString('latin1', start, end);
        return true;
      case FieldRole.contentLength:
        return this.#parseContentLength(start, end);
      case FieldRole.connection:
        return end - start === KEEP_ALIVE.length && equalsLowered(bytes, start, KEEP_ALIVE);
      // `FieldRole.refused`: the field changes the framing or the protocol.
      default:
        return false;
    }
  }

  /**
   * Stores a field. Returns false for a duplicate, so that the request is left to Node, whose
   * handling of duplicates differs by field.
   */
  #storeField(name: string, value: string): boolean {
    const { fields } = this;
    if (this.field(name) !== undefined) return false;
    this.fields = fields.length === 0 ? [name, value] : [...fields, name, value];
    return true;
  }

  /**
   * Sets `bodyBytes`. Returns false if the field is repeated, is not a decimal number without
   * leading zeros, or announces more bytes than the method allows.
   */
  #parseContentLength(start: number, end: number): boolean {
    const digitCount = end - start;
    if (this.#lengthSeen || digitCount > LENGTH_DIGITS_MAX) return false;
    this.#lengthSeen = true;
    let length = 0;
    for (let at = start; at < end; at++) {
      const digit = (this.#bytes[at] as number) - ZERO;
      const isLeadingZero = at === start && digit === 0 && digitCount > 1;
      if (digit < 0 || digit > 9 || isLeadingZero) return false;
      length = length * 10 + digit;
    }
    this.bodyBytes = length;
    return length <= (this.#allowsBody ? this.#bodyBytesMax : 0);
  }

  /** Consumes exactly the bytes of `literal`. */
  #consumeLiteral(literal: Buffer): HeadVerdict {
    const bytes = this.#bytes;
    const start = this.#offset;
    const count = Math.min(literal.length, this.#readLimit - start);
    for (let i = 0; i < count; i++) if (bytes[start + i] !== literal[i]) return 'unusual';
    if (count < literal.length) return 'partial';
    this.#offset = start + count;
    return 'whole';
  }
}

function equalsText(bytes: Buffer, start: number, end: number, text: string): boolean {
  if (end - start !== text.length) return false;
  for (let i = 0; i < text.length; i++) if (bytes[start + i] !== text.charCodeAt(i)) return false;
  return true;
}

/**
 * Compares printable ASCII case-insensitively, by setting the lower-case bit of each byte. This is
 * exact if `lower` has only lower-case letters and hyphens.
 */
function equalsLowered(bytes: Buffer, start: number, lower: Buffer): boolean {
  for (let i = 0; i < lower.length; i++) {
    if (((bytes[start + i] as number) | 0x20) !== lower[i]) return false;
  }
  return true;
}
