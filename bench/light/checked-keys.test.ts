import { CheckedKeys, KEY_COUNT } from './checked-keys.ts';
import type { Connection } from './connections.ts';

const DOCUMENTS = Array.from({ length: 100 }, (_, number) => ({ number }));

function memoryConnection(): Connection {
  const stored = new Map<string, number>();
  let revision = 0;
  return {
    get: (key) => Promise.resolve(structuredClone(DOCUMENTS[stored.get(key) ?? -1])),
    put(key, index) {
      stored.set(key, index);
      return Promise.resolve(++revision);
    },
    close() {},
  };
}

async function writtenKeys(connection: Connection): Promise<CheckedKeys> {
  const keys = new CheckedKeys('test', connection, DOCUMENTS);
  await keys.callEachKey('put');
  return keys;
}

test('a correct store passes with as many callers as keys', async () => {
  const keys = await writtenKeys(memoryConnection());
  const runCaller = async () => {
    for (const operation of ['put', 'get', 'put', 'get'] as const) await keys.call(operation);
  };
  await expect(Promise.all(Array.from({ length: KEY_COUNT }, runCaller))).resolves.toBeDefined();
});

test('a get that returns the document before the last put is rejected', async () => {
  const connection = memoryConnection();
  const keys = await writtenKeys(connection);
  connection.put = () => Promise.resolve(1_000);
  await keys.call('put');
  await expect(keys.callEachKey('get')).rejects.toThrow('test-0 did not return its last put');
});

test.each([1, Number.NaN])(
  'a second put that returns revision %d is rejected',
  async (revision) => {
    const connection = memoryConnection();
    const keys = await writtenKeys(connection);
    connection.put = () => Promise.resolve(revision);
    await expect(keys.call('put')).rejects.toThrow(`returned revision ${revision} after 1`);
  },
);
