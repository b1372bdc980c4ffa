/** `kvstore restore` as an operator uses it: a backup becomes the data directory of a new node. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { untilArchived } from '../releases/records/backups.ts';
import { Cluster } from '../support/cluster.ts';
import { CLI_MAIN, kvstore } from '../support/command-line.ts';
import {
  expectMarkers,
  filesWithMarker,
  newKeyFile,
  writeMarkers,
} from '../support/stored/encrypted-data.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);

beforeEach(() => mkdirSync(path('backups')));

function start(name: string, ...args: readonly string[]): Promise<Member> {
  mkdirSync(path(name), { recursive: true });
  return Member.start({ dataDir: path(name), args });
}

const destination = (): readonly string[] => ['--backup-folder', path('backups')];
const restoreWords = (name: string): readonly string[] => [
  'restore',
  '--data-dir',
  path(name, 'data'),
  ...destination(),
];
const restore = (name: string, ...words: readonly string[]) =>
  kvstore('', ...restoreWords(name), ...words);

async function backUp({ rest }: Member): Promise<void> {
  expect(await kvstore(rest, 'backup', 'now')).toMatchObject({ code: 0 });
}

/** All that clients can see, without revisions. */
async function contentOf(rest: string) {
  const kv = new KvClient(rest, { timeout: '60s' });
  const { entries = [] } = await kv.call('List', { limit: 1_000 });
  const { namespaces } = await kv.call('Namespaces', {});
  const { age_seconds: ageSeconds } = await kv.call('Retention', {});
  return {
    keys: entries.map(
      ({ key, value, tags, version, created_at, updated_at, content_type: type }) => ({
        key,
        value,
        tags,
        version,
        created_at,
        updated_at,
        type,
      }),
    ),
    expiries: entries.map(({ expires_at: at }) => (at === undefined ? 0 : new Date(at).getTime())),
    namespaces,
    ageSeconds,
    quotas: (await kv.call('Status', {})).quotas,
    schemas: (await kv.call('SchemaList', {})).schemas,
    refusal: await kv.put('checked/a', 1).catch(({ code }: { code: string }) => code),
    indexed: (await kv.call('IndexQuery', { name: 'tag' })).entries?.map(({ key }) => key),
    sinks: (await kv.call('SinkList', {})).sinks?.map(({ name, state }) => `${name} ${state}`),
  };
}

test('a point after the backup equals its restore through the log, also on nodes that join', async () => {
  const old = await start('old', ...destination());
  const kv = new KvClient(old.rest, { timeout: '60s' });
  const write = async (round: number): Promise<void> => {
    for (let n = round; n < 40; n += 1 + round) {
      const query = `?tag=round=${round}${n % 3 === 0 ? '&ttl=1h' : ''}`;
      const request =
        n % 7 === round
          ? { method: 'DELETE' }
          : { method: 'PUT', body: `${round} `.repeat(n * 20) };
      await fetch(`${old.url(`k/${n}`)}${request.method === 'PUT' ? query : ''}`, request);
    }
  };
  await kv.call('SetRetention', { age_seconds: 30 * 86_400, revisions: 0 });
  await kv.call('QuotaSet', { namespace: 'default', keys: 100 });
  await kv.call('SinkAdd', { name: 'old', destination: 'pull', on_gap: 'resync' });
  await kv.put('checked/old', 1);
  await kv.call('SchemaSet', { prefix: 'checked/', schema: 'false' });
  await write(0);
  await kv.call('IndexAdd', { name: 'tag', fields: ['tag:round'] });
  await backUp(old);
  await write(1);
  await writeMarkers(old.rest, 'large');
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
  await kv.call('LockAcquire', { name: 'job/lock', lease });
  const etag = (await fetch(old.url('k/2'))).headers.get('etag') ?? '';
  const time = new Date(Date.now() + 2);
  await eventually('the time has passed', () => Date.now() > time.getTime() + 2);
  await write(2);
  await untilArchived(old.metrics);
  await old.stop();

  const point = ['--time', time.toISOString()];
  const { code, output } = await restore('files', ...point);
  expect([code, output]).toEqual([
    0,
    expect.stringMatching(
      /Left out 1 key.*retention, quotas.*without users.*sinks are paused: old/s,
    ),
  ]);
  const flags = `--data-dir=${path('files', 'data')} --backup-folder=${path('backups')}`;
  expect(output).toContain(`kvstore start ${flags}\nA backup has no token, TLS or cluster options`);
  expect((await restore('files')).output).toContain('(NOT_EMPTY)');
  const onFile = await kvstore('', 'restore', '--data-dir', import.meta.filename, ...destination());
  expect(onFile.output).toContain('is a file');
  const byLog = await start('log', ...destination());
  expect(await kvstore(byLog.rest, 'backup', 'restore', ...point)).toMatchObject({ code: 0 });
  const { expiries, ...expected } = await contentOf(byLog.rest);
  expect([expected.keys.length > 30, expected.quotas]).toMatchObject([
    true,
    [{ used_keys: expected.keys.length }],
  ]);
  expect(expected).toMatchObject({
    schemas: [{ prefix: 'checked/' }],
    refusal: 'SCHEMA_VIOLATION',
  });
  expect(expected.indexed?.length).toBeGreaterThan(5);
  expect(expected.sinks).toEqual(['old paused']);
  await byLog.stop();

  const node = await start('files', '--backup-type', 'none');
  const found = await contentOf(node.rest);
  expect(found).toMatchObject(expected);
  expect(found.expiries.filter((at, n) => !(Math.abs(at - expiries[n]!) <= 2_000))).toEqual([]);
  const stale = { method: 'PUT', body: 'lost update', headers: { 'if-match': etag } };
  expect((await fetch(node.url('k/2'), stale)).status).toBe(412);
  await node.kill();

  const dataDir = path('files', 'data');
  expect(await Cluster.commandOn(dataDir, 'adopt')).toMatchObject({ code: 0 });
  const cluster = await Cluster.start({ dataDir, env: { KVSTORE_BACKUP_TYPE: 'none' } });
  for (const words of [['add'], ['add'], ['remove', 'node-1']]) {
    expect(await cluster.command(...words)).toMatchObject({ code: 0 });
  }
  const [rest] = cluster.http as readonly [string];
  expect(await contentOf(rest)).toEqual(found);
  await expectMarkers(rest, 'large');
});

