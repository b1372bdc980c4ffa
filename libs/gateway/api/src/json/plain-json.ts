/**
 * A fast path of `parseJson`, for the usual text that `JSON.parse` alone reads exactly. The full
 * checks search the whole text four times, and a stored document in a string slows each of them
 * down with its quotes and digits. Here, one pass skips each string in one step.
 */
import { skipJsonSpace } from '@kvstore/std';

const [QUOTE, COLON, MINUS, ZERO, NINE] = [0x22, 0x3a, 0x2d, 0x30, 0x39];
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/y;
const NUMBER = /[\d.eE+-]+/y;
/** A name without escapes that is not an integer. See `parseExactJson` for why those matter. */
const PLAIN_NAME = /"(?!\d)[^"\\]*"/y;

/**
 * Returns undefined if the text is not plain: if it has a number that parsing would change, or a
 * member name that is repeated, escaped or begins with a digit. Text that is not JSON returns
 * undefined or throws a `SyntaxError`.
 */
export function parsePlainJson(text: string): unknown {
  const nameCount = countPlainNames(text);
  if (nameCount === undefined) return undefined;
  const value: unknown = JSON.parse(text);
  // A repeated name leaves fewer members than the text has names.
  return countMembers(value) === nameCount ? value : undefined;
}

function countPlainNames(text: string): number | undefined {
  let count = 0;
  for (let at = 0; at < text.length;) {
    const code = text.charCodeAt(at);
    const start = at++;
    if (code === QUOTE) {
      at = endOfMatch(STRING, text, start);
      if (at === 0) return undefined;
      if (text.charCodeAt(skipJsonSpace(text, at)) !== COLON) continue;
      if (endOfMatch(PLAIN_NAME, text, start) !== at) return undefined;
      count++;
    } else if (code === MINUS || (code >= ZERO && code <= NINE)) {
      at = endOfMatch(NUMBER, text, start);
      const digits = text.slice(start, at);
      if (String(Number(digits)) !== digits) return undefined;
    }
  }
  return count;
}

/** Returns 0 if the sticky pattern does not match at `start`. */
function endOfMatch(pattern: RegExp, text: string, start: number): number {
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : 0;
}

/** Avoids recursion, because the value may be nested to any depth. */
function countMembers(root: unknown): number {
  let count = 0;
  const pending = [root];
  while (pending.length > 0) {
    const value = pending.pop();
    if (typeof value !== 'object' || value === null) continue;
    const isArray = Array.isArray(value);
    const members: readonly unknown[] = isArray ? value : Object.values(value);
    if (!isArray) count += members.length;
    for (const member of members) if (typeof member === 'object') pending.push(member);
  }
  return count;
}
