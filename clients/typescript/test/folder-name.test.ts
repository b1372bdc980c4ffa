import { type KvClient, KvError } from '@kvstore/client';
import { checkDeletedPrefix, checkReplacedPrefix, folderPrefix } from '@kvstore/client/folders';

function storeOf(keys: readonly string[]): KvClient {
  const keysPage = (prefix: string, { limit, reverse }: { limit: number; reverse: boolean }) => {
    const found = keys.filter((key) => key.startsWith(prefix)).toSorted();
    return Promise.resolve({ items: (reverse ? found.toReversed() : found).slice(0, limit) });
  };
  return { keysPage } as unknown as KvClient;
}

const isRefused = (check: Promise<void>): Promise<boolean> =>
  check.then(
    () => false,
    () => true,
  );

test('a name that ends in a letter or digit is a folder', () => {
  const names = ['app', 'v2', 'café', 'app/', 'app:', 'app.', ''];
  expect(names.map(folderPrefix)).toEqual(['app/', 'v2/', 'café/', 'app/', 'app:', 'app.', '']);
});

test.each([
  ['app', ['app/a', 'app2/a', 'apple'], true, true],
  ['app', ['app-old', 'app/a'], true, true],
  ['app', ['app', 'app/a'], true, true],
  ['user:1', ['user:1:name', 'user:10:name'], true, true],
  ['conf', ['conf', 'config/a'], true, true],
  ['usr/1', ['usr/1', 'usr/10', 'usr/2'], true, true],
  ['app/', ['app/', 'app/a'], false, false],
  ['app', ['app2/a', 'apple'], false, true],
  ['app', ['app/a', 'app/b', 'other'], false, false],
  ['app/config', ['app/config', 'app/other'], false, false],
  ['app/', ['app/a', 'app2/a'], false, false],
  ['app', [], false, false],
])(
  '%s beside %j: a delete is refused: %s, a restore: %s',
  async (name, keys, deletes, restores) => {
    expect(await isRefused(checkDeletedPrefix(storeOf(keys), name))).toBe(deletes);
    expect(await isRefused(checkReplacedPrefix(storeOf(keys), name))).toBe(restores);
  },
);

test.each([
  [['app', 'apple'], /the key app, .* such as apple\..*kvstore del KEY.* key, or add --literal/],
  [['app', 'app/a'], /kvstore del KEY.*app\/ for the folder.*--literal/],
])('the refusal for a key that begins others names each reading: %j', async (keys, says) => {
  await expect(checkDeletedPrefix(storeOf(keys), 'app')).rejects.toThrow(says);
});

test('a refusal names both readings and --literal, also to a user who may not list', async () => {
  const says = /folder app\/, or all keys that begin with app, such as app(le|2)\..*--literal/;
  await expect(checkDeletedPrefix(storeOf(['app/a', 'apple']), 'app')).rejects.toThrow(says);
  const keysPage = () => Promise.reject(new KvError('PERMISSION_DENIED', 'no'));
  await expect(checkDeletedPrefix({ keysPage } as unknown as KvClient, 'app')).rejects.toThrow(
    says,
  );
});