test('a kill or a damaged file leaves nothing that serves, and the next restore is whole', async () => {
  const old = await start('old', ...destination());
  await writeMarkers(old.rest, 'first');
  await backUp(old);
  await old.stop();

  const data = path('new', 'data');
  for (const step of ['restore.new', 'restore.new/standalone/storage/g0/incoming']) {
    const child = execFile(process.execPath, [CLI_MAIN, ...restoreWords('new')]);
    const exited = once(child, 'exit');
    await eventually(step, () => existsSync(join(data, step)) || child.exitCode !== null);
    child.kill('SIGKILL');
    await exited;
    // The restore may have finished before the kill.
    if (existsSync(join(data, 'standalone'))) break;
    const { output } = await Member.startFails({ dataDir: path('new') });
    expect(output).toContain('was interrupted');
  }
  if (!existsSync(join(data, 'standalone')))
    expect(await restore('new')).toMatchObject({ code: 0 });
  await expectMarkers((await start('new', '--backup-type', 'none')).rest, 'first');

  const [cluster = ''] = readdirSync(path('backups')).filter((name) =>
    existsSync(path('backups', name, 'files')),
  );
  for (const name of readdirSync(path('backups', cluster, 'files'))) {
    const file = path('backups', cluster, 'files', name);
    const [bytes, at] = [readFileSync(file), statSync(file).size - 9];
    writeFileSync(file, bytes.with(at, bytes[at]! ^ 1));
  }
  expect(await restore('damaged')).toEqual({
    code: 1,
    output: expect.stringMatching(/^kvstore: .*\(DAMAGED\)\n$/) as string,
  });
  expect(readdirSync(path('damaged', 'data'))).toEqual([]);
});

test('an encrypted store comes back under another master key, and its own backup does too', async () => {
  const backupKey = ['--backup-key-file', newKeyFile(directory.path, 'backup.key')];
  const master = (name: string) => [
    '--encryption-key-file',
    newKeyFile(directory.path, `${name}.key`),
  ];
  const old = await start('old', ...destination(), ...backupKey, ...master('old'));
  await writeMarkers(old.rest, 'first');
  await backUp(old);
  await writeMarkers(old.rest, 'second');
  await untilArchived(old.metrics);
  await old.stop();

  expect((await restore('new', ...backupKey)).output).toContain('no master key');
  const keys = [...backupKey, ...master('new'), '--cluster', 'second'];
  expect(await restore('new', ...keys)).toMatchObject({ code: 0 });
  const node = await start('new', ...destination(), ...keys);
  await writeMarkers(node.rest, 'third');
  await backUp(node);
  await node.stop();
  expect(await restore('last', ...keys, '--from', 'second')).toMatchObject({ code: 0 });
  const last = await start('last', ...destination(), ...keys);
  await expectMarkers(last.rest, 'first', 'second', 'third');
  await last.stop();
  expect(filesWithMarker(directory.path)).toEqual([]);
});
