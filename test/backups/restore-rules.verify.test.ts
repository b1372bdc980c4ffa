/** Restores that conflict with an index or a quota of the running cluster. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const KEYS = 600;
const directory = directoryForEachTest();
let node: Member;
let kv: KvClient;
let backup: string;

beforeEach(async () => {
  const folder = join(directory.path, 'backups');
  mkdirSync(folder);
  node = await Member.start({
    dataDir: directory.path,
    env: { KVSTORE_BACKUP_FOLDER: folder },
  });
  kv = new KvClient(node.rest, { timeout: '60s' });
  await kv.call('IndexAdd', { name: 'n', prefix: 'u/', fields: ['number:/n'], unique: true });
  const isReady = async () => (await kv.call('IndexGet', { name: 'n' })).index?.state === 'ready';
  await eventually('the index is built', isReady);
  await Promise.all(Array.from({ length: KEYS }, (_, n) => kv.put(`u/a/${n}`, { n })));
  await backUp();
  await kv.delete('u/a/1');
});
afterEach(() => node.stop());

async function backUp(): Promise<void> {
  const { output } = await kvstore(node.rest, 'backup', 'now', '-o', 'json');
  backup = (JSON.parse(output) as { id: string }).id;
}

function restore(...range: readonly string[]) {
  const scope = range.length > 0 ? range : ['--all'];
  return kvstore(node.rest, 'backup', 'restore', '--backup', backup, '--replace', ...scope);
}

async function putLeased(key: string, n: number): Promise<void> {
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
  await kv.put(key, { n }, { lease });
}

async function expectRefusal(cause: string, ...range: readonly string[]): Promise<void> {
  const before = await kv.call('List', { limit: 1_000 });
  const { output } = await restore(...range);
  expect(output).toMatch(new RegExp(`Nothing was changed: .*${cause}`));
  expect(await kv.call('List', { limit: 1_000 })).toEqual(before);
}

test('a term that has moved out of the range refuses the restore before any change', async () => {
  await kv.put('u/b/1', { n: 1 });
  await expectRefusal('a key that stays', '--prefix', 'u/a/');
  expect(await restore('--prefix', 'u/')).toMatchObject({ code: 0 });
});

test('an element of an array that has moved out of the range, in a different letter case, also refuses the restore', async () => {
  await kv.addIndex('mails', { prefix: 'm/', fields: ['each:nocase:/mails'], unique: true });
  await kv.put('m/a/1', { mails: ['a', 'Moved', 'moved'] });
  await backUp();
  await kv.put('m/a/1', { mails: ['a'] });
  await kv.put('m/b/1', { mails: ['b', 'MOVED'] });
  await expectRefusal('a key that stays', '--prefix', 'm/a/');
  expect(await restore('--prefix', 'm/')).toMatchObject({ code: 0 });
});

test('a key of a lease keeps its term and its share of the quota', async () => {
  await putLeased('u/a/leased', 1);
  await expectRefusal('a key that stays');
  await putLeased('u/a/leased', -1);
  await kv.call('QuotaSet', { namespace: 'default', keys: KEYS });
  await expectRefusal(`would have ${KEYS + 1} keys`, '--namespace', 'default');
});

test('a key of a lease does not conflict with the key of the same name in the backup', async () => {
  await putLeased('u/a/1', 1);
  await kv.call('QuotaSet', { namespace: 'default', keys: KEYS });
  expect(await restore('--prefix', 'u/a/')).toMatchObject({ code: 0 });
});

test('a folder has to fit its quota with the keys that stay, and a full restore brings the quota back', async () => {
  const quota = { namespace: 'default', prefix: 'homes/' };
  await kv.call('FolderQuotaSet', { ...quota, keys: 2 });
  for (const key of ['ann/old/1', 'ann/old/2', 'bob/1']) await kv.put(`homes/${key}`, '');
  await backUp();
  await kv.delete('homes/ann/old/1');
  await kv.put('homes/ann/new', '');
  await expectRefusal('a folder below homes/ .* would have 3 keys', '--prefix', 'homes/ann/old/');
  expect(await restore('--prefix', 'homes/')).toMatchObject({ code: 0 });
  await kv.call('FolderQuotaDelete', quota);
  expect(await restore()).toMatchObject({ code: 0 });
  expect(await kv.call('FolderQuotaGet', { ...quota, folder: 'ann' })).toMatchObject({
    quota: { keys: 2, usage: { used_keys: 2 } },
  });
});
