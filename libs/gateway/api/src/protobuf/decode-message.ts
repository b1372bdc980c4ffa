/**
 * Decodes API messages from protobuf. Throws `DecodeError`, and `FieldError` where it can say what
 * is wrong.
 *
 * If a field occurs twice, the last value wins, messages are merged, and lists are concatenated.
 * Unknown fields are skipped, and so is a field that has the wrong wire type. Bytes fields are
 * views of the input buffer.
 */
import { aboutField, DecodeError } from '@kvstore/std';
import { NO_BYTES, NO_TEXTS } from '../defaults.ts';
import { FieldError } from '../field-error.ts';
import { checkMarks } from '../marked-fields.ts';
import type { EnumSchema, FieldSchema, MessageSchema, ScalarKind } from '../schema.ts';
import { ProtoReader, WireType } from './proto-reader.ts';

/**
 * The limit on items in all lists and maps of a message together, so that a peer cannot make us
 * collect millions.
 */
const ITEMS_MAX = 100_000;
/**
 * The limit for all text fields of a message, which handlers split, escape and parse. A batch with
 * the longest keys fits. Maps are not counted: they hold only tags, which have their own limits.
 */
const TEXT_CHARS_MAX = 7 * 1024 * 1024;
/** The result of `nextField` after the last field. */
const END = 0;
const NANOS_MAX = 999_999_999;
const UINT32_MAX = 2 ** 32 - 1;

type Fields = Record<string, unknown>;

export function decodeMessage<M>(schema: MessageSchema<M>, bytes: Buffer): M {
  const message = newMessage(schema) as Fields;
  new MessageReader().read(new ProtoReader(bytes), schema, message);
  return message as M;
}

/**
 * Also checks the marks. The stubs of Go and Python leave out a field that is empty or 0, so this
 * sees such a value only from libraries that send it.
 */
export function decodeRequest<M>(schema: MessageSchema<M>, bytes: Buffer): M {
  const message = newMessage(schema) as Fields;
  const reader = new MessageReader();
  reader.read(new ProtoReader(bytes), schema, message);
  for (const field of reader.blankFields ?? []) {
    const { name } = field;
    if (schema.byName.get(name) === field)
      checkMarks(schema, { [name]: message[name], clear: message['clear'] });
  }
  return message as M;
}

/** Creates a message with every field at its default. */
export function newMessage<M>(schema: MessageSchema<M>): M {
  if (schema.create !== undefined) return schema.create() as M;
  const message: Fields = {};
  for (const field of schema.fields) message[field.name] = defaultOf(field);
  return message as M;
}

function defaultOf({ rule, type }: FieldSchema): unknown {
  if (rule === 'optional') return undefined;
  if (rule === 'list') return [];
  if (rule === 'map') return NO_TEXTS;
  if (typeof type === 'object') return type.is === 'enum' ? type.names.get(0) : undefined;
  return defaults[type];
}

const defaults: Readonly<Record<ScalarKind, unknown>> = {
  text: '',
  bytes: NO_BYTES,
  bool: false,
  uint32: 0,
  uint64: 0,
  int64: 0,
  double: 0,
  time: undefined,
};

class MessageReader {
  /** The marked fields that were sent with an empty text or 0. */
  blankFields: Set<FieldSchema> | undefined;
  #itemCount = 0;
  #textChars = 0;

  read(reader: ProtoReader, schema: MessageSchema, into: Fields): void {
    for (let number = reader.nextField(); number !== END; number = reader.nextField()) {
      const field = schema.byNumber.get(number);
      if (field === undefined) reader.skip();
      else this.#readField(reader, field, into);
    }
  }

