/**
 * Decodes JSON into an API message. Decoding is strict, because ignoring a mistyped field could
 * drop a write's condition or time to live. An unknown name is rejected with the nearest valid one
 * as a hint. A value of the wrong type is rejected too. Null means that a field is not given,
 * unless its mark refuses that. Throws `FieldError`.
 */
import { nearestName, parseTime, type Phrase, phrase } from '@kvstore/std';
import { BodyError } from '../field-error.ts';
import { checkMarks, withEmptyFieldsCleared } from '../marked-fields.ts';
import { newMessage } from '../protobuf/decode-message.ts';
import type { FieldSchema, MessageSchema, ScalarKind } from '../schema.ts';
import { bytesOfText, ENCODING, type Encoding } from './encoding.ts';
import { JSON_CONTENT_TYPE, storedJson, takesJsonValue } from './json-value.ts';
import { JSON_MEMBER, NESTING_MAX } from './parse-json.ts';
import { numberRange, enumValue, enumChoices } from './values.ts';

type JsonObject = Record<string, unknown>;
type Names = ReadonlySet<string>;

const NO_NAMES: Names = new Set();

/**
 * `value` is the result of `parseJson`. `nonBodyFields` names the fields that the request has outside
 * of its body. Missing fields get their defaults.
 */
export function decodeJson<M>(
  schema: MessageSchema<M>,
  value: unknown,
  nonBodyFields = NO_NAMES,
): M {
  checkMarks(schema, value);
  const fields = isObject(value) ? withEmptyFieldsCleared(schema, value) : value;
  return decodeObject(schema, fields, '', nonBodyFields) as M;
}

/**
 * Decodes one message. `path` locates the object for error messages: empty for the body itself, and
 * otherwise with a trailing dot. Each text passed to `refuse` completes the sentence "The body …".
 */
function decodeObject(
  schema: MessageSchema,
  value: unknown,
  path: string,
  nonBodyFields = NO_NAMES,
): JsonObject {
  if (!isObject(value)) {
    const names = bodyFieldsOf(schema, nonBodyFields)
      .map(({ name }) => name)
      .join(', ');
    return refuse(
      `${path === '' ? 'must be' : `needs ${path.slice(0, -1)},`} a JSON object with ${names}`,
    );
  }
  if (value[JSON_MEMBER] !== undefined && takesJsonValue(schema)) {
    return decodeObject(schema, withJsonAsText(schema, value, path), path, nonBodyFields);
  }
  // A message with bytes fields accepts one member that is not in its schema: `ENCODING`, which
  // says how those fields are written.
  const encoding = schema.hasBytes ? encodingIn(value, path) : 'utf8';
  const decoded = newMessage(schema) as JsonObject;
  for (const name of Object.keys(value)) {
    if (nonBodyFields.has(name))
      refuse(`has ${name} again: it is already set in the URL or a header`);
    const field = schema.byName.get(name);
    if (field !== undefined) {
      if (value[name] !== null)
        decoded[name] = decodeField(field, value[name], path + name, encoding);
    } else if (name !== ENCODING || !schema.hasBytes) {
      refuse(unknownFieldText(name, bodyFieldsOf(schema, nonBodyFields), path));
    }
  }
  for (const { name, rule, type } of schema.fields) {
    if (rule === 'required' && !isGiven(value[name]) && !nonBodyFields.has(name))
      refuseType(type, path + name);
  }
  return decoded;
}

/**
 * A client may pass a value as JSON, in the member `json`. Converts that form to the ordinary one:
 * text in `value`, with a JSON content type by default.
 */
function withJsonAsText(
  schema: MessageSchema,
  { json, ...fields }: JsonObject,
  path: string,
): JsonObject {
  for (const name of ['value', 'number', ENCODING, 'content_encoding']) {
    if (isGiven(fields[name]))
      refuse(phrase`has both ${{ field: `${path}json` }} and ${name}: use only one`);
  }
  fields['value'] =
    storedJson(json) ?? refuse(`has more than ${NESTING_MAX} levels in ${path}json`);
  if (schema.byName.has('content_type') && (fields['content_type'] ?? '') === '')
    fields['content_type'] = JSON_CONTENT_TYPE;
  return fields;
}

