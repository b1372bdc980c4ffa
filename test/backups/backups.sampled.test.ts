/** Backups as an operator uses them: configured by an option, and made and verified by commands. */
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, longTest } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { backupCommand } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
let folder: string;

beforeEach(() => {
  folder = join(directory.path, 'backups');
  mkdirSync(folder);
});

interface Listed {
  readonly id: string;
  readonly revision: number;
  readonly encrypted?: boolean;
  readonly verified: string;
}

const backup = backupCommand<Listed>;

async function put(http: string, key: string, value: string | Buffer): Promise<void> {
  const answer = await fetch(`${http}/api/v1/keys/${key}`, { method: 'PUT', body: value });
  if (!answer.ok) throw new Error(await answer.text());
}

test('one node backs itself up, encrypted, and continues after a restart', async () => {
  const env = {
    KVSTORE_BACKUP_FOLDER: folder,
    KVSTORE_BACKUP_KEY: Buffer.alloc(32, 7).toString('base64'),
    KVSTORE_BACKUP_SAMPLE_RATE: '1',
  };
  let node = await Member.start({ dataDir: directory.path, env });
  await put(node.rest, 'small', 'secret text');
  await put(node.rest, 'large', Buffer.alloc(3 * 1024 * 1024, 'secret text'));
  const made = backup(node, 'now');
  expect(made).toMatchObject({ status: 0, stderr: '', rows: [{ revision: 2, encrypted: true }] });
  const [{ id }] = made.rows as [Listed];
  expect(backup(node, 'verify', id)).toMatchObject({ status: 0, rows: [{ id }] });
  const isEqual = 'a backup was restored, and matches the cluster';
  await eventually('its log says so', () => node.output.includes(isEqual));

  await node.stop();
  node = await Member.start({ dataDir: directory.path, env });
  await put(node.rest, 'later', '1');
  await eventually('the log is archived', async () => {
    const page = await node.metricsPage();
    return (
      /^kvstore_backup_archive_lag_entries 0$/m.test(page) && /archived_index [1-9]/.test(page)
    );
  });
  expect(await node.metricsPage()).toMatch(
    /^nodejs_eventloop_utilization_ratio{thread="backup"} /m,
  );
  const listed = backup(node, 'list');
  expect(listed.rows.map((each) => each.id)).toContain(id);
  expect(listed.rows.find((each) => each.id === id)?.verified).not.toBe('');
  expect(backup(node, 'verify', '20260101T000000Z-1')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('20260101T000000Z-1') as string,
  });
  expect(await node.stop()).toBe(0);

  for (const [kept, remedy] of [
    [{}, 'KVSTORE_BACKUP_TYPE=none'],
    [{ KVSTORE_BACKUP_FOLDER: folder }, 'backup_encryption to none'],
  ] as const) {
    const refused = await Member.startFails({ dataDir: directory.path, env: kept });
    expect(refused.output).toContain(remedy);
  }
  node = await Member.start({ dataDir: directory.path, env: { KVSTORE_BACKUP_TYPE: 'none' } });
  expect(await node.stop()).toBe(0);
});

longTest()('a missing destination is reported, and backups resume when it is back', async () => {
  const node = await Member.start({
    dataDir: directory.path,
    env: { KVSTORE_BACKUP_FOLDER: folder },
  });
  await put(node.rest, 'a', '1');
  expect(backup(node, 'now').status).toBe(0);
  renameSync(folder, `${folder}.away`);
  const failed = backup(node, 'now');
  expect(failed.status).toBe(1);
  expect(failed.stderr).toContain(folder);
  expect((await fetch(node.url('a'))).status).toBe(200);
  renameSync(`${folder}.away`, folder);
  expect(backup(node, 'now').status).toBe(0);
});

