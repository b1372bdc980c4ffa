/**
 * Compares our codec with that of proto-loader for every declared message. proto-loader reads the
 * proto file independently.
 */
import { join } from 'node:path';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { hostileBytes } from '@kvstore/testing';
import * as fc from 'fast-check';
import { itemWriters } from '../gen/item-writers.ts';
import { operations, streams } from '../gen/operations.ts';
import type { EnumSchema, FieldSchema, MessageSchema, ScalarKind } from '../schema.ts';
import { decodeMessage } from './decode-message.ts';
import { encodeMessage } from './encode-message.ts';
import { ProtoWriter } from './proto-writer.ts';
import { SchemaWriters } from './schema-writers.ts';

const service = loadSync('kvstore/v1/kvstore.proto', {
  includeDirs: [join(import.meta.dirname, '../../../../../proto')],
  keepCase: true,
  longs: Number,
  enums: String,
  defaults: true,
})['kvstore.v1.KVStore'] as ServiceDefinition;

type Fields = Record<string, unknown>;

const TIME_MAX = 2 ** 42;
const scalars: Readonly<Record<ScalarKind, fc.Arbitrary<unknown>>> = {
  text: fc.string({ unit: 'grapheme', maxLength: 80 }),
  bytes: fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes)),
  bool: fc.boolean(),
  uint32: fc.oneof(fc.nat(200), fc.nat(2 ** 31 - 1)),
  uint64: fc.oneof(fc.nat(200), fc.maxSafeNat()),
  int64: fc.oneof(fc.integer({ min: -200, max: 200 }), fc.maxSafeInteger()),
  double: fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
  time: fc.integer({ min: -TIME_MAX, max: TIME_MAX }),
};

function messageOf({ fields }: MessageSchema): fc.Arbitrary<Fields> {
  return fc.record(Object.fromEntries(fields.map((field) => [field.name, fieldOf(field)])));
}

function fieldOf({ type, rule }: FieldSchema, inner = messageOf): fc.Arbitrary<unknown> {
  const texts = scalars.text as fc.Arbitrary<string>;
  if (rule === 'map') return fc.dictionary(texts, texts, { maxKeys: 4 });
  const one = typeof type === 'object' ? objectOf(type, inner) : scalars[type];
  if (rule === 'list') return fc.array(one, { maxLength: 4 });
  return rule === 'optional' ? fc.option(one, { nil: undefined }) : one;
}

/** A message in which fields are missing, undefined or null. */
function draftOf({ fields }: MessageSchema): fc.Arbitrary<Fields> {
  const members = fields.map((field) => [field.name, fc.option(fieldOf(field, draftOf))] as const);
  return fc.record(Object.fromEntries(members), { requiredKeys: [] });
}

function objectOf(
  type: EnumSchema | MessageSchema,
  inner: typeof messageOf,
): fc.Arbitrary<unknown> {
  return type.is === 'enum' ? fc.constantFrom(...type.numbers.keys()) : inner(type);
}

/** Converts to proto-loader's form: a time is a message, and unset fields are absent or null. */
function foreign(schema: MessageSchema, message: Fields): Fields {
  const shown = schema.fields.flatMap((field): [string, unknown][] => {
    const value = message[field.name];
    if (value === undefined) return [];
    const items = Array.isArray(value) ? value.map((item) => foreignValue(field, item)) : undefined;
    return [[field.name, items ?? foreignValue(field, value)]];
  });
  return Object.fromEntries(shown);
}

function foreignValue({ type, rule }: FieldSchema, value: unknown): unknown {
  if (rule === 'map' || typeof value !== 'object') {
    if (type !== 'time') return value;
    const millis = (((value as number) % 1_000) + 1_000) % 1_000;
    return { seconds: ((value as number) - millis) / 1_000, nanos: millis * 1_000_000 };
  }
  return typeof type === 'object' && type.is === 'message' ? foreign(type, value as Fields) : value;
}

const withoutNulls = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value), (_name, each: unknown) => (each === null ? undefined : each));

const names = Object.keys(operations) as (keyof typeof operations)[];

test.each(names)('%s: what one codec writes, the other one reads', async (name) => {
  const { request, reply } = operations[name];
  const theirs = service[name]!;
  await fc.assert(
    fc.property(messageOf(request), messageOf(reply), (asked, answered) => {
      const read = decodeMessage<unknown>(
        request,
        theirs.requestSerialize(foreign(request, asked)),
      );
      expect(read).toEqual(asked);
      const bytes = encodeMessage(reply as MessageSchema, answered);
      expect(withoutNulls(theirs.responseDeserialize(bytes))).toEqual(
        withoutNulls(foreign(reply, answered)),
      );
      expect(decodeMessage<unknown>(reply, bytes)).toEqual(answered);
    }),
    { numRuns: 60 },
  );
});

