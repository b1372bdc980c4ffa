/** Checks and measures a JSON text (RFC 8259) without building its tree. */

const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** A run of any characters except control characters, the quote and the backslash. */
const UNESCAPED = /[ !#-[\]-\uffff]*/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;
const SPACE = /[ \t\n\r]*/y;
const DEPTH_MAX = 1_000;
const [QUOTE, COMMA, BACKSLASH, OPEN_ARRAY, OPEN_OBJECT] = [0x22, 0x2c, 0x5c, 0x5b, 0x7b];

/**
 * Returns an upper bound on the number of object members and array items, at all depths. The text
 * need not be valid JSON.
 */
export function itemCountUpperBound(text: string): number {
  let items = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = closingQuote(text, at);
    else if (code === COMMA || code === OPEN_ARRAY || code === OPEN_OBJECT) items++;
  }
  return items;
}

function closingQuote(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - 1 - backslashes) === BACKSLASH) backslashes++;
    // A quote ends the string if an even number of backslashes precedes it.
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

/** The message has the line and column in the form of `JSON.parse`. */
export class JsonSyntaxError extends SyntaxError {
  readonly offset: number;
  readonly line: number = 1;
  readonly column: number;
  readonly reason: string;

  constructor(text: string, offset: number, reason = 'this is not valid JSON') {
    super();
    const before = text.slice(0, offset);
    for (let at = before.indexOf('\n'); at !== -1; at = before.indexOf('\n', at + 1)) this.line++;
    this.offset = offset;
    this.column = offset - before.lastIndexOf('\n');
    this.reason = reason;
    this.message = `${reason} (line ${this.line} column ${this.column})`;
  }
}

/** Accepts what `JSON.parse` accepts, up to a depth of `DEPTH_MAX`. Throws `JsonSyntaxError`. */
export function checkJsonSyntax(text: string): void {
  const check = new SyntaxCheck(text);
  check.checkValue(0);
  check.checkEnd();
}

/** Checks only the first value of the text, and returns the offset after it. Throws `JsonSyntaxError`. */
export function checkFirstJsonValue(text: string): number {
  return new SyntaxCheck(text).checkValue(0);
}

class SyntaxCheck {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  checkEnd(): void {
    if (this.#peek() !== undefined) this.#fail();
  }

  /** Returns the offset after the value. */
  checkValue(depth: number): number {
    if (depth === DEPTH_MAX) this.#fail(`the JSON is nested more than ${DEPTH_MAX} levels deep`);
    if (this.#consume('{')) this.#checkItems('}', depth);
    else if (this.#consume('[')) this.#checkItems(']', depth);
    else if (this.#peek() === '"') this.#checkString();
    else if (!this.#consumePattern(LITERAL)) this.#fail();
    return this.#at;
  }

  #checkItems(close: string, depth: number): void {
    if (this.#consume(close)) return;
    do {
      if (close === '}') {
        this.#checkString();
        this.#expect(':');
      }
      this.checkValue(depth + 1);
    } while (this.#consume(','));
    this.#expect(close);
  }

  #checkString(): void {
    this.#expect('"');
    do this.#consumePattern(UNESCAPED);
    while (this.#consumePattern(ESCAPE));
    if (this.#text[this.#at] !== '"') this.#fail();
    this.#at++;
  }

  /** Skips whitespace, and returns the next character without consuming it. */
  #peek(): string | undefined {
    if (this.#text.charCodeAt(this.#at) <= 0x20) this.#consumePattern(SPACE);
    return this.#text[this.#at];
  }

  #consume(char: string): boolean {
    if (this.#peek() !== char) return false;
    this.#at++;
    return true;
  }

  #expect(char: string): void {
    if (!this.#consume(char)) this.#fail();
  }

  #consumePattern(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) return false;
    this.#at = pattern.lastIndex;
    return true;
  }

  #fail(reason?: string): never {
    throw new JsonSyntaxError(this.#text, this.#at, reason);
  }
}
