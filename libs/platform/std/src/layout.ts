/**
 * Declares a binary layout once, and derives its type, its encoder and its decoder. `field.ts` has
 * the numbers and strings to start from.
 *
 *   const CLAIM = struct({ holder: Field.text8, expiresAt: zeroAsNone(Field.logTime) });
 *   type Claim = ValueOf<typeof CLAIM>;
 *
 * A declaration is the format: its fields are written in their order, without names or padding. So
 * reordering the fields of a released layout breaks stored data.
 *
 * A layout calls a function for each field. Formats on the hot path use `ByteReader` and
 * `ByteWriter` directly.
 */
import { assert } from './assert.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter, DecodeError } from './bytes.ts';

/** The functions need no `this`. Byte strings in a decoded value are views, unless `copied`. */
export interface Layout<Value> {
  /** Reads one value, and leaves the bytes after it. Throws `DecodeError`. */
  readonly read: (reader: ByteReader) => Value;
  /** Appends one value, and returns `writer`. */
  readonly write: (writer: ByteWriter, value: Value) => ByteWriter;
  /** Throws `DecodeError`, also if bytes follow the value. */
  readonly decode: (bytes: Uint8Array) => Value;
  readonly encode: (value: Value) => Uint8Array;
}

export type ValueOf<Declared extends AnyLayout> = ReturnType<Declared['read']>;

export interface AnyLayout {
  readonly read: (reader: ByteReader) => unknown;
  readonly write: (writer: ByteWriter, value: never) => unknown;
  readonly decode: (bytes: Uint8Array) => unknown;
}

type Fields = Readonly<Record<string, AnyLayout>>;

const INITIAL_BYTES = 64;

/** Makes a layout of a hand-written reader and writer. */
export function layout<Value>(codec: {
  readonly read: (reader: ByteReader) => Value;
  readonly write: (writer: ByteWriter, value: Value) => unknown;
}): Layout<Value> {
  const { read } = codec;
  const write = (writer: ByteWriter, value: Value): ByteWriter => {
    codec.write(writer, value);
    return writer;
  };
  return {
    read,
    write,
    decode(bytes) {
      const reader = new ByteReader(bytes);
      const value = read(reader);
      reader.end();
      return value;
    },
    encode: (value) => write(new ByteWriter(INITIAL_BYTES), value).finish(),
  };
}

export type StructValue<Declared extends Fields> = {
  readonly [Name in keyof Declared]: ValueOf<Declared[Name]>;
};

export interface Struct<Declared extends Fields> extends Layout<StructValue<Declared>> {
  /** To be spread into a struct that has the same fields among its own. */
  readonly fields: Declared;
}

/** The fields, one after the other. */
export function struct<Declared extends Fields>(fields: Declared): Struct<Declared> {
  const entries = Object.entries(fields);
  const whole = layout<StructValue<Declared>>({
    read(reader) {
      const value: Record<string, unknown> = {};
      for (const [name, field] of entries) value[name] = field.read(reader);
      return value as StructValue<Declared>;
    },
    write(writer, value) {
      for (const [name, field] of entries) field.write(writer, value[name] as never);
    },
  });
  return { ...whole, fields };
}

export interface Variant<Declared extends Fields> {
  readonly number: number;
  readonly fields: Declared;
}

/** One case of a `union`. Its number is never reused for another one. */
export function variant<Declared extends Fields>(
  number: number,
  fields: Declared,
): Variant<Declared> {
  return { number, fields };
}

type Variants = Readonly<Record<string, Variant<Fields>>>;

export type UnionValue<Declared extends Variants> = {
  [Kind in keyof Declared]: StructValue<{ kind: Layout<Kind> } & Declared[Kind]['fields']>;
}[keyof Declared];

export interface Union<Declared extends Variants> extends Layout<UnionValue<Declared>> {
  /** Like `read`, for a caller that has already read the variant's number. */
  readonly readVariant: (reader: ByteReader, number: number) => UnionValue<Declared>;
}

/**
 * A u8 that selects a variant, then the fields of that variant. The variant's name is the `kind` of
 * the value. `unknownReason` is the error message for any other number.
 */
