/**
 * Parses a client's JSON strictly. A duplicate member name is rejected, because `JSON.parse` would
 * silently drop the first value. A byte-order mark is accepted, as is UTF-16 that starts with one,
 * because editors and shells produce them. Throws `FieldError`.
 */
import { DecodeError, decodeText, parseExactJson, skipJsonString } from '@kvstore/std';
import { BodyError } from '../field-error.ts';
import { JsonSource } from './json-source.ts';
import { checkJsonSyntax, itemCountUpperBound } from './json-syntax.ts';
import { parsePlainJson } from './plain-json.ts';

/** The request member that holds a key's value as inline JSON, in place of the member `value`. */
export const JSON_MEMBER = 'json';

/**
 * Many tiny items take far more memory as a parsed tree than as text. A text of at least `charsMin`
 * characters counts as dense if it has more than `items` items, or fewer than `charsPerItem`
 * characters per item. A text that is nested deeper than `NESTING_MAX` never counts as dense.
 */
const DENSE = { charsMin: 16 * 1024, items: 50_000, charsPerItem: 8 } as const;

/**
 * Bodies up to this size skip the depth check: they parse quickly at any depth, and unknown fields
 * are rejected afterwards.
 */
const UNCHECKED_BYTES_MAX = 64 * 1024;

/**
 * Members named `exactMember` hold the user's documents, so numbers inside them are not rounded. If
 * the text is dense (see `DENSE`), an object or array in such a member is left unparsed to save
 * memory, and is returned as a `JsonSource`.
 */
export function parseJson(bytes: Uint8Array, exactMember = JSON_MEMBER): unknown {
  const text = decodeBody(bytes);
  if (text === '') throw new BodyError('is not JSON: it is empty');
  if (bytes.length > UNCHECKED_BYTES_MAX) checkNesting(text);
  let value: unknown;
  try {
    const isTextDense = isDense(text);
    const mayBePlain = !isTextDense && bytes.length <= UNCHECKED_BYTES_MAX;
    value = mayBePlain ? parsePlainJson(text) : undefined;
    if (value !== undefined) return value;
    value = isTextDense ? parseDense(text, exactMember) : parseExactJson(text, exactMember);
  } catch (error) {
    if (error instanceof BodyError) throw error;
    const why = FILE_NAME.test(text) ? fileHint(text) : positionHint(String(error));
    throw new BodyError(`is not JSON${why}`);
  }
  const repeated = findDuplicateMemberName(text);
  if (repeated === undefined) return value;
  throw new BodyError(`has ${JSON.stringify(repeated.slice(0, 64))} twice in one object`);
}

/** Parsing a million brackets takes several hundred milliseconds, during which nothing else is served. */
function checkNesting(text: string): void {
  const levels = nestingDepthOf(text);
  if (levels > NESTING_MAX)
    throw new BodyError(`has ${levels} levels of nesting, the limit is ${NESTING_MAX}`);
}

/**
 * Whether to use `parseDense`. A text that is nested too deeply is excluded, because `parseDense`
 * requires a bounded depth.
 */
function isDense(text: string): boolean {
  if (text.length < DENSE.charsMin) return false;
  const itemsMax = Math.min(DENSE.items, text.length / DENSE.charsPerItem);
  return itemCountUpperBound(text) > itemsMax && nestingDepthOf(text) <= NESTING_MAX;
}

function parseDense(text: string, exactMember: string): unknown {
  checkJsonSyntax(text);
  return JsonSource.parse(text, exactMember);
}

function decodeBody(bytes: Uint8Array): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (error instanceof DecodeError) throw new BodyError(`is not JSON: ${error.message}`);
    throw error;
  }
}

/** Matches a bare file name, which curl sends if the `@` before it is missing. */
const FILE_NAME = /^[\w~./-]{1,255}[.]\w{1,9}$/;

function fileHint(name: string): string {
  return `, but the ${name.length} bytes ${JSON.stringify(name)}. curl sends a file with --data-binary @${name}`;
}

function positionHint(message: string): string {
  const [, line, column] = /\(line (\d+) column (\d+)\)/.exec(message) ?? [];
  return line === undefined ? '' : `: see line ${line}, column ${column}`;
}

const QUOTE = 0x22;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const [OPEN_OBJECT, CLOSE_OBJECT] = [0x7b, 0x7d];
const [OPEN_ARRAY, CLOSE_ARRAY] = [0x5b, 0x5d];

/** Returns the first member name that occurs twice in one object. The text must be valid JSON. */
export function findDuplicateMemberName(text: string): string | undefined {
  /** The names seen in each open object, and undefined for each open array. */
  const open: (Set<string> | undefined)[] = [];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === OPEN_OBJECT) open.push(new Set());
    else if (code === OPEN_ARRAY) open.push(undefined);
    else if (code === CLOSE_OBJECT || code === CLOSE_ARRAY) open.pop();
    else if (code === QUOTE) {
      const end = skipJsonString(text, at);
      const names = open.at(-1);
      if (names !== undefined && isFollowedByColon(text, end)) {
        const written = text.slice(at + 1, end - 1);
        const name = written.includes('\\') ? (JSON.parse(`"${written}"`) as string) : written;
        if (names.has(name)) return name;
        names.add(name);
      }
      at = end - 1;
    }
  }
  return undefined;
}

function isFollowedByColon(text: string, end: number): boolean {
  let at = end;
  // Skip whitespace.
  while (text.charCodeAt(at) <= 0x20) at++;
  return text.charCodeAt(at) === COLON;
}

export const NESTING_MAX = 64;

/** The deepest nesting of objects and arrays. The text need not be JSON. */
export function nestingDepthOf(text: string): number {
  let open = 0;
  let deepest = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (isInString) {
      // Skip an escaped character, which may be a quote.
      if (code === BACKSLASH) at++;
    } else if (code === OPEN_ARRAY || code === OPEN_OBJECT) {
      open++;
      deepest = Math.max(deepest, open);
    } else if (code === CLOSE_ARRAY || code === CLOSE_OBJECT) open--;
  }
  return deepest;
}