const everyOperation = Object.values({ ...operations, ...streams });

test.each(everyOperation)(
  '$name: generated functions write what the schema says',
  async (operation) => {
    const bySchema = new SchemaWriters({});
    for (const schema of [operation.request, operation.reply] as MessageSchema[]) {
      const write = bySchema.writerFor(schema);
      await fc.assert(
        fc.property(draftOf(schema), (message) => {
          const writer = new ProtoWriter();
          write(writer, message);
          expect(encodeMessage(schema, message)).toEqual(writer.finish());
        }),
        { numRuns: 60 },
      );
    }
  },
);

test('there are generated functions for the entries of a page', () => {
  expect(Object.keys(itemWriters)).toEqual(expect.arrayContaining(['Entry', 'Change']));
});

test("a message gets the shortest length prefix, regardless of the previous message's length", () => {
  const lengths = [
    0, 200, 1, 20_000, 120, 121, 122, 123, 124, 3_000_000, 2, 16_376, 16_377, 16_378,
  ];
  const entries = lengths.map((length) => ({ key: 'k', value: Buffer.alloc(length, 7) }));
  const { reply } = operations.List;
  const bytes = encodeMessage(reply, { entries });
  const shown = entries.map((each) => (each.value.length === 0 ? { key: 'k' } : each));
  expect(bytes.equals(service['List']!.responseSerialize({ entries: shown }))).toBe(true);
  const small = { entries: entries.slice(0, 1) };
  expect(encodeMessage(reply, small)).toEqual(Buffer.from('0a0312016b', 'hex'));
});

test('a time far from 1970 is exact', () => {
  const { reply } = operations.Put;
  const far = Number.MAX_SAFE_INTEGER;
  for (const time of [0, 999, -1, -1_000, -1_001, far, far - 991, far - 992, -far]) {
    const bytes = encodeMessage(reply, { created_at: time });
    expect(decodeMessage(reply, bytes).created_at).toBe(time);
  }
});

test('errors name inexact numbers and unknown enum values', () => {
  const { request } = operations.Get;
  const read = (hex: string) => (): unknown => decodeMessage(request, Buffer.from(hex, 'hex'));
  expect(read('288080808080808010')).toThrow('The field revision is above 2^53-1.');
  expect(read('1863')).toThrow('The field consistency is not a value of Consistency.');
  const { request: priority } = operations.MemberPriority;
  expect(() => decodeMessage(priority, Buffer.from('108080808010', 'hex'))).toThrow(
    'The field priority is above 2^32-1.',
  );
});

test('a time that occurs twice is merged, and input that other decoders would read differently is refused', () => {
  const read = (hex: string): unknown =>
    decodeMessage(operations.Put.reply, Buffer.from(hex, 'hex')).created_at;
  expect(read('32020803320410c0843d')).toBe(3_001);
  expect(() => read('3206108080808008')).toThrow('created_at has nanos outside');
  expect(() => read('98808080800001')).toThrow('a field number is too large');
  const strict = Buffer.from(`18${'80'.repeat(9)}02`, 'hex');
  expect(() => decodeMessage(operations.Delete.request, strict)).toThrow('more than 64 bits');
});

test('a nested message that occurs twice is merged, and a message with too many items is refused', () => {
  const { request } = operations.Put;
  const read = decodeMessage(request, Buffer.from('3a0208013a0210053a021802', 'hex'));
  expect(read.conditions).toEqual({
    exists: true,
    version: 5,
    mod_revision_in: [2],
    mod_revision_not_in: [],
  });
  const flood = Buffer.alloc(400_000, '3200', 'hex');
  expect(() => decodeMessage(request, flood)).toThrow('too many items');
});

hostileBytes('message', {
  samples: [
    Uint8Array.from(
      service['Put']!.requestSerialize({
        namespace: 'default',
        key: 'kéy',
        value: Buffer.from('value'),
        ttl_seconds: -2,
        tags: { a: 'b', c: '' },
        idempotency_key: 'once',
        conditions: { exists: true, version: 300, mod_revision_in: [1, 2 ** 40] },
      }),
    ),
  ],
  decode: (bytes) => decodeMessage(operations.Put.request, Buffer.from(bytes)),
  isOpenEnded: true,
  corpus: join(import.meta.dirname, '../../testdata/hostile'),
});
