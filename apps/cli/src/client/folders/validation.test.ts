import { type KvClient, KvError } from '@kvstore/client';
import type { FolderPlan } from '@kvstore/client/folders';
import { validated } from './validation.ts';

function planOf(keys: number, valueBytes: number): FolderPlan {
  const after = { bytes: new Uint8Array(valueBytes), contentType: 'application/json' };
  const changes = Array.from({ length: keys }, (_, n) => ({ key: `k/${n}`, after }));
  return { changes } as unknown as FolderPlan;
}

function clientOf(call: (name: string, request: { readonly key?: string }) => Promise<object>) {
  return { call } as KvClient;
}

test.each([
  { keys: 4_000, valueBytes: 100, calls: 1 },
  { keys: 3_072, valueBytes: 1_024, calls: 2 },
])('$keys values of $valueBytes bytes take $calls calls that fit a request', async (folder) => {
  const sizes: number[] = [];
  const kv = clientOf(async (_name, request) => {
    sizes.push(JSON.stringify(request).length);
    return {};
  });
  await validated(kv, planOf(folder.keys, folder.valueBytes));
  expect(sizes).toHaveLength(folder.calls);
  expect(Math.max(...sizes)).toBeLessThan(4 * 1024 ** 2);
});

test('a gateway of the previous release validates the values one by one', async () => {
  const kv = clientOf(async (name, { key }) => {
    if (name !== 'SchemaValidate') throw new KvError('ROUTE_NOT_FOUND', 'There is no such route.');
    return key === 'k/1' ? { violation: { key, prefix: 'k/', detail: 'must be object' } } : {};
  });
  await expect(validated(kv, planOf(3, 1))).rejects.toThrow(
    'nothing was changed: "k/1" does not match the schema of "k/": must be object',
  );
});
