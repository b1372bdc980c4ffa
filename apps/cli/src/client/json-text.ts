/**
 * Works on valid JSON as text, because `JSON.parse` rounds numbers and keeps only the last of two
 * members with one name.
 */
import { JsonSyntaxError } from '@kvstore/api';
import { skipJsonSpace, skipJsonValue, visitJsonMembers } from '@kvstore/std';
import { quoted } from './quoted.ts';

const [SPACE, QUOTE, BACKSLASH] = [0x20, 0x22, 0x5c];

export type JsonMember = readonly [name: string, source: string];

export interface LossOptions {
  /** Accept integers of any length. Use this if the receiver of the JSON keeps all their digits. */
  readonly keepsIntegers?: boolean;
}

/**
 * Returns the first `max` members of an object or array whose names pass `isWanted`. An array item
 * is named by its index.
 */
export function membersOf(
  json: string,
  max: number,
  isWanted = (_name: string) => true,
): readonly JsonMember[] {
  const members: JsonMember[] = [];
  visitJsonMembers(json, 0, (name, start) => {
    const end = skipJsonValue(json, start);
    if (members.length < max && isWanted(name)) members.push([name, json.slice(start, end)]);
    return end;
  });
  return members;
}

/**
 * Throws `JsonSyntaxError` at a duplicate member name, or at a number that parsing would round.
 * Numbers inside a member named `json` are exempt. In an API request, that member holds a value to
 * store, which is sent with all its digits.
 */
export function refuseLoss(text: string, { keepsIntegers = false }: LossOptions): void {
  const check = (start: number, isExempt: boolean): number => {
    if (text[start] === '{' || text[start] === '[') {
      const names = text[start] === '{' ? new Set<string>() : undefined;
      return visitJsonMembers(text, start, (name, valueAt, memberAt) => {
        if (names?.has(name) === true) {
          const nameAt = skipJsonSpace(text, memberAt);
          throw new JsonSyntaxError(text, nameAt, `${quoted(name)} is given twice`);
        }
        names?.add(name);
        return check(valueAt, isExempt || name === 'json');
      });
    }
    const source = text.slice(start, skipJsonValue(text, start));
    const isKept = isExempt || source.startsWith('"') || (keepsIntegers && /^-?\d+$/.test(source));
    if (!isKept && losesDigitsWhenParsed(source))
      throw new JsonSyntaxError(text, start, `${quoted(source)} would be rounded`);
    return start + source.length;
  };
  check(skipJsonSpace(text, 0), false);
}

/** Whether parsing the number changes its significant digits. */
export function losesDigitsWhenParsed(source: string): boolean {
  // Drops the sign, the decimal point, the exponent, and leading and trailing zeros: `-0.0120e5`
  // gives `12`.
  const significantDigits = (number: string): string =>
    /[1-9](?:\d*[1-9])?/.exec(number.split(/e/i)[0]?.replace('.', '') ?? '')?.[0] ?? '';
  return (
    /\d/.test(source) && significantDigits(source) !== significantDigits(String(Number(source)))
  );
}

/** Removes the white space between the tokens of valid JSON. */
export function minifyJson(source: string): Uint8Array {
  const bytes = Buffer.from(source);
  let [length, isInString, isEscaped] = [0, false, false];
  for (const byte of bytes) {
    if (isInString || byte > SPACE) bytes[length++] = byte;
    if (byte === QUOTE && !isEscaped) isInString = !isInString;
    isEscaped = byte === BACKSLASH && !isEscaped;
  }
  return bytes.subarray(0, length);
}
