/** A standby of real processes: through kills and cuts, in both layouts, and with restores. */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { SeededRandom } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { type Cluster, LAYOUTS } from '../support/cluster.ts';
import { type ProcessRegion, startRegions } from '../support/clusters/regions.ts';
import { runCli } from '../support/command-line.ts';
import { root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { Loops } from '../support/workloads/loops.ts';

const directory = directoryForEachTest();

interface Entry {
  readonly value: string;
  readonly version: number;
}

/** Each transaction adds 1 to both keys. So in a state of the primary both are equal, and equal to their versions. */
function count(primary: ProcessRegion): Loops {
  const operations = ['a', 'b'].map((key) => ({ type: 'add', key, by: 1 }));
  return new Loops(1, () =>
    primary.call('POST', 'transaction', { operations }).catch(() => sleep(50)),
  );
}

/** Returns undefined if the region does not answer. */
async function counted(region: ProcessRegion): Promise<number | undefined> {
  const page = await region.call('GET', 'keys?consistency=eventual').catch(() => undefined);
  const entries = page?.['entries'] as readonly Entry[] | undefined;
  if (entries === undefined) return undefined;
  const n = Number(entries[0]?.value ?? 0);
  const whole = { value: String(n), version: n };
  expect(entries).toMatchObject(n === 0 ? [] : [whole, whole]);
  return n;
}

async function copiesMore(standby: ProcessRegion): Promise<void> {
  const before = (await counted(standby)) ?? 0;
  await eventually(
    'the standby copies',
    async () => ((await counted(standby)) ?? 0) > before + 5,
    60_000,
  );
}

test('each transaction arrives once and whole, while either side is killed and the connection is cut', async () => {
  const [primary, standby] = await startRegions(directory.path);
  await standby.mirror('follow');
  await standby.catchUp();
  primary.proxy.delay(80);
  const writer = count(primary);
  const random = new SeededRandom(1);
  for (const region of [standby, primary, undefined, standby, primary]) {
    await copiesMore(standby);
    await sleep(random.below(200));
    primary.proxy.cut();
    await region?.kill();
    await region?.start();
  }
  await copiesMore(standby);
  await writer.stop();
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });
  expect(await counted(standby)).toBe(await counted(primary));
  await primary.kill();
  await primary.start();
  expect(await primary.call('PUT', 'keys/a', '0')).toMatchObject({ code: 'NOT_PRIMARY' });
}, 150_000);

test('a replaced primary that starts again serves nothing, even if its successor is slow to answer', async () => {
  const [primary, standby] = await startRegions(directory.path);
  await primary.call('PUT', 'keys/a', { at: 'old' });
  await standby.mirror('follow');
  await standby.catchUp();
  await primary.kill();
  await standby.mirror('promote', { force: true });
  standby.proxy.delay(300);
  await primary.start();
  const first = [primary.call('PUT', 'keys/a', { at: 'lost' }), primary.call('GET', 'keys/a')];
  for (const answer of await Promise.all(first))
    expect(answer).toHaveProperty('code', 'NOT_PRIMARY');
  await primary.kill();
  await primary.start({ KVSTORE_MIRROR_PEER: '' });
  expect(await primary.call('GET', 'keys/a')).toMatchObject({ code: 'NOT_PRIMARY' });
}, 150_000);

