/**
 * What an index covers: the body of its stored definition. The id of the definition has the namespace
 * and the name.
 *
 *   body   u8 is unique · u16+prefix · u8 fields × (u8 type (+ 64: nocase, + 128: each) · u8+path)
 *
 * The options of a field are a part of its type, in the body and in its text. So a release that does not
 * know them refuses the field, and cannot take it for a plain one.
 */
import { ByteReader, ByteWriter, DecodeError, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { isKey, isNamespace } from '../command-validity.ts';
import type { DefinitionId } from '../definition-table.ts';
import { utf8Length } from '../fixed-fields.ts';
import { splitAtWildcards } from '../../../features/src/indexes/apply/array-elements.ts';
import { DEPTH_MAX } from '../json-scanner.ts';

export const INDEX_KIND = 'index';
export const INDEXES_LEVEL = 14;
export const INDEX_OPTIONS_LEVEL = 22;
export const INDEXES_PER_NAMESPACE_MAX = 8;

const FIELDS_MAX = 3;
const PATH_BYTES_MAX = 255;
const TYPES = ['string', 'number', 'boolean', 'tag'] as const;
const TypeFlag = { nocase: 64, each: 128 } as const;
const OPTIONS = /^(?:each:nocase:|nocase:each:|each:|nocase:)/;
const TAG_NAME = /^[a-z0-9._-]{1,64}$/;

export interface IndexField {
  /** The JSON type of a member. The value of a tag is a string. */
  readonly type: (typeof TYPES)[number];
  /** A JSON pointer (RFC 6901), or the name of a tag. */
  readonly path: string;
  /** `each:`. The path leads to an array, and each element gives a term (`array-elements.ts`). */
  readonly isArray?: boolean;
  /** `nocase:`. Strings are compared after case folding. */
  readonly ignoresCase?: boolean;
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

/** From `/mail`, `number:/age`, `tag:team` or `each:nocase:/mails`. Undefined: the text has no known type. */
export function parseField(text: string): IndexField | undefined {
  const options = OPTIONS.exec(text)?.[0] ?? '';
  const field = parsePlainField(text.slice(options.length));
  return (
    field && {
      ...field,
      isArray: options.includes('each:'),
      ignoresCase: options.includes('nocase:'),
    }
  );
}

function parsePlainField(text: string): IndexField | undefined {
  if (text.startsWith('/')) return { type: 'string', path: text };
  const type = TYPES.find((each) => text.startsWith(`${each}:`));
  return type && { type, path: text.slice(type.length + 1) };
}

export function fieldText({ type, path, isArray, ignoresCase }: IndexField): string {
  const options = `${isArray ? 'each:' : ''}${ignoresCase ? 'nocase:' : ''}`;
  return type === 'string' ? `${options}${path}` : `${options}${type}:${path}`;
}

/** The feature level that a definition needs. Every level refuses a malformed one as invalid. */
export function levelOfIndex(body: Uint8Array): number {
  try {
    const hasOptions = decodeIndexSpec(body).fields.some((field) => flagsOf(field) !== 0);
    return hasOptions ? INDEX_OPTIONS_LEVEL : INDEXES_LEVEL;
  } catch (error) {
    if (error instanceof DecodeError) return INDEXES_LEVEL;
    throw error;
  }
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
  if (fields.filter(({ isArray }) => isArray).length > 1) {
    return 'only one field of an index can have each:';
  }
  return fields.map(invalidField).find((reason) => reason !== undefined);
}

function invalidField({ type, path, isArray, ignoresCase }: IndexField): string | undefined {
  if (OPTIONS.test(path))
    return 'each: and nocase: come before the type, as in each:number:/scores';
  if (ignoresCase && type !== 'string' && type !== 'tag') return 'nocase: is for strings and tags';
  if (isArray && splitAtWildcards(path).length > 2)
    return 'a field with each: has at most one segment *';
  if (type === 'tag') {
    if (isArray) return 'each: is for JSON arrays, and a tag has one value';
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
  for (const field of fields) {
    writer.u8(TYPES.indexOf(field.type) | flagsOf(field)).bytes8(encodeUtf8(field.path));
  }
  return writer.finish();
}

function flagsOf({ isArray, ignoresCase }: IndexField): number {
  return (isArray ? TypeFlag.each : 0) | (ignoresCase ? TypeFlag.nocase : 0);
}

/** Throws `DecodeError`. The prefix is a view. */
export function decodeIndexSpec(body: Uint8Array): IndexSpec {
  const reader = new ByteReader(body);
  const isUnique = reader.flag();
  const prefix = reader.bytes16();
  const fields = reader.list(reader.u8(), () => {
    const code = reader.u8();
    const type = TYPES[code & ~(TypeFlag.each | TypeFlag.nocase)];
    if (type === undefined) throw new DecodeError('unknown type of a field');
    return {
      type,
      path: decodeUtf8(reader.bytes8()),
      isArray: (code & TypeFlag.each) !== 0,
      ignoresCase: (code & TypeFlag.nocase) !== 0,
    };
  });
  reader.end();
  return { prefix, fields, isUnique };
}
