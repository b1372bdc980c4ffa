/** An index on `create_revision` has its old order after each kind of restore, or the restore says why not. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { kvstore, runCli } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const INDEX = { prefix: 'chat/', fields: ['create_revision'] };
/** Large enough to be stored in chunks. */
const LARGE = 'large '.repeat(80_000);

const directory = directoryForEachTest();
const settings = () => ({
  KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups'),
});

function start(name: string): Promise<Member> {
  return Member.start({ dataDir: join(directory.path, name), env: settings() });
}

function clientOf({ rest }: Member): KvClient {
  return new KvClient(rest, { timeout: '60s' });
}

/** Creates z and l before the backup, and a after it. Returns a time before the last key, b. */
async function startChat(): Promise<{ node: Member; time: string }> {
  mkdirSync(join(directory.path, 'backups'));
  const node = await start('old');
  const kv = clientOf(node);
  await kv.addIndex('created', INDEX);
  await kv.put('chat/z', '');
  await kv.put('chat/l', LARGE);
  await kvstore(node.rest, 'backup', 'now');
  await kv.put('chat/a', '');
  await kv.put('chat/z', 'edited');
  const timeMs = Date.now() + 1;
  await eventually('the time has passed', () => Date.now() > timeMs);
  await kv.put('chat/b', '');
  await eventually('the log is archived up to that time', async () => {
    const { backups } = await kv.call('BackupList', {});
    return new Date(backups?.restorable?.ranges?.at(-1)?.to ?? 0).getTime() > timeMs;
  });
  return { node, time: new Date(timeMs).toISOString() };
}

/** Adds the key c, and returns the names of the keys in the order of the index. */
async function orderWithNewKey(node: Member): Promise<string> {
  const kv = clientOf(node);
  const isReady = async () =>
    (await kv.call('IndexGet', { name: 'created' })).index?.state === 'ready';
  await eventually('the index is built', isReady);
  await kv.put('chat/c', '');
  const page = await fetch(`${node.rest}/api/v1/indexes/created?keys_only=true`);
  const { entries } = (await page.json()) as { entries: { key: string }[] };
  return entries.map(({ key }) => key.slice('chat/'.length)).join('');
}

async function restoreFromFiles(name: string, time: string): Promise<string> {
  const words = ['restore', '--data-dir', join(directory.path, name, 'data'), '--time', time];
  return (await runCli(words, { env: settings() })).stderr;
}

async function restoreInto({ rest }: Member, ...words: string[]): Promise<string> {
  const { code, output } = await kvstore(rest, 'backup', 'restore', ...words);
  if (code !== 0) throw new Error(output);
  return output;
}

test('a restore to a time keeps the order, from files and into a new cluster', async () => {
  const { node, time } = await startChat();
  await node.stop();
  expect(await restoreFromFiles('files', time)).not.toContain('feature level');
  const running = await start('running');
  await restoreInto(running, '--time', time);
  expect(await orderWithNewKey(running)).toBe('zlac');
  expect(await orderWithNewKey(await start('files'))).toBe('zlac');
});

test('a rollback of one prefix puts its keys back among the others', async () => {
  const { node, time } = await startChat();
  await clientOf(node).delete('chat/l');
  await restoreInto(node, '--time', time, '--prefix', 'chat/l', '--literal', '--replace');
  expect(await orderWithNewKey(node)).toBe('zlabc');
});

test('a cluster in use that is behind the backup refuses to lose the order of its index', async () => {
  const { node, time } = await startChat();
  const { cluster_id: from = '' } = await clientOf(node).call('Status', {});
  await node.stop();
  const other = await start('other');
  await clientOf(other).put('own', '');
  const restore = () => restoreInto(other, '--from', from, '--time', time, '--prefix', 'chat/');
  await clientOf(other).addIndex('created', INDEX);
  await expect(restore()).rejects.toThrow(
    /Nothing was changed: the index created .* order of creation/,
  );
  await clientOf(other).call('IndexRemove', { name: 'created' });
  expect(await restore()).toMatch(
    /order of creation was not kept, so the index created .* restore into a new cluster/,
  );
});
