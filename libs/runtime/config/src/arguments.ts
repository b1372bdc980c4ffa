/**
 * The command-line parser of every program. Options may appear anywhere before `--`. Negative
 * numbers are positional arguments: `kvstore incr stock -5`.
 *
 * `readArguments` parses the line and checks the options. `checkPositionals` separately checks the
 * other arguments against a usage text.
 *
 * Input that a command would ignore is refused before the command runs: an unknown option, an empty
 * value (an unset shell variable), an option with two different values, and options that exclude
 * each other. An `Option` can allow an empty value with `mayBeEmpty`, and several values with
 * `isRepeatable`.
 */
import { parseArgs } from 'node:util';
import { nearestName } from '@kvstore/std';

export interface Option {
  /**
   * Placeholder for the option's value in the help. An option without a placeholder is a switch.
   */
  readonly value?: string;
  /** The option's description, if the help is generated. */
  readonly text?: string;
  /** One letter: `-o`. */
  readonly short?: string;
  /** The option may be given several times, and `Arguments.all` returns every value. */
  readonly isRepeatable?: boolean;
  /** An empty value is allowed. The option's description should say what an empty value means. */
  readonly mayBeEmpty?: boolean;
  /** Options that contradict this option, or that have no effect with it. */
  readonly excludes?: readonly string[];
}

export type Options = Readonly<Record<string, Option>>;

/** An invalid command line. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  /** The unknown option as the user typed it, if that caused the error. */
  readonly unknownOption: string | undefined;

  constructor(message: string, unknownOption?: string) {
    super(message);
    this.unknownOption = unknownOption;
  }
}

export class Arguments {
  /** The positional arguments. */
  readonly words: readonly string[];
  /** The command line after `--`, if the command starts a program. Otherwise empty. */
  readonly program: readonly string[];
  readonly #valuesByOption: ReadonlyMap<string, readonly string[]>;

  constructor(
    words: readonly string[],
    program: readonly string[],
    given: ReadonlyMap<string, readonly string[]>,
  ) {
    this.words = words;
    this.program = program;
    this.#valuesByOption = given;
  }

