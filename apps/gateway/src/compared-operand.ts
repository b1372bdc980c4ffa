/**
 * REST and GraphQL can give the operand of a comparison as text or as JSON, where the API has only
 * bytes and numbers. This file says which of those two it becomes.
 */
import { refuse } from '@kvstore/contract';

const JSON_NUMBER = /^-?\d/;
/** A number as text or as a JSON string, or what a missing number is written as. */
const MEANT_AS_NUMBER = /^"?(-?\d+(\.\d+)?|null|undefined|NaN|-?Infinity|)"?$/;

export function isJsonNumber(jsonText: string): boolean {
  return JSON_NUMBER.test(jsonText);
}

/**
 * Text is ordered byte by byte, which is rarely what somebody means by digits. `asBytes` says how
 * the protocol asks for that order. Throws `FailureException`.
 */
export function refuseOrderByDigits(text: string, index: number, asBytes: string): void {
  if (!MEANT_AS_NUMBER.test(text)) return;
  refuse(
    `compare[${index}] orders by the text ${JSON.stringify(text.slice(0, 64))}, and as text "9" is greater than "50". To compare numbers, give it as decimal, or as a number in json. To order byte by byte, give it as ${asBytes}.`,
  );
}
