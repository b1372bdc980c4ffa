/**
 * The text of an import, read on demand: UTF-8, or UTF-16 with a byte-order mark. The caller walks
 * the outer arrays and objects, and reads one record (a JSON value) at a time. Only that record and
 * some read-ahead are in memory, so a file may have any size. An error is thrown when the reader
 * reaches it, after everything before it has been read.
 */
import { checkFirstJsonValue, JsonSyntaxError } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { type Chunks, decodeChunks, InvalidTextError } from './decode-chunks.ts';
import { Unreadable } from './imported.ts';

/**
 * The maximum length of one record's JSON text. In the worst case, each byte of the value is a
 * six-character escape such as `\u0000`. The extra room is for the other fields.
 */
export const RECORD_CHARS_MAX = 6 * Limits.valueBytesMax + 65_536;
/**
 * A second, tighter limit on a record, which counts each escape as one character. Fits the largest
 * value in base64, with room to spare.
 */
const CONTENT_CHARS_MAX = 1.5 * Limits.valueBytesMax;
/** The length of the longest incomplete token: `\u000`. */
const PARTIAL_TOKEN_MAX = 5;

interface Position {
  readonly line: number;
  readonly column: number;
}

export class JsonInput {
  readonly #decodedChunks: AsyncIterator<string, void>;
  #unread = '';
  #position: Position = { line: 1, column: 1 };
  /**
   * A decoding error that was met while reading ahead. It is reported once the text before it is
   * used up.
   */
  #decodingError: InvalidTextError | undefined;

  constructor(chunks: Chunks) {
    this.#decodedChunks = decodeChunks(chunks);
  }

  get line(): number {
    return this.#position.line;
  }

