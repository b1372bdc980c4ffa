/**
 * Compares our protobuf decoders with protobufjs on random and mutated bytes: the schema-driven
 * decoder for every message, and the specialized ones. Ours may reject more input, but must never
 * decode a different value. protobufjs must also read the same value from our encoding of it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  decodeMessage,
  encodeMessage,
  FieldError,
  type FieldSchema,
  type MessageSchema,
  operationNames,
  operationOf,
  streamOf,
} from '@kvstore/api';
import { DecodeError } from '@kvstore/std';
import { amount, type Dice, forSeeds } from '@kvstore/testing';
import protobuf from 'protobufjs';
import { readDelete, readGet, readPut } from './messages.ts';

type Fields = Readonly<Record<string, unknown>>;

const PROTO = join(import.meta.dirname, '../../../../proto/kvstore/v1/kvstore.proto');
const root = new protobuf.Root().loadSync('google/protobuf/timestamp.proto');
protobuf.parse(readFileSync(PROTO, 'utf8'), root, { keepCase: true });

// Messages without fields are left out, because protobufjs refuses a valid group in such a message.
const SCHEMAS = [...operationNames.map((name) => operationOf(name)), streamOf('Watch')]
  .flatMap(({ request, reply }): MessageSchema[] => [request, reply])
  .filter(({ fields }) => fields.length > 0);
const TIME = [1, 2].map((number) => ({ number, type: 'int64', rule: 'one' }) as const);
const PAIR = [1, 2].map((number) => ({ number, type: 'text', rule: 'one' }) as const);
const NUMBERS = [0n, 1n, 2n, 3n, 127n, 128n, 999_999_999n, 10n ** 9n];
const POWERS = [31n, 32n, 53n, 63n, 64n];
const TEXTS = ['', 'a', 'b', 'é', '😀', '\uFEFFa', '\0', '__proto__', 'constructor'];

/** Encodes a varint, sometimes with more bytes than necessary. */
function varint(dice: Dice, value: bigint | number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt(value);
  for (; rest > 127n || dice.oneIn(40); rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.of(...bytes, Number(rest));
}

/** Fields in any order, repeated, unknown, packed or not, and of wrong wire types. */
function wireOf(dice: Dice, fields: readonly Omit<FieldSchema, 'name'>[], depth = 3): Buffer {
  const number = (): Buffer =>
    varint(
      dice,
      dice.oneIn(6) ? 2n ** dice.pick(POWERS) - BigInt(dice.below(2)) : dice.pick(NUMBERS),
    );
  const field = (): Buffer[] => {
    const known = fields.length > 0 && !dice.oneIn(10) ? dice.pick(fields) : undefined;
    const at = known?.number ?? 1 + dice.below(20);
    const tag = (wireType: number): Buffer => varint(dice, at * 8 + wireType);
    const sized = (bytes: Buffer): Buffer[] => [tag(2), varint(dice, bytes.length), bytes];
    if (known === undefined) {
      const group = [tag(3), wireOf(dice, [], depth - 1), tag(4)];
      const fixed = [
        [tag(1), Buffer.alloc(8, 1)],
        [tag(5), Buffer.alloc(4, 1)],
      ];
      return dice.pick([[tag(0), number()], sized(dice.bytes(3)), group, ...fixed]);
    }
    const { type, rule } = known;
    if (rule === 'map') return sized(wireOf(dice, PAIR, depth - 1));
    if (type === 'time') return sized(wireOf(dice, TIME, depth - 1));
    if (type === 'text') return sized(Buffer.from(dice.pick(TEXTS)));
    if (type === 'bytes') return sized(dice.bytes(4));
    if (typeof type === 'object' && type.is === 'message') {
      return sized(wireOf(dice, type.fields, depth - 1));
    }
    const isPacked = rule === 'list' && dice.oneIn(2);
    return isPacked ? sized(Buffer.concat(dice.list(3, number))) : [tag(0), number()];
  };
  return Buffer.concat(dice.list(Math.max(0, 2 * depth), field).flat());
}

function inputFor(dice: Dice, { fields }: MessageSchema): Buffer {
  const bytes = wireOf(dice, fields);
  return dice.oneIn(2) ? bytes : dice.mutated(bytes, [Buffer.of(0x80), Buffer.of(0xff)]);
}

/** Normalizes a message from either decoder for comparison. */
function plain({ fields }: MessageSchema, message: Fields): Fields {
  const shown = ({ name, rule, type }: FieldSchema): unknown => {
    const value = message[name] ?? undefined;
    if (rule === 'optional' && (value === undefined || !Object.hasOwn(message, name)))
      return undefined;
    if (rule === 'list') return (value as unknown[]).map((item) => plainValue(type, item));
    if (rule !== 'map') return value === undefined ? undefined : plainValue(type, value);
    return new Map(value instanceof Map ? value : Object.entries(value ?? {}));
  };
  return Object.fromEntries(fields.map((field) => [field.name, shown(field)]));
}

function plainValue(type: FieldSchema['type'], value: unknown): unknown {
  if (typeof type === 'object' && type.is === 'message') return plain(type, value as Fields);
  if (typeof type === 'object') return typeof value === 'string' ? type.numbers.get(value) : value;
  if (type === 'text' || type === 'bytes') return Buffer.from(value as Uint8Array).toString('hex');
  if (type === 'bool') return value;
  if (type !== 'time') return Number(value);
  if (typeof value === 'number') return value;
  const { seconds, nanos } = value as { seconds: unknown; nanos: number };
  return Number(seconds) * 1_000 + Math.floor(nanos / 1_000_000);
}

function reference(schema: MessageSchema, bytes: Buffer): Fields | string {
  try {
    return plain(schema, root.lookupType(`kvstore.v1.${schema.name}`).decode(bytes));
  } catch (error) {
    return String(error);
  }
}

/** Returns undefined if the decoder rejects the input. */
function attempt(decode: () => unknown): Fields | undefined {
  try {
    return decode() as Fields;
  } catch (error) {
    if (error instanceof DecodeError || error instanceof FieldError) return undefined;
    throw error;
  }
}

test('every message is decoded and encoded compatibly with protobufjs', async () => {
  const seeds = amount(2_000, 15_000);
  let compared = 0;
  await forSeeds(seeds, (dice) => {
    const schema = dice.pick(SCHEMAS);
    const bytes = inputFor(dice, schema);
    const read = attempt(() => decodeMessage(schema, bytes));
    if (read === undefined) return;
    const input = `${schema.name} ${bytes.toString('hex')}`;
    const ours = [input, plain(schema, read)];
    expect(ours).toEqual([input, reference(schema, bytes)]);
    expect(ours).toEqual([input, reference(schema, encodeMessage(schema, read))]);
    compared += 1;
  });
  expect(compared).toBeGreaterThan(seeds / 4);
});

test.each([
  ['Put', readPut],
  ['Get', readGet],
  ['Delete', readDelete],
] as const)('the decoder of %s reads as protobufjs does', async (name, decode) => {
  const seeds = amount(500, 3_000);
  const schema: MessageSchema = operationOf(name).request;
  let compared = 0;
  await forSeeds(seeds, (dice) => {
    const bytes = inputFor(dice, schema);
    const read = attempt(() => decode(bytes));
    // The callers of these decoders reject unknown enum values and inexact numbers.
    if (read === undefined || hasLargeNumber(read) || Number(read['consistency']) > 4) return;
    const input = bytes.toString('hex');
    expect([input, plain(schema, read)]).toEqual([input, reference(schema, bytes)]);
    compared += 1;
  });
  expect(compared).toBeGreaterThan(seeds / 4);
});

function hasLargeNumber(value: unknown): boolean {
  if (typeof value === 'number') return !Number.isSafeInteger(value);
  return typeof value === 'object' && Object.values(value ?? {}).some(hasLargeNumber);
}
