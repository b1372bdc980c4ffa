/** Encodes requests and decodes responses by the message declarations of the etcd port. */
import { ProtoReader, ProtoWriter } from '@kvstore/api';
import { blank, type Field, type Schema } from '@kvstore/features/etcd/api';

/** A request in which fields with their default may be left out, at any depth. */
export type Sparse<Value> = Value extends Uint8Array
  ? Value
  : { readonly [Name in keyof Value]?: Sparse<Value[Name]> };

type Message = Record<string, unknown>;

const shared = new ProtoWriter();

export function encode(schema: Schema, request: unknown): Buffer {
  write(shared.clear(), schema, request as Message);
  return shared.finish();
}

/** Bytes in the result are views of `bytes`. Throws `DecodeError`. */
export function decode(schema: Schema, bytes: Buffer): unknown {
  return read(new ProtoReader(bytes), schema);
}

function write(writer: ProtoWriter, { fields }: Schema, message: Message): void {
  for (const [name, field] of Object.entries(fields)) {
    for (const value of [message[name] ?? []].flat()) writeValue(writer, field, value);
  }
}

function writeValue(writer: ProtoWriter, { number, kind, of }: Field, value: unknown): void {
  if (of !== undefined) {
    const start = writer.open(number);
    write(writer, of(), value as Message);
    writer.close(start);
  } else if (kind === 'bytes') writer.entryBytes(number, value as Uint8Array);
  else if (kind === 'text') writer.entryText(number, value as string);
  else if (kind === 'id') writer.bigInt(number, value as bigint);
  else writer.entryInt(number, Number(value));
}

function read(reader: ProtoReader, schema: Schema): Message {
  const fields = Object.entries(schema.fields);
  const message = blank(schema) as Message;
  for (const [name, { isList }] of fields) if (isList) message[name] = [];
  for (let number = reader.next(); number !== 0; number = reader.next()) {
    const [name = '', field] = fields.find(([, each]) => each.number === number) ?? [];
    if (field === undefined) reader.skip();
    else if (field.isList) (message[name] as unknown[]).push(readValue(reader, field));
    else message[name] = readValue(reader, field);
  }
  return message;
}

function readValue(reader: ProtoReader, { kind, of }: Field): unknown {
  if (of !== undefined) return read(reader.message(), of());
  if (kind === 'bytes') return reader.bytes();
  if (kind === 'text') return reader.text();
  if (kind === 'bool') return reader.bool();
  return kind === 'id' ? reader.bigInt64() : reader.int64();
}
