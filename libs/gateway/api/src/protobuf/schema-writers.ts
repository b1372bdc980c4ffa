/**
 * Writes protobuf messages from their schemas. A field with its default value is omitted, unless it
 * is optional.
 *
 * Field encoders are chosen once per schema. Messages that occur many times in a reply are written
 * by generated functions, which are faster and write the same bytes.
 */
import type { FieldSchema, MessageSchema, ScalarKind } from '../schema.ts';
import type { ProtoWriter } from './proto-writer.ts';

type Fields = Readonly<Record<string, unknown>>;
type Write = (writer: ProtoWriter, value: unknown) => void;

/** Generated writers, keyed by the name of the message that they write. */
export type ItemWriters = Readonly<Record<string, (writer: ProtoWriter, message: never) => void>>;

interface Member {
  readonly name: string;
  readonly write: Write;
}

export class SchemaWriters {
  readonly #generated: ItemWriters;
  readonly #writers = new WeakMap<MessageSchema, Write>();

  constructor(generated: ItemWriters) {
    this.#generated = generated;
  }

  writerFor(schema: MessageSchema): Write {
    let write = this.#writers.get(schema);
    if (write === undefined) {
      write = (this.#generated[schema.name] as Write | undefined) ?? this.#messageWriter(schema);
      this.#writers.set(schema, write);
    }
    return write;
  }

  #messageWriter(schema: MessageSchema): Write {
    const members = schema.fields.map((field) => this.#memberOf(field));
    return (writer, message) => {
      for (const { name, write } of members) {
        const value = (message as Fields)[name];
        if (value !== undefined && value !== null) write(writer, value);
      }
    };
  }

  #memberOf(field: FieldSchema): Member {
    const { name, number, rule } = field;
    if (rule === 'map') {
      return { name, write: (writer, value) => writer.entryTexts(number, value as Texts) };
    }
    if (rule === 'list') return { name, write: this.#listWriter(field) };
    const write = this.#valueWriter(field);
    if (rule === 'optional') return { name, write };
    const isDefault = defaultTestFor(field);
    const writeUnlessDefault: Write = (writer, value) => {
      if (!isDefault(value)) write(writer, value);
    };
    return { name, write: writeUnlessDefault };
  }

  #listWriter(field: FieldSchema): Write {
    const { number, type } = field;
    if (PACKED.has(type)) return (writer, value) => writer.packed(number, value as number[]);
    if (type === 'double')
      return (writer, value) => writer.packedDoubles(number, value as number[]);
    const write = this.#valueWriter(field);
    return (writer, value) => {
      for (const item of value as readonly unknown[]) write(writer, item);
    };
  }

  /**
   * Returns a function that writes one value of the field. The `entry…` methods of `ProtoWriter`
   * always write, even a default value.
   */
  #valueWriter({ number, type }: FieldSchema): Write {
    if (typeof type !== 'object') return scalarWriter(number, type);
    if (type.is === 'enum') {
      return (writer, value) => writer.entryInt(number, type.numbers.get(value as string) ?? 0);
    }
    const write = this.writerFor(type);
    return (writer, value) => writer.entryMessage(number, write, value);
  }
}

type Texts = Readonly<Record<string, string>>;

const PACKED: ReadonlySet<unknown> = new Set<ScalarKind>(['uint32', 'uint64']);

function defaultTestFor({ type }: FieldSchema): (value: unknown) => boolean {
  if (typeof type === 'object') {
    return type.is === 'enum' ? (value) => type.numbers.get(value as string) === 0 : () => false;
  }
  if (type === 'bytes') return (value) => (value as Uint8Array).length === 0;
  // `Object.is` tells 0 from -0, which is not the default and must be written.
  if (type === 'double') return (value) => Object.is(value, 0);
  return (value) => value === '' || value === 0 || value === false;
}

function scalarWriter(number: number, kind: ScalarKind): Write {
  switch (kind) {
    case 'text':
      return (writer, value) => writer.entryText(number, value as string);
    case 'bytes':
      return (writer, value) => writer.entryBytes(number, value as Uint8Array);
    case 'bool':
      return (writer, value) => writer.entryBool(number, value as boolean);
    case 'double':
      return (writer, value) => writer.entryDouble(number, value as number);
    case 'time':
      return (writer, value) => writer.entryTime(number, value as number);
    default:
      return (writer, value) => writer.entryInt(number, value as number);
  }
}