export function union<Declared extends Variants>(
  unknownReason: string | ((number: number) => string),
  variants: Declared,
): Union<Declared> {
  type Value = UnionValue<Declared>;
  const all = Object.entries(variants).map(([kind, { number, fields }]) => {
    const body: AnyLayout = struct({ kind: constant(kind), ...fields });
    return { kind, number, body };
  });
  const byKind = new Map(all.map((each) => [each.kind, each]));
  const byNumber = new Map(all.map((each) => [each.number, each]));
  assert(byNumber.size === all.length, 'each variant of a union must have a unique number');

  const readVariant = (reader: ByteReader, number: number): Value => {
    const found = byNumber.get(number);
    if (found !== undefined) return found.body.read(reader) as Value;
    throw new DecodeError(
      typeof unknownReason === 'string' ? unknownReason : unknownReason(number),
    );
  };
  const whole = layout<Value>({
    read: (reader) => readVariant(reader, reader.u8()),
    write(writer, value) {
      const found = byKind.get(value.kind as string);
      assert(found !== undefined, 'a value must be a variant of its union');
      found.body.write(writer.u8(found.number), value as never);
    },
  });
  return { ...whole, readVariant };
}

/** A member that is always the same, and so takes no bytes. */
export function constant<const Value>(value: Value): Layout<Value> {
  return layout({ read: () => value, write: () => undefined });
}

/** A u8 with the position of the value in `values`. */
export function oneOf<const Value>(values: readonly Value[], unknownReason: string): Layout<Value> {
  return layout<Value>({
    read(reader) {
      const value = values[reader.u8()];
      if (value === undefined) throw new DecodeError(unknownReason);
      return value;
    },
    write: (writer, value) => writer.u8(values.indexOf(value)),
  });
}

/** The number of items, then the items. */
export function list<Item>(count: Layout<number>, item: Layout<Item>): Layout<readonly Item[]> {
  return layout<readonly Item[]>({
    read: (reader) => reader.list(count.read(reader), item.read),
    write(writer, items) {
      count.write(writer, items.length);
      for (const each of items) item.write(writer, each);
    },
  });
}

/** Items without a count, up to the end of the bytes. Each must take at least one byte. */
export function listToEnd<Item>(item: Layout<Item>): Layout<readonly Item[]> {
  return layout<readonly Item[]>({
    read(reader) {
      const items: Item[] = [];
      while (reader.remaining > 0) items.push(item.read(reader));
      return items;
    },
    write(writer, items) {
      for (const each of items) item.write(writer, each);
    },
  });
}

/** A u8 0 for undefined, or a u8 1 and the value. */
export function optional<Value>(present: Layout<Value>): Layout<Value | undefined> {
  return layout({
    read: (reader) => (reader.flag() ? present.read(reader) : undefined),
    write: (writer, value) =>
      value === undefined ? writer.u8(0) : present.write(writer.u8(1), value),
  });
}

/** A number that is 0 for undefined. */
export function zeroAsNone<Value extends number>(number: Layout<Value>): Layout<Value | undefined> {
  return converted(number, {
    fromStored: (value) => (value === 0 ? undefined : value),
    toStored: (value) => value ?? (0 as Value),
  });
}

const NO_BYTES = new Uint8Array(0);

/** A byte string that is empty for undefined. */
export function emptyAsNone(bytes: Layout<Uint8Array>): Layout<Uint8Array | undefined> {
  return converted(bytes, {
    fromStored: (value) => (value.length === 0 ? undefined : value),
    toStored: (value) => value ?? NO_BYTES,
  });
}

const EMPTY_NAME = Uint8Array.of(0);

/** For a struct that begins with a `Field.text8`: undefined is an empty name and no other field. */
export function unnamedAsNone<Value>(named: Layout<Value>): Layout<Value | undefined> {
  return layout({
    read: (reader) => (reader.skipIfNext(EMPTY_NAME) ? undefined : named.read(reader)),
    write: (writer, value) =>
      value === undefined ? writer.raw(EMPTY_NAME) : named.write(writer, value),
  });
}

/** A byte string that is decoded as a copy, so that it outlives the input. */
export function copied(bytes: Layout<Uint8Array>): Layout<Uint8Array> {
  return layout<Uint8Array>({ read: (reader) => bytes.read(reader).slice(), write: bytes.write });
}

/** Refuses to decode a value for which `invalidReason` returns a message. Encoding checks nothing. */
export function checked<Value>(
  unchecked: Layout<Value>,
  invalidReason: (value: Value) => string | undefined,
): Layout<Value> {
  return layout({
    read(reader) {
      const value = unchecked.read(reader);
      const reason = invalidReason(value);
      if (reason !== undefined) throw new DecodeError(reason);
      return value;
    },
    write: unchecked.write,
  });
}

/** A value that is stored as another one. `fromStored` may throw `DecodeError`. */
export function converted<Stored, Value>(
  stored: Layout<Stored>,
  conversion: {
    readonly fromStored: (stored: Stored) => Value;
    readonly toStored: (value: Value) => NoInfer<Stored>;
  },
): Layout<Value> {
  return layout({
    read: (reader) => conversion.fromStored(stored.read(reader)),
    write: (writer, value) => stored.write(writer, conversion.toStored(value)),
  });
}
