/** Restores as an operator uses them: all data is lost, and a fresh node gets back what was acknowledged. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually, longTest } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { backupCommand, runCli } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { webhookReceiver } from '../support/peers/sink-receiver.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { keysAt, type Write, Writers } from '../support/workloads/writers.ts';

const KEY = Buffer.alloc(32, 7).toString('base64');

const directory = directoryForEachTest();
let folder: string;

beforeEach(() => {
  folder = join(directory.path, 'backups');
  mkdirSync(folder);
});

/** A node with a data directory of its own, and the shared target. */
function start(name: string, env: Readonly<Record<string, string>> = {}): Promise<Member> {
  const dataDir = join(directory.path, name);
  const backups = { KVSTORE_BACKUP_FOLDER: folder, KVSTORE_BACKUP_KEY: KEY };
  return Member.start({ dataDir, env: { ...backups, ...env } });
}

const PLAIN_TEXT = '.*warning: The backup is encrypted, and this store is not.*\n';
/** All that a restore into an open store prints to standard error. */
const OPEN_WARNING = expect.stringMatching(
  `^${PLAIN_TEXT}.*warning: .* store without users.*\n$`,
) as string;

interface Restored {
  readonly phase: string;
  readonly keys: number;
  readonly leased_keys?: number;
  readonly new_revision: number;
  readonly plan: string;
  readonly source: { readonly cluster_id: string; readonly revision: number };
}

const backup = backupCommand<Restored>;

/** Records the acknowledged writes of a client, in order. */
class Writes {
  readonly all: Write[] = [];
  readonly #node: Member;

  constructor(node: Member) {
    this.#node = node;
  }

  async write(count: number): Promise<void> {
    for (let n = 0; n < count; n++) {
      const key = `k/${(n * 7) % 40}`;
      const value = n % 9 === 8 ? undefined : `${this.all.length} `.repeat(1 + (n % 50));
      const answer = await fetch(this.#node.url(key), {
        method: value === undefined ? 'DELETE' : 'PUT',
        ...(value !== undefined && { body: value }),
      });
      if (!answer.ok && answer.status !== 404) throw new Error(await answer.text());
      const revision = Number(answer.headers.get('kv-revision'));
      if (answer.ok) this.all.push({ revision, key, value });
    }
  }
}

async function contentOf(
  { rest }: Pick<Member, 'rest'>,
  prefix = '',
): Promise<Record<string, string>> {
  const answer = await fetch(`${rest}/api/v1/keys?limit=1000&prefix=${prefix}`);
  const { entries = [] } = (await answer.json()) as {
    readonly entries?: readonly { readonly key: string; readonly value?: string }[];
  };
  return Object.fromEntries(entries.map(({ key, value = '' }) => [key, value]));
}

async function untilArchived(node: Member): Promise<void> {
  await eventually('the log is archived', async () => {
    const page = await node.metricsPage();
    return /^kvstore_backup_archive_lag_entries 0$/m.test(page);
  });
}

