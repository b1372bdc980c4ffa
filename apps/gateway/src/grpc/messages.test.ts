/** Compares our codec with that of proto-loader for the same declaration. */
import * as fc from 'fast-check';
import { ProtoReader, ProtoWriter } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { checksumOf } from '@kvstore/service';
import { logTimeMs, revision, DecodeError } from '@kvstore/std';
import { encodeDeleted, encodeGetResponse, encodePut } from './encode.ts';
import { ConsistencyNumber, readDelete, readGet, readPut } from './messages.ts';
import { loadProto } from '../../test-support/service-definition.ts';

const { service } = loadProto();

function request(method: string, message: object): Buffer {
  return service[method]!.requestSerialize(message);
}

function response(method: string, bytes: Buffer): object {
  return service[method]!.responseDeserialize(bytes);
}

const numbers = fc.oneof(fc.maxSafeNat(), fc.nat(300), fc.constant(0));
const texts = fc.string({ unit: 'grapheme', maxLength: 200 });
const conditions = fc.option(
  fc.record(
    {
      exists: fc.boolean(),
      version: numbers,
      mod_revision_in: fc.array(numbers),
      mod_revision_not_in: fc.array(numbers),
    },
    { requiredKeys: [] },
  ),
  { nil: undefined },
);
const tags = fc.dictionary(texts, texts, { maxKeys: 20 });

function readConditions(given: object | undefined): object | undefined {
  if (given === undefined) return undefined;
  const defaults = { exists: undefined, version: undefined };
  return { ...defaults, mod_revision_in: [], mod_revision_not_in: [], ...given };
}

test('a PutRequest is read as it was written', async () => {
  const messages = fc.record({
    namespace: texts.filter(Boolean),
    key: texts,
    value: fc.uint8Array({ maxLength: 400 }).map((bytes) => Buffer.from(bytes)),
    content_type: texts,
    ttl_seconds: fc.maxSafeInteger(),
    tags,
    idempotency_key: texts,
    message: texts,
    lease: numbers,
    conditions,
  });
  await fc.assert(
    fc.property(messages, (message) => {
      const read = readPut(request('Put', message));
      expect(Buffer.from(read.key)).toEqual(Buffer.from(message.key));
      expect(Buffer.from(read.value)).toEqual(message.value);
      expect(new Map(read.tags)).toEqual(new Map(Object.entries(message.tags)));
      expect(read).toMatchObject({
        namespace: message.namespace,
        content_type: message.content_type,
        ttl_seconds: message.ttl_seconds,
        idempotency_key: message.idempotency_key,
        message: message.message,
        lease: message.lease,
        conditions: readConditions(message.conditions),
      });
    }),
  );
});

test('a GetRequest and a DeleteRequest are read as they were written', async () => {
  const gets = fc.record({
    namespace: texts.filter(Boolean),
    key: texts,
    consistency: fc.constantFrom('LINEARIZABLE', 'LEASE', 'SESSION', 'EVENTUAL'),
    min_revision: numbers,
    revision: numbers,
  });
  await fc.assert(
    fc.property(gets, (message) => {
      const name = message.consistency.toLowerCase() as keyof typeof ConsistencyNumber;
      expect(readGet(request('Get', message))).toEqual({
        ...message,
        key: Buffer.from(message.key),
        consistency: ConsistencyNumber[name],
        time: '',
      });
    }),
  );
  const deletes = fc.record({
    namespace: texts.filter(Boolean),
    key: texts,
    strict: fc.boolean(),
    idempotency_key: texts,
    message: texts,
    conditions,
  });
  await fc.assert(
    fc.property(deletes, (message) => {
      expect(readDelete(request('Delete', message))).toEqual({
        ...message,
        key: Buffer.from(message.key),
        conditions: readConditions(message.conditions),
      });
    }),
  );
});