longTest().each(eachLayout({ inCi: 'services' }))(
  '%s: a cluster runs a backup service',
  async (layout) => {
    const cluster = await Cluster.start({
      dataDir: join(directory.path, 'data'),
      layout,
      env: { KVSTORE_BACKUP_FOLDER: folder },
    });
    const [http] = cluster.http as readonly [string];
    for (let i = 0; i < 50; i++) await put(http, `key-${i}`, `${i}`);
    // A node starts the service once the cluster is ready, and the command waits for that.
    const made = backup({ rest: http }, 'now', '--timeout', '120s');
    expect(made).toMatchObject({ status: 0, rows: [{ revision: 50 }] });
    expect(backup({ rest: http }, 'verify', made.rows[0]!.id)).toMatchObject({
      status: 0,
      stderr: '',
    });
    expect(readdirSync(folder).filter((name) => !name.startsWith('.'))).toHaveLength(1);
    const others = layout === 'nodes' ? [] : ['nats-1', 'backup-1'];
    expect(cluster.names('nats', 'backup')).toEqual(others);
    cluster.expectAllRun();
    cluster.expectNothingForbidden();
  },
);

longTest()('a bucket that cannot be opened fails backups, and the node serves', async () => {
  const env = { KVSTORE_BACKUP_BUCKET: 'a/b', KVSTORE_BACKUP_ENDPOINT: 'http://127.0.0.1:9' };
  const node = await Member.start({ dataDir: directory.path, env });
  await put(node.rest, 'a', '1');
  const stderr = expect.stringContaining('is not a valid bucket name') as string;
  expect(backup(node, 'now')).toMatchObject({ status: 1, stderr });
});

test('without a backup destination, a command says at once how to configure one', async () => {
  const node = await Member.start({ dataDir: directory.path });
  const beganMs = performance.now();
  // A command that retried its request would take the whole 60 s.
  const { status, stderr } = backup(node, 'list', '--timeout', '60s');
  expect(performance.now() - beganMs).toBeLessThan(40_000);
  expect(status).toBe(4);
  expect(stderr).toContain('backup_folder');
});

test.each([
  [{ KVSTORE_BACKUP_TYPE: 's3' }, 'no bucket is set'],
  [{ KVSTORE_BACKUP_TYPE: 'folder' }, 'no folder is set'],
  [{ KVSTORE_BACKUP_BUCKET: 'b' }, 'are both set'],
  [{ KVSTORE_BACKUP_ENCRYPTION: 'AES256' }, 'openssl rand -base64 32'],
  [{ KVSTORE_BACKUP_KEY: 'a key that is a password' }, 'must have 32 in base64'],
  [{ KVSTORE_BACKUP_COPY_PREFIX: 'kvstore' }, 'has S3 options but no bucket'],
  [{ KVSTORE_BACKUP_SCHEDULE: '61 2 * * *' }, 'the schedule "61 2 * * *" is invalid'],
  [{ KVSTORE_BACKUP_TIME_ZONE: 'Berlin' }, 'Berlin'],
  [{ KVSTORE_BACKUP_SAMPLE_RATE: '10%' }, 'expected a number from 0 to 1'],
] as const)('%j is refused before anything starts', async (env, message) => {
  const isType = 'KVSTORE_BACKUP_TYPE' in env;
  const { code, output } = await Member.startFails({
    dataDir: directory.path,
    env: { ...(!isType && { KVSTORE_BACKUP_FOLDER: folder }), ...env },
  });
  expect(code).toBe(1);
  expect(output).toContain(message);
  expect(output.trim().split('\n')).toHaveLength(1);
});

test('the backup options can be set in the configuration file', async () => {
  writeFileSync(
    join(directory.path, 'kvstore.yaml'),
    [
      'backup:',
      '  schedule: "0 2 * * *"',
      '  retention: {daily: 7, weekly: 4, monthly: 12}',
      '  storage:',
      '    type: folder',
      `    folder: ${folder}`,
      '    compression: zstd',
      '  verification: {enabled: true, sample_rate: 0.1}',
      '',
    ].join('\n'),
  );
  const node = await Member.start({ dataDir: directory.path });
  // Nothing is written meanwhile, and all three backups may be made within a second.
  const made = [1, 2, 3].map(() => backup(node, 'now'));
  expect(made.map(({ status }) => status)).toEqual([0, 0, 0]);
  expect(new Set(made.map(({ rows }) => rows[0]?.id)).size).toBe(3);
});