longTest()(
  'after the loss of all data, every point since the first backup comes back',
  async () => {
    const old = await start('old');
    const writes = new Writes(old);
    await writes.write(100);
    expect(backup(old, 'now').status).toBe(0);
    await writes.write(80);
    const middle = writes.all.at(-1)!.revision;
    // Log time has millisecond resolution, so leave a margin between this time and the writes
    // around it.
    const time = new Date(Date.now() + 2);
    await eventually('the time has passed', () => Date.now() > time.getTime() + 2);
    await writes.write(80);
    const last = writes.all.at(-1)!.revision;
    const { headers } = await fetch(old.url('k/1'));
    const etag = headers.get('etag') ?? '';
    await untilArchived(old);
    expect(await old.stop()).toBe(0);
    rmSync(join(directory.path, 'old'), { recursive: true });

    const first = await start('first');
    const toTime = backup(first, 'restore', '--time', time.toISOString());
    expect(toTime).toMatchObject({ status: 0, stderr: OPEN_WARNING, rows: [{ phase: 'done' }] });
    expect(await contentOf(first)).toEqual(keysAt(writes.all, middle));
    const [{ source, new_revision: present }] = toTime.rows as [Restored];
    expect(present).toBeGreaterThan(last + 1_000_000);

    // An ETag from the old cluster must not match here.
    const conditional = await fetch(first.url('k/1'), {
      method: 'PUT',
      body: 'lost update',
      headers: { 'if-match': etag },
    });
    expect(conditional.status).toBe(412);
    const watch = await fetch(`${first.rest}/api/v1/watch/k/?from_revision=${last}`, {
      headers: { accept: 'text/event-stream' },
    });
    expect(await watch.text()).toContain('event: compacted');

    // Restore a part of the old cluster's keys into the running cluster.
    const from = ['--from', source.cluster_id, '--revision', String(last)];
    await fetch(first.url('other'), { method: 'PUT', body: 'stays' });
    const refused = backup(first, 'restore', '--prefix', 'k/1', ...from);
    expect(refused).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('replace') as string,
    });
    expect(await contentOf(first, 'k/')).toEqual(keysAt(writes.all, middle));
    const part = ['restore', '--prefix', 'k/1', '--literal', '--replace', ...from];
    const confirmed = [...part, '--plan', backup(first, ...part, '--dry-run').rows[0]!.plan];
    await fetch(first.url('k/1-late'), { method: 'PUT', body: 'unconfirmed' });
    expect(backup(first, ...confirmed).stderr).toContain('(PLAN_CHANGED)');
    expect((await fetch(first.url('k/1-late'), { method: 'DELETE' })).ok).toBe(true);
    expect(backup(first, ...confirmed).status).toBe(0);
    const isInside = ([key]: readonly [string, string]): boolean => key.startsWith('k/1');
    expect(await contentOf(first)).toEqual({
      other: 'stays',
      ...Object.fromEntries(
        Object.entries(keysAt(writes.all, middle)).filter((each) => !isInside(each)),
      ),
      ...Object.fromEntries(Object.entries(keysAt(writes.all, last)).filter(isInside)),
    });
    await first.stop();

    const second = await start('second');
    const revision = writes.all[130]!.revision;
    const to = ['--from', source.cluster_id];
    expect(backup(second, 'restore', ...to, '--revision', String(revision)).status).toBe(0);
    expect(await contentOf(second)).toEqual(keysAt(writes.all, revision));
    expect(backup(second, 'restore', ...to).status).toBe(1);
    expect(backup(second, 'restore', ...to, '--replace', '--all').rows).toMatchObject([
      { source: { revision: last } },
    ]);
    expect(await contentOf(second)).toEqual(keysAt(writes.all, last));
    await second.stop();
  },
);

longTest()(
  'a cancelled restore marks the store and its backups, until it is run again',
  async () => {
    const unverified = { KVSTORE_BACKUP_VERIFY: 'false' };
    const old = await start('old', unverified);
    const values = Buffer.alloc(200_000, 'x');
    for (let n = 0; n < 400; n++) await fetch(old.url(`k/${n}`), { method: 'PUT', body: values });
    expect(backup(old, 'now').status).toBe(0);
    await old.stop();

    const node = await start('new', unverified);
    const kv = new KvClient(node.rest, { timeout: '60s' });
    expect(backup(node, 'restore', '--dry-run').rows).toMatchObject([{ written_keys: 400 }]);
    const started = kv.call('Restore', {});
    await eventually('some keys are there', async () => (await kv.count('k/')) > 0);
    await kv.call('RestoreCancel', {});
    await started;
    expect(backup(node, 'cancel').rows).toMatchObject([
      { restore: { trouble: { code: 'CANCELLED' } }, unfinished_restores: [expect.any(String)] },
    ]);
    expect(backup(node, 'now').rows).toMatchObject([{ half_restored: true }]);
    const { cluster_id: id = '' } = await kv.call('Status', {});
    const flags = ['--data-dir', join(directory.path, 'files'), '--backup-folder', folder];
    const env = { KVSTORE_BACKUP_KEY: KEY };
    await expect(runCli(['restore', '--from', id, ...flags], { env })).rejects.toThrow(
      /half restored.*--from .* --revision 400.*HALF_RESTORED/,
    );

    const missing = 400 - (await kv.count('k/'));
    expect(backup(node, 'restore').rows).toMatchObject([{ keys: 400, written_keys: missing }]);
    expect(backup(node, 'now').rows).toMatchObject([{ half_restored: false }]);
    await node.stop();
  },
);

