/**
 * etcd's messages in the format of etcd's JSON gateway: bytes in base64, 64-bit numbers as strings,
 * enums by name, defaults left out. A request may also use JSON numbers, lowerCamelCase names and
 * unknown fields.
 *
 * A `Layout` describes a message type. The field kinds `int` and `id` are both 64-bit integers, but
 * an `id` is held as a bigint.
 */
import { StringDecoder } from 'node:string_decoder';
import { itemCountUpperBound } from '@kvstore/api';
import { FailureException, refuse } from '@kvstore/contract';
import { EtcdErrors } from '../errors.ts';
import { isPaged, type LargeRow } from '../paged-rows.ts';
import { setField, type Layout, type Message, NestingLimit, type FieldLayout } from './layout.ts';
import { pagedRowsOf, type Piece } from './paged-message.ts';

/**
 * Limit on the JSON items of a request, checked before parsing. `NestingLimit` then counts the
 * nested messages.
 */
const ITEMS_MAX = 200_000;
const BASE64 = /^[\w+/-]*={0,2}$/;
const INTEGER = /^-?\d{1,19}$/;
/** Finds a JSON number of 16 or more digits, which `JSON.parse` might round. */
const LONG_NUMBER = /[:[,]\s*-?\d{16}/;
const EXPECTED = {
  int: 'a 64-bit integer',
  id: 'a 64-bit integer',
  bool: 'true or false',
  bytes: 'base64',
  text: 'a string',
};

/** Throws `FailureException`. An empty body is the empty message. */
export function decodeJson(layout: Layout, text: string): Message {
  return readMessage(layout, text.trim() === '' ? {} : parse(text), new NestingLimit(), 0);
}

export function encodeJson(layout: Layout, message: object): string {
  return JSON.stringify(toJsonObject(layout, message as Message));
}

/**
 * Encodes a response as a list of pieces. A range may have too many rows (key-value pairs) for
 * memory. The response is then "paged": its rows are read a page at a time while it is sent. So a
 * piece is either finished bytes, or such unread rows with the functions that will encode them.
 */
export function jsonPieces(layout: Layout, message: Message): Piece[] {
  if (!isPaged(message)) return [Buffer.from(encodeJson(layout, message))];
  const members = layout.fields.flatMap((field) => {
    const pieces = fieldPieces(message, field);
    return pieces === undefined ? [] : [[Buffer.from(`"${field.name}":`), ...pieces]];
  });
  return joinInBrackets('{', members, '}');
}

/**
 * Encodes one field, or returns undefined if it has its default value. The field holds a scalar,
 * paged rows, one nested message, or a list of messages.
 */
function fieldPieces(message: Message, field: FieldLayout): Piece[] | undefined {
  const { name, nestedLayout, isList } = field;
  const value = message[name];
  if (nestedLayout === undefined)
    return value ? [Buffer.from(JSON.stringify(toJsonValue(field, value)))] : undefined;
  const rows = pagedRowsOf(message, field);
  if (rows !== undefined) {
    // Both functions run later, while the response is sent. A comma precedes all but the first row.
    const encode = (page: readonly object[], isFirst: boolean) =>
      Buffer.from((isFirst ? '' : ',') + page.map((row) => encodeJson(nestedLayout, row)).join());
    const encodeLarge = (large: LargeRow, isFirst: boolean) =>
      largeRowParts(nestedLayout, large, isFirst);
    const pieces = [{ rows, encode, encodeLarge }];
    return isList ? joinInBrackets('[', [pieces], ']') : pieces;
  }
  if (value === undefined) return undefined;
  if (!isList) return jsonPieces(nestedLayout, value as Message);
  const items = (value as Message[]).map((item) => jsonPieces(nestedLayout, item));
  return joinInBrackets('[', items, ']');
}

/**
 * Streams a row whose value is stored in chunks: first its other fields, then the value in base64.
 */
async function* largeRowParts(
  layout: Layout,
  { row, parts: valueChunks }: LargeRow,
  isFirst: boolean,
): AsyncGenerator<Buffer> {
  const otherFieldsJson = encodeJson(layout, row).slice(0, -'}'.length);
  yield Buffer.from(`${isFirst ? '' : ','}${otherFieldsJson},"value":"`);
  // This `StringDecoder` turns bytes into base64 text. It carries an incomplete group of three
  // bytes over to the next chunk.
  const base64Encoder = new StringDecoder('base64');
  for await (const chunk of valueChunks) yield Buffer.from(base64Encoder.write(chunk));
  yield Buffer.from(`${base64Encoder.end()}"}`);
}

function joinInBrackets(open: string, items: readonly Piece[][], close: string): Piece[] {
  const separated = items.flatMap((item, at) => (at === 0 ? item : [Buffer.from(','), ...item]));
  return [Buffer.from(open), ...separated, Buffer.from(close)];
}

function parse(text: string): unknown {
  // An item takes at least one character, so a short text needs no counting.
  if (text.length > ITEMS_MAX && itemCountUpperBound(text) > ITEMS_MAX) {
    throw new FailureException(EtcdErrors.tooManyOperations);
  }
  try {
    return JSON.parse(text, LONG_NUMBER.test(text) ? keepDigits : undefined);
  } catch {
    return refuse('The request is not JSON.');
  }
}

/** Keeps the digits of a large integer, because a JavaScript number would round a lease id. */
function keepDigits(_name: string, value: unknown, context?: { source?: string }): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) ? context?.source : value;
}