  /** Skips white space. Returns the next character, or '' at the end. */
  async peek(): Promise<string> {
    for (;;) {
      this.#consume(this.#unread.search(/[^ \t\r\n]|$/));
      const char = this.#unread.charAt(0);
      if (char !== '' || !(await this.#readMore())) return char;
    }
  }

  async tryConsume(char: string): Promise<boolean> {
    if ((await this.peek()) !== char) return false;
    this.#consume(char.length);
    return true;
  }

  /** Pass '' as `char` to expect the end of the text. */
  async expect(char: string): Promise<void> {
    if (!(await this.tryConsume(char))) throw this.#syntaxError();
  }

  /**
   * Walks the next array or object, whose brackets are `open` and `close`. Yields the number of
   * each element, starting at 1, and the caller must then read that element.
   */
  async *elements([open, close]: readonly [string, string]): AsyncGenerator<number> {
    await this.expect(open);
    if (await this.tryConsume(close)) return;
    let count = 0;
    do {
      // Skip white space, so that `line` is the line on which the element begins.
      await this.peek();
      yield ++count;
    } while (await this.tryConsume(','));
    await this.expect(close);
  }

  /** Reads the name of the next member, and stops before its value. */
  async readMemberName(): Promise<string> {
    if ((await this.peek()) !== '"') throw this.#syntaxError();
    const name = JSON.parse(await this.readValueText()) as string;
    await this.expect(':');
    return name;
  }

  /** The source text of the next JSON value. */
  async readValueText(): Promise<string> {
    for (;;) {
      const scan = scanValue(this.#unread);
      if (mayBeCutOff(this.#unread, scan)) {
        const hasGrown = await this.#readMore();
        if (hasGrown) continue;
      }
      if (scan.error !== undefined) throw this.#syntaxError(scan.error);
      return this.#consume(scan.end);
    }
  }

  /** Returns the start of the unread text: at least `chars` characters, if there are that many. */
  async lookAhead(chars: number): Promise<string> {
    let hasMore = true;
    while (hasMore && this.#unread.length < chars) hasMore = await this.#readMore();
    return this.#unread;
  }

  async close(): Promise<void> {
    await this.#decodedChunks.return?.();
  }

  #consume(chars: number): string {
    if (chars === 0) return '';
    const consumed = this.#unread.slice(0, chars);
    this.#unread = this.#unread.slice(chars);
    this.#position = positionAfter(consumed, this.#position);
    return consumed;
  }

  /**
   * Appends more text to `#unread`, the buffer. Returns false at the end of the input. Throws if
   * the buffer has already reached the limits of a record.
   */
  async #readMore(): Promise<boolean> {
    const lengthBefore = this.#unread.length;
    const contentLength = contentChars(this.#unread);
    if (lengthBefore >= RECORD_CHARS_MAX || contentLength >= CONTENT_CHARS_MAX)
      throw recordTooLargeError(this.line);
    const wantedLength = nextBufferLength(lengthBefore, contentLength);
    try {
      while (this.#unread.length < wantedLength) {
        const next = await this.#decodedChunks.next();
        if (next.done === true) break;
        this.#unread += next.value;
      }
    } catch (error) {
      if (!(error instanceof InvalidTextError)) throw error;
      this.#decodingError = error;
    }
    if (this.#unread.length > lengthBefore) return true;
    if (this.#decodingError === undefined) return false;
    const { line } = positionAfter(this.#unread, this.#position);
    throw new Unreadable(`line ${line}`, `${this.#decodingError.message}: save the file as UTF-8`);
  }

  /** `offset` counts from the start of the unread text, so 0 is the next character. */
  #syntaxError({ offset, reason } = new JsonSyntaxError('', 0)): Unreadable {
    const { line, column } = positionAfter(this.#unread.slice(0, offset), this.#position);
    const rest = this.#unread.slice(offset);
    const cause = rest === '' ? 'the file ends in the middle of its JSON' : reason + remedyAt(rest);
    return new Unreadable(`line ${line}, column ${column}`, cause);
  }
}

/** Reads a whole text. Of one that is longer than `charsMax`, it returns a part that is longer too. */
export function readText(chunks: Chunks, charsMax: number): Promise<string> {
  const input = new JsonInput(chunks);
  return input.lookAhead(charsMax + 1).finally(() => input.close());
}

export function recordTooLargeError(line: number): Unreadable {
  const cause = `this is too long for a key and its value, which may have at most ${Limits.valueBytesMax} bytes`;
  return new Unreadable(`line ${line}`, cause);
}

/** Names the remedy for what other dialects allow. `rest` begins at the syntax error. */
function remedyAt(rest: string): string {
  if (/^[/#]/.test(rest)) return ': JSON has no comments, so remove them';
  if (/^[\]}]/.test(rest)) return ': remove a comma before the bracket, or add what is missing';
  if (/^[NI'\u201c]/.test(rest)) return ': put text, NaN and Infinity in straight double quotes';
  return '';
}

/**
 * The buffer grows eightfold, but only until it passes a record's limits. Small steps would be
 * slow, because `readValueText` rescans the whole buffer after each.
 */
function nextBufferLength(length: number, contentLength: number): number {
  if (length === 0) return 1;
  // This estimate assumes that escapes stay as frequent as so far.
  const lengthAtContentLimit = CONTENT_CHARS_MAX * (length / contentLength);
  return Math.min(8 * length, lengthAtContentLimit, RECORD_CHARS_MAX) + 1;
}

/** The length of a JSON text if each escape counts as one character. */
function contentChars(text: string): number {
  let chars = text.length;
  for (let at = text.indexOf('\\'); at !== -1; at = text.indexOf('\\', at + 2)) {
    chars -= text[at + 1] === 'u' ? 5 : 1;
  }
  // Malformed or cut-off escapes make the loop subtract too much. No real escape has more than six
  // characters.
  return Math.max(chars, text.length / 6);
}

interface Scan {
  /** The offset at which the scan stopped: after the value, or at the error. */
  readonly end: number;
  readonly error?: JsonSyntaxError;
}

/**
 * Whether more text could change the result of the scan. At the end of the buffer, `12` may be the
 * start of `123`, and the invalid `tru` may be the start of `true`.
 */
function mayBeCutOff(text: string, { end, error }: Scan): boolean {
  const endsInDigit = /\d/.test(text.charAt(end - 1));
  if (error === undefined && !endsInDigit) return false;
  const isNearEnd = text.length - end <= PARTIAL_TOKEN_MAX;
  // No token continues across a line break.
  return isNearEnd && !text.includes('\n', end);
}

function scanValue(text: string): Scan {
  try {
    return { end: checkFirstJsonValue(text) };
  } catch (error) {
    if (error instanceof JsonSyntaxError) return { end: error.offset, error };
    throw error;
  }
}

/** Returns the line and column at the end of a text that begins at `start`. */
function positionAfter(text: string, start: Position): Position {
  // `lineStart` is the index at which the current line begins. That index is negative if the line
  // began before `text`.
  let [line, lineStart] = [start.line, 1 - start.column];
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) {
    line++;
    lineStart = at + 1;
  }
  return { line, column: text.length - lineStart + 1 };
}