longTest()('a restore goes on after its process was killed', async () => {
  const old = await start('old');
  const values = Buffer.alloc(200_000, 'x');
  const keys = Array.from({ length: 300 }, (_, n) => `k/${n}`);
  for (const key of keys) await fetch(old.url(key), { method: 'PUT', body: values });
  expect(backup(old, 'now').status).toBe(0);
  await old.stop();

  let node = await start('new');
  expect(backup(node, 'restore', '--no-wait')).toMatchObject({ status: 0 });
  await eventually('some keys are there', async () => 'k/1' in (await contentOf(node, 'k/1')));
  await node.kill();
  node = await start('new');
  await eventually('the restore has ended', async () => {
    const answer = await fetch(`${node.rest}/api/v1/admin/backups`);
    const { restore } = (await answer.json()) as { readonly restore?: Restored };
    return restore?.phase === 'done' && restore.keys === keys.length;
  });
  const counted = await fetch(`${node.rest}/api/v1/keys?count_only=true`);
  expect(await counted.json()).toMatchObject({ count: keys.length });
  await node.stop();
});

longTest().each(eachLayout({ inCi: 'services' }))(
  '%s: a cluster takes over what one node had',
  async (layout) => {
    const old = await start('old');
    const writes = new Writes(old);
    await writes.write(60);
    expect(backup(old, 'now').status).toBe(0);
    await writes.write(20);
    await untilArchived(old);
    await old.stop();
    const cluster = await Cluster.start({
      dataDir: join(directory.path, 'cluster'),
      layout,
      env: { KVSTORE_BACKUP_FOLDER: folder, KVSTORE_BACKUP_KEY: KEY },
    });
    const [rest] = cluster.http as readonly [string];
    expect(backup({ rest }, 'restore')).toMatchObject({ status: 0, stderr: OPEN_WARNING });
    expect(await contentOf({ rest })).toEqual(keysAt(writes.all, Infinity));
    cluster.expectAllRun();
  },
);

test('the backups of a node that stops under writes have all that it acknowledged', async () => {
  const old = await start('old');
  const writers = new Writers(old.rest, { count: 16, pauseMs: 0 });
  await eventually('the log is archived', async () =>
    /archived_index [1-9]/.test(await old.metricsPage()),
  );
  expect(await old.stop()).toBe(0);
  await writers.abandon();
  const [restored] = backup(await start('new'), 'restore').rows;
  const newest = writers.acknowledged.reduce((max, { revision }) => Math.max(max, revision), 1);
  expect(restored?.source.revision).toBeGreaterThanOrEqual(newest);
});

