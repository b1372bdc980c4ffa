/**
 * Declares etcd's messages by field number and kind. A message's TypeScript type is inferred from
 * its declaration, which also drives the protobuf and JSON codecs.
 */

export type FieldKind = 'int' | 'id' | 'bool' | 'bytes' | 'text' | 'enum' | 'message';

/**
 * A field of a message. The property `value` is never set: it only carries the type `Value` for
 * inference.
 */
export interface Field<Value = unknown> {
  readonly number: number;
  readonly kind: FieldKind;
  readonly isList?: boolean;
  /** The names of an enum's values, indexed by number. */
  readonly names?: readonly string[];
  /** The schema of a nested message. It is a function, because a transaction contains transactions. */
  readonly nestedSchema?: () => Schema;
  readonly value?: Value;
}

/**
 * The declaration of a message. The property `message` is never set: it only carries the type
 * `Message` for inference.
 */
export interface Schema<Message = unknown> {
  readonly fields: Readonly<Record<string, Field>>;
  /** Whether at most one field may be set. */
  readonly isOneOf: boolean;
  readonly message?: Message;
}

export type MessageOf<Declared> = Declared extends Schema<infer Message> ? Message : never;

type Fields = Schema['fields'];
type Values<Of extends Fields> = {
  readonly [Name in keyof Of]: Of[Name] extends Field<infer Value> ? Value : never;
};
type Optional<Of> = { readonly [Name in keyof Of]?: Of[Name] | undefined };

/** A 64-bit integer that is exact up to 2^53: a revision, a count, a time. */
export const int = (number: number): Field<number> => ({ number, kind: 'int' });
/**
 * A 64-bit integer held as a bigint. Clients choose ids at random from the whole range, so a
 * JavaScript number would round them.
 */
export const id = (number: number): Field<bigint> => ({ number, kind: 'id' });
export const bool = (number: number): Field<boolean> => ({ number, kind: 'bool' });
export const bytes = (number: number): Field<Uint8Array> => ({ number, kind: 'bytes' });
export const text = (number: number): Field<string> => ({ number, kind: 'text' });

/**
 * An enum field. Its value is a number, and a client may send one that is not in `values`. `values`
 * must list the names in the order of their numbers, from 0 and without gaps.
 */
export function choice(number: number, values: Readonly<Record<string, number>>): Field<number> {
  return { number, kind: 'enum', names: Object.keys(values) };
}

export function nested<Message>(
  number: number,
  nestedSchema: () => Schema<Message>,
): Field<Message | undefined> {
  return { number, kind: 'message', nestedSchema: nestedSchema };
}

export function list<Value>(field: Field<Value>): Field<readonly NonNullable<Value>[]> {
  return { ...(field as Field<never>), isList: true };
}

/** Declares a message in which a field that was not sent has its default. */
export function message<Of extends Fields>(fields: Of): Schema<Values<Of>> {
  return { fields, isOneOf: false };
}

/** Like `message`, but the inferred type makes every field optional. There is no difference at run time. */
export function reply<Of extends Fields>(fields: Of): Schema<Optional<Values<Of>>> {
  return { fields, isOneOf: false };
}

export function union<Of extends Fields>(fields: Of): Schema<Optional<Values<Of>>> {
  return { fields, isOneOf: true };
}

const DEFAULTS = {
  int: 0,
  enum: 0,
  id: 0n,
  bool: false,
  text: '',
  bytes: Buffer.alloc(0),
  message: undefined,
};
const NO_ITEMS: readonly unknown[] = Object.freeze([]);

/** The message with the default of every field. */
export function defaultMessage<Message>({ fields }: Schema<Message>): Message {
  const defaults = Object.entries(fields).map(([name, { kind, isList }]) => [
    name,
    isList ? NO_ITEMS : DEFAULTS[kind],
  ]);
  return Object.fromEntries(defaults) as Message;
}
