/** A read-modify-write of the TypeScript client stores what the program meant: counters, and integers of any size. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import { GatewayHarness } from '../../apps/gateway/test-support/gateway-harness.ts';
import { CLI_MAIN } from '../support/command-line.ts';

const ID = 1_234_567_890_123_456_789n;
const DOCUMENT = `{"id":${ID},"n":1}`;

const run = promisify(execFile);
const gateway = new GatewayHarness();
const address = () => gateway.address;
let kv: KvClient;

beforeAll(async () => {
  await gateway.start();
  kv = new KvClient(address());
});
afterAll(async () => {
  await kv.close();
  await gateway.close();
});

/** Typed as a number, but a program in JavaScript gets whatever is stored. */
type Change = (value: number) => unknown;

const WAYS: Readonly<Record<string, (change: Change) => Promise<unknown>>> = {
  update: (change) => kv.update<number>('n', (value = 0) => change(value) as number),
  collection: (change) => kv.collection('', z.any()).update('n', change),
  transact: (change) =>
    kv.transact(async (tx) => tx.put('n', change((await tx.get<number>('n'))?.value ?? 0))),
};

describe.each(Object.entries(WAYS))('%s of a counter', (_way, apply) => {
  test.each<[string, Change, unknown]>([
    ['JSON', (n) => n + 1, 6],
    ['JSON', (n) => String(Number(n) + 1), '6'],
    ['text', (n) => Number(n) + 1, 6],
    ['text', (n) => `${n}1`, '51'],
    ['text', (n) => (n as unknown as string).concat('1'), '51'],
    ['text', (n) => String(Number(n) * 10), '50'],
  ])('that is %s: %s stores %j', async (type, change, expected) => {
    await kv.put('n', '5');
    if (type === 'JSON') await kv.increment('n', 0);
    await apply(change);
    expect((await kv.get('n'))?.value).toBe(expected);
    expect(await kv.increment('n')).toBe(Number(expected) + 1);
  });

  describe.each(['text/plain', 'application/x-www-form-urlencoded', 'application/octet-stream'])(
    'that has the type %s',
    (contentType) => {
      test.each<[string, Change]>([
        ['5', (n) => n + 1],
        ['1.5', (n) => 1 + n],
        ['false', (flag) => !flag],
        ['{"a":1}', (members) => ({ ...(members as unknown as object), b: 2 })],
        ['[1]', (items) => [...(items as unknown as number[]), 2]],
      ])('is refused if the function takes %s for JSON', async (text, change) => {
        await kv.put('n', Buffer.from(text), { contentType });
        await expect(apply(change)).rejects.toThrow('but the function uses it as JSON');
        expect((await kv.get('n'))?.text()).toBe(text);
      });
    },
  );
});

test.each<(cart?: string[]) => unknown>([
  (cart = []) => cart.push('milk'),
  async (cart) => (cart ?? []).push('milk'),
])('the update of a missing key by %s is refused', async (change) => {
  await expect(kv.update('none', change as never)).rejects.toThrow('has returned 1');
  await expect(kv.collection('', z.any()).update('none', change)).rejects.toThrow('has returned 1');
  expect(await kv.get('none')).toBeUndefined();
});

describe.each([
  ['z.bigint()', z.bigint()],
  ['z.coerce.bigint()', z.coerce.bigint()],
])('a collection with %s', (_name, id) => {
  test.each([5n, 1_234_567_890_123_456_800n, ID])('keeps %s exact', async (given) => {
    const rows = kv.collection('', z.object({ id, n: z.number().max(2 ** 61) }));
    await rows.put('row', { id: given, n: 2 ** 60 });
    await rows.update('row', (row) => row);
    expect((await rows.get('row'))?.value).toEqual({ id: given, n: 2 ** 60 });
    await expect(rows.patch('row', { n: 2 ** 62 })).rejects.toThrow(/schema: n: Too big[^;]*$/);
  });
});

