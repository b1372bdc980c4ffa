/**
 * Encodes and decodes etcd's messages as protobuf. Decoded byte fields are views of the input.
 *
 * A `Layout` describes a message type. A field of the kind `id` is a 64-bit integer that is held as
 * a bigint. The writer's `entry…` methods write a value even if it is 0 or empty.
 */
import { ProtoReader, ProtoWriter, WireType } from '@kvstore/api';
import { KeyValue, ResponseHeader } from '../messages.ts';
import { isPaged, type LargeRow } from '../paged-rows.ts';
import { setField, type Layout, type Message, NestingLimit, type FieldLayout } from './layout.ts';
import { pagedRowsOf, type Piece } from './paged-message.ts';

/**
 * `messagesMax` limits the number of nested messages, and defaults to the limit for a request.
 * Throws `DecodeError` or `FailureException`.
 */
export function decodeProtobuf(layout: Layout, bytes: Buffer, messagesMax?: number): Message {
  return readMessage(layout, new ProtoReader(bytes), new NestingLimit(messagesMax), 0);
}

/**
 * One writer is shared, which is safe because encoding is synchronous. Even the streaming
 * `largeRowParts` is done with the writer before its first `yield`.
 */
const sharedWriter = new ProtoWriter();

export function encodeProtobuf(layout: Layout, message: object): Buffer {
  writeFields(sharedWriter.clear(), layout, message as Message);
  return sharedWriter.finish();
}

/**
 * Encodes a response as pieces. An ordinary response is one piece. A "paged" one may be too large
 * for memory. Each piece is either finished bytes, or rows that are read and encoded while the
 * response is sent.
 *
 * The fields of a paged message are handled as follows:
 *   - The field with the paged rows becomes one piece that is encoded later.
 *   - A scalar field is encoded now.
 *   - A nested message is split recursively, because it may contain paged rows itself.
 */
export function protobufPieces(layout: Layout, message: Message): Piece[] {
  if (!isPaged(message)) return [encodeProtobuf(layout, message)];
  return layout.fields.flatMap((field): Piece[] => {
    const { name, number: fieldNumber, nestedLayout } = field;
    const encode = (value: unknown) => encodeProtobuf(layout, { [name]: value });
    const rows = pagedRowsOf(message, field);
    if (rows !== undefined) {
      return [
        {
          rows,
          encode: (page) => encode(field.isList ? page : page[0]),
          encodeLarge: (large) => largeRowParts(fieldNumber, large),
        },
      ];
    }
    if (nestedLayout === undefined) return [encode(message[name])];
    // The field may be missing, a single message or a list. Treat all three as a list.
    return [message[name] ?? []].flat().flatMap((item) => {
      const pieces = protobufPieces(nestedLayout, item as Message);
      return [fieldHead(fieldNumber, protobufLength(pieces)), ...pieces];
    });
  });
}

/**
 * Streams a row whose value is stored in chunks, and comes in `parts` instead of in `row`. Yields
 * the same bytes as `writeKeyValue`, wrapped as a nested message with the given field number. The
 * lease (field 6) is written separately, because it follows the value (field 5).
 */
async function* largeRowParts(
  fieldNumber: number,
  { row, valueBytes, parts }: LargeRow,
): AsyncGenerator<Uint8Array> {
  // A lease of 0 is omitted, which holds the field back until after the value.
  writeKeyValue(sharedWriter.clear(), { ...row, lease: 0n });
  const beforeValue = sharedWriter.bytesHeader(5, valueBytes).finish();
  const afterValue = sharedWriter.clear().bigInt(6, row.lease).finish();
  yield Buffer.concat([
    fieldHead(fieldNumber, beforeValue.length + valueBytes + afterValue.length),
    beforeValue,
  ]);
  yield* parts;
  if (afterValue.length > 0) yield afterValue;
}

export function protobufLength(pieces: readonly Piece[]): number {
  let length = 0;
  for (const piece of pieces)
    length += Buffer.isBuffer(piece) ? piece.length : piece.rows.protobufBytes;
  return length;
}

/**
 * Encodes the tag and length of a nested message, by writing the length as an integer field and
 * then patching the wire type.
 */
