/**
 * Parses one record of a file written by `kvstore`, Consul or etcd. Each field is either imported,
 * ignored as metadata of the source store, or rejected. `members` are the record's JSON members,
 * and `place` is its location in the file, for error messages.
 */
import { isUtf8 } from 'node:buffer';
import { crc32c, parseTime } from '@kvstore/std';
import { type JsonMember, membersOf } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { Fields } from './fields.ts';
import { type Imported, typeOfUntyped, Unreadable, utf8Of } from './imported.ts';

/**
 * The target store assigns these fields itself. Only `mod_revision` is passed on, as a description
 * of the key in the source store.
 */
const COUNTERS = ['version', 'create_revision', 'mod_revision', 'revision'] as const;
const TIMES = ['created_at', 'updated_at'] as const;

/**
 * The fields of `export`, followed by the fields that `-o json` adds in `get`, `ls`, `history` and
 * `watch`.
 */
export const KVSTORE_FIELDS = [
  'key',
  'value',
  'encoding',
  'content_type',
  'content_encoding',
  'tags',
  'ttl_seconds',
  'expires_at',
  'namespace',
  'lease',
  'checksum',
  'omitted_bytes',
  'removed',
  'author',
  'message',
  'type',
  'status',
  ...COUNTERS,
  ...TIMES,
] as const;
type KvstoreFields = Fields<(typeof KVSTORE_FIELDS)[number]>;

export function kvstoreRecord(members: Iterable<JsonMember>, place: string): Imported {
  const fields: KvstoreFields = new Fields(members, KVSTORE_FIELDS, place);
  const key = fields.text('key') ?? fields.refuseMissing('key');
  requireStoredValue(fields, key);
  // The counters and times are read in these loops only to validate them. Every accessor of
  // `fields` throws if its field is malformed.
  for (const name of COUNTERS) fields.integer(name);
  for (const name of TIMES) timeOf(fields, name);
  const [contentType, contentEncoding] = [
    fields.text('content_type'),
    fields.text('content_encoding'),
  ];
  const [tags, namespace] = [tagsOf(fields), fields.text('namespace')];
  const revision = fields.integer('mod_revision');
  const value = valueOf(fields);
  const mayBeText = !contentType && !contentEncoding && fields.text('encoding') !== 'base64';
  return {
    place,
    key,
    value,
    ...(mayBeText && typeOfUntyped(value)),
    ...(contentType && { contentType }),
    ...(contentEncoding && { contentEncoding }),
    ...(tags && { tags }),
    ...expiryOf(fields),
    ...(namespace && { namespace }),
    ...(revision !== undefined && { revision: Number(revision) }),
    ...((fields.integer('lease') ?? 0n) > 0n && { isLeased: true }),
  };
}

/**
 * Rejects the records of `-o json` that carry no value to import: a listing's entry whose value was
 * omitted, a removal, or a result whose status is not "ok".
 */
function requireStoredValue(fields: KvstoreFields, key: string): void {
  const omittedBytes = fields.integer('omitted_bytes') ?? 0n;
  if (omittedBytes > 0n) {
    fields.refuse(
      `the ${omittedBytes} bytes of ${quoted(key)} are not in the file, as listings omit large values: create the file with kvstore export`,
    );
  }
  // `history` marks a removal in the field `removed`, and `watch` in the field `type`.
  const type = fields.text('removed') ?? fields.text('type') ?? 'put';
  if (type === 'delete' || type === 'expire') {
    fields.refuse(`this record is the removal of ${quoted(key)}, and an import only writes keys`);
  }
  // Both valid values of `removed` were handled above, so any other is malformed.
  if (fields.rawJson('removed') !== undefined)
    fields.refuseInvalid('removed', '"delete" or "expire"');
  if (type !== 'put') fields.refuseInvalid('type', '"put"; the type of a value is "content_type"');
  if ((fields.text('status') ?? 'ok') !== 'ok') fields.refuseInvalid('status', '"ok"');
}

function valueOf(fields: KvstoreFields): Uint8Array {
  const encoding = fields.text('encoding') ?? 'utf8';
  if (encoding !== 'utf8' && encoding !== 'base64')
    fields.refuseInvalid('encoding', '"utf8" or "base64"');
  const value =
    encoding === 'base64'
      ? (fields.base64('value') ?? fields.refuseMissing('value'))
      : utf8Of(fields.text('value') ?? fields.refuseMissing('value'), fields.place);
  const checksum = fields.text('checksum');
  if (checksum && checksum !== `crc32c:${crc32c(value).toString(16).padStart(8, '0')}`) {
    fields.refuse('the value does not match "checksum"; remove that field if you edited the value');
  }
  return value;
}

