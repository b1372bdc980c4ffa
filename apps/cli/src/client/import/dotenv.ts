/**
 * Parses a `.env` file to the same values as the dotenv package. Variables in values are not
 * expanded. If dotenv would silently skip a line or cut a word at its `#`, the file is rejected.
 */
import { positionAfter } from '../json-scanner.ts';
import { type Imported, Unreadable } from './imported.ts';
import { LastAssignments } from './last-assignments.ts';

/**
 * Matches the rest of a line if it has only white space or a comment. `[^\S\n]` is any white space
 * except a line break.
 */
const BLANK_TO_LINE_END = /[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y;
/**
 * Matches `NAME=` or `NAME: `, optionally after `export`. Captures the name, and the colon if there
 * is one.
 */
const ASSIGNMENT = /[^\S\n]*(?:export[^\S\n]+)?([\w.-]+)(?:[^\S\n]*=|(:)[^\S\n])[^\S\n]*/y;
/** Matches `//`, `/*`, a Markdown code fence, `{` or `[{`. */
const MEANT_AS_JSON = /^(?:\/[/*]|```|[{]|\[\s*[{])/;
const UNQUOTED = /[^#\n]*/y;
/** Ends only at a `#` after white space, as in a shell and in Docker Compose. */
const UNQUOTED_WITH_HASH = /(?:[^#\n]+|(?<!\s)#)*/y;
/** The escapes of Java properties, and those in `name = "value"` of TOML. */
const FOREIGN_ESCAPE = /\\[:=]|\\u[\da-f]{4}|^\s*[\w.-]+ = ".*\\[^nr]/i;
const QUOTES = new Set(['"', "'", '`']);

export interface DotenvOptions {
  readonly firstLine: number;
  /**
   * Whether the file name or `--format` says that this is a `.env` file. Only then is `NAME: value`
   * accepted as an assignment, so that a YAML file is not mistaken for `.env`.
   */
  readonly isDeclaredAsDotenv: boolean;
  /** `--env-hash`: what a `#` within an unquoted word is. */
  readonly hash: 'text' | 'comment' | undefined;
}

interface Assignment {
  /** The assignment's location for messages, such as `line 3`. */
  readonly place: string;
  readonly key: string;
  /** The offset of the assignment's line in the text. */
  readonly start: number;
  /** The value as written in the file, with any quotes. */
  readonly rawValue: string;
}

/**
 * Yields a record for each name, with the last value assigned to it. The file is parsed twice: the
 * first pass reports errors, and finds each name's last assignment. So an invalid file
 * yields no record.
 */
export function* dotenvRecords(file: string, options: DotenvOptions): Generator<Imported, void> {
  const text = file.replaceAll(/\r\n?/g, '\n');
  // The table stores only offsets, and uses the callback to read the name at an offset.
  const lastAssignments = new LastAssignments(
    text.length,
    (start) => matchAt(ASSIGNMENT, text, start)?.[1],
  );
  for (const { key, start } of assignments(text, options)) lastAssignments.set(key, start);
  for (const { place, key, start, rawValue } of assignments(text, options)) {
    if (lastAssignments.isLast(key, start))
      yield { place, key, value: valueOf(rawValue), contentType: 'text/plain' };
  }
}

function* assignments(text: string, options: DotenvOptions): Generator<Assignment, void> {
  let isFirst = true;
  let at = 0;
  let line = options.firstLine;
  while (at < text.length) {
    const start = at;
    if (matchAt(BLANK_TO_LINE_END, text, at) === null) {
      const place = `line ${line}`;
      const { key, valueStart } = readName(text, at, place, isFirst, options);
      const rawValue =
        quotedValueAt(text, valueStart) ?? unquotedValueAt(text, valueStart, place, options);
      at = valueStart + rawValue.length;
      if (!options.isDeclaredAsDotenv && FOREIGN_ESCAPE.test(text.slice(start, at))) {
        throw new Unreadable(
          place,
          `${key} has an escape of Java properties or TOML, which cannot be read: convert the file to JSON, or keep the backslashes with --format env`,
        );
      }
      yield { place, key, start, rawValue };
      isFirst = false;
    }
    // Skip the blank line, or the rest of the assignment's line.
    at += matchAt(BLANK_TO_LINE_END, text, at)?.[0].length ?? 0;
    // Count the line breaks just passed, because a quoted value may span several lines.
    line += positionAfter(text.slice(start, at)).line - 1;
  }
}

/**
 * Reads the `NAME=` at `at`. Throws `Unreadable` if there is none. If this should be the file's
 * first assignment (`isFirst`), the error allows for the file being in another format.
 */
function readName(
  text: string,
  at: number,
  place: string,
  isFirst: boolean,
  { isDeclaredAsDotenv }: DotenvOptions,
): { key: string; valueStart: number } {
  if (isFirst && MEANT_AS_JSON.test(text.slice(at, at + 80))) {
    throw new Unreadable(place, 'JSON cannot have comments or other text before it');
  }
  const [matched = '', key, colon] = matchAt(ASSIGNMENT, text, at) ?? [];
  const isSeparatorAllowed = colon === undefined || isDeclaredAsDotenv;
  if (key !== undefined && isSeparatorAllowed) return { key, valueStart: at + matched.length };
  const mayBeOtherFormat = isFirst && !isDeclaredAsDotenv;
  const negation = mayBeOtherFormat ? 'neither JSON nor' : 'not';
  throw new Unreadable(
    place,
    `this is ${negation} NAME=VALUE of a .env file; kvstore import --help lists the formats, and CSV needs --key-column`,
  );
}

/** dotenv reads `ab#cd` as `ab`, and a shell as `ab#cd`. Messages omit the value, which may be a secret. */
function unquotedValueAt(
  text: string,
  start: number,
  place: string,
  { hash }: DotenvOptions,
): string {
  const value = matchAt(UNQUOTED, text, start)?.[0] ?? '';
  const first = value.charAt(0);
  if (QUOTES.has(first) && !value.includes(first, 1))
    throw new Unreadable(
      place,
      'the quote of this value is not closed: close it, or put the whole value in other quotes',
    );
  const end = start + value.length;
  if (hash === 'comment' || text[end] !== '#' || /\s/.test(text.charAt(end - 1))) return value;
  if (hash === 'text') return matchAt(UNQUOTED_WITH_HASH, text, start)?.[0] ?? '';
  throw new Unreadable(
    place,
    'the value has a # without quotes: --env-hash text keeps it, and --env-hash comment ends the value there',
  );
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/**
 * Returns the quoted value at `start`, with its quotes, or undefined if there is none. A closing
 * quote may be followed only by spaces and a comment. A quote after a backslash closes the value
 * only if no later quote does: `"a\"b"` and `"C:\dir\"` both end at their last quote.
 */
function quotedValueAt(text: string, start: number): string | undefined {
  const quote = text.charAt(start);
  if (!QUOTES.has(quote)) return undefined;
  let found: string | undefined;
  for (let end = text.indexOf(quote, start + 1); end !== -1; end = text.indexOf(quote, end + 1)) {
    const endsLine = matchAt(BLANK_TO_LINE_END, text, end + 1) !== null;
    if (endsLine) found = text.slice(start, end + 1);
    const isEscaped = text[end - 1] === '\\';
    if (!isEscaped) return found;
  }
  return found;
}

/**
 * Removes the surrounding quotes. `\n` and `\r` are unescaped only if the value begins with a
 * double quote.
 */
function valueOf(rawValue: string): Uint8Array {
  const text = rawValue.trim();
  const first = text.charAt(0);
  const isQuoted = QUOTES.has(first) && text.length > 1 && text.endsWith(first);
  const inner = isQuoted ? text.slice(1, -1) : text;
  return Buffer.from(first === '"' ? inner.replaceAll('\\n', '\n').replaceAll('\\r', '\r') : inner);
}
