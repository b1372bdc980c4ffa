/**
 * Reads a `.env` file with the dotenv package. Variables in values are not expanded. dotenv silently
 * skips a line that it cannot read, and cuts a word at its `#`. So it gets one assignment at a
 * time, and such a file is rejected. Messages omit the values, which may be secrets.
 */
import { parse } from 'dotenv';
import { type Imported, textRecord, Unreadable } from '../imported.ts';
import { lastAssignments } from './assignments.ts';

const BLANK_OR_COMMENT = /^\s*(?:#|$)/;
/** Matches up to the start of the value. Captures the separator, and the opening quote if there is one. */
const BEFORE_VALUE = /^[^=:]*([=:])\s*(["'`])?/;
const HASH_IN_WORD = /(?<!\s)#/g;
/** Matches `//`, `/*`, a Markdown code fence, `{` or `[{`. */
const MEANT_AS_JSON = /^(?:\/[/*]|```|[{]|\[\s*(?:[{]|$))/;
/** The escapes of Java properties, and those in `name = "value"` of TOML. */
const FOREIGN_ESCAPE = /\\[:=]|\\u[\da-f]{4}|^\s*[\w.-]+ = ".*\\[^nr]/i;

export interface DotenvOptions {
  readonly firstLine: number;
  /**
   * Whether the file name or `--format` says that this is a `.env` file. Only then is `NAME: value`
   * accepted as an assignment, so that a YAML file is not mistaken for `.env`.
   */
  readonly isDeclaredAsDotenv: boolean;
  /** `--env-hash`: what a `#` within an unquoted word is. */
  readonly hash: 'text' | 'comment' | undefined;
  readonly warn: (message: string) => void;
}

/** One line, or the lines that a quoted value spans. */
interface Statement {
  readonly place: string;
  readonly text: string;
  readonly separator: string | undefined;
  readonly quoting: 'none' | 'closed' | 'open';
}

/** Returns a record for each name, with the last value assigned to it. Throws `Unreadable`. */
export function dotenvRecords(file: string, options: DotenvOptions): Iterable<Imported, void> {
  const statements = statementsOf(file.replaceAll(/\r\n?/g, '\n'), options.firstLine);
  const records = statements.map((statement, index) =>
    textRecord(statement.place, ...assignmentOf(statement, index === 0, options)),
  );
  return lastAssignments(records, options.warn);
}

function* statementsOf(file: string, firstLine: number): Generator<Statement, void> {
  const lineEnd = (at: number): number => (file.indexOf('\n', at) + 1 || file.length + 1) - 1;
  for (let start = 0, line = firstLine; start < file.length; line++) {
    let text = file.slice(start, lineEnd(start));
    if (!BLANK_OR_COMMENT.test(text)) {
      const place = `line ${line}`;
      const [before = '', separator, quote] = BEFORE_VALUE.exec(text) ?? [];
      let quoting: Statement['quoting'] = 'none';
      if (quote !== undefined && parseOne(text) !== undefined) {
        let at = file.indexOf(quote, start + before.length);
        while (isEscaped(file, at)) at = file.indexOf(quote, at + 1);
        if (at !== -1 && BLANK_OR_COMMENT.test(file.slice(at + 1, lineEnd(at)))) {
          text = file.slice(start, lineEnd(at));
          quoting = 'closed';
        } else if (!text.replace(/#.*/s, '').includes(quote, before.length)) quoting = 'open';
      }
      yield { place, text, separator, quoting };
      line += text.length - text.replaceAll('\n', '').length;
    }
    start += text.length + 1;
  }
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0;
  while (text[at - 1 - backslashes] === '\\') backslashes++;
  return backslashes % 2 === 1;
}

/** If the statement is the file's first, the error allows for the file being in another format. */
function assignmentOf(
  { place, text, separator, quoting }: Statement,
  isFirst: boolean,
  { isDeclaredAsDotenv, hash }: DotenvOptions,
): readonly [key: string, value: string] {
  const refusal = (cause: string) => new Unreadable(place, cause);
  if (isFirst && MEANT_AS_JSON.test(text))
    throw refusal('JSON cannot have comments or other text before it');
  const [key, value = ''] = parseOne(text) ?? [];
  if (key === undefined || (separator === ':' && !isDeclaredAsDotenv)) {
    const negation = isFirst && !isDeclaredAsDotenv ? 'neither JSON nor' : 'not';
    throw refusal(
      `this is ${negation} NAME=VALUE of a .env file, with a name of ASCII letters, digits, _, . and -; kvstore import --help lists the formats, and CSV needs --key-column`,
    );
  }
  if (quoting === 'open') {
    throw refusal(
      'the quote of this value is not closed: close it, or put the whole value in other quotes',
    );
  }
  if (!isDeclaredAsDotenv && FOREIGN_ESCAPE.test(text)) {
    throw refusal(
      `${key} has an escape of Java properties or TOML: add --format properties or --format toml, or keep the backslashes with --format env`,
    );
  }
  if (quoting === 'closed' || hash === 'comment') return [key, value];
  // dotenv reads `ab#cd` as `ab`, and a shell as `ab#cd`. A NUL, which no file has, hides the `#`.
  const asInShell = parseOne(text.replaceAll(HASH_IN_WORD, '\0'))?.[1].replaceAll('\0', '#') ?? '';
  if (hash === 'text' || asInShell === value) return [key, asInShell];
  throw refusal(
    'the value has a # without quotes: --env-hash text keeps it, and --env-hash comment ends the value there',
  );
}

/** The default parser is a regular expression, which overflows the stack on a value of megabytes. */
function parseOne(text: string): readonly [key: string, value: string] | undefined {
  return Object.entries(parse(text, { fast: true }))[0];
}
