/**
 * Writes messages as JSON: fields under their proto names, in the order in which the handler set
 * them; 64-bit numbers, times in ISO 8601. Undefined fields are omitted, and null is
 * written as null.
 *
 * Two paths write the same text:
 *   - `encodeJson` returns one string. A page can have a thousand entries with a dozen members
 *     each, so `objectWriter` builds the writers of the members only once for each schema.
 *   - `jsonParts` yields parts. It walks the outer message itself, and any list item with a long
 *     value. All other nested messages take the first path.
 */
import { assert } from '@kvstore/std';
import type { Draft } from '../draft.ts';
import type { FieldSchema, MessageSchema } from '../schema.ts';
import { ENCODING, encodingOf, textOfBytes, type Encoding } from './encoding.ts';
import { isoTime } from './iso-time.ts';
import { SLICE_BYTES, stringParts, textSlices } from './json-pieces.ts';
import { JSON_MEMBER } from './parse-json.ts';
import { onOneLine, type ValueForm, withJsonMember } from './value-form.ts';

type Fields = Readonly<Record<string, unknown>>;
/**
 * Returns the JSON text of a value. All bytes fields of one message share one `encoding`: base64 if
 * any of them needs it, and UTF-8 otherwise. The JSON object names that encoding in an extra
 * member, after the first bytes field: `{"value":"/w==","encoding":"base64"}`.
 */
type Write = (value: unknown, encoding: Encoding, form: ValueForm) => string;

interface MemberWriter {
  /** The member's name as JSON, followed by a colon. */
  readonly nameWithColon: string;
  readonly isBytes: boolean;
  readonly write: Write;
  /** Writes one item, if the member is a list. */
  readonly writeItem: Write | undefined;
}

/**
 * Writes the member `json`, which embeds a stored JSON value directly. If the caller asks for the
 * `ValueForm` 'json', this member replaces the string in `value`.
 */
const INLINE_JSON_MEMBER: MemberWriter = {
  nameWithColon: `"${JSON_MEMBER}":`,
  isBytes: false,
  write: (value) => onOneLine(textOfBytes(value as Uint8Array, 'utf8')),
  writeItem: undefined,
};

const writers = new WeakMap<MessageSchema, Write>();

export function encodeJson<M>(
  schema: MessageSchema<M>,
  message: Draft<M>,
  form: ValueForm = 'text',
): string {
  // 'utf8' is only a placeholder: the writer of a message chooses the encoding itself.
  return writerOf(schema)(message, 'utf8', form);
}

/**
 * Like `encodeJson`, but yields the text in parts, so that the caller can pause between them: an
 * answer may have a thousand entries. Each item of a list is a part, and a long value is several.
 */
export function* jsonParts<M>(
  schema: MessageSchema<M>,
  given: Draft<M>,
  form: ValueForm = 'text',
): Generator<string> {
  const message = applyValueForm(given, form);
  const encoding = encodingOfAll(bytesFieldNamesOf(schema), message);
  let hasWrittenEncoding = false;
  // The text before the next member. The opening brace goes out with the first member, if any.
  let separator = '{';
  for (const [name, value] of Object.entries(message)) {
    if (value === undefined) continue;
    if (name === JSON_MEMBER) {
      yield separator + INLINE_JSON_MEMBER.nameWithColon;
      separator = ',';
      for (const text of textSlices(value as Uint8Array, 'utf8')) yield onOneLine(text);
      continue;
    }
    const field = schema.byName.get(name);
    if (field === undefined) throw unknownField(schema, name);
    const { nameWithColon, isBytes, write, writeItem } = memberWriterOf(field);
    yield separator + nameWithColon;
    separator = ',';
    if (value === null) yield 'null';
    else if (writeItem !== undefined)
      yield* listParts(field, value as Fields[], writeItem, encoding, form);
    else if (isBytes) yield* stringParts(value as Uint8Array, encoding);
    else yield write(value, encoding, form);
    if (isBytes && value !== null && !hasWrittenEncoding) {
      yield `,"${ENCODING}":"${encoding}"`;
      hasWrittenEncoding = true;
    }
  }
  yield separator === '{' ? '{}' : '}';
}

function* listParts(
  { type }: FieldSchema,
  items: readonly Fields[],
  write: Write,
  encoding: Encoding,
  form: ValueForm,
): Generator<string> {
  const schema = typeof type === 'object' && type.is === 'message' ? type : undefined;
  const bytesFieldNames = schema === undefined ? [] : bytesFieldNamesOf(schema);
  let separator = '[';
  for (const item of items) {
    if (schema !== undefined && bytesFieldNames.some((name) => isLong(item[name]))) {
      yield separator;
      yield* jsonParts(schema, item, form);
    } else yield separator + write(item, encoding, form);
    separator = ',';
  }
  yield separator === '[' ? '[]' : ']';
}

