/**
 * Keeps the digits of the numbers that a read-modify-write has not changed. A program gets `1.10`
 * and `1.123456789012345678` as floats, which would be written as `1.1` and `1.1234567890123457`.
 *
 * Invariant: a number is only ever replaced by digits that give the same float. Integers beyond a
 * float need none of this, because they are read as `bigint`.
 */
import { isBigInt, stringEnd } from './json.ts';
import { tryParseJson } from './value.ts';

export interface StoredNumber {
  readonly digits: string;
  /** The position in its text. */
  readonly start: number;
  readonly path: string;
  /** The member that holds the number, or the array around it. */
  readonly name: string;
}

/** Nobody writes a number of this length by chance, so it is recognized under any name. */
const DISTINCTIVE_LENGTH = 17;

/**
 * Returns `json` with the digits that its numbers have in the text `stored`. A number is unchanged if it
 * has the same value at the same path. It has moved if an equal one has left another path.
 * `copied` are numbers from other keys.
 */
export function keepDigits(
  json: string,
  stored: string,
  copied: readonly StoredNumber[] = [],
): string {
  const before = storedNumbersIn(stored);
  if (copied.length === 0 && !before.some(isRespelled)) return json;
  const written = numbersIn(json).filter(({ digits }) => !isBigInt(digits));
  const byPath = new Map(before.map((number) => [number.path, number]));
  const originals = written.map(({ path, digits }) => {
    const original = byPath.get(path);
    if (original === undefined || !isSameFloat(original.digits, digits)) return undefined;
    byPath.delete(path);
    return original;
  });
  const moved = stacksOf([...byPath.values(), ...copied].filter(isRespelled));
  let [result, end] = ['', 0];
  for (const [i, number] of written.entries()) {
    const original =
      originals[i] ?? moved.get(keyOf(number))?.pop() ?? moved.get(floatOf(number))?.pop();
    result += json.slice(end, number.start) + (original ?? number).digits;
    end = number.start + number.digits.length;
  }
  return result + json.slice(end);
}

/** The numbers of a stored text that `keepDigits` can recognize in another key. */
export function distinctiveNumbersIn(stored: string): StoredNumber[] {
  return storedNumbersIn(stored).filter((number) => isDistinctive(number) && isRespelled(number));
}

/** Finds every number that a float prints differently, apart from a `bigint`, and some others. */
export function mayHaveRespelledNumber(stored: string): boolean {
  return /\d[eE]|\.\d*0(?!\d)|\.0{6}|[\d.]{17}|-0(?![\d.])/.test(stored);
}

/** A collection also reads JSON that is stored as text, so the content type does not count. */
function storedNumbersIn(stored: string): StoredNumber[] {
  return mayHaveRespelledNumber(stored) && tryParseJson(stored) !== undefined
    ? numbersIn(stored)
    : [];
}

/** Groups numbers by what recognizes them. The first of each group is on top. */
function stacksOf(numbers: readonly StoredNumber[]): ReadonlyMap<string, StoredNumber[]> {
  const stacks = new Map<string, StoredNumber[]>();
  for (const number of numbers.toReversed()) {
    const key = isDistinctive(number) ? floatOf(number) : keyOf(number);
    if (stacks.get(key)?.push(number) === undefined) stacks.set(key, [number]);
  }
  return stacks;
}

const floatOf = ({ digits }: StoredNumber): string => String(Number(digits));
const keyOf = (number: StoredNumber): string => `${number.name}:${floatOf(number)}`;
const isDistinctive = ({ digits }: StoredNumber): boolean => digits.length >= DISTINCTIVE_LENGTH;

function isRespelled(number: StoredNumber): boolean {
  return floatOf(number) !== number.digits && !isBigInt(number.digits);
}

function isSameFloat(stored: string, written: string): boolean {
  return Number(stored) === Number(written) && !isBigInt(stored);
}

/** An open object or array, with its current member or index. */
interface Container {
  readonly path: string;
  name: string;
  index: number | undefined;
}

/** `json` is valid. */
function numbersIn(json: string): StoredNumber[] {
  const numbers: StoredNumber[] = [];
  const outer: Container[] = [];
  let container: Container = { path: '', name: '', index: undefined };
  let lastString = '';
  const currentPath = () => `${container.path}/${container.index ?? container.name}`;
  const tokens = /[[\]{}",:]|-?\d[\d.eE+-]*/g;
  for (let match = tokens.exec(json); match !== null; match = tokens.exec(json)) {
    const [token] = match;
    if (token === '"') {
      tokens.lastIndex = stringEnd(json, match.index);
      lastString = json.slice(match.index, tokens.lastIndex);
    } else if (token === ':') {
      // One name has several spellings, such as "é" and "\u00e9".
      container.name = JSON.stringify(JSON.parse(lastString));
    } else if (token === ',') {
      if (container.index !== undefined) container.index++;
    } else if (token === '{' || token === '[') {
      outer.push(container);
      container = {
        path: currentPath(),
        name: container.name,
        index: token === '[' ? 0 : undefined,
      };
    } else if (token === '}' || token === ']') {
      container = outer.pop() as Container;
    } else {
      numbers.push({
        digits: token,
        start: match.index,
        path: currentPath(),
        name: container.name,
      });
    }
  }
  return numbers;
}
