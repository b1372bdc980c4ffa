/** The options of every command that reads CSV. Settings that are not given are detected from the content. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { memoryLimitBytes } from '@kvstore/process';
import { notice } from '../../terminal.ts';
import { quoted } from '../quoted.ts';

export type DecimalMark = 'point' | 'comma';

const QUOTE_STYLES = ['double', 'backslash', 'none', 'escapes'] as const;
const FOOTER_ROWS_MAX = 100;
/**
 * The memory to allow for one cell, which exists in several copies: in a preview, in the parser,
 * and as garbage not yet collected.
 */
const MEMORY_BYTES_PER_CELL = 256;
/** V8 aborts when an array grows much longer. */
const ARRAY_LENGTH_MAX = 100_000_000;

export interface CsvOptions {
  readonly separator?: string | undefined;
  readonly decimal?: DecimalMark | undefined;
  readonly encoding?: string | undefined;
  readonly skipLines?: number | undefined;
  readonly skipFooter?: number | undefined;
  /** Whether a row may omit its last cells, which then count as empty. */
  readonly padsRows?: boolean;
  readonly quote?: (typeof QUOTE_STYLES)[number] | undefined;
  /** The name of a CSV-only option that the user passed, if any. */
  readonly csvOption?: string | undefined;
  /** The maximum number of cells per row that fit into memory. */
  readonly cellsMax: number;
  /** Reports what was left out or rounded. A file with two readings is refused instead. */
  readonly warn: (message: string) => void;
}

export const CSV_OPTIONS: Options = {
  separator: { value: 'CHARACTER', text: 'character between CSV cells, or the word tab' },
  decimal: { value: 'MARK', text: 'decimal mark of CSV numbers: point or comma' },
  encoding: { value: 'NAME', text: 'encoding of the CSV file, such as windows-1252 or shift_jis' },
  'skip-lines': { value: 'N', text: 'skips this many lines at the start of the CSV file' },
  'skip-footer': { value: 'N', text: 'skips this many rows at the end of the CSV file' },
  'pad-rows': { text: 'pads short CSV rows with empty cells' },
  quote: {
    value: 'STYLE',
    text: 'quoting style of CSV: double (""), backslash (\\"), none, or escapes (no quotes, but \\t and \\n)',
  },
};

export function csvOptionsOf(given: Arguments): CsvOptions {
  const [separator, encoding] = [given.text('separator'), given.text('encoding')];
  // The 0 is the minimum. An option that was not passed is undefined.
  const skipFooter = given.number('skip-footer', 0);
  if ((skipFooter ?? 0) > FOOTER_ROWS_MAX)
    throw new UsageError(`--skip-footer must be at most ${FOOTER_ROWS_MAX}`);
  return {
    separator: separator && separatorOf(separator),
    decimal: choiceOf(given, 'decimal', ['point', 'comma']),
    encoding: encoding && encodingNamed(encoding),
    skipLines: given.number('skip-lines', 0),
    skipFooter,
    padsRows: given.has('pad-rows'),
    quote: choiceOf(given, 'quote', QUOTE_STYLES),
    // `--decimal` is not CSV-only, because a JSON string may have a decimal comma too.
    csvOption: Object.keys(CSV_OPTIONS).find((option) => option !== 'decimal' && given.has(option)),
    cellsMax: Math.min(Math.floor(memoryLimitBytes() / MEMORY_BYTES_PER_CELL), ARRAY_LENGTH_MAX),
    warn: notice,
  };
}

export function hasQuoting({ quote }: CsvOptions): boolean {
  return quote !== 'none' && quote !== 'escapes';
}

export function choiceOf<const Name extends string>(
  given: Arguments,
  option: string,
  names: readonly Name[],
): Name | undefined {
  const text = given.text(option);
  const name = names.find((each) => each === text);
  if (text === undefined || name !== undefined) return name;
  throw new UsageError(`--${option} must be one of ${names.join(', ')}, not ${quoted(text)}`);
}

/** Formats an option and its value for a message, quoted so that it can be pasted into a shell. */
export function formatOption(option: string, value: string): string {
  const word = /^[\p{L}\d_.,/:=%°+-]+$/u.test(value)
    ? value
    : `'${value.replaceAll("'", String.raw`'\''`)}'`;
  // A value such as `-x` is attached with `=`, because on its own it would look like another
  // option.
  return `--${option}${/^-\D/.test(value) ? '=' : ' '}${word}`;
}

function separatorOf(text: string): string {
  if (text === 'tab' || text === '\\t') return '\t';
  if (/^[^"\r\n]$/u.test(text)) return text;
  throw new UsageError(
    `--separator must be one character other than a quote, or tab, not ${quoted(text)}`,
  );
}

function encodingNamed(name: string): string {
  try {
    return new TextDecoder(name).encoding;
  } catch {
    throw new UsageError(
      `--encoding ${quoted(name)} is unknown: write a name such as utf-8, windows-1250 or macintosh`,
    );
  }
}
