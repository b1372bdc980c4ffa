/**
 * Selects a part of a large JSON value from its text. A parsed tree of many small items would take
 * dozens of times the memory of that text.
 *
 * Invariant: the result is what parsing the value exactly and printing the part would give.
 */
import { checkJsonSyntax, JsonSource, NESTING_MAX } from '@kvstore/api';
import { type Pointer, readStoredJson } from '@kvstore/service';
import { skipJsonSpace, skipJsonValue, visitJsonMembers, WHOLE_TEXT } from '@kvstore/std';
import { RawJson } from '../execution/execute.ts';

/** The memory of one member name in the check for duplicates. */
const NAME_BYTES = 64;
const [QUOTE, BACKSLASH, COLON, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\:{}');

/** Returns null if the value is not JSON, or has nothing at the pointer. */
export function selectJson(
  stored: Parameters<typeof readStoredJson>[0],
  pointer: Pointer,
): RawJson | null {
  const read = readStoredJson(stored, (text) => {
    checkJsonSyntax(text);
    return textAt(text, pointer);
  });
  if (typeof read === 'string' || typeof read.json !== 'string') return null;
  // A part is copied, because a slice would keep the whole text in memory.
  const part = pointer.length === 0 ? read.json : structuredClone(read.json);
  return new RawJson((JsonSource.parse(part, WHOLE_TEXT) as JsonSource).compact());
}

/** An estimate of the memory that `selectJson` takes: the text, and the names of its open objects. */
export function selectionBytesOf(json: Uint8Array): number {
  return 2 * json.length + openNamesMax(json) * NAME_BYTES;
}

/** Returns the text of the value at `pointer`, in one pass over valid JSON. */
function textAt(text: string, pointer: Pointer): string | undefined {
  let found: string | undefined;
  const visit = (start: number, depth: number): number => {
    const isContainer = text[start] === '{' || text[start] === '[';
    if (isContainer && depth < pointer.length) {
      return visitJsonMembers(text, start, (name, valueAt) =>
        name === pointer[depth] ? visit(valueAt, depth + 1) : skipJsonValue(text, valueAt),
      );
    }
    const end = skipJsonValue(text, start);
    if (depth === pointer.length) found = text.slice(start, end);
    return end;
  };
  visit(skipJsonSpace(text, 0), 0);
  return found;
}

/** The most members that an object and those around it have together. */
function openNamesMax(json: Uint8Array): number {
  const namesOutside: number[] = [];
  let names = 0;
  let most = 0;
  let isInString = false;
  for (let at = 0; at < json.length && namesOutside.length <= NESTING_MAX; at++) {
    const byte = json[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) isInString = !isInString;
    if (isInString) continue;
    if (byte === OPEN_OBJECT) namesOutside.push(names);
    else if (byte === CLOSE_OBJECT) names = namesOutside.pop() ?? 0;
    else if (byte === COLON) most = Math.max(most, ++names);
  }
  return most;
}
