/** Random JSON documents keep every digit through each call that reads them and writes them back. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import * as fc from 'fast-check';
import { z } from 'zod';
import { GatewayHarness } from '../../apps/gateway/test-support/gateway-harness.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

interface Document {
  readonly data: unknown;
  readonly items: readonly unknown[];
}

const DOCUMENTS = 100;
const SEED = Number(process.env['SEED'] ?? Date.now() % 2 ** 31);

const number = fc.stringMatching(/^-?(0\.\d{1,25}|[1-9]\d{0,25}(\.\d{1,25})?)([eE][+-]?\d\d?)?$/);
const name = fc.constantFrom('"a"', '"id"', '"0"', '"\\u00e9"', '"\\":1.0"');
const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    number,
    fc.constantFrom('"1.10"', 'true', '1234567890123456800', '0.0000001'),
    fc.array(tie('json'), { maxLength: 4 }).map((items) => `[${items.join(', ')}]`),
    fc
      .uniqueArray(fc.tuple(name, tie('json')), { selector: ([member]) => member })
      .map((members) => `{${members.map((member) => member.join(': ')).join()}}`),
  ),
}));
/** An update may refuse two numbers that are the same float. */
const hasNoTwins = (texts: readonly string[]): boolean => {
  const numbers = new Set(texts.join().match(/-?\d[\d.eE+-]*/g));
  const long = [...numbers].filter((digits) => digits.length > 15);
  return long.every((a) => [...numbers].every((b) => a === b || Number(a) !== Number(b)));
};
const parts = await fc.sample(fc.tuple(json, number).filter(hasNoTwins), {
  seed: SEED,
  numRuns: DOCUMENTS,
});
const documents = parts.map(([data, item]) => `{"data":${data},"items":[${item}]}`);
const keys = documents.map((_, i) => `d/${String(i).padStart(3, '0')}`);

const run = promisify(execFile);
const directory = directoryForAllTests();
const python = pythonWith('dataclasses', 'http.client') ?? '';
const gateway = new GatewayHarness();
const address = () => `http://${gateway.address}`;
let kv: KvClient;

beforeAll(async () => {
  await gateway.start();
  kv = new KvClient(address());
});
afterAll(async () => {
  await kv.close();
  await gateway.close();
});
beforeEach(() =>
  forEachKey((key, i) =>
    kv.put(key, Buffer.from(documents[i] as string), { contentType: 'application/json' }),
  ),
);

const forEachKey = (call: (key: string, i: number) => Promise<unknown>) =>
  Promise.all(keys.map(call));
const command = (...words: string[]) =>
  run(process.execPath, [CLI_MAIN, ...words, '--endpoints', address()]);
/** Moves the stored item, as a new one comes before it. */
const changed = (value?: Document) => value && { ...value, items: ['new', ...value.items] };

/** Parses JSON with each number as its digits. */
function withDigits(text = ''): Document {
  const keepSource = (_name: string, value: unknown, context?: { readonly source?: string }) =>
    typeof value === 'number' ? `digits ${context?.source}` : value;
  return JSON.parse(text, keepSource) as Document;
}

async function expectStored(expected: (before: Document) => unknown, count = DOCUMENTS) {
  const entries = await kv.getMany(keys.slice(0, count));
  expect(entries.map((entry) => withDigits(entry?.text()))).toEqual(
    documents.slice(0, count).map((text) => expected(withDigits(text))),
  );
}

