/**
 * Reads a ConfigMap, a Secret or a list of them as a pod sees it: the keys are those of its data.
 * Messages omit the values, which may be secrets.
 */
import { type JsonMember, membersOf } from '../../json-text.ts';
import { quoted } from '../../quoted.ts';
import { Fields } from '../fields.ts';
import { type Imported, textRecord, typeOfUntyped, Unreadable } from '../imported.ts';

/** The encoding of each field that has data. A later field wins over an earlier one. */
const DATA_FIELDS = {
  ConfigMap: { data: 'text', binaryData: 'base64' },
  Secret: { data: 'base64', stringData: 'text' },
} as const;
type Kind = keyof typeof DATA_FIELDS;

const OTHER_FIELDS = ['apiVersion', 'kind', 'metadata', 'immutable', 'type'];
const LIST_KIND = /^"(?:ConfigMap|Secret)?List"$/;

/**
 * Takes the members of the file's outermost object, which begins at `place`. Returns undefined if
 * that is no such manifest. Throws `Unreadable`.
 */
export function manifestRecords(
  members: readonly JsonMember[],
  place: string,
): readonly Imported[] | undefined {
  const { apiVersion, kind = '', items = '' } = Object.fromEntries(members);
  if (apiVersion !== '"v1"') return undefined;
  const ownKind = dataKindOf(kind);
  if (ownKind !== undefined) return dataRecords(ownKind, members, place);
  if (!LIST_KIND.test(kind) || !items.startsWith('[')) return undefined;
  // The API server leaves out the kind of the items in a list of one kind.
  return listRecords(items, kind.replace('List', ''), place);
}

function dataKindOf(json: string): Kind | undefined {
  return (Object.keys(DATA_FIELDS) as Kind[]).find((kind) => json === `"${kind}"`);
}

function listRecords(items: string, defaultKind: string, listPlace: string): readonly Imported[] {
  const records = new Map<string, Imported>();
  for (const [index, item] of membersOf(items, Infinity)) {
    const place = `${listPlace}, item ${Number(index) + 1}`;
    const members = item.startsWith('{') ? membersOf(item, Infinity) : [];
    const kind = dataKindOf(Object.fromEntries(members)['kind'] ?? defaultKind);
    if (kind === undefined)
      throw new Unreadable(place, 'this is neither a ConfigMap nor a Secret: remove it');
    for (const record of dataRecords(kind, members, place)) {
      if (records.has(record.key)) {
        const cause = `an earlier item has ${quoted(record.key)} too: import each with its own --prefix`;
        throw new Unreadable(place, cause);
      }
      records.set(record.key, record);
    }
  }
  return [...records.values()];
}

function dataRecords(
  kind: Kind,
  members: readonly JsonMember[],
  manifestPlace: string,
): readonly Imported[] {
  const encodings = DATA_FIELDS[kind];
  const fields = new Fields(members, [...Object.keys(encodings), ...OTHER_FIELDS], manifestPlace);
  const records = new Map<string, Imported>();
  for (const [field, encoding] of Object.entries(encodings)) {
    const json = fields.rawJson(field) ?? '{}';
    if (!json.startsWith('{')) fields.refuseInvalid(field, 'a mapping of names to strings');
    const place = `${manifestPlace}, ${field} of the ${kind}`;
    const names = new Set<string>();
    for (const [key, source] of membersOf(json, Infinity)) {
      // Only a Secret's `stringData` may replace a value.
      if (field === 'binaryData' ? records.has(key) : names.has(key))
        throw new Unreadable(place, `${quoted(key)} is given twice: remove one of them`);
      names.add(key);
      // As in any YAML file, an empty member sets nothing.
      if (source !== 'null') records.set(key, recordOf([key, source], encoding, place));
    }
  }
  return [...records.values()];
}

function recordOf([key, source]: JsonMember, encoding: 'text' | 'base64', place: string): Imported {
  if (!source.startsWith('"'))
    throw new Unreadable(place, `${quoted(key)} must be a string: put its value in quotes`);
  const text = JSON.parse(source) as string;
  if (encoding === 'text') return textRecord(place, key, text);
  // Kubernetes skips the line breaks that the command `base64` writes.
  const base64 = text.replaceAll(/[\r\n]/g, '');
  const value = Buffer.from(base64, 'base64');
  if (value.toString('base64') === base64) return { place, key, value, ...typeOfUntyped(value) };
  throw new Unreadable(
    place,
    `${quoted(key)} is not base64: encode it, or move it to the field for text, which is stringData in a Secret and data in a ConfigMap`,
  );
}
