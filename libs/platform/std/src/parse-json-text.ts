/**
 * `JSON.parse` rewrites some numbers and reorders some members. For such a text it only checks the
 * syntax, and the value is built here.
 */
import { skipJsonString, skipJsonValue, unquote } from './json-text.ts';

/** A number that `JSON.stringify` writes with its original digits. */
export interface ExactNumber {
  readonly rawJSON: string;
}

/** TypeScript does not declare these functions yet. */
const { rawJSON, isRawJSON } = JSON as unknown as {
  readonly rawJSON: (text: string) => ExactNumber;
  readonly isRawJSON: (value: unknown) => value is ExactNumber;
};

/** The default for the `within` parameter of `parseExactJson`: the whole text is parsed exactly. */
export const WHOLE_TEXT = '';

export const isExactNumber = isRawJSON;

/**
 * Matches the numbers that parsing may change, which is all except short integers. May also match
 * inside strings.
 */
const POSSIBLY_LOSSY_NUMBER = /(?:^|[:,[])\s*((?:-0|-?\d+[.eE]|-?\d{16})[\d.eE+-]*)/g;
/**
 * Matches integer member names, which JavaScript would move before the other members. May have
 * false positives.
 */
const INTEGER_NAME = /(?:"\d+|\\u003\d+)"\s*:/;

/**
 * Parses JSON so that numbers and member order survive a round trip. A number that JavaScript would
 * rewrite, such as `1.10` or `9007199254740993`, becomes an `ExactNumber`. Members keep their order
 * even if their names are integers. If `within` is a member name, only the values of such members
 * are parsed this way. Throws the `SyntaxError` of `JSON.parse`.
 */
export function parseExactJson(text: string, within = WHOLE_TEXT): unknown {
  // The member's name may also be spelled with Unicode escapes.
  const mayHaveMember =
    within === WHOLE_TEXT || text.includes(`"${within}"`) || text.includes('\\u00');
  const mayBeLossy = mayHaveMember && (hasLossyNumber(text) || INTEGER_NAME.test(text));
  if (!mayBeLossy) return JSON.parse(text);
  // `buildValue` needs valid JSON, so let `JSON.parse` check the syntax first.
  JSON.parse(text);
  return buildValue(text, within === WHOLE_TEXT, within);
}

function hasLossyNumber(text: string): boolean {
  // Search first, because `matchAll` copies its pattern and most texts have no match.
  if (text.search(POSSIBLY_LOSSY_NUMBER) === -1) return false;
  for (const [, number] of text.matchAll(POSSIBLY_LOSSY_NUMBER)) {
    if (String(Number(number)) !== number) return true;
  }
  return false;
}

/** An object or array that has not been closed yet. */
interface OpenContainer {
  readonly isObject: boolean;
  readonly isExact: boolean;
  /** For an object, alternating names and values. */
  readonly items: unknown[];
}

/**
 * Builds the value of a valid JSON text. Numbers and member order are preserved everywhere if
 * `isExact`, and otherwise only inside members named `exactMember`. Avoids recursion, because the
 * text may be nested to any depth.
 */
function buildValue(text: string, isExact: boolean, exactMember?: string): unknown {
  const enclosing: OpenContainer[] = [];
  // The innermost open container. At first this is an artificial array, which receives the
  // top-level value.
  let container: OpenContainer = { isObject: false, isExact, items: [] };
  // Whether the next value is parsed exactly. In an object, the last item is that value's member
  // name.
  const isNextExact = () =>
    container.isExact || (container.isObject && container.items.at(-1) === exactMember);
  for (let at = 0; at < text.length;) {
    const start = at++;
    const char = text[start] as string;
    if (char === '{' || char === '[') {
      enclosing.push(container);
      container = { isObject: char === '{', isExact: isNextExact(), items: [] };
    } else if (char === '}' || char === ']') {
      const value = container.isObject ? objectOf(container) : container.items;
      container = enclosing.pop() as OpenContainer;
      container.items.push(value);
    } else if (char === '"') {
      at = skipJsonString(text, start);
      container.items.push(unquote(text.slice(start, at)));
    } else if (char > ' ' && char !== ',' && char !== ':') {
      // The token is a number, `true`, `false` or `null`.
      at = skipJsonValue(text, start);
      const source = text.slice(start, at);
      const value: unknown = JSON.parse(source);
      container.items.push(isNextExact() && String(value) !== source ? rawJSON(source) : value);
    }
  }
  return container.items[0];
}

/** Avoids property assignment, because a member may be named `__proto__`. */
function objectOf({ items, isExact }: OpenContainer): object {
  const members: [string, unknown][] = [];
  for (let at = 0; at < items.length; at += 2) members.push([items[at] as string, items[at + 1]]);
  const object = Object.fromEntries(members);
  const mayBeReordered = isExact && members.some(([name]) => /^\d+$/.test(name));
  if (!mayBeReordered) return object;
  // An ordinary object always lists integer names first, in ascending order. Only a proxy can keep
  // the order of the text.
  const names = [...new Set(members.map(([name]) => name))];
  return new Proxy(Object.freeze(object), { ownKeys: () => names });
}
