/**
 * The words behind the name of a command: options, what is no option, and behind `--` a program to start. Names of options may
 * stand anywhere before it. Numbers below 0 are no options: `kvstore incr stock -5`.
 */
import { nearestName } from '@kvstore/std';

export interface Option {
  /** Stands for its value in the help; without it the option is a switch. */
  readonly value?: string;
  readonly text: string;
  /** One letter: `-o`. */
  readonly short?: string;
}

export type Options = Readonly<Record<string, Option>>;

/** A command line that cannot be meant: exit code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export class Arguments {
  readonly words: readonly string[];
  /** Behind `--`. */
  readonly program: readonly string[];
  readonly #given: ReadonlyMap<string, readonly string[]>;

  constructor(
    words: readonly string[],
    program: readonly string[],
    given: ReadonlyMap<string, readonly string[]>,
  ) {
    this.words = words;
    this.program = program;
    this.#given = given;
  }

  has(option: string): boolean {
    return this.#given.has(option);
  }

  /** The last one, when it is given several times. */
  text(option: string): string | undefined {
    return this.#given.get(option)?.at(-1);
  }

  all(option: string): readonly string[] {
    return this.#given.get(option) ?? [];
  }

  number(option: string): number | undefined {
    const text = this.text(option);
    return text === undefined ? undefined : wholeNumber(text, `--${option}`);
  }
}

/** `takesProgram`: else what stands behind `--` are words like the others, whatever they look like. */
export function readArguments(
  line: readonly string[],
  options: Options,
  takesProgram: boolean,
): Arguments {
  const end = line.indexOf('--');
  const before = end === -1 ? [...line] : line.slice(0, end);
  const behind = end === -1 ? [] : line.slice(end + 1);
  const words: string[] = [];
  const given = new Map<string, string[]>();
  for (let word = before.shift(); word !== undefined; word = before.shift()) {
    if (!/^-\D/.test(word)) {
      words.push(word);
      continue;
    }
    const [, name = word, attached] = /^(--?[^=]+)=(.*)$/s.exec(word) ?? [];
    const [option, { value }] = optionOf(name, options);
    const text = value === undefined ? attached : (attached ?? before.shift());
    if (value === undefined && attached !== undefined) {
      throw new UsageError(`${name} takes no value`);
    }
    if (value !== undefined && text === undefined) {
      throw new UsageError(`${name} needs a value: ${name} ${value}`);
    }
    const texts = given.get(option) ?? [];
    texts.push(text ?? '');
    given.set(option, texts);
  }
  return takesProgram
    ? new Arguments(words, behind, given)
    : new Arguments([...words, ...behind], [], given);
}

function optionOf(given: string, options: Options): readonly [string, Option] {
  const found = Object.entries(options).find(
    ([name, { short }]) => given === `--${name}` || given === `-${short}`,
  );
  if (found !== undefined) return found;
  if (!given.startsWith('--')) {
    throw new UsageError(`there is no option ${given}; behind -- it is a word like the others`);
  }
  const nearest = nearestName(
    given,
    Object.keys(options).map((name) => `--${name}`),
  );
  const hint = nearest === undefined ? '' : `; the nearest is ${nearest}`;
  throw new UsageError(`there is no option ${given}${hint}`);
}

/** Refuses words that a usage such as `KEY [BY]` or `KEY…` has no place for, and names those that it misses. */
export function checkWords(usage: string, words: readonly string[]): void {
  const names = usage.split(/ \[?-- /)[0]?.match(/\[[^\]]*\]…?|\S+/g) ?? [];
  const least = names.filter((name) => !name.startsWith('[')).length;
  const most = names.some((name) => name.endsWith('…')) ? Infinity : names.length;
  const missing = words.length < least ? names[words.length] : undefined;
  if (missing !== undefined) throw new UsageError(`${missing.replace('…', '')} is missing`);
  const surplus = words[most];
  if (surplus !== undefined) {
    throw new UsageError(`there is no place for the word ${JSON.stringify(surplus)}`);
  }
}

export function wholeNumber(text: string, what: string): number {
  const number = /^-?\d+$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new UsageError(`${what} is a whole number, not ${JSON.stringify(text)}`);
}
