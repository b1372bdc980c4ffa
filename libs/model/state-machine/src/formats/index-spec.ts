/**
 * The keys and fields that an index covers, stored as the body of its definition. The index's
 * namespace and name are in the definition's id instead.
 *
 *   body   u8 is unique · u16+prefix · u8 fields × (u8 type (+ 64: nocase, + 128: each) · u8+path)
 *
 * A field's options are encoded as part of its type, both in the body and in the field's text form.
 * So a release that does not know them refuses the field, and cannot mistake it for a plain one.
 */
import { ByteReader, ByteWriter, DecodeError, decodeUtf8, encodeUtf8 } from '@kvstore/std';

/**
 * The feature levels that introduce indexes, the field options `each` and `nocase`, and the field
 * `create_revision`.
 */
export const INDEXES_LEVEL = 14;
export const INDEX_OPTIONS_LEVEL = 22;
export const CREATION_INDEX_LEVEL = 29;

export const INDEX_FIELD_TYPES = ['string', 'number', 'boolean', 'tag', 'create_revision'] as const;
const TypeFlag = { nocase: 64, each: 128 } as const;

export interface IndexField {
  /**
   * The JSON type of the indexed member of the value. `tag` indexes one of the key's tags, which
   * are strings. `create_revision` indexes the revision in which the key was created, as a number.
   */
  readonly type: (typeof INDEX_FIELD_TYPES)[number];
  /** A JSON pointer (RFC 6901), or the name of a tag. Empty for `create_revision`. */
  readonly path: string;
  /** The `each:` option. The path leads to an array, and each element gives a term. */
  readonly isArray?: boolean;
  /** The `nocase:` option. Strings are compared after case folding. */
  readonly ignoresCase?: boolean;
}

export interface IndexSpec {
  /** Empty means all keys of the namespace. */
  readonly prefix: Uint8Array;
  readonly fields: readonly IndexField[];
  readonly isUnique: boolean;
}

/** The spec must be valid. */
export function encodeIndexSpec({ prefix, fields, isUnique }: IndexSpec): Uint8Array {
  const writer = new ByteWriter(64);
  writer.u8(isUnique ? 1 : 0);
  writer.bytes16(prefix).u8(fields.length);
  for (const field of fields) {
    writer
      .u8(INDEX_FIELD_TYPES.indexOf(field.type) | flagsOf(field))
      .bytes8(encodeUtf8(field.path));
  }
  return writer.finish();
}

function flagsOf({ isArray, ignoresCase }: IndexField): number {
  return (isArray ? TypeFlag.each : 0) | (ignoresCase ? TypeFlag.nocase : 0);
}

/** Throws `DecodeError`. The prefix is a view into `body`. */
export function decodeIndexSpec(body: Uint8Array): IndexSpec {
  const reader = new ByteReader(body);
  const isUnique = reader.flag();
  const prefix = reader.bytes16();
  const fields = reader.list(reader.u8(), () => {
    const code = reader.u8();
    const type = INDEX_FIELD_TYPES[code & ~(TypeFlag.each | TypeFlag.nocase)];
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
