/** Checks and measures a JSON text (RFC 8259) without building its tree. */

const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** A run of any characters except control characters, the quote and the backslash. */
const UNESCAPED = /[ !#-[\]-\uffff]*/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;
const SPACE = /[ \t\n\r]*/y;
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

/** Throws `SyntaxError` with line and column, as `JSON.parse` does. The caller has bounded the depth. */
export function checkJsonSyntax(text: string): void {
  new SyntaxCheck(text).run();
}

class SyntaxCheck {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  run(): void {
    this.#checkValue();
    if (this.#peek() !== undefined) this.#fail();
  }

  #checkValue(): void {
    if (this.#consume('{')) this.#checkItems('}');
    else if (this.#consume('[')) this.#checkItems(']');
    else if (this.#peek() === '"') this.#checkString();
    else if (!this.#consumePattern(LITERAL)) this.#fail();
  }

  #checkItems(close: string): void {
    if (this.#consume(close)) return;
    do {
      if (close === '}') {
        this.#checkString();
        this.#expect(':');
      }
      this.#checkValue();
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

  #fail(): never {
    const before = this.#text.slice(0, this.#at);
    let line = 1;
    for (let at = before.indexOf('\n'); at !== -1; at = before.indexOf('\n', at + 1)) line++;
    throw new SyntaxError(
      `Invalid JSON (line ${line} column ${this.#at - before.lastIndexOf('\n')})`,
    );
  }
}
