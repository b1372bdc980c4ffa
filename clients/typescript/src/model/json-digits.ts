/**
 * Keeps the digits of the numbers that a read-modify-write has not changed. A program gets `1.10`
 * and `1.123456789012345678` as floats, which would be written as `1.1` and `1.1234567890123457`.
 *
 * Invariant: a number is never written with the value of another. Two stored numbers may give the
 * same float. Only the object that holds one tells which it is, and without that the write is
 * refused. Integers beyond a float need none of this, because they are read as `bigint`.
 */
import { describeValue, invalid } from './checks.ts';
import type { Entry } from './entry.ts';
import { isBigInt, stringEnd } from './json.ts';
import { tryParseJson } from './value.ts';

export interface StoredNumber {
  readonly digits: string;
  /** The position in its text. */
  readonly start: number;
  readonly path: string;
  /** The member that holds the number, or the array around it. */
  readonly name: string;
  /** The object of which the number is a member. An array does not count, as its items shift. */
  readonly holder: object | undefined;
}

/** Nobody writes a float of this length by chance, so it is recognized under any name. */
const DISTINCTIVE_FLOAT = /[\d.]{15}/;

/** The numbers that an object was read with, by name. */
const storedMembers = new WeakMap<object, Map<string, StoredNumber>>();

/**
 * Ties the stored numbers to the objects of `entry.value`, before a program changes them. Returns
 * the numbers that `keepDigits` can recognize in another key.
 */
export function trackDigits(entry: Entry): StoredNumber[] {
  const stored = entry.hasValue ? entry.text() : '';
  if (!needsScan(stored)) return [];
  const numbers = numbersIn(stored, entry.kind === 'json' ? entry.value : undefined);
  for (const number of numbers) {
    if (number.holder === undefined) continue;
    const members = storedMembers.get(number.holder) ?? new Map<string, StoredNumber>();
    storedMembers.set(number.holder, members.set(number.name, number));
  }
  return numbers.filter(isDistinctive);
}

/**
 * Returns `json`, the text of `value`, with the digits that its numbers have in the text `stored`.
 * A number is unchanged if it has the same value in the same object, or else at the same path. It
 * has moved if an equal one has left another path. `copied` are numbers from other keys.
 */
export function keepDigits(
  value: unknown,
  json: string,
  stored: string,
  copied: readonly StoredNumber[] = [],
): string {
  const before = needsScan(stored) ? numbersIn(stored) : [];
  const known = [...before, ...copied];
  if (!known.some(isRespelled)) return json;
  const written = numbersIn(json, value);
  const originals = originalsOf(written, before, copied);
  const twins = twinsIn(known);
  let [result, end] = ['', 0];
  for (const number of written) {
    const twin = twins.get(floatOf(number));
    if (twin !== undefined && originalInHolder(number) === undefined) throw ambiguous(number, twin);
    result += json.slice(end, number.start) + (originals.get(number) ?? number).digits;
    end = number.start + number.digits.length;
  }
  return result + json.slice(end);
}

/** Returns the digits of the number at `path`, if a float prints others. */
export function respelledDigitsAt(stored: string, path: readonly string[]): string | undefined {
  const wanted = path.map(pathStep).join('');
  const number = needsScan(stored) && numbersIn(stored).findLast((each) => each.path === wanted);
  return number && isRespelled(number) ? number.digits : undefined;
}

/** Finds every number that a float prints differently, apart from a `bigint`, and every long one. */
export function mayHaveRespelledNumber(stored: string): boolean {
  return /\d[eE]|\.\d*0(?!\d)|\.0{6}|[\d.]{15}|-0(?![\d.])/.test(stored);
}

/** A collection also reads JSON that is stored as text, so the content type does not count. */
function needsScan(stored: string): boolean {
  return mayHaveRespelledNumber(stored) && tryParseJson(stored) !== undefined;
}

/** Pairs written numbers with stored ones: by their object, then by their path, then by their name. */
function originalsOf(
  written: readonly StoredNumber[],
  before: readonly StoredNumber[],
  copied: readonly StoredNumber[],
): ReadonlyMap<StoredNumber, StoredNumber> {
  const originals = new Map<StoredNumber, StoredNumber>();
  const unpaired = new Map(before.map((number) => [number.path, number]));
  const pair = (number: StoredNumber, original: StoredNumber | undefined): void => {
    if (original === undefined || floatOf(original) !== floatOf(number)) return;
    originals.set(number, original);
    if (unpaired.get(original.path)?.digits === original.digits) unpaired.delete(original.path);
  };
  for (const number of written) pair(number, originalInHolder(number));
  const uncertain = written.filter((number) => !originals.has(number));
  for (const number of uncertain) pair(number, unpaired.get(number.path));
  const moved = stacksOf([...unpaired.values(), ...copied]);
  // The digits of the numbers that have left their path, or undefined where they differ.
  const departed = new Map<string, string | undefined>();
  for (const number of unpaired.values()) {
    const isOnlySpelling =
      !departed.has(keyOf(number)) || departed.get(keyOf(number)) === number.digits;
    departed.set(keyOf(number), isOnlySpelling ? number.digits : undefined);
  }
  for (const number of uncertain) {
    const original = originals.get(number) ?? moved.get(keyOf(number))?.pop();
    // After a list with 1.10 and 1.1 has shifted, either may be here. The float has the value of both.
    const hasRival =
      departed.has(keyOf(number)) && departed.get(keyOf(number)) !== original?.digits;
    if (original === undefined || hasRival) originals.delete(number);
    else originals.set(number, original);
  }
  return originals;
}

