/** Both kinds of restore keep the versions and times of keys. With the installed package. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { runInstalled, startInstalled } from '../support/installed-package.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const KEYS = ['large', 'small'];
const directory = directoryForAllTests();
const env = { KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups') };

async function start(name: string) {
  const dataDir = join(directory.path, name);
  const node = await startInstalled({ dataDir, env });
  return { node, kv: new KvClient(node.rest, { timeout: '60s' }), at: ['--endpoints', node.rest] };
}

async function run(...words: readonly string[]): Promise<void> {
  expect(await runInstalled(words, env)).toMatchObject({ code: 0 });
}

async function metadataOf(kv: KvClient) {
  const { entries = [] } = await kv.call('List', {});
  return entries.map(({ key, version, created_at, updated_at, expires_at }) => ({
    key,
    version,
    created_at,
    updated_at,
    expires_at,
  }));
}

test('keys keep their versions and times, and replace live ones with a version above both', async () => {
  mkdirSync(env.KVSTORE_BACKUP_FOLDER);
  const old = await start('old');
  for (const key of KEYS) await old.kv.put(key, 'first');
  await old.kv.put('large', new Uint8Array(3_000_000));
  await old.kv.put('small', 'second', { ttl: '1h' });
  const expected = await metadataOf(old.kv);
  const { cluster_id: from } = await old.kv.call('Status', {});
  await run('backup', 'now', ...old.at);
  await old.node.stop();

  await run('restore', '--data-dir', join(directory.path, 'files/data'));
  const [fromFiles, running] = [await start('files'), await start('running')];
  const restore = ['backup', 'restore', '--from', String(from), ...running.at];
  await run(...restore);
  for (const { kv } of [fromFiles, running]) {
    expect(await metadataOf(kv)).toEqual(expected);
    await expect(kv.put('small', 'stale', { ifVersion: 1 })).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
    });
  }

  await running.kv.delete('large');
  for (const key of [...KEYS, 'small']) await running.kv.put(key, 'later', { ttl: '10m' });
  await run(...restore, '--replace', '--all');
  const withVersions = (...versions: number[]) =>
    expected.map((key, n) => ({ ...key, version: versions[n] }));
  expect(await metadataOf(running.kv)).toEqual(withVersions(3, 5));
  await running.kv.put('small', 'later', { ttl: '10m' });
  await run(...restore, '--replace', '--namespace', 'default');
  expect(await metadataOf(running.kv)).toEqual(withVersions(3, 7));
});