test('the command line and the Python client find the primary, and read a standby when asked to', async () => {
  const [primary, standby] = await startRegions(directory.path);
  await primary.call('PUT', 'keys/large', 'v'.repeat(400_000));
  await standby.mirror('follow');
  await standby.catchUp();
  for (const command of ['get large', 'ls', 'history large', 'export', 'du', 'namespaces']) {
    const run = (...more: readonly string[]) => runCli([...command.split(' '), ...more]);
    await run('--endpoints', `${standby.url},${primary.url}`);
    await run('--endpoints', standby.url, '--consistency', 'eventual');
    await expect(run('--endpoints', standby.url, '--timeout', '2s')).rejects.toThrow('`eventual`');
  }
  const program = `
import sys
from kvstore import KvClient
both, copy = KvClient(sys.argv[1:], timeout=60), KvClient(sys.argv[1], timeout=60)
watch = copy.watch('p', consistency='eventual')
both.put('p', 'v')
print(both.get('p').value, both.get_many(['p'])[0].value, next(watch).key)
print(len(copy.get('large', consistency='eventual').value), len(list(copy.list(consistency='eventual'))))`;
  const env = { PYTHONPATH: join(root, 'clients/python'), PYTHONDONTWRITEBYTECODE: '1' };
  const words = ['-c', program, standby.url, primary.url];
  const { stdout } = await promisify(execFile)(pythonWith('json') ?? 'python3', words, {
    env: { ...process.env, ...env },
  });
  expect(stdout).toBe('v v p\n400000 2\n');
}, 150_000);

test('between clusters of both layouts, another gateway takes over from one that is killed', async () => {
  const layouts = [
    { cluster: [...LAYOUTS.services, '--nodes', '1'] },
    { cluster: LAYOUTS.nodes },
  ] as const;
  const [primary, standby] = await startRegions(directory.path, layouts);
  await eventually(
    'it follows',
    async () => (await standby.mirror('follow'))['role'] === 'standby',
  );
  await standby.catchUp();
  const writer = count(primary);
  await copiesMore(standby);
  const cluster = standby.process as Cluster;
  const { gateway } = await standby.mirror();
  const holder = cluster.file.gateways.find(({ name }) => name === gateway);
  await cluster.kill(holder?.node as string);
  await eventually(
    'the standby answers',
    async () => (await counted(standby)) !== undefined,
    60_000,
  );
  await copiesMore(standby);
  await writer.stop();
  await standby.catchUp();
  expect(await counted(standby)).toBe(await counted(primary));
}, 150_000);

test('a standby refuses a restore, and does not copy a restore of its primary', async () => {
  const withBackups = (name: string) => {
    mkdirSync(join(directory.path, name));
    return { env: { KVSTORE_BACKUP_FOLDER: join(directory.path, name) } };
  };
  const [primary, standby] = await startRegions(directory.path, [
    withBackups('a'),
    withBackups('b'),
  ]);
  const restore = async (region: ProcessRegion, request: object) => {
    let state: { phase?: string } | undefined;
    const answer = await region.call('POST', 'admin/restore', request);
    // A restore that has to wait for a backup is refused later, in its state.
    if ('code' in answer) return JSON.stringify(answer);
    await eventually(
      'the restore ends',
      async () => {
        state = (await region.call('GET', 'admin/backups'))['restore'] as typeof state;
        return state?.phase === 'done' || state?.phase === 'failed';
      },
      60_000,
    );
    return JSON.stringify(state);
  };
  const { revision } = await primary.call('PUT', 'keys/old', 'v');
  await standby.mirror('follow');
  await primary.call('POST', 'admin/backup', {});
  await eventually(
    'there is a backup',
    async () => {
      const { backups = [] } = await primary.call('GET', 'admin/backups');
      return (backups as readonly { revision: number }[]).some(
        (each) => each.revision >= Number(revision),
      );
    },
    60_000,
  );
  await primary.call('PUT', 'keys/new', 'v');
  await standby.catchUp();
  expect(await restore(standby, { replace: true, all: true })).toMatch(
    /only a primary accepts writes/,
  );
  expect(await restore(primary, { replace: true, all: true, revision })).toMatch(/"done"/);
  await eventually('the standby reports it', async () =>
    /was restored/.test(String((await standby.mirror())['detail'])),
  );
  expect(await standby.call('GET', 'keys?consistency=eventual')).toMatchObject({
    entries: [{ key: 'new' }, { key: 'old' }],
  });
  await standby.mirror('follow', { discard: true });
  await standby.catchUp();
  expect(await standby.call('GET', 'keys?consistency=eventual')).toMatchObject({
    entries: [{ key: 'old' }],
  });
}, 150_000);
