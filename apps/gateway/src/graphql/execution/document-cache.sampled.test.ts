import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { some } from '@kvstore/testing';
import { CACHE_BYTES_MAX, DocumentCache } from './document-cache.ts';
import { Engine } from './engine.ts';
import type { Variables } from './plan.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await Engine.start();
});
afterAll(() => engine.close());

const call = (document: string, variables: Variables = {}) => ({
  document,
  variables,
  operationName: undefined,
});
const times = (count: number, part: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => part(at)).join(' ');

function heapBytes(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}

test('a document is compiled once, and its variables are checked each time', () => {
  const cache = new DocumentCache(engine.schema);
  const listing = 'query ($n: Int) { keys(first: $n) { nodes { key } } }';
  const { plan } = cache.prepare(call(listing, { n: 1 }));
  expect(cache.prepare(call(listing, { n: 2 })).plan).toBe(plan);
  expect(() => cache.prepare(call(listing, { n: 30_000 }))).toThrow('60001 fields to answer');
  expect(() => cache.prepare(call(listing, { n: 'two' }))).toThrow(AggregateError);
  expect(cache.misses).toBe(1);
});

const ENTRY =
  'fragment e on Entry { id key text version tags { name value } createdAt updatedAt lease }';
const CONDITIONAL = `query (${times(16, (n) => `$c${n}: Boolean!`)}) {
  ${times(16, (n) => `k${n}: key(key: "a") @skip(if: $c${n}) { ...e }`)} } ${ENTRY}`;
const bitsOf = (at: number) =>
  Object.fromEntries(Array.from({ length: 16 }, (_, n) => [`c${n}`, (at >> n) % 2 === 1]));

const FLOODS = [
  ['short documents', 4_000, (at: number) => call(`{ key(key: "${at}") { id text } }`)],
  ['long texts', 300, (at: number) => call(`{ key(key: "${at}${'€'.repeat(60_000)}") { id } }`)],
  [
    'escaped texts',
    60,
    (at: number) => call(`{ key(key: "${at}${'a\\n'.repeat(20_000)}") { id } }`),
  ],
  ['comments', 80, (at: number) => call(`{ k${at}: __typename } ${'#\n'.repeat(5_000)}`)],
  [
    'fragments',
    60,
    (at: number) => call(`{ ${times(100, (n) => `k${n}: key(key: "${at}") { ...e }`)} } ${ENTRY}`),
  ],
  ['conditions', 1_000, (at: number) => call(CONDITIONAL, bitsOf(at))],
] as const;

test.each(some(FLOODS, 2))(
  '%s do not grow the heap beyond the bound, or evict a document in use',
  (_, count, callAt) => {
    const before = heapBytes();
    const cache = new DocumentCache(engine.schema);
    const used = call('{ __typename }');
    const { plan } = cache.prepare(used);
    for (let at = 0; at < count; at++) {
      cache.prepare(callAt(at));
      cache.prepare(used);
    }
    expect(heapBytes() - before).toBeLessThan(CACHE_BYTES_MAX);
    expect(cache.prepare(used).plan).toBe(plan);
  },
);
