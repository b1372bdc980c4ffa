/** The options of every command that reads CSV. Without one, the content decides. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import { quoted } from '../json-scanner.ts';

export type Decimal = 'point' | 'comma';

export interface CsvOptions {
  readonly separator?: string | undefined;
  readonly decimal?: Decimal | undefined;
  readonly encoding?: string | undefined;
  readonly skipLines?: number | undefined;
  readonly warn: (message: string) => void;
}

export const CSV_OPTIONS: Options = {
  separator: { value: 'CHARACTER', text: 'between the cells of CSV, or the word tab' },
  decimal: { value: 'MARK', text: 'of the numbers in CSV: point or comma' },
  encoding: { value: 'NAME', text: 'of CSV, such as windows-1250 or shift_jis' },
  'skip-lines': { value: 'N', text: 'leaves out so many lines at the start of CSV' },
};

export function csvOptionsOf(given: Arguments): CsvOptions {
  const [separator, encoding] = [given.text('separator'), given.text('encoding')];
  return {
    separator: separator && separatorOf(separator),
    decimal: choiceOf(given, 'decimal', ['point', 'comma']),
    encoding: encoding && encodingNamed(encoding),
    skipLines: given.number('skip-lines', 0),
    warn: notice,
  };
}

export function choiceOf<const Name extends string>(
  given: Arguments,
  option: string,
  names: readonly Name[],
): Name | undefined {
  const text = given.text(option);
  const name = names.find((each) => each === text);
  if (text === undefined || name !== undefined) return name;
  throw new UsageError(`--${option} is one of ${names.join(', ')}, not ${quoted(text)}`);
}

function separatorOf(text: string): string {
  if (text === 'tab' || text === '\\t') return '\t';
  if (/^[^"\r\n]$/u.test(text)) return text;
  throw new UsageError(
    `--separator is one character other than a quote, or tab, not ${quoted(text)}`,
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
