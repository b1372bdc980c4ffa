/**
 * What an index covers: the body of its stored definition. The id of the definition has the namespace
 * and the name.
 *
 *   body   u8 is unique · u16+prefix · u8 fields × (u8 type · u8+path)
 */
import { ByteReader, ByteWriter, DecodeError, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { isKey, isNamespace } from '../command-validity.ts';
import type { DefinitionId } from '../definition-table.ts';
import { utf8Length } from '../fixed-fields.ts';
import { DEPTH_MAX } from './json-scanner.ts';

export const INDEX_KIND = 'index';
export const INDEXES_LEVEL = 14;
export const INDEXES_PER_NAMESPACE_MAX = 8;

const FIELDS_MAX = 3;
const PATH_BYTES_MAX = 255;
const TYPES = ['string', 'number', 'boolean', 'tag'] as const;
const TAG_NAME = /^[a-z0-9._-]{1,64}$/;

export interface IndexField {
  /** The JSON type of a member. The value of a tag is a string. */
  readonly type: (typeof TYPES)[number];
  /** A JSON pointer (RFC 6901), or the name of a tag. */
  readonly path: string;
}

export interface IndexSpec {
  /** Empty: all keys of the namespace. */
  readonly prefix: Uint8Array;
  readonly fields: readonly IndexField[];
  readonly isUnique: boolean;
}

export function indexId(namespace: string, name: string): DefinitionId {
  return { kind: INDEX_KIND, namespace, name };
}

/** From `/mail`, `number:/age` or `tag:team`. Undefined: the text has no known type. */
export function parseField(text: string): IndexField | undefined {
  if (text.startsWith('/')) return { type: 'string', path: text };
  const type = TYPES.find((each) => text.startsWith(`${each}:`));
  return type && { type, path: text.slice(type.length + 1) };
}

export function fieldText({ type, path }: IndexField): string {
  return type === 'string' ? path : `${type}:${path}`;
}

/** Why there can be no such index. Undefined if there can. */
export function invalidIndexSpec({ prefix, fields }: IndexSpec): string | undefined {
  if (prefix.length > 0 && !isKey(prefix)) return 'the prefix of an index has at most 1024 bytes';
  if (fields.length === 0 || fields.length > FIELDS_MAX) {
    return `an index has 1 to ${FIELDS_MAX} fields`;
  }
  if (new Set(fields.map(({ path }) => path)).size < fields.length) {
    return 'an index names each field once';
  }
  return fields.map(invalidField).find((reason) => reason !== undefined);
}

function invalidField({ type, path }: IndexField): string | undefined {
  if (type === 'tag') {
    return TAG_NAME.test(path) ? undefined : 'the name of a tag must match [a-z0-9._-]{1,64}';
  }
  if (!path.startsWith('/') || /~(?![01])/.test(path)) {
    return 'a JSON pointer begins with /, and has ~ only as ~0 (for ~) or ~1 (for /)';
  }
  const fits = utf8Length(path) <= PATH_BYTES_MAX && path.split('/').length <= DEPTH_MAX + 1;
  return fits
    ? undefined
    : `a JSON pointer has at most ${PATH_BYTES_MAX} bytes and ${DEPTH_MAX} levels`;
}

/** Why this is not the definition of an index. Undefined if it is one. */
export function invalidIndex(id: DefinitionId, body: Uint8Array): string | undefined {
  if (id.namespace === '' || !isNamespace(id.name)) {
    return 'an index has a namespace, and a name that matches [a-z0-9][a-z0-9._-]{0,62}';
  }
  try {
    return invalidIndexSpec(decodeIndexSpec(body));
  } catch (error) {
    if (error instanceof DecodeError) return `the definition of an index: ${error.message}`;
    throw error;
  }
}

/** The spec must be valid. */
export function encodeIndexSpec({ prefix, fields, isUnique }: IndexSpec): Uint8Array {
  const writer = new ByteWriter(64);
  writer.u8(isUnique ? 1 : 0);
  writer.bytes16(prefix).u8(fields.length);
  for (const { type, path } of fields) writer.u8(TYPES.indexOf(type)).bytes8(encodeUtf8(path));
  return writer.finish();
}

/** Throws `DecodeError`. The prefix is a view. */
export function decodeIndexSpec(body: Uint8Array): IndexSpec {
  const reader = new ByteReader(body);
  const isUnique = reader.flag();
  const prefix = reader.bytes16();
  const fields = reader.list(reader.u8(), () => {
    const type = TYPES[reader.u8()];
    if (type === undefined) throw new DecodeError('unknown type of a field');
    return { type, path: decodeUtf8(reader.bytes8()) };
  });
  reader.end();
  return { prefix, fields, isUnique };
}
