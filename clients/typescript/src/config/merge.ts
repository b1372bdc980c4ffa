/** Builds one object from the keys of a configuration. Below its prefix, the key `db/host` is the member `db.host`. */
import { type Layer, settingsOf } from '../model/folder.ts';
import { invalid } from '../model/checks.ts';
import { Entry } from '../model/entry.ts';
import { isRecord } from '../model/plain-data.ts';
import { tryParseJson } from '../model/value.ts';

type Tree = Record<string, unknown>;

/** A key, and its place in the object. */
export interface Member {
  readonly path: readonly string[];
  readonly entry: Entry;
}

export function membersOf(layer: Layer): readonly Member[] {
  const { length } = layer.prefix;
  return settingsOf(layer).map((entry) => ({ path: entry.key.slice(length).split('/'), entry }));
}

/**
 * Objects are merged, and any other value of a later layer replaces the earlier one. The members in
 * `asJson` are parsed as JSON, whatever their content type. The result shares nothing with the entries.
 */
export function merge(layers: readonly (readonly Member[])[], asJson: ReadonlySet<Member>): Tree {
  const merged: Tree = {};
  for (const members of layers) {
    const tree: Tree = {};
    for (const member of members) {
      // The value of `member.entry` is cached, and shared with the other subscribers of its view.
      const { value, contentType } = new Entry(member.entry.toJSON());
      insert(tree, member, asJson.has(member) ? tryParseJson(value, contentType) : value);
    }
    for (const [name, value] of Object.entries(tree)) override(merged, name, value);
  }
  return merged;
}

/** Avoids assignment, because a member may be named `__proto__`. */
export function setMember(object: object, name: string, value: unknown): void {
  Object.defineProperty(object, name, {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}

function insert(tree: Tree, { path, entry }: Member, value: unknown): void {
  let parent = tree;
  for (const name of path.slice(0, -1)) {
    if (!Object.hasOwn(parent, name)) setMember(parent, name, {});
    const child = parent[name];
    if (!isRecord(child)) {
      throw invalid(
        `${JSON.stringify(entry.key)} lies below ${JSON.stringify(name)}, whose value is not a JSON object: delete one of the two`,
      );
    }
    parent = child;
  }
  override(parent, path.at(-1) as string, value);
}

function override(parent: Tree, name: string, value: unknown): void {
  const earlier = Object.hasOwn(parent, name) ? parent[name] : undefined;
  if (!isRecord(earlier) || !isRecord(value)) return setMember(parent, name, value);
  for (const [innerName, inner] of Object.entries(value)) override(earlier, innerName, inner);
}