function readMessage(
  layout: Layout,
  input: unknown,
  nestingLimit: NestingLimit,
  depth: number,
): Message {
  nestingLimit.countMessage(depth);
  if (typeof input !== 'object' || input === null || Array.isArray(input))
    refuse('A message is not a JSON object.');
  const message = { ...layout.defaults };
  for (const [name, value] of Object.entries(input)) {
    const field = layout.byName.get(name);
    if (field === undefined || value === null) continue;
    if (field.isList !== Array.isArray(value))
      refuse(`${name} must ${field.isList ? '' : 'not '}be a list.`);
    for (const item of field.isList ? (value as unknown[]) : [value]) {
      const decoded = field.nestedLayout
        ? readMessage(field.nestedLayout, item, nestingLimit, depth + 1)
        : scalarOf(field, item);
      if (decoded === undefined) refuse(`${name} must be ${expectedOf(field)}.`);
      setField(message, layout, field, decoded);
    }
  }
  return message;
}

/** Returns undefined if the value does not fit the kind of the field. */
function scalarOf({ kind, names: enumNames }: FieldLayout, value: unknown): unknown {
  if (kind === 'bool') return typeof value === 'boolean' ? value : undefined;
  if (kind === 'text') return typeof value === 'string' ? value : undefined;
  if (kind === 'bytes') {
    // A last group of one character is invalid: its six bits do not make a byte.
    const isBase64 = typeof value === 'string' && value.length % 4 !== 1 && BASE64.test(value);
    return isBase64 ? Buffer.from(value, 'base64') : undefined;
  }
  if (enumNames.includes(value as string)) return enumNames.indexOf(value as string);
  // What remains is an integer, or an enum given by its number.
  const digits = typeof value === 'number' ? String(value) : value;
  if (typeof digits !== 'string' || !INTEGER.test(digits)) return undefined;
  const exact = BigInt(digits);
  const fitsInt64 = BigInt.asIntN(64, exact) === exact;
  if (!fitsInt64) return undefined;
  return kind === 'id' ? exact : Number(exact);
}

function expectedOf({ kind, names: enumNames }: FieldLayout): string {
  return kind === 'enum' || kind === 'message' ? `one of ${enumNames.join(', ')}` : EXPECTED[kind];
}

function toJsonObject({ fields }: Layout, message: Message): Message {
  const json: Message = {};
  for (const field of fields) {
    const value = message[field.name];
    const isDefault = !value || (value as { length?: number }).length === 0;
    if (isDefault) continue;
    json[field.name] = field.isList
      ? (value as unknown[]).map((item) => toJsonValue(field, item))
      : toJsonValue(field, value);
  }
  return json;
}

function toJsonValue(
  { kind, names: enumNames, nestedLayout }: FieldLayout,
  value: unknown,
): unknown {
  if (nestedLayout !== undefined) return toJsonObject(nestedLayout, value as Message);
  if (kind === 'enum') return enumNames[value as number] ?? value;
  if (kind === 'bool') return value;
  if (kind !== 'bytes') return String(value);
  const { buffer, byteOffset, length } = value as Uint8Array;
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}
