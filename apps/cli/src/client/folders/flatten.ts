/**
 * Gives each value in the members of a file a key of its own.
 *
 * Invariant: `kv.config` builds the file's object from these keys again. It splits a key at each `/`,
 * so an object with a name that has one, or is empty, stays one value.
 */
import { JSON_TYPE } from '@kvstore/std';
import { type Imported, textRecord, Unreadable } from '../import/imported.ts';
import { membersOf } from '../json-text.ts';
import { quoted } from '../quoted.ts';

const OPENING_BRACE = 0x7b;
/** A deeper object stays one value too. */
const DEPTH_MAX = 100;

/** Throws `Unreadable`. */
export function flatten(members: readonly Imported[]): Imported[] {
  const values: Imported[] = [];
  for (const member of members) {
    const { place, key, value, contentType } = member;
    if (!isSegment(key)) {
      const cause = `the name ${quoted(key)} cannot be a part of a key: move it into a nested object, or leave out --flatten`;
      throw new Unreadable(place, cause);
    }
    const isObject = contentType === JSON_TYPE && value[0] === OPENING_BRACE;
    if (isObject) addValues(values, place, key, Buffer.from(value).toString(), 1);
    else values.push(member);
  }
  return values;
}

function addValues(
  values: Imported[],
  place: string,
  key: string,
  json: string,
  depth: number,
): void {
  const members = json.startsWith('{') && depth < DEPTH_MAX ? membersOf(json, Infinity) : [];
  if (members.length === 0 || !members.every(([name]) => isSegment(name))) {
    values.push(
      json.startsWith('"')
        ? textRecord(place, key, JSON.parse(json) as string)
        : { place, key, value: Buffer.from(json), contentType: JSON_TYPE },
    );
    return;
  }
  const names = new Set<string>();
  for (const [name, source] of members) {
    if (names.has(name))
      throw new Unreadable(place, `${quoted(`${key}/${name}`)} is given twice: remove one of them`);
    names.add(name);
    addValues(values, place, `${key}/${name}`, source, depth + 1);
  }
}

function isSegment(name: string): boolean {
  return name !== '' && !name.includes('/');
}