function bodyFieldsOf({ fields }: MessageSchema, nonBodyFields: Names): readonly FieldSchema[] {
  return fields.filter(({ name }) => !nonBodyFields.has(name));
}

function encodingIn(value: JsonObject, path: string): Encoding {
  const encoding = value[ENCODING] ?? 'utf8';
  if (encoding === 'utf8' || encoding === 'base64') return encoding;
  return refuseValue(path + ENCODING, '"utf8" or "base64"');
}

function unknownFieldText(name: string, known: readonly FieldSchema[], path: string): Phrase {
  const nearest = nearestName(
    name,
    known.map((field) => field.name),
  );
  const hint =
    nearest === undefined ? 'no fields are accepted here' : `the nearest is "${nearest}"`;
  const escaped = JSON.stringify(path + name.slice(0, 64)).slice(1, -1);
  return phrase`has no field "${{ field: escaped }}"; ${hint}`;
}

function decodeField(
  field: FieldSchema,
  value: unknown,
  path: string,
  encoding: Encoding,
): unknown {
  if (field.rule === 'map') return decodeMap(value, path);
  if (field.rule !== 'list') return decodeItem(field.type, value, path, encoding);
  if (!Array.isArray(value)) return refuseValue(path, 'a list');
  return value.map((item, i) => decodeItem(field.type, item, `${path}[${i}]`, encoding));
}

function decodeMap(value: unknown, path: string): JsonObject {
  if (!isObject(value)) return refuseValue(path, 'a JSON object of strings');
  // No prototype, because the keys come from the client.
  const map = Object.create(null) as JsonObject;
  for (const [name, text] of Object.entries(value)) {
    map[requireString(name, path)] = requireString(text, `${path}.${name.slice(0, 64)}`);
  }
  return map;
}

function decodeItem(
  type: FieldSchema['type'],
  value: unknown,
  path: string,
  encoding: Encoding,
): unknown {
  if (typeof type === 'object') {
    if (type.is === 'message') return decodeObject(type, value, `${path}.`);
    return (typeof value === 'string' && enumValue(type, value)) || refuseType(type, path);
  }
  switch (type) {
    case 'text':
      return requireString(value, path);
    case 'bytes':
      return bytesOfText(requireString(value, path), encoding) ?? refuseValue(path, 'base64');
    case 'bool':
      return typeof value === 'boolean' ? value : refuseType(type, path);
    case 'time':
      return (typeof value === 'string' ? parseTime(value) : undefined) ?? refuseType(type, path);
    default:
      return decodeNumber(value, type, path);
  }
}

function requireString(value: unknown, path: string): string {
  if (typeof value !== 'string') return refuseType('text', path);
  return value.isWellFormed() ? value : refuse(`has half a surrogate pair in ${path}`);
}

function decodeNumber(value: unknown, type: ScalarKind, path: string): number {
  if (typeof value !== 'number' || !(type === 'double' || Number.isInteger(value)))
    return refuseType(type, path);
  const { min, max, shown: rangeText } = numberRange(type);
  return value >= min && value <= max ? value : refuseValue(path, rangeText);
}

function refuseType(type: FieldSchema['type'], path: string): never {
  return refuseValue(path, describeType(type));
}

function describeType(type: FieldSchema['type']): string {
  if (typeof type === 'object') return type.is === 'enum' ? enumChoices(type) : 'a JSON object';
  if (type === 'text' || type === 'bytes') return 'a string';
  if (type === 'double') return 'a number';
  if (type === 'bool') return 'true or false';
  return type === 'time' ? 'a time such as 2026-01-02T03:04:05.678Z' : 'an integer';
}

function isGiven(value: unknown): boolean {
  return value !== undefined && value !== null;
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function refuseValue(field: string, expected: string): never {
  refuse(phrase`needs ${{ field }}, ${expected}`);
}

function refuse(fault: Phrase): never {
  throw new BodyError(fault);
}
