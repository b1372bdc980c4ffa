/** The objects of a JSON array or of JSON lines, and their members by name or by JSON pointer (RFC 6901). */
import { membersOf } from '../json-text.ts';
import { Unreadable } from './imported.ts';
import { JsonInput } from './input.ts';
import type { Source } from './source.ts';

export interface JsonRecord {
  readonly line: number;
  /** The record's location for error messages, such as "line 3, item 2". */
  readonly place: string;
  readonly text: string;
}

/** `leavesOf` treats an object at this depth as one value. */
const LEAF_DEPTH_MAX = 4;
/** `leavesOf` examines this many members of each object. */
const LEAF_MEMBERS_MAX = 100_000;

/**
 * Guesses whether the file is JSON: it must begin with `{`, or with a `[` that is followed by `{`,
 * `[` or `]`.
 */
export async function isJson(source: Source): Promise<boolean> {
  const input = new JsonInput(source());
  try {
    if (await input.tryConsume('[')) return /^[[{\]]$/.test(await input.peek());
    return (await input.peek()) === '{';
  } catch (error) {
    // The file may still be CSV, which supports more encodings.
    if (error instanceof Unreadable) return false;
    throw error;
  } finally {
    await input.close();
  }
}

/** Throws `Unreadable`. */
export async function* jsonRecords(source: Source): AsyncGenerator<JsonRecord, void> {
  const input = new JsonInput(source());
  try {
    if ((await input.peek()) === '[') {
      for await (const item of input.elements(['[', ']'])) yield await nextRecord(input, item);
      // '' stands for the end of the input: nothing may follow the array.
      await input.expect('');
    } else {
      for (let item = 1; (await input.peek()) !== ''; item++) yield await nextRecord(input, item);
    }
  } finally {
    await input.close();
  }
}

async function nextRecord(input: JsonInput, item: number): Promise<JsonRecord> {
  const { line } = input;
  const place = `line ${line}, item ${item}`;
  const text = await input.readValueText();
  if (!text.startsWith('{')) throw new Unreadable(place, 'this is not an object');
  return { line, place, text };
}

/**
 * Returns the JSON text of one member of `record`. `name` is tried as a member name first, and then
 * as a JSON pointer. Returns undefined if the member is missing or duplicated.
 */
export function memberAt(record: string, name: string): string | undefined {
  const named = uniqueChild(record, name);
  if (named !== undefined || !name.startsWith('/')) return named;
  let json: string | undefined = record;
  for (const step of name.slice(1).split('/')) {
    json &&= uniqueChild(json, step.replaceAll('~1', '/').replaceAll('~0', '~'));
  }
  return json;
}

/**
 * Returns the JSON text of the object member, or the array item, whose name or index is `wanted`.
 * Returns undefined unless there is exactly one.
 */
function uniqueChild(json: string, wanted: string): string | undefined {
  if (!/^[[{]/.test(json)) return undefined;
  const [first, second] = membersOf(json, 2, (name) => name === wanted);
  return second === undefined ? first?.[1] : undefined;
}

/** The members of an object and of the objects within it, each with the names that lead to it. */
export function* leavesOf(
  object: string,
  parentPath: readonly string[] = [],
): Generator<readonly [path: readonly string[], json: string], void> {
  for (const [name, json] of membersOf(object, LEAF_MEMBERS_MAX)) {
    const path = [...parentPath, name];
    if (json.startsWith('{') && path.length < LEAF_DEPTH_MAX) yield* leavesOf(json, path);
    else yield [path, json];
  }
}

export function pointerTo(path: readonly string[]): string {
  return path.map((name) => `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}

/**
 * Many APIs wrap their records in one object. Returns advice on unwrapping them, if the object
 * contains an array of objects.
 */
export function unwrappingAdvice(object: string): string | undefined {
  for (const [path, json] of leavesOf(object)) {
    if (/^\[\s*\{/.test(json) && path.every((name) => /^[a-z_]\w{0,60}$/i.test(name))) {
      return `if the records are in ${pointerTo(path)}, pass the file through jq .${path.join('.')}`;
    }
  }
  return undefined;
}
