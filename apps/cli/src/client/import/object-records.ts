/**
 * Turns the members of a JSON object into keys. A string is stored as plain text. Any other value is
 * stored as JSON, without rounding its numbers.
 */
import { minifyJson } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { type Imported, Unreadable, utf8Of } from './imported.ts';
import type { JsonInput } from './input.ts';

/**
 * `source` is the JSON text of the member's value. For `kvs`, the array of keys in an etcd dump, it
 * is undefined, because that array may be huge and is streamed.
 */
export interface ObjectMember {
  readonly name: string;
  readonly source: string | undefined;
  readonly line: number;
}

export const OBJECT_BRACES = ['{', '}'] as const;
/** Duplicate names are detected by remembering up to this many. */
const NAMES_MAX = 1_000_000;
const FLATTENED_DEPTH_MAX = 100;

export async function* objectRecords(
  members: AsyncIterable<ObjectMember>,
  warn: (message: string) => void,
): AsyncGenerator<Imported, void> {
  const names = new Set<string>();
  let lastIsNested = false;
  for await (const { name: key, source, line } of members) {
    const place = `line ${line}`;
    // The preview ended before this `kvs` array, so the file was not recognized as an etcd dump.
    if (source === undefined) {
      throw new Unreadable(place, '"kvs" is a field of etcd; --format object reads it as a key');
    }
    if (names.has(key)) throw new Unreadable(place, `${quoted(key)} is given twice`);
    if (names.size < NAMES_MAX) names.add(key);
    lastIsNested = /^\{\s*"/.test(source);
    yield source.startsWith('"')
      ? {
          place,
          key,
          value: utf8Of(JSON.parse(source) as string, place),
          contentType: 'text/plain',
        }
      : { place, key, value: minifyJson(source), contentType: 'application/json' };
  }
  if (names.size === 1 && lastIsNested)
    warn('the whole file is one key; --flatten makes a key of each nested value');
}

/**
 * Yields the values in nested objects, each named by its path. A list or an empty object is one
 * value. `parents` are the names above the object that `input` is at.
 */
export async function* flattenedMembers(
  input: JsonInput,
  separator: string,
  parents: readonly string[] = [],
): AsyncGenerator<ObjectMember, void> {
  let { line } = input;
  if (parents.length > FLATTENED_DEPTH_MAX) {
    const cause = `--flatten takes at most ${FLATTENED_DEPTH_MAX} levels of objects: import the file without it`;
    throw new Unreadable(`line ${line}`, cause);
  }
  let isEmpty = true;
  for await (const _ of input.elements(OBJECT_BRACES)) {
    isEmpty = false;
    ({ line } = input);
    const path = [...parents, await input.readMemberName()];
    if ((await input.peek()) === '{') yield* flattenedMembers(input, separator, path);
    else yield { name: path.join(separator), line, source: await input.readValueText() };
  }
  if (isEmpty && parents.length > 0) yield { name: parents.join(separator), line, source: '{}' };
}