test.each<[string, (cart: string[]) => unknown]>([
  ['nothing', (cart) => void cart.push('milk')],
  ['"tea"', (cart) => cart.pop()],
  ['a part of it', (cart) => cart.splice(0, 1)],
])('an update that changes its argument and returns %s is refused', async (returned, change) => {
  await kv.put('cart', ['tea']);
  const message = `has changed its argument, and returned ${returned}`;
  await expect(kv.update('cart', change as never)).rejects.toThrow(message);
  const carts = kv.collection('', z.array(z.string()));
  await expect(carts.update('cart', change as never)).rejects.toThrow(message);
  expect(await carts.update('cart', () => undefined)).toBeUndefined();
  expect((await kv.get('cart'))?.value).toEqual(['tea']);
});

test('an update that changes bytes in place and returns nothing is refused', async () => {
  await kv.put('bytes', Uint8Array.of(200));
  const change = (bytes?: Uint8Array) => void bytes?.fill(201);
  await expect(kv.update('bytes', change)).rejects.toThrow('has changed its argument');
  expect(await kv.update('bytes', () => undefined)).toBeUndefined();
});

describe('an integer beyond 2^53', () => {
  const withId = () => kv.collection('', z.object({ id: z.bigint(), n: z.number() }));
  const withoutId = () => kv.collection('', z.object({ n: z.number() }));
  const sorted = (text = '') => text.slice(1, -1).split(',').sort().join();

  beforeEach(() => kv.put('doc', Buffer.from(DOCUMENT), { contentType: 'application/json' }));

  test.each<[string, () => Promise<unknown>]>([
    ['update', () => kv.update<object>('doc', (doc) => ({ ...doc, n: 2 }))],
    ['patch', () => kv.patch('doc', { id: ID, n: 2 })],
    [
      'transact',
      () =>
        kv.transact(async (tx) => tx.put('doc', { ...(await tx.get<object>('doc'))?.value, n: 2 })),
    ],
    ['the update of a collection', () => withId().update('doc', (doc) => doc && { ...doc, n: 2 })],
    ['the patch of a collection', () => withId().patch('doc', { n: 2 })],
    ['a collection that strips it', () => withoutId().update('doc', () => ({ n: 2 }))],
  ])('passes through %s', async (_, change) => {
    await change();
    expect(sorted((await kv.get('doc'))?.text())).toBe(`"id":${ID},"n":2`);
  });

  test('passes through a queue, its retries and the command line', async () => {
    const queue = kv.queue('q');
    await queue.add((await kv.get('doc'))?.value);
    const seen: unknown[] = [];
    const fail = ({ data }: { data: unknown }) => {
      seen.push(data);
      throw new Error('failed');
    };
    await using _ = await queue.work(fail, { attempts: 2, backoff: '1ms', onError: () => {} });
    await eventually('the job is dead', async () => (await queue.counts()).dead === 1);
    expect(seen.map((data) => (data as { id: unknown }).id === ID)).toEqual([true, true]);
    const words = ['queue', 'dead', 'q', '-o', 'json', '--endpoints', address()];
    const { stdout } = await run(process.execPath, [CLI_MAIN, ...words]);
    expect(stdout).toContain(`"data":${DOCUMENT}`);
  });

  test('is refused in a browser without JSON.rawJSON', async () => {
    const json = JSON as { rawJSON?: unknown };
    const { rawJSON } = json;
    const refusal = { code: 'INVALID_ARGUMENT', message: expect.stringContaining('JSON.rawJSON') };
    json.rawJSON = undefined;
    try {
      await expect(kv.update('doc', (doc) => doc)).rejects.toMatchObject(refusal);
      await expect(kv.put('doc', { id: 1n })).rejects.toMatchObject(refusal);
    } finally {
      json.rawJSON = rawJSON;
    }
    expect((await kv.get('doc'))?.text()).toBe(DOCUMENT);
  });
});
