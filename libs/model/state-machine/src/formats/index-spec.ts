/**
 * The keys and fields that an index covers, stored as the body of its definition. The index's
 * namespace and name are in the definition's id instead.
 *
 * A field's options are encoded as part of its type, both in the body and in the field's text form.
 * So a release that does not know them refuses the field, and cannot mistake it for a plain one.
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  Field,
  layout,
  list,
  struct,
  type ValueOf,
} from '@kvstore/std';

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

/** A u8 with the type and its `TypeFlag`s, then the path after its u8 length. */
const INDEX_FIELD = layout({ read: readField, write: writeField });

export type IndexSpec = ValueOf<typeof INDEX_SPEC>;
const INDEX_SPEC = struct({
  isUnique: Field.flag,
  /** Empty means all keys of the namespace. */
  prefix: Field.bytes16,
  fields: list(Field.u8, INDEX_FIELD),
});

/** The spec must be valid. */
export const encodeIndexSpec = INDEX_SPEC.encode;
/** Throws `DecodeError`. The prefix is a view into the body. */
export const decodeIndexSpec = INDEX_SPEC.decode;

function writeField(writer: ByteWriter, { type, path, isArray, ignoresCase }: IndexField): void {
  const flags = (isArray ? TypeFlag.each : 0) | (ignoresCase ? TypeFlag.nocase : 0);
  writer.u8(INDEX_FIELD_TYPES.indexOf(type) | flags).bytes8(encodeUtf8(path));
}

function readField(reader: ByteReader): IndexField {
  const code = reader.u8();
  const type = INDEX_FIELD_TYPES[code & ~(TypeFlag.each | TypeFlag.nocase)];
  if (type === undefined) throw new DecodeError('unknown type of a field');
  return {
    type,
    path: decodeUtf8(reader.bytes8()),
    isArray: (code & TypeFlag.each) !== 0,
    ignoresCase: (code & TypeFlag.nocase) !== 0,
  };
}