  #readField(reader: ProtoReader, field: FieldSchema, into: Fields): void {
    const { name, type, rule } = field;
    if (rule === 'map') {
      if (!reader.matchOrSkip(WireType.bytes)) return;
      // `NO_TEXTS` is the frozen empty map that all messages share, so replace it before adding the
      // first entry.
      if (into[name] === NO_TEXTS) into[name] = Object.create(null);
      this.#readMapEntry(reader.message(), into[name] as Fields);
    } else if (rule === 'list') {
      this.#readListItem(reader, field, into[name] as unknown[]);
    } else if (reader.matchOrSkip(wireTypeOf(type))) {
      const isMerged = type === 'time' || (typeof type === 'object' && type.is === 'message');
      into[name] = this.#readValue(reader, field, isMerged ? into[name] : undefined);
      if (field.mark !== undefined && !into[name]) (this.blankFields ??= new Set()).add(field);
    }
  }

  /** A map entry is a message with the key in field 1 and the value in field 2. */
  #readMapEntry(reader: ProtoReader, into: Fields): void {
    let name = '';
    let value = '';
    for (let field = reader.nextField(); field !== END; field = reader.nextField()) {
      const isBytes = reader.wireType === WireType.bytes;
      if (field === 1 && isBytes) name = reader.text();
      else if (field === 2 && isBytes) value = reader.text();
      else reader.skip();
    }
    this.#countItem();
    into[name] = value;
  }

  /** Reads one item, or a packed list of numbers. */
  #readListItem(reader: ProtoReader, field: FieldSchema, into: unknown[]): void {
    const wireType = wireTypeOf(field.type);
    const isPacked = reader.wireType === WireType.bytes && wireType !== WireType.bytes;
    if (isPacked) {
      const packed = reader.message();
      while (!packed.done) this.#add(into, this.#readValue(packed, field, undefined));
    } else if (reader.matchOrSkip(wireType))
      this.#add(into, this.#readValue(reader, field, undefined));
  }

  #add(into: unknown[], item: unknown): void {
    this.#countItem();
    into.push(item);
  }

  #countItem(): void {
    if (++this.#itemCount > ITEMS_MAX) throw new DecodeError('too many items');
  }

  #readText(reader: ProtoReader, name: string): string {
    const text = reader.text();
    this.#textChars += text.length;
    if (this.#textChars <= TEXT_CHARS_MAX) return text;
    throw new FieldError(
      aboutField(
        name,
        `is too long: the text fields of a message may have at most ${TEXT_CHARS_MAX} characters in total`,
      ),
    );
  }

  #readValue(reader: ProtoReader, field: FieldSchema, previousOccurrence: unknown): unknown {
    const { type } = field;
    if (type === 'time')
      return readTimestampMs(
        reader.message(),
        field.name,
        previousOccurrence as number | undefined,
      );
    if (type === 'text') return this.#readText(reader, field.name);
    if (typeof type !== 'object') return readScalar(reader, type, field.name);
    if (type.is === 'enum') return readEnumName(reader, type, field.name);
    const message = (previousOccurrence ?? newMessage(type)) as Fields;
    this.read(reader.message(), type, message);
    return message;
  }
}

function wireTypeOf(type: FieldSchema['type']): number {
  if (typeof type === 'object') return type.is === 'enum' ? WireType.varint : WireType.bytes;
  if (type === 'double') return WireType.fixed64;
  return type === 'text' || type === 'bytes' || type === 'time' ? WireType.bytes : WireType.varint;
}

function readScalar(
  reader: ProtoReader,
  kind: Exclude<ScalarKind, 'time' | 'text'>,
  name: string,
): unknown {
  switch (kind) {
    case 'bytes':
      return reader.bytes();
    case 'bool':
      return reader.bool();
    case 'uint32':
      return requireAtMost(reader.uint64(), UINT32_MAX, name, '2^32-1');
    case 'uint64':
      return requireAtMost(reader.uint64(), Number.MAX_SAFE_INTEGER, name, '2^53-1');
    case 'int64':
      return requireSafeInteger(reader.int64(), name);
    case 'double':
      return requireFinite(reader.double(), name);
  }
}

function requireFinite(value: number, name: string): number {
  if (!Number.isFinite(value)) throw new FieldError(aboutField(name, 'is not a finite number'));
  return value;
}

function requireAtMost(value: number, max: number, name: string, maxAsText: string): number {
  if (value > max) throw new FieldError(aboutField(name, `is above ${maxAsText}`));
  return value;
}

function requireSafeInteger(value: number, name: string): number {
  if (!Number.isSafeInteger(value)) throw new FieldError(aboutField(name, 'is beyond 2^53-1'));
  return value;
}

function readEnumName(reader: ProtoReader, type: EnumSchema, field: string): string {
  const name = type.names.get(reader.uint64());
  if (name === undefined) throw new FieldError(aboutField(field, `is not a value of ${type.name}`));
  return name;
}

/**
 * Reads a `google.protobuf.Timestamp`. If the field has occurred before, the two values are merged,
 * as for any message.
 */
function readTimestampMs(reader: ProtoReader, name: string, previousOccurrence = 0): number {
  // Start from the seconds and nanoseconds of the previous occurrence. The fraction is never
  // negative, even before 1970: -1,200 ms is -2 s plus 800 ms.
  const millis = ((previousOccurrence % 1_000) + 1_000) % 1_000;
  let seconds = Math.round((previousOccurrence - millis) / 1_000);
  let nanos = millis * 1_000_000;
  for (let field = reader.nextField(); field !== END; field = reader.nextField()) {
    const isVarint = reader.wireType === WireType.varint;
    if (field === 1 && isVarint) seconds = reader.int64();
    else if (field === 2 && isVarint) nanos = reader.int64();
    else reader.skip();
  }
  if (nanos < 0 || nanos > NANOS_MAX) {
    throw new FieldError(aboutField(name, `has nanos outside of 0 to ${NANOS_MAX}`));
  }
  return requireSafeInteger(seconds * 1_000 + Math.floor(nanos / 1_000_000), name);
}