function fieldHead(fieldNumber: number, length: number): Buffer {
  const head = sharedWriter.clear().entryInt(fieldNumber, length).finish();
  // The wire type is in the low three bits of the first byte, and is 0 for an integer.
  head.writeUInt8(head.readUInt8() | WireType.bytes);
  return head;
}

function readMessage(
  layout: Layout,
  reader: ProtoReader,
  limit: NestingLimit,
  depth: number,
): Message {
  limit.countMessage(depth);
  const message = { ...layout.defaults };
  for (let fieldNumber = reader.nextField(); fieldNumber !== 0; fieldNumber = reader.nextField()) {
    const field = layout.byNumber[fieldNumber];
    if (field === undefined) reader.skip();
    else if (field.nestedLayout !== undefined) {
      if (!reader.matchOrSkip(WireType.bytes)) continue;
      setField(
        message,
        layout,
        field,
        readMessage(field.nestedLayout, reader.message(), limit, depth + 1),
      );
    } else if (field.kind === 'enum' && field.isList && reader.wireType === WireType.bytes) {
      // A packed list: the enum values follow each other within one length-prefixed field.
      const packed = reader.message();
      while (!packed.done) setField(message, layout, field, packed.int64());
    } else {
      const value = readScalar(field, reader);
      if (value !== undefined) setField(message, layout, field, value);
    }
  }
  return message;
}

/** Skips a field of the wrong wire type, and returns undefined for it. */
function readScalar({ kind }: FieldLayout, reader: ProtoReader): unknown {
  if (kind === 'bytes') return reader.matchOrSkip(WireType.bytes) ? reader.bytes() : undefined;
  if (kind === 'text') return reader.matchOrSkip(WireType.bytes) ? reader.text() : undefined;
  if (!reader.matchOrSkip(WireType.varint)) return undefined;
  if (kind === 'bool') return reader.bool();
  return kind === 'id' ? reader.bigInt64() : reader.int64();
}

/**
 * Writes a message's fields. As usual in protobuf, default values (0, false, empty text or bytes)
 * are omitted, except as items of a list.
 */
function writeFields(writer: ProtoWriter, { fields }: Layout, message: Message): void {
  for (const field of fields) {
    const value = message[field.name];
    if (!value) continue;
    if (field.isList) {
      for (const item of value as unknown[]) writeValue(writer, field, item);
      continue;
    }
    const isEmptyBytes = field.kind === 'bytes' && !(value as Uint8Array).length;
    if (!isEmptyBytes) writeValue(writer, field, value);
  }
}

function writeValue(
  writer: ProtoWriter,
  { number: fieldNumber, kind, nestedLayout }: FieldLayout,
  value: unknown,
): unknown {
  if (nestedLayout === undefined) {
    if (kind === 'bytes') return writer.entryBytes(fieldNumber, value as Uint8Array);
    if (kind === 'text') return writer.entryText(fieldNumber, value as string);
    return kind === 'id'
      ? writer.bigInt(fieldNumber, value as bigint)
      : writer.entryInt(fieldNumber, Number(value));
  }
  if (nestedLayout.schema === KeyValue)
    return writer.entryMessage(fieldNumber, writeKeyValue, value as KeyValue);
  const start = writer.open(fieldNumber);
  if (nestedLayout.schema === ResponseHeader) writeHeader(writer, value as ResponseHeader);
  else writeFields(writer, nestedLayout, value as Message);
  return writer.close(start);
}

// `KeyValue` and `ResponseHeader` make up most of the traffic, so they have specialised writers.

function writeKeyValue(writer: ProtoWriter, kv: KeyValue): void {
  writer.bytes(1, kv.key).uint(2, kv.create_revision).uint(3, kv.mod_revision);
  writer.uint(4, kv.version).bytes(5, kv.value).bigInt(6, kv.lease);
}

function writeHeader(writer: ProtoWriter, header: ResponseHeader): void {
  writer.uint(1, header.cluster_id ?? 0).uint(2, header.member_id ?? 0);
  writer.uint(3, header.revision ?? 0).uint(4, header.raft_term ?? 0);
}
