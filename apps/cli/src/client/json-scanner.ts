/**
 * Checks JSON and finds its values without converting them. `JSON.parse` rounds numbers, keeps only the last of two members with one
 * name, and does not always say where a syntax error is. The scanner accepts the same texts, up to a depth of `DEPTH_MAX`.
 */

const DEPTH_MAX = 1_000;
const SCALAR = /-?(?:0|[1-9]\d*)(?:[.]\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;
const [SPACE, QUOTE, BACKSLASH] = [0x20, 0x22, 0x5c];

export class JsonError extends Error {
  override readonly name = 'JsonError';
  /** Index of the error in the text. */
  readonly offset: number;

  constructor(at: number, message = 'this is not valid JSON') {
    super(message);
    this.offset = at;
  }
}

export interface ScanOptions {
  /**
   * Also reject what `JSON.parse` would lose: duplicate member names, and numbers that it would
   * round. Numbers inside a member named `json` are exempt. In an API request, that member holds a
   * value to store, which is sent with all its digits.
   */
  readonly refusesLoss?: boolean;
  /**
   * With `refusesLoss`, still accept integers of any length. Use this if the receiver of the JSON
   * keeps all their digits.
   */
  readonly keepsIntegers?: boolean;
}

export class JsonScanner {
  readonly #text: string;
  readonly #refusesLoss: boolean;
  readonly #keepsIntegers: boolean;
  /** Whether the scanner is inside a member named `json`, at any depth. */
  #isInJsonMember = false;
  /** The index of the next character to read. */
  offset = 0;

  constructor(text: string, { refusesLoss = false, keepsIntegers = false }: ScanOptions = {}) {
    this.#text = text;
    this.#refusesLoss = refusesLoss;
    this.#keepsIntegers = keepsIntegers;
  }

  /** Skips white space. Returns the next character, or '' at the end. */
  peek(): string {
    while (isWhiteSpace(this.#text[this.offset])) this.offset++;
    return this.#text[this.offset] ?? '';
  }

  /** Moves past the next value, and returns its source text. Throws `JsonError`. */
  scanValue(depth = 0): string {
    const first = this.peek();
    const start = this.offset;
    if (depth === DEPTH_MAX) {
      throw new JsonError(start, `the JSON is nested more than ${DEPTH_MAX} levels deep`);
    }
    if (first === '{') this.#scanObject(depth);
    else if (first === '[') for (const _ of this.#elements(']')) this.scanValue(depth + 1);
    else if (first === '"') this.#scanString();
    else this.#scanScalar();
    return this.#text.slice(start, this.offset);
  }

  /** Yields the name and the value's source text for each member of the next object. */
  *members(): Generator<readonly [name: string, source: string]> {
    this.peek();
    for (const _ of this.#elements('}')) yield [this.#readMemberName(), this.scanValue()];
  }

  /** Yields the index and the source text of each item of the next array. */
  *items(): Generator<readonly [position: string, source: string]> {
    this.peek();
    let position = 0;
    for (const _ of this.#elements(']')) yield [String(position++), this.scanValue()];
  }

  #scanObject(depth: number): void {
    const names = new Set<string>();
    const wasInJsonMember = this.#isInJsonMember;
    for (const _ of this.#elements('}')) {
      this.peek();
      const start = this.offset;
      const name = this.#readMemberName();
      if (this.#refusesLoss) {
        if (names.has(name)) throw new JsonError(start, `${quoted(name)} is given twice`);
        names.add(name);
      }
      this.#isInJsonMember = wasInJsonMember || name === 'json';
      this.scanValue(depth + 1);
      this.#isInJsonMember = wasInJsonMember;
    }
  }

  /** Consumes the brackets and commas. At each yield, the caller must consume one element. */
  *#elements(closingBracket: string): Generator<void> {
    this.offset++;
    if (this.#consumeIf(closingBracket)) return;
    do yield;
    while (this.#consumeIf(','));
    if (!this.#consumeIf(closingBracket)) throw new JsonError(this.offset);
  }

  #consumeIf(char: string): boolean {
    if (this.peek() !== char) return false;
    this.offset++;
    return true;
  }

  #readMemberName(): string {
    if (this.peek() !== '"') throw new JsonError(this.offset);
    const name = JSON.parse(this.scanValue()) as string;
    if (!this.#consumeIf(':')) throw new JsonError(this.offset);
    return name;
  }

  #scanString(): void {
    const text = this.#text;
    let at = this.offset + 1;
    for (let code = text.charCodeAt(at); code !== QUOTE; code = text.charCodeAt(at)) {
      if (code === BACKSLASH) at = endOfMatch(ESCAPE, text, at);
      else if (code >= SPACE) at++;
      // A control character, or the end of the text, where `code` is NaN.
      else throw new JsonError(at);
    }
    this.offset = at + 1;
  }

  #scanScalar(): void {
    const start = this.offset;
    this.offset = endOfMatch(SCALAR, this.#text, start);
    if (!this.#refusesLoss || this.#isInJsonMember) return;
    const source = this.#text.slice(start, this.offset);
    if (this.#keepsIntegers && /^-?\d+$/.test(source)) return;
    if (losesDigitsWhenParsed(source))
      throw new JsonError(start, `${quoted(source)} would be rounded`);
  }
}

function isWhiteSpace(char: string | undefined): boolean {
  return char === ' ' || char === '\t' || char === '\r' || char === '\n';
}

function endOfMatch(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  if (pattern.test(text)) return pattern.lastIndex;
  throw new JsonError(at);
}

/** Whether parsing the number changes its significant digits. */
export function losesDigitsWhenParsed(source: string): boolean {
  // Drops the sign, the decimal point, the exponent, and leading and trailing zeros: `-0.0120e5`
  // gives `12`.
  const significantDigits = (number: string): string =>
    /[1-9](?:\d*[1-9])?/.exec(number.split(/e/i)[0]?.replace('.', '') ?? '')?.[0] ?? '';
  return (
    /\d/.test(source) && significantDigits(source) !== significantDigits(String(Number(source)))
  );
}

/** Removes the white space between the tokens of valid JSON. */
export function minifyJson(source: string): Uint8Array {
  const bytes = Buffer.from(source);
  let [length, isInString, isEscaped] = [0, false, false];
  for (const byte of bytes) {
    if (isInString || byte > SPACE) bytes[length++] = byte;
    if (byte === QUOTE && !isEscaped) isInString = !isInString;
    isEscaped = byte === BACKSLASH && !isEscaped;
  }
  return bytes.subarray(0, length);
}

/** Quotes and truncates a text for use in a message. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}…` : text);
}

export interface Position {
  readonly line: number;
  readonly column: number;
}

/** Returns the line and column at the end of a text that begins at `start`. */
export function positionAfter(text: string, start: Position = { line: 1, column: 1 }): Position {
  // `lineStart` is the index at which the current line begins. That index is negative if the line
  // began before `text`.
  let [line, lineStart] = [start.line, 1 - start.column];
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) {
    line++;
    lineStart = at + 1;
  }
  return { line, column: text.length - lineStart + 1 };
}
