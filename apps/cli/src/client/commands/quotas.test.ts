import { readArguments } from '@kvstore/config';
import { clientCommandOf } from '../client-commands.ts';
import type { Session } from '../session.ts';
import { folderQuotaRow, quotaRow } from './quotas.ts';

/** The request that `kvstore quota set` sends. */
async function requestOf(...words: readonly string[]): Promise<unknown> {
  const command = clientCommandOf(['quota', 'set']);
  const requests: unknown[] = [];
  const call = (_: string, request: unknown) => Promise.resolve({ calls: requests.push(request) });
  const session = { kv: { call }, namespace: 'own', output: { printDocument: () => undefined } };
  const given = readArguments(words, command?.options ?? {}, false);
  await command?.run(session as unknown as Session, given);
  return requests[0];
}

test.each([
  ['4096', 4_096],
  ['0', 0],
  ['500MB', 500 * 2 ** 20],
  ['1.5 GB', 1.5 * 2 ** 30],
  ['2TiB', 2 * 2 ** 40],
  ['0.1k', 102],
])('--bytes %s is %i', async (size, bytes) => {
  expect(await requestOf('shop', '--bytes', size)).toEqual({ namespace: 'shop', bytes, clear: [] });
});

test.each(['1.5', '1,5GB', 'GB', '5PB', '99999999TB'])('--bytes %s is refused', async (size) => {
  await expect(requestOf('--bytes', size)).rejects.toThrow(/a size such as/);
});

test('--keys 0 is a valid limit, and a quota without any limit is refused', async () => {
  expect(await requestOf('--keys', '0')).toEqual({ namespace: 'own', keys: 0, clear: [] });
  expect(await requestOf('--bytes', 'none')).toEqual({ namespace: 'own', clear: ['bytes'] });
  await expect(requestOf('shop')).rejects.toThrow(/quota delete/);
});

test('a row shows the usage next to each limit', () => {
  const quota = { namespace: 'shop', bytes: 2_048, used_keys: 3, used_bytes: 1_536 };
  expect(quotaRow({ ...quota, used_percent: 75 })).toEqual({
    namespace: 'shop',
    keys: '3',
    bytes: '1.5 KB of 2 KB',
    used: '75 %',
  });
});

test('--each passes its prefix, and an empty one never sets the quota of the namespace', async () => {
  const request = await requestOf('shop', '--each', 'users/', '--keys', '1');
  expect(request).toEqual({ namespace: 'shop', prefix: 'users/', keys: 1, clear: [] });
  await expect(requestOf('shop', '--each', '', '--keys', '1')).rejects.toThrow('--each is empty');
});

test('the row of a quota for folders shows its limits, or the usage of one folder', () => {
  const quota = { namespace: 'shop', prefix: 'users/', bytes: 2_048 };
  expect(Object.values(folderQuotaRow(quota)).join()).toBe('shop,users/,no limit,2 KB,enforced');
  const usage = { folder: 'ann', used_keys: 3, used_bytes: 1_536, used_percent: 75 };
  expect(Object.values(folderQuotaRow({ ...quota, usage })).join()).toBe(
    'shop,users/ann/,3,1.5 KB of 2 KB,75 %',
  );
});