const times = fc.record({
  createdAt: fc.maxSafeNat().map(logTimeMs),
  updatedAt: fc.nat().map(logTimeMs),
  expiresAt: fc.option(fc.nat().map(logTimeMs), { nil: undefined }),
});
const names = fc.record({ namespace: texts, key: texts });

function timestamp(timeMs: number | undefined): object | null {
  if (timeMs === undefined) return null;
  return { seconds: Math.floor(timeMs / 1_000), nanos: (timeMs % 1_000) * 1_000_000 };
}

function shownTimes(of: { createdAt: number; updatedAt: number; expiresAt: number | undefined }) {
  return {
    created_at: timestamp(of.createdAt),
    updated_at: timestamp(of.updatedAt),
    expires_at: timestamp(of.expiresAt),
  };
}

test('clients decode responses as they were written', async () => {
  const entries = fc.record({
    value: fc.uint8Array({ maxLength: 40_000 }),
    contentType: texts,
    tags,
    numbers: fc.tuple(numbers, numbers, numbers, numbers),
    lease: fc.option(fc.integer({ min: 1, max: 2 ** 50 }), { nil: undefined }),
    times,
  });
  await fc.assert(
    fc.property(names, entries, ({ namespace, key }, { numbers: [a, b, c, d], times, ...rest }) => {
      const name = { namespace, key: Buffer.from(key) };
      const list = Object.entries(rest.tags).map(([name, value]) => ({ name, value }));
      const entry = {
        value: rest.value,
        contentType: rest.contentType,
        tags: list,
        version: a,
        createRevision: revision(b),
        modRevision: revision(c),
        ...times,
        ...(rest.lease !== undefined && { lease: rest.lease }),
      };
      const found = encodeGetResponse(name, { kind: 'found', entry, revision: revision(d) });
      expect(response('Get', found)).toEqual({
        namespace,
        key,
        value: Buffer.from(rest.value),
        content_type: rest.contentType,
        tags: rest.tags,
        version: a,
        create_revision: b,
        mod_revision: c,
        revision: d,
        ...shownTimes(times),
        content_encoding: '',
        checksum: checksumOf(rest.value),
        ...(rest.lease !== undefined && { lease: rest.lease }),
      });
      const numbers = { version: a, revision: revision(b), createRevision: revision(c) };
      expect(response('Put', encodePut(name, { kind: 'put', ...numbers, ...times }))).toEqual({
        namespace,
        key,
        version: a,
        revision: b,
        create_revision: c,
        ...shownTimes(times),
      });
    }),
    { numRuns: 300 },
  );
  for (const existed of [true, false]) {
    const bytes = encodeDeleted({ kind: 'deleted', revision: revision(7), existed });
    expect(response('Delete', bytes)).toEqual({ revision: 7, existed });
  }
});

test('a message truncated at any byte is refused or read up to a field', () => {
  const whole = request('Put', {
    namespace: 'n',
    key: 'k',
    value: Buffer.from('v'),
    tags: { a: 'b' },
    conditions: { version: 300, mod_revision_in: [1, 2] },
  });
  let refused = 0;
  for (let cut = 0; cut < whole.length; cut++) {
    try {
      readPut(whole.subarray(0, cut));
    } catch (error) {
      expect(error).toBeInstanceOf(DecodeError);
      refused++;
    }
  }
  expect(refused).toBe(whole.length - 5);
});

test.each([
  ['a field number 0', '00'],
  ['wire type 6', '0e'],
  ['an end of a group without a start', '7c'],
  ['a group without an end', '7b'],
  ['a group that ends as another one', '7b8401'],
  ['groups nested without end', '7b'.repeat(1_000)],
  ['a fixed32 that passes the end', '7d0000'],
  ['a fixed64 that passes the end', '7900'],
  ['a surrogate', '1203eda080'],
  ['a text cut within a character', '1201c3'],
])('%s is refused', (_what, hex) => {
  for (const read of [readPut, readGet, readDelete]) {
    expect(() => read(Buffer.from(hex, 'hex'))).toThrow(DecodeError);
  }
});