/** Far above the size of any valid set of tags. */
const TAGS_CHARS_MAX = 65_536;

function tagsOf(fields: KvstoreFields): Record<string, string> | undefined {
  const source = fields.rawJson('tags');
  if (source === undefined) return undefined;
  if (!source.startsWith('{')) fields.refuseInvalid('tags', 'an object of strings');
  if (source.length > TAGS_CHARS_MAX) fields.refuse('"tags" is too large');
  const tags = new Map<string, string>();
  for (const [name, text] of membersOf(source, Infinity)) {
    if (!text.startsWith('"')) fields.refuse(`the tag ${quoted(name)} must be a string`);
    if (tags.has(name)) fields.refuse(`the tag ${quoted(name)} is given twice`);
    tags.set(name, JSON.parse(text) as string);
  }
  return Object.fromEntries(tags);
}

function expiryOf(fields: KvstoreFields): Pick<Imported, 'ttlMs' | 'expiresAt'> {
  const [seconds = 0, expiresAt] = [fields.number('ttl_seconds'), timeOf(fields, 'expires_at')];
  if (expiresAt !== undefined) {
    if (fields.rawJson('ttl_seconds') === undefined) return { expiresAt };
    fields.refuse('the record has both "ttl_seconds" and "expires_at": remove one of them');
  }
  const ttlMs = Math.round(seconds * 1_000);
  if (ttlMs / 1_000 !== seconds)
    fields.refuseInvalid('ttl_seconds', 'a whole number of milliseconds');
  return ttlMs === 0 ? {} : { ttlMs };
}

function timeOf(fields: KvstoreFields, name: 'expires_at' | (typeof TIMES)[number]) {
  const text = fields.text(name);
  if (text === undefined) return undefined;
  const time = parseTime(text) ?? -1;
  return time >= 0 ? time : fields.refuseInvalid(name, 'a time such as 2026-01-02T03:04:05Z');
}

const CONSUL_INDEXES = ['createindex', 'modifyindex', 'lockindex'] as const;
/** Fields of `consul kv export`. Consul's HTTP API has the same fields, capitalized. */
const CONSUL_FIELDS = [
  'key',
  'value',
  'flags',
  'namespace',
  'partition',
  'session',
  ...CONSUL_INDEXES,
] as const;

export function consulRecord(members: readonly JsonMember[], place: string): Imported {
  const lowered = members.map(([name, source]): JsonMember => [name.toLowerCase(), source]);
  const fields = new Fields(lowered, CONSUL_FIELDS, place);
  for (const name of CONSUL_INDEXES) fields.integer(name);
  // Validate the session but ignore it, because a Consul key outlives the session that locked it.
  fields.text('session');
  const flags = fields.integer('flags') ?? 0n;
  const [partition, namespace] = [fields.text('partition'), fields.text('namespace') || 'default'];
  // The key's namespace in Consul, qualified with its partition unless that is the default one.
  const source = partition && partition !== 'default' ? `${partition}/${namespace}` : namespace;
  const key = fields.text('key') ?? fields.refuseMissing('key');
  const value =
    fields.base64('value') ?? (fields.isNull('value') ? EMPTY : fields.refuseMissing('value'));
  return {
    place,
    key,
    value,
    ...typeOfUntyped(value),
    ...(flags > 0n && { tags: { flags: String(flags) } }),
    ...(source !== 'default' && { namespace: source }),
  };
}

const EMPTY = new Uint8Array();
const ETCD_COUNTERS = ['version', 'create_revision', 'mod_revision'] as const;

/** etcd omits fields that are empty or 0. */
export function etcdRecord(members: Iterable<JsonMember>, place: string): Imported {
  const fields = new Fields(members, ['key', 'value', 'lease', ...ETCD_COUNTERS], place);
  for (const name of ETCD_COUNTERS) fields.integer(name);
  const key = fields.base64('key') ?? fields.refuseMissing('key');
  if (!isUtf8(key)) throw new Unreadable(place, 'its key is not UTF-8');
  // A lease id may be negative or quoted. All that matters is whether it is 0, which means none.
  const leaseJson = fields.rawJson('lease') ?? '0';
  if (!/^("?)-?\d+\1$/.test(leaseJson)) fields.refuseInvalid('lease', 'a whole number');
  const isLeased = /[1-9]/.test(leaseJson);
  const value = fields.base64('value') ?? EMPTY;
  return {
    place,
    key: Buffer.from(key).toString(),
    value,
    ...typeOfUntyped(value),
    ...(isLeased && { isLeased: true }),
  };
}