/**
 * For the form 'json', moves a stored JSON value from the member `value` to `json` (see
 * `INLINE_JSON_MEMBER`).
 */
function applyValueForm(message: unknown, form: ValueForm): Fields {
  return form === 'json' ? withJsonMember(message as Fields) : (message as Fields);
}

function isLong(value: unknown): boolean {
  return value instanceof Uint8Array && value.length > SLICE_BYTES;
}

function bytesFieldNamesOf({ fields }: Pick<MessageSchema, 'fields'>): readonly string[] {
  return fields.filter(({ type }) => type === 'bytes').map(({ name }) => name);
}

function writerOf(schema: MessageSchema): Write {
  let write = writers.get(schema);
  if (write === undefined) {
    write = objectWriter(schema);
    writers.set(schema, write);
  }
  return write;
}

function objectWriter(schema: MessageSchema): Write {
  const members = new Map(schema.fields.map((field) => [field.name, memberWriterOf(field)]));
  members.set(JSON_MEMBER, INLINE_JSON_MEMBER);
  const bytesFieldNames = bytesFieldNamesOf(schema);
  return (value, _encoding, form) => {
    const message = applyValueForm(value, form);
    const encoding = encodingOfAll(bytesFieldNames, message);
    let hasWrittenEncoding = false;
    let text = '{';
    for (const name in message) {
      const field = message[name];
      if (field === undefined) continue;
      const member = members.get(name);
      if (member === undefined) throw unknownField(schema, name);
      if (text !== '{') text += ',';
      text += member.nameWithColon;
      text += field === null ? 'null' : member.write(field, encoding, form);
      if (member.isBytes && field !== null && !hasWrittenEncoding) {
        text += `,"${ENCODING}":"${encoding}"`;
        hasWrittenEncoding = true;
      }
    }
    return `${text}}`;
  };
}

function encodingOfAll(names: readonly string[], message: Fields): Encoding {
  for (const name of names) {
    const value = message[name];
    if (value instanceof Uint8Array && encodingOf(value) === 'base64') return 'base64';
  }
  return 'utf8';
}

function memberWriterOf({ name, type, rule }: FieldSchema): MemberWriter {
  const write = rule === 'map' ? (value: unknown) => JSON.stringify(value) : writerOfType(type);
  const isList = rule === 'list';
  return {
    nameWithColon: `"${name}":`,
    isBytes: type === 'bytes',
    write: isList ? listWriter(write) : write,
    writeItem: isList ? write : undefined,
  };
}

function listWriter(write: Write): Write {
  return (value, encoding, form) => {
    let text = '[';
    for (const item of value as readonly unknown[]) {
      if (text !== '[') text += ',';
      text += write(item, encoding, form);
    }
    return `${text}]`;
  };
}

function writerOfType(type: FieldSchema['type']): Write {
  if (typeof type === 'object') {
    // Look up the writer lazily, because message types may be recursive.
    if (type.is === 'message')
      return (value, encoding, form) => writerOf(type)(value, encoding, form);
    return (value) => `"${enumJsonName(value as string)}"`;
  }
  switch (type) {
    case 'time':
      return (value) => `"${isoTime(value as number)}"`;
    case 'bytes':
      return (value, encoding) => quoted(textOfBytes(value as Uint8Array, encoding));
    case 'text':
      return (value) => quoted(value as string);
    case 'double':
      return (value) => {
        assert(Number.isFinite(value), 'a number in JSON must be finite');
        return String(value);
      };
    default:
      return String;
  }
}

/** Matches a double quote, a backslash, or any character that is not printable ASCII. */
const MAY_NEED_ESCAPING = /[^ !#-[\]-~]/;

/**
 * Most strings need no escaping, and just adding quotes takes a third of the time of
 * `JSON.stringify`.
 */
function quoted(text: string): string {
  return MAY_NEED_ESCAPING.test(text) ? JSON.stringify(text) : `"${text}"`;
}

/** Returns the JSON name of an enum value. */
export function enumJsonName(name: string): string {
  return name.toLowerCase();
}

/** A bug in the handler, but no broken invariant: it fails this answer, and does not end the process. */
function unknownField(schema: MessageSchema, name: string): TypeError {
  return new TypeError(`${schema.name} has no field ${name}`);
}