test('unknown fields, groups and wrong wire types are skipped, and lists may be packed or not', () => {
  const hex = '7b780a7c7900000000000000007d00000000080712016b0a016e';
  expect(readGet(Buffer.from(hex, 'hex'))).toMatchObject({ namespace: 'n', revision: 0 });
  const lists = Buffer.from('3a09180118022203040506', 'hex');
  expect(readPut(lists).conditions).toMatchObject({
    mod_revision_in: [1, 2],
    mod_revision_not_in: [4, 5, 6],
  });
});

test('a nested message that occurs twice is merged', () => {
  const twice = Buffer.from('3a0208013a021005', 'hex');
  expect(readPut(twice).conditions).toMatchObject({ exists: true, version: 5 });
});

test('a nested message that occurs a million times is merged into one, and its lists are not copied', () => {
  const lists = '3a0a'.concat('1a03010203', '2203040506');
  const bytes = Buffer.concat([Buffer.from(lists, 'hex'), Buffer.alloc(2_000_000, '3a00', 'hex')]);
  expect(readPut(bytes).conditions).toEqual({
    exists: undefined,
    version: undefined,
    mod_revision_in: [1, 2, 3],
    mod_revision_not_in: [4, 5, 6],
  });
});

test('revisions or tags just above the limit are decoded, and a flood of them is rejected', () => {
  const put = (revisions: number, tags: number): ReturnType<typeof readPut> =>
    readPut(
      request('Put', {
        conditions: { mod_revision_in: new Array(revisions).fill(7) },
        tags: Object.fromEntries(Array.from({ length: tags }, (_, i) => [`t${i}`, 'v'])),
      }),
    );
  const read = put(Limits.conditionRevisionsMax + 1, Limits.tagsMax + 1);
  expect(read.conditions?.mod_revision_in).toHaveLength(Limits.conditionRevisionsMax + 1);
  expect(read.tags?.size).toBe(Limits.tagsMax + 1);
  expect(() => put(5_000, 0)).toThrow('too many revisions');
  expect(() => put(0, 2_000)).toThrow('too many tags');
  const unpacked = Buffer.concat([
    Buffer.from('22904e', 'hex'),
    Buffer.alloc(10_000, '2001', 'hex'),
  ]);
  expect(() => readDelete(unpacked)).toThrow('too many revisions');
});

test('64-bit numbers are handled at the limits of their range', () => {
  const read = (hex: string): readonly [number, number] => {
    const bytes = Buffer.from(hex, 'hex');
    return [new ProtoReader(bytes).uint64(), new ProtoReader(bytes).int64()];
  };
  expect(read('ffffffffffffffffff01')).toEqual([2 ** 64, -1]);
  expect(read('ffffffffffffffff7f')).toEqual([2 ** 63, 2 ** 63]);
  expect(read('80808080808080808001')).toEqual([2 ** 63, -(2 ** 63)]);
  expect(read('fdffffffffffffffff01')[1]).toBe(-3);
  expect(() => read('ffffffffffffffffffff01')).toThrow(DecodeError);
});

test('a nested message of any length leaves the following fields intact', () => {
  for (const length of [0, 1, 125, 126, 127, 128, 129, 16_381, 16_383, 16_384, 20_000]) {
    const writer = new ProtoWriter();
    writer.message(1, (inner) => inner.bytes(1, Buffer.alloc(length, 7))).uint(2, 9);
    const reader = new ProtoReader(writer.finish());
    expect(reader.nextField()).toBe(1);
    const inner = reader.message();
    expect(inner.nextField()).toBe(length === 0 ? 0 : 1);
    if (length > 0) expect(inner.bytes()).toEqual(Buffer.alloc(length, 7));
    expect(reader.nextField()).toBe(2);
    expect(reader.uint64()).toBe(9);
  }
});
