/** Builds JSON objects from the members of a file. */
import { JSON_TYPE, TEXT_TYPE } from '@kvstore/std';
import { type Imported, Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';

/** The rest of a longer name stays one name. */
const DEPTH_MAX = 32;

/**
 * In a `.properties` file, `db.host` is the member `host` of `db`. A name stays whole from where it
 * cannot be nested: beside `log`, which has a value of its own, `log.level` is a name too.
 */
export function nestDottedNames(members: readonly Imported[], depth = 1): Imported[] {
  const names = new Set(members.map(({ key }) => key));
  const outerNameOf = ({ key }: Imported): string => {
    const outer = /^([^./]+)\.[^./][^/]*$/.exec(key)?.[1];
    return outer === undefined || names.has(outer) || depth === DEPTH_MAX ? key : outer;
  };
  return Array.from(Map.groupBy(members, outerNameOf), ([name, group]) => {
    const first = group[0] as Imported;
    if (first.key === name) return first;
    const inner = group.map((each) => ({ ...each, key: each.key.slice(name.length + 1) }));
    const value = objectOf(nestDottedNames(inner, depth + 1));
    return { place: first.place, key: name, value, contentType: JSON_TYPE };
  });
}

/** Throws `Unreadable`. */
export function objectOf(members: readonly Imported[]): Uint8Array {
  const sources = members.map(({ place, key, value, contentType }) => {
    const text = Buffer.from(value).toString();
    if (contentType === JSON_TYPE) return `${JSON.stringify(key)}:${text}`;
    if (contentType === TEXT_TYPE) return `${JSON.stringify(key)}:${JSON.stringify(text)}`;
    throw new Unreadable(place, `${quoted(key)} is binary, which JSON cannot hold: add --flatten`);
  });
  return Buffer.from(`{${sources.join(',')}}`);
}