function originalInHolder(number: StoredNumber): StoredNumber | undefined {
  const original = number.holder && storedMembers.get(number.holder)?.get(number.name);
  return original && floatOf(original) === floatOf(number) ? original : undefined;
}

/** Finds the floats that stand for several values, with the digits of two of them. */
function twinsIn(numbers: readonly StoredNumber[]): ReadonlyMap<string, readonly string[]> {
  const significant = (digits: string) => digits.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');
  const firsts = new Map<string, string>();
  const twins = new Map<string, readonly string[]>();
  for (const number of numbers) {
    const first = firsts.get(floatOf(number));
    if (first === undefined) firsts.set(floatOf(number), number.digits);
    else if (significant(first) !== significant(number.digits))
      twins.set(floatOf(number), [first, number.digits]);
  }
  return twins;
}

function ambiguous({ path }: StoredNumber, twins: readonly string[]): Error {
  const both = twins.map(describeValue).join(' and ');
  return invalid(
    `nothing was changed: the stored numbers ${both} are the same float, so it is unknown which belongs at ${path || '/'}. Return the stored object that holds it and not a copy, use patch(), or store such numbers as strings`,
  );
}

/** Groups numbers by what recognizes them. The first of each group is on top. */
function stacksOf(numbers: readonly StoredNumber[]): ReadonlyMap<string, StoredNumber[]> {
  const stacks = new Map<string, StoredNumber[]>();
  for (const number of numbers.toReversed()) {
    const key = keyOf(number);
    if (stacks.get(key)?.push(number) === undefined) stacks.set(key, [number]);
  }
  return stacks;
}

const floatOf = ({ digits }: StoredNumber): string => String(Number(digits));
const isDistinctive = (number: StoredNumber): boolean => DISTINCTIVE_FLOAT.test(floatOf(number));
const isRespelled = (number: StoredNumber): boolean => floatOf(number) !== number.digits;
const pathStep = (member: string): string => `/${member.replace(/[%/]/g, encodeURIComponent)}`;

function keyOf(number: StoredNumber): string {
  return isDistinctive(number) ? floatOf(number) : `${number.name}:${floatOf(number)}`;
}

/** An open object or array, with its current member or index. */
interface Container {
  readonly path: string;
  readonly value: object | undefined;
  name: string;
  index: number | undefined;
}

/** Leaves out each `bigint`. `json` is valid, and `root` is its value, if the holders are needed. */
function numbersIn(json: string, root?: unknown): StoredNumber[] {
  const numbers: StoredNumber[] = [];
  const outer: Container[] = [];
  let container: Container = { path: '', value: undefined, name: '', index: undefined };
  let lastString = '';
  const member = () => String(container.index ?? container.name);
  const currentPath = () => (outer.length === 0 ? '' : container.path + pathStep(member()));
  const currentValue = (): unknown =>
    outer.length === 0 ? root : container.value && Reflect.get(container.value, member());
  const tokens = /[[\]{}",:]|-?\d[\d.eE+-]*/g;
  for (let match = tokens.exec(json); match !== null; match = tokens.exec(json)) {
    const [token] = match;
    if (token === '"') {
      tokens.lastIndex = stringEnd(json, match.index);
      lastString = json.slice(match.index, tokens.lastIndex);
    } else if (token === ':') {
      // One name has several spellings, such as "é" and "\u00e9".
      container.name = JSON.parse(lastString) as string;
    } else if (token === ',') {
      if (container.index !== undefined) container.index++;
    } else if (token === '{' || token === '[') {
      const [path, value] = [currentPath(), currentValue()];
      outer.push(container);
      container = {
        path,
        value: typeof value === 'object' && value !== null ? value : undefined,
        name: container.name,
        index: token === '[' ? 0 : undefined,
      };
    } else if (token === '}' || token === ']') {
      container = outer.pop() as Container;
    } else if (!isBigInt(token)) {
      numbers.push({
        digits: token,
        start: match.index,
        path: currentPath(),
        name: container.name,
        holder: container.index === undefined ? container.value : undefined,
      });
    }
  }
  return numbers;
}
