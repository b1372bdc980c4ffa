/**
 * Turns the members of a JSON object into keys. A string is stored as plain text. Any other value is
 * stored as JSON, without rounding its numbers.
 */
import { hash } from 'node:crypto';
import { JSON_TYPE } from '@kvstore/std';
import { minifyJson } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { type Imported, textRecord, Unreadable } from './imported.ts';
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

export interface ObjectOptions {
  /** Set if the members are flattened. */
  readonly separator?: string | undefined;
  readonly warn: (message: string) => void;
}

/**
 * A key that is given twice is refused. Two flattened paths may give one key if they agree on its
 * value, as `a.b: 1` and `a: {b: 1}` do in the files of Spring Boot.
 */
export async function* objectRecords(
  members: AsyncIterable<ObjectMember> | Iterable<ObjectMember>,
  { separator, warn }: ObjectOptions,
): AsyncGenerator<Imported, void> {
  const digestByKey = new Map<string, string | undefined>();
  let lastIsNested = false;
  for await (const { name: key, source, line } of members) {
    const place = `line ${line}`;
    // The preview ended before this `kvs` array, so the file was not recognized as an etcd dump.
    if (source === undefined) {
      throw new Unreadable(place, '"kvs" is a field of etcd; --format object reads it as a key');
    }
    const digest = separator === undefined ? undefined : hash('sha256', source, 'base64');
    if (digestByKey.has(key)) {
      if (digest === undefined) throw givenTwiceError(place, key);
      if (digest === digestByKey.get(key)) continue;
      const cause = `${quoted(key)} is given twice, with different values: remove one, or choose another --key-separator`;
      throw new Unreadable(place, cause);
    }
    if (digestByKey.size < NAMES_MAX) digestByKey.set(key, digest);
    lastIsNested = /^\{\s*"/.test(source);
    yield source.startsWith('"')
      ? textRecord(place, key, JSON.parse(source) as string)
      : { place, key, value: minifyJson(source), contentType: JSON_TYPE };
  }
  if (digestByKey.size === 1 && lastIsNested)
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
  const names = new Set<string>();
  for await (const _ of input.elements(OBJECT_BRACES)) {
    ({ line } = input);
    const name = await input.readMemberName();
    const path = [...parents, name];
    // Parsers of JSON keep only the last of two objects with one name, so they must not be merged.
    if (names.has(name)) throw givenTwiceError(`line ${line}`, path.join(separator));
    if (names.size < NAMES_MAX) names.add(name);
    if ((await input.peek()) === '{') yield* flattenedMembers(input, separator, path);
    else yield { name: path.join(separator), line, source: await input.readValueText() };
  }
  if (names.size === 0 && parents.length > 0)
    yield { name: parents.join(separator), line, source: '{}' };
}

function givenTwiceError(place: string, key: string): Unreadable {
  return new Unreadable(place, `${quoted(key)} is given twice: remove one of them`);
}