describe(`with SEED=${SEED}, every digit passes through`, () => {
  const items = z.array(z.unknown());

  test.each<[string, (key: string) => Promise<unknown>]>([
    ['update', (key) => kv.update<Document>(key, changed)],
    [
      'transact',
      (key) =>
        kv.transact(async (tx) => tx.put(key, changed((await tx.get<Document>(key))?.value))),
    ],
    [
      'a collection',
      (key) => kv.collection('', z.object({ data: z.unknown(), items })).update(key, changed),
    ],
    [
      'a collection that strips a member',
      (key) => kv.collection('', z.object({ items })).update(key, changed as never),
    ],
  ])('%s', async (_call, change) => {
    await forEachKey(change);
    await expectStored(changed);
  });

  test.each<[string, (key: string) => Promise<unknown>, number]>([
    ['patch', (key) => kv.patch(key, { n: true }), DOCUMENTS],
    [
      'the patch of a collection',
      (key) => kv.collection('', z.object({ n: z.boolean() })).patch(key, { n: true }),
      DOCUMENTS,
    ],
    ['kvstore patch', (key) => command('patch', key, '{"n":true}'), 1],
  ])('%s', async (_call, patch, count) => {
    await Promise.all(keys.slice(0, count).map(patch));
    await expectStored((before) => ({ ...before, n: true }), count);
  });

  test('kvstore export and import', async () => {
    const file = join(directory.path, 'export.jsonl');
    writeFileSync(file, (await command('export', 'd/')).stdout);
    await kv.deleteRange({ prefix: 'd/' });
    await command('import', file);
    await expectStored((before) => before);
  });

  test('kvstore put, txn and revert', async () => {
    await command('put', '--json', ...keys.flatMap((key, i) => [key, documents[i] as string]));
    await expectStored((before) => before);
    const puts = keys.map((key, i) => `{"type":"put","key":"${key}","json":${documents[i]}}`);
    await command('txn', `{"operations":[${puts.join()}]}`);
    await expectStored((before) => before);
    const { revision } = await kv.put('marker', '');
    await forEachKey((key) => kv.put(key, 0));
    await command('revert', 'd', '--revision', String(revision));
    await expectStored((before) => before);
  });

  (python === '' ? test.skip : test)('update, and get with put, in Python', async () => {
    const program = `
from kvstore import KvClient
kv = KvClient('${address()}')
for entry in list(kv.list('d/')):
    kv.put(entry.key, entry.value)
    kv.update(entry.key, lambda value: {**value, 'items': ['new', *value['items']]})`;
    const env = { PYTHONPATH: join(root, 'clients/python'), PYTHONDONTWRITEBYTECODE: '1' };
    await run(python, ['-c', program], { env: { ...process.env, ...env } });
    await expectStored(changed);
  });
});

describe('no number gets other digits', () => {
  const putJson = (key: string, text: string) =>
    kv.put(key, Buffer.from(text), { contentType: 'application/json' });

  test.each<[string, () => Promise<unknown>]>([
    ['update', () => kv.update<unknown[]>('twins', (list) => list?.slice(1))],
    [
      'transact',
      () =>
        kv.transact(async (tx) =>
          tx.put('twins', (await tx.get<unknown[]>('twins'))?.value.slice(1)),
        ),
    ],
  ])('when %s removes an item with the same float', async (_call, removeFirst) => {
    await putJson('twins', '[{"d":1.123456789012345678},{"d":1.123456789012345679}]');
    await removeFirst();
    expect((await kv.get('twins'))?.text()).toBe('[{"d":1.123456789012345679}]');
  });

  test('from a schema that wants a string', async () => {
    await putJson('app/build', '{"version":1.10,"number":7}');
    const coerced = z.object({ version: z.coerce.string() });
    const refusal = 'the number 1.10 would be read as "1.1": store it as a string';
    const config = (build: z.ZodType) => kv.config('app/', { schema: z.object({ build }) });
    await expect(kv.collection('app/', coerced).get('build')).rejects.toThrow(refusal);
    await expect(config(coerced)).rejects.toThrow(refusal);
    await expect(config(z.object({ version: z.string() }))).rejects.toThrow('store it as a string');
    const exact = kv.collection('app/', z.object({ number: z.coerce.string() }));
    expect((await exact.get('build'))?.value).toEqual({ number: '7' });
  });
});
