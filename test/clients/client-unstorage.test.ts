/** Tests the standard operations of the unstorage driver on a real node. */
import { KvClient } from '@kvstore/client';
import kvstore from '@kvstore/client/unstorage';
import { eventually } from '@kvstore/testing';
import { createStorage, type Storage } from 'unstorage';
import { storeForTests } from '../support/store.ts';

let storage: Storage;
afterAll(() => storage.dispose());
const node = storeForTests('npm start');

beforeAll(() => {
  storage = createStorage({ driver: kvstore({ endpoints: node.rest, base: 'app' }) });
});
afterEach(() => storage.clear());

test('an item exists from when it is set until it is removed', async () => {
  expect(await storage.hasItem('s1:a')).toBe(false);
  expect(await storage.getItem('s1:a')).toBeNull();
  await storage.setItem('s1:a', 'text');
  expect(await storage.hasItem('s1:a')).toBe(true);
  expect(await storage.getItem('s1:a')).toBe('text');
  await storage.removeItem('s1:a');
  expect(await storage.hasItem('s1:a')).toBe(false);
});

test.each([0, false, true, null, 'text', '', { json: [1] }, ['é']])(
  '%j round-trips',
  async (value) => {
    await storage.setItem('any', value);
    expect(await storage.getItem('any')).toEqual(value);
  },
);

test('bytes come back as they were', async () => {
  const bytes = Uint8Array.of(0, 200, 255);
  await storage.setItemRaw('data/raw.bin', bytes);
  expect(await storage.getItemRaw('data/raw.bin')).toEqual(bytes);
  expect(await storage.getItemRaw('none')).toBeNull();
});

test('keys are listed below a base, up to a depth', async () => {
  const keys = ['a', 'b:c', 'b:d:e', 'bc'];
  await storage.setItems(keys.map((key) => ({ key, value: key })));
  expect(await storage.getKeys()).toEqual(keys);
  expect(await storage.getKeys('b')).toEqual(['b:c', 'b:d:e']);
  expect(await storage.getKeys('', { maxDepth: 1 })).toEqual(['a', 'b:c', 'bc']);
  const found = await storage.getItems([...keys, 'none']);
  expect(found.map(({ value }) => value)).toEqual([...keys, null]);
  await kvstore({ endpoints: node.rest, base: 'app' }).clear('b:');
  expect(await storage.getKeys()).toEqual(['a', 'bc']);
});

test('clear leaves what is not below its base', async () => {
  const client = new KvClient(node.rest);
  const all = createStorage({ driver: kvstore({ client }) });
  await all.setItem('apple', 1);
  await client.put('apple', 'of another namespace');
  await storage.setItem('a', 1);
  await storage.clear();
  expect(await all.getKeys()).toEqual(['apple']);
  await all.clear();
  expect(await all.getKeys()).toEqual([]);
  expect(await client.count()).toBe(1);
});

test('an item expires after its time to live', async () => {
  await storage.setItem('long', 'x', { ttl: 60 });
  await storage.setItem('short', 'x', { ttl: 0.1 });
  const meta = await storage.getMeta('long');
  expect(meta.ttl).toBeGreaterThan(50);
  expect(meta.ttl).toBeLessThanOrEqual(60);
  expect(meta.mtime).toBeInstanceOf(Date);
  await eventually('it is gone', async () => !(await storage.hasItem('short')));
  expect(await storage.getKeys()).toEqual(['long']);
});

test('changes that others make are reported', async () => {
  const told: string[] = [];
  const stop = await storage.watch((event, key) => told.push(`${event} ${key}`));
  const other = createStorage({ driver: kvstore({ endpoints: [node.rest], base: 'app:' }) });
  await other.setItem('a:b', 1);
  await other.removeItem('a:b');
  await eventually('both are told', () => told.length === 2);
  expect(told).toEqual(['update a:b', 'remove a:b']);
  await stop();
  await other.dispose();
});

test('a watch reports a failure or a listener that throws, and misses no change', async () => {
  const errors: unknown[] = [];
  const told: string[] = [];
  const sockets: WebSocket[] = [];
  class Recorded extends WebSocket {
    constructor(...given: ConstructorParameters<typeof WebSocket>) {
      super(...given);
      sockets.push(this);
    }
  }
  const client = new KvClient(node.rest, { WebSocket: Recorded });
  const driver = kvstore({ client, base: 'app', onError: (error) => errors.push(error) });
  await driver.watch((_event, key) => {
    if (told.push(key) === 1) throw new Error('of the listener');
  });
  // What the store sends when its token has changed.
  const data = JSON.stringify({ op: 'error', code: 'UNAUTHENTICATED', detail: 'wrong token' });
  sockets[0]?.dispatchEvent(new MessageEvent('message', { data }));
  await eventually('the failure is reported', () => errors.length === 1);
  await storage.setItem('a', 1);
  await storage.setItem('b', 1);
  await eventually('both are told', () => told.length === 2);
  expect(told).toEqual(['a', 'b']);
  expect(errors).toMatchObject([{ code: 'UNAUTHENTICATED' }, { message: 'of the listener' }]);
  await driver.dispose();
  expect(sockets.at(-1)?.readyState).toBeGreaterThan(WebSocket.OPEN);
});

test('options that would be ignored are refused', async () => {
  const client = new KvClient(node.rest);
  expect(() => kvstore({ client, token: 'unused' })).toThrow(
    'token has no effect together with client',
  );
  await expect(storage.setItem('a', 1, { ttl: NaN })).rejects.toThrow('NaN is not a duration');
});