test('a protected store comes back protected, with its settings, and a lock stays', async () => {
  const month = { age_seconds: 30 * 86_400, revisions: 0 };
  const password = 'a-password-of-ann';
  const headers = { authorization: `Basic ${Buffer.from(`ann:${password}`).toString('base64')}` };
  const passwordFile = join(directory.path, 'ann.password');
  writeFileSync(passwordFile, password);
  const asAnn = ['--user', 'ann', '--password-file', passwordFile];

  const old = await start('old');
  let kv = new KvClient(old.rest, { timeout: '60s' });
  for (const namespace of ['one', 'two']) await kv.call('Put', { namespace, key: 'k', value: 'v' });
  await kv.call('SetRetention', month);
  await kv.call('QuotaSet', { namespace: 'two', bytes: 1 });
  await kv.call('SinkAdd', { name: 'old', destination: 'pull', on_gap: 'resync' });
  await kv.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*', 'backup:*'] });
  await kv.call('UserSet', { username: 'ann', roles: ['admin'], password });
  expect(backup(old, 'now', ...asAnn).status).toBe(0);
  await old.stop();

  const node = await start('new', { KVSTORE_OPEN_ACCESS: 'true' });
  kv = new KvClient(node.rest, { timeout: '60s' });
  await kv.call('LimitSet', { namespace: 'batch', requests_per_second: 1_000 });
  const part = backup(node, 'restore', '--namespace', 'one');
  expect(part).toMatchObject({
    status: 0,
    rows: [{ keys: 1, settings: { users: 'skipped', quotas: 'skipped' } }],
  });
  const [{ id: own }] = backup(node, 'now').rows as [Restored & { readonly id: string }];
  expect(backup(node, 'restore', '--namespace', 'two').stderr).toContain('(SEVERAL_CLUSTERS)');

  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
  await kv.call('LockAcquire', { name: 'job/lock', lease });
  const from = ['--from', part.rows[0]!.source.cluster_id];
  const settings = { users: 'restored', roles: 'restored', limits: 'kept', retention: 'restored' };
  expect(backup(node, 'restore', ...from, '--replace', '--all')).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(`^${PLAIN_TEXT}.*sinks are paused: old.*\n$`) as string,
    rows: [{ phase: 'done', keys: 2, kept_keys: 1, settings: { ...settings, quotas: 'restored' } }],
  });
  await expect(kv.call('Get', { namespace: 'two', key: 'k' })).rejects.toMatchObject({
    code: 'UNAUTHENTICATED',
  });
  kv = new KvClient(node.rest, { headers, timeout: '60s' });
  expect(await kv.call('LockGet', { name: 'job/lock' })).toMatchObject({ lease });
  expect(await kv.call('Retention', {})).toMatchObject(month);
  expect(await kv.call('LimitList', {})).toMatchObject({ limits: [{ namespace: 'batch' }] });
  expect(await kv.call('SinkList', {})).toMatchObject({
    sinks: [{ name: 'old', state: 'paused' }],
  });
  const above = { namespace: 'two', bytes: 1, used_keys: 1, used_bytes: 2, used_percent: 200 };
  expect(await kv.call('Status', {})).toMatchObject({ quotas: [above] });
  await expect(kv.namespace('two').put('more', '')).rejects.toMatchObject({
    code: 'QUOTA_EXCEEDED',
    retryable: false,
  });
  await kv.namespace('two').delete('k');
  const again = [
    '--namespace',
    'two',
    '--prefix',
    'k',
    '--literal',
    '--replace',
    ...from,
    ...asAnn,
  ];
  expect(backup(node, 'restore', ...again).stderr).toMatch(
    /Nothing was changed: the namespace two would have 2 bytes, and its quota allows 1/,
  );

  // The restore has dropped the history that this backup could be compared with.
  expect(backup(node, 'verify', own, ...asAnn)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('Only the files were verified') as string,
    rows: [{ id: own, files_only: true }],
  });
  await node.stop();
});