  /** Names of the options that were given, in their order. */
  get options(): readonly string[] {
    return [...this.#valuesByOption.keys()];
  }

  has(option: string): boolean {
    return this.#valuesByOption.has(option);
  }

  text(option: string): string | undefined {
    return this.#valuesByOption.get(option)?.at(-1);
  }

  all(option: string): readonly string[] {
    return this.#valuesByOption.get(option) ?? [];
  }

  number(option: string, min = 0): number | undefined {
    const text = this.text(option);
    if (text === undefined) return undefined;
    const number = parseWholeNumber(text, `--${option}`);
    if (number < min) throw new UsageError(`--${option} must be at least ${min}, not ${text}`);
    return number;
  }
}

/**
 * Throws `UsageError`. If `takesProgram` is set, the words after `--` are a program to start.
 * Otherwise they are positional arguments.
 */
export function readArguments(
  argv: readonly string[],
  options: Options,
  takesProgram = false,
): Arguments {
  const words: string[] = [];
  const program: string[] = [];
  const given = new Map<string, string[]>();
  let isReadingProgram = false;
  for (const token of tokenize(argv, options)) {
    const word = argv[token.index] as string;
    if (token.kind === 'option') addOptionValue(given, word, argv[token.index + 1], options);
    else if (token.kind === 'option-terminator') isReadingProgram = takesProgram;
    else if (isReadingProgram) program.push(word);
    else words.push(word);
  }
  for (const name of given.keys()) {
    const other = options[name]?.excludes?.find((each) => given.has(each));
    if (other !== undefined) throw conflictingOptionsError(`--${name}`, `--${other}`);
  }
  if (isReadingProgram && !program[0]) {
    throw new UsageError('the program to start is missing: specify it after --');
  }
  return new Arguments(words, program, given);
}

/** Parses the option `word`, and appends its value to `given`. A switch gets an empty value. */
function addOptionValue(
  given: Map<string, string[]>,
  word: string,
  nextWord: string | undefined,
  options: Options,
): void {
  // For `--limit=5`, `writtenName` is `--limit` and `inlineValue` is `5`.
  const [, writtenName = word, inlineValue] = /^(--?[^=]+)=(.*)$/s.exec(word) ?? [];
  const [name, option] = requireOption(writtenName, options);
  const earlierValues = given.get(name) ?? [];
  const isSwitch = option.value === undefined;
  if (isSwitch) {
    if (inlineValue !== undefined) throw new UsageError(`${writtenName} does not accept a value`);
    given.set(name, [...earlierValues, '']);
    return;
  }
  const text = inlineValue ?? nextValue(writtenName, option, nextWord, options);
  checkValue(writtenName, option, text, earlierValues);
  given.set(name, [...earlierValues, text]);
}

/**
 * Classifies the words as options, positional arguments or `--`. An option and its value form one
 * token. The caller must take the texts from `argv`, by each token's `index`, because negative
 * numbers are masked here.
 *
 * Avoids the strict mode of `parseArgs`, whose errors give no remedy, and which refuses values such
 * as `-5`.
 */
function tokenize(argv: readonly string[], options: Options) {
  const types = Object.entries(options).map(([name, { value: placeholder, short }]) => {
    const type = placeholder === undefined ? 'boolean' : 'string';
    return [name, { type, ...(short !== undefined && { short }) }] as const;
  });
  // Mask negative numbers, because `parseArgs` would take `-12` for the options `-1` and `-2`.
  const args = argv.map((word) => (/^-\d/.test(word) && !findOption(word, options) ? '0' : word));
  return parseArgs({ args, options: Object.fromEntries(types), strict: false, tokens: true })
    .tokens;
}

export function conflictingOptionsError(one: string, other: string): UsageError {
  return new UsageError(`${one} cannot be combined with ${other}: leave one of them out`);
}

/**
 * Whether `--help` or `-h` is given as an option. The word does not count after `--`, or as another
 * option's value. A request for help takes precedence over any error in the line.
 */
export function asksForHelp(argv: readonly string[], options: Options): boolean {
  const end = argv.indexOf('--');
  const beforeTerminator = end === -1 ? argv : argv.slice(0, end);
  return beforeTerminator.some((word, i) => {
    if (word !== '--help' && word !== '-h') return false;
    const previousOption = findOption(argv[i - 1] ?? '', options)?.[1];
    const isValueOfPrevious = previousOption?.value !== undefined;
    return !isValueOfPrevious;
  });
}

/**
 * Returns `text`, the word after an option, as that option's value. Another option is never taken
 * as a value. Otherwise, with `$P` unset, `--prefix $P --replace` would swallow `--replace`.
 */
function nextValue(
  writtenName: string,
  { value: placeholder }: Option,
  text: string | undefined,
  options: Options,
): string {
  if (text === undefined)
    throw new UsageError(`${writtenName} needs a value: ${writtenName} ${placeholder}`);
  if (!text.startsWith('--') && findOption(text, options) === undefined) return text;
  throw new UsageError(
    `${writtenName} needs a value, and ${text} looks like an option. If it is the value, write ${writtenName}=${text}`,
  );
}

function checkValue(
  writtenName: string,
  option: Option,
  text: string,
  earlierValues: readonly string[],
): void {
  if (text === '' && option.mayBeEmpty !== true) {
    throw new UsageError(`${writtenName} is empty: give it a value, or leave it out`);
  }
  if (option.isRepeatable !== true && earlierValues.some((each) => each !== text)) {
    throw new UsageError(`${writtenName} is given twice, with different values`);
  }
}

function findOption(given: string, options: Options): readonly [string, Option] | undefined {
  return Object.entries(options).find(
    ([name, { short }]) => given === `--${name}` || (short !== undefined && given === `-${short}`),
  );
}

function requireOption(given: string, options: Options): readonly [string, Option] {
  const found = findOption(given, options);
  if (found !== undefined) return found;
  const known = Object.keys(options).map((name) => `--${name}`);
  const hint = given.startsWith('--')
    ? nearestHint(given, known)
    : '; after -- it is an ordinary argument';
  throw new UsageError(`there is no option ${given}${hint}`, given);
}

/**
 * Returns the suggestion to append to a message about an unknown option, variable or key. A name
 * that ends with the given one is preferred.
 */
export function nearestHint(given: string, known: readonly string[]): string {
  const end = given.replace(/^(--|KVSTORE_)/, '');
  const suffixMatches = known.filter((name) =>
    ['.', '-', '_'].some((separator) => name.endsWith(separator + end)),
  );
  // Prefer the shortest: `cert_file` more likely means `tls.cert_file` than `nats_tls.cert_file`.
  const nearest =
    suffixMatches.toSorted((a, b) => a.length - b.length)[0] ?? nearestName(given, known);
  return nearest === undefined ? '' : `; the nearest is ${nearest}`;
}

/**
 * Checks positional arguments against a usage such as `KEY [BY]` or `KEY…`: none is missing, and
 * none is extra. Only the arguments named in `mayBeEmpty` may be empty.
 */
export function checkPositionals(
  usage: string,
  words: readonly string[],
  mayBeEmpty: readonly string[] = [],
): void {
  const usageGroups = groupsOf(usage);
  checkCount(usageGroups, words);
  checkNotEmpty(usageGroups, words, mayBeEmpty);
}

/**
 * Splits a usage into words and bracketed groups, and drops the part from `--` on. For example,
 * `NAME [KEY VALUE]… -- COMMAND` gives `NAME` and `[KEY VALUE]…`.
 */
function groupsOf(usage: string): readonly string[] {
  const [beforeProgram = ''] = usage.split(/ \[?-- /);
  return beforeProgram.match(/\[[^\]]*\]…?|\S+/g) ?? [];
}

/** A group in brackets is optional, and a group that ends with `…` may repeat. */
function checkCount(usageGroups: readonly string[], words: readonly string[]): void {
  const minCount = usageGroups.filter((name) => !name.startsWith('[')).length;
  const maxCount = usageGroups.some((name) => name.endsWith('…')) ? Infinity : usageGroups.length;
  const missing = words.length < minCount ? usageGroups[words.length] : undefined;
  if (missing !== undefined) throw new UsageError(`${missing.replace('…', '')} is missing`);
  const surplus = words[maxCount];
  if (surplus !== undefined) {
    throw new UsageError(`unexpected argument ${JSON.stringify(surplus)}`);
  }
}

function checkNotEmpty(
  usageGroups: readonly string[],
  words: readonly string[],
  mayBeEmpty: readonly string[],
): void {
  // The names without brackets and `…`: `[KEY VALUE]…` gives `KEY` and `VALUE`.
  const placeholders = usageGroups.flatMap((name) => name.match(/[^\s[\]…]+/g) ?? []);
  // If there are more arguments than placeholders, the last group repeats: for `[KEY VALUE]…`, the
  // third argument is a KEY again.
  const lastGroupSize = usageGroups.at(-1)?.split(' ').length ?? 1;
  const repeated = placeholders.slice(-lastGroupSize);
  for (const [i, word] of words.entries()) {
    const name = placeholders[i] ?? repeated[(i - placeholders.length) % lastGroupSize] ?? '';
    if (word === '' && !mayBeEmpty.includes(name)) throw new UsageError(`${name} is empty`);
  }
}

export function parseWholeNumber(text: string, what: string): number {
  const number = /^-?\d+$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new UsageError(`${what} must be a whole number, not ${JSON.stringify(text)}`);
}