longTest()(
  'indexes are built again, and one that would refuse a key stops the restore first',
  async () => {
    const old = await start('old');
    let kv = new KvClient(old.rest, { timeout: '60s' });
    await Promise.all(Array.from({ length: 600 }, (_, n) => kv.put(`u/${n}`, { n, team: 'a' })));
    await kv.call('IndexAdd', { name: 'n', prefix: 'u/', fields: ['number:/n'], unique: true });
    expect(backup(old, 'now').status).toBe(0);
    await old.stop();
    const node = await start('new');
    kv = new KvClient(node.rest, { timeout: '60s' });
    await kv.call('IndexAdd', { name: 'team', fields: ['/team'], unique: true });
    await kv.call('IndexAdd', { name: 'own', fields: ['/team'] });
    expect(backup(node, 'restore').stderr).toMatch(
      /Nothing was changed: the index team .*two keys.* remove team -n default`, and restore again\./,
    );
    await kv.call('IndexRemove', { name: 'team' });
    expect(backup(node, 'restore')).toMatchObject({
      status: 0,
      rows: [{ settings: { indexes: 'merged', schemas: 'none' } }],
    });
    const isReady = async () => (await kv.call('IndexGet', { name: 'n' })).index?.state === 'ready';
    await eventually('it is built', isReady);
    expect(await kv.call('IndexList', {})).toMatchObject({
      indexes: [{ keys: 600 }, { keys: 600 }],
    });
    expect(await kv.findOne('n', 599)).toMatchObject({ key: 'u/599' });
    await expect(kv.put('u/x', { n: 1 })).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' });
    await node.stop();
  },
);

longTest()('a restore names the definitions that differ or that the cluster refuses', async () => {
  const old = await start('old');
  let kv = new KvClient(old.rest, { timeout: '60s' });
  const setSchema = (prefix: string, schema: object) =>
    kv.call('SchemaSet', { prefix, schema: JSON.stringify(schema), compatibility: 'none' });
  await kv.put('u/1', { m: 'a' });
  await kv.call('IndexAdd', { name: 'm', fields: ['/m'], unique: true });
  await kv.call('IndexAdd', { name: 'ninth', fields: ['/m'] });
  await setSchema('u/', { required: ['m'] });
  await setSchema('same/', {});
  await setSchema('same/', { type: 'object', required: ['a'] });
  await setSchema('new/', {});
  await kv.call('SinkAdd', { name: 'same', destination: 'pull' });
  await kv.call('SinkAdd', { name: 'shop', destination: 'pull', on_gap: 'resync' });
  expect(backup(old, 'now').status).toBe(0);
  await old.stop();
  const node = await start('new');
  kv = new KvClient(node.rest, { timeout: '60s' });
  for (const name of 'mabcdefg') await kv.call('IndexAdd', { name, fields: ['/x'] });
  await setSchema('u/', {});
  await kv.call('SinkAdd', { name: 'same', destination: 'pull', snapshot: true });
  await kv.call('SinkAdd', { name: 'shop', destination: 'pull' });
  await setSchema('same/', { required: ['a'], type: 'object' });
  const { rows, stderr } = backup(node, 'restore');
  expect(rows).toMatchObject([{ settings: { indexes: 'kept', schemas: 'merged' } }]);
  expect(stderr).toContain(
    'Not restored: the index ninth of the namespace default. The cluster refused: a namespace has at most 8',
  );
  expect(stderr).toContain(
    `backup's: the index m of the namespace default, the sink shop, the schema for "u/" of the namespace default. To get`,
  );
  await node.stop();
});

longTest()('a wrong key harms nothing', async () => {
  const old = await start('old');
  await fetch(old.url('a'), { method: 'PUT', body: '1' });
  expect(backup(old, 'now').status).toBe(0);
  await old.stop();
  const node = await start('new', { KVSTORE_BACKUP_KEY: Buffer.alloc(32, 8).toString('base64') });
  const { status, stderr } = backup(node, 'restore');
  expect([status, stderr.trim().split('\n').length]).toEqual([1, 1]);
  expect(stderr).toContain('backup_key');
  expect(await contentOf(node)).toEqual({});
  await node.stop();
});

longTest()('a restore pauses a running sink before it deletes a key', async () => {
  const receiver = await webhookReceiver(directory.path);
  try {
    const destinations = JSON.stringify([{ name: 'out', ...receiver.destination }]);
    const node = await start('old', { KVSTORE_SINK_DESTINATIONS: destinations });
    const kv = new KvClient(node.rest, { timeout: '60s' });
    await kv.call('SinkAdd', { name: 'search', destination: 'out' });
    for (const namespace of ['a', 'b', 'c']) await kv.namespace(namespace).put('k', 'v');
    await eventually('the puts arrive', async () => (await receiver.received()).length >= 3);
    const [{ id }] = backup(node, 'now').rows as [Restored & { readonly id: string }];
    await kv.put('later', 'v');
    expect(backup(node, 'restore', '--backup', id, '--replace', '--all').stderr).toContain(
      'sinks are paused: search',
    );
    await kv.call('SinkResume', { name: 'search', resync: true });
    const types = async () =>
      (await receiver.received()).map((json) => (JSON.parse(json) as { type: string }).type);
    await eventually('the reset arrives', async () => (await types()).includes('kvstore.reset'));
    expect(await types()).not.toContain('kvstore.delete');
  } finally {
    await receiver.close();
  }
});
