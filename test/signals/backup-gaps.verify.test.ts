/** Restore points are not lost silently: a reseal keeps them, and `backup list` shows those that are gone. */
import { randomBytes } from 'node:crypto';
import { globSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { clockAt, storeSettings, unpackNamedStore } from '../releases/fixtures.ts';
import { ONE_MEMBER } from '../releases/records/backed-up-store.ts';
import { Cluster } from '../support/cluster.ts';
import { installedPackage, startInstalled } from '../support/installed-package.ts';
import type { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { type Period, periodsOf, run, succeed, untilPrinted } from './backup-steps.ts';

type Variables = Readonly<Record<string, string>>;
type Store = Pick<Member, 'rest'> & { stop(): Promise<unknown> };

const NO_BACKUPS = { KVSTORE_BACKUP_TYPE: 'none' };
const WITH_A_GAP = [{ state: 'restorable' }, { state: 'gap' }, { state: 'restorable' }];
/** After this time, the sessions of stopped gateways have expired. */
const LATER_MS = 600_000;

const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);
const withBackups = (): Variables => ({ KVSTORE_BACKUP_FOLDER: path('backups') });
const start = (env: Variables): Promise<Member> => startInstalled({ dataDir: path('node'), env });

beforeEach(() => mkdirSync(path('backups')));

async function writeAndVerify(node: Store): Promise<string> {
  await succeed(node, 'put a 1');
  return succeed(node, 'backup verify');
}

/** Both ends of each range restore, and the middle of the gap does not. */
async function expectTrueGap(node: Store): Promise<void> {
  expect(await writeAndVerify(node)).toMatch(/warning: .*GAP/);
  expect(await succeed(node, 'backup list')).toMatch(
    /can restore from .*\n.*GAP.*\n.*can restore from/,
  );
  const periods = await periodsOf(node);
  expect(periods).toMatchObject(WITH_A_GAP);
  const [before, gap, after] = periods as [Period, Period, Period];
  const restore = (time: string): string =>
    `restore --time ${time} --data-dir ${path(`at-${Date.parse(time)}`)} --backup-folder ${path('backups')}`;
  for (const time of [before.from, before.to, after.from, after.to])
    await succeed(node, restore(time));
  const middle = new Date((Date.parse(gap.from) + Date.parse(gap.to)) / 2).toISOString();
  expect((await run(node, restore(middle))).output).toContain('OUT_OF_RANGE');
}

test('a piece that is emptied or deleted between two backups is a gap', async () => {
  const node = await start(withBackups());
  for (let piece = 0; piece < 4; piece++) await writeAndVerify(node);
  const lost = globSync(path('backups/*/log/*')).toSorted().at(-2) as string;
  await succeed(node, 'backup now');
  await writeAndVerify(node);
  expect(await periodsOf(node)).toMatchObject([{ state: 'restorable' }]);
  writeFileSync(lost, '');
  await untilPrinted(node, 'backup list', /GAP/);
  rmSync(lost);
  await expectTrueGap(node);
  const metrics = await node.metricsPage();
  expect(metrics).toMatch(/^kvstore_backup_gaps 1$/m);
  expect(metrics).toMatch(/^kvstore_backup_failures_total 1$/m);

  renameSync(path('backups'), path('moved'));
  mkdirSync(path('backups'));
  await untilPrinted(node, 'backup list --ranges', /backups: (FAILING|nothing can be restored)/);
  await succeed(node, 'put a 2');
  await untilPrinted(node, 'status', /FAILING on node-1/);
  expect(await (await fetch(`${node.rest}/readyz?verbose`)).text()).toContain('failing on node-1');
});

test('log that is compacted while backups are off is a gap', async () => {
  let node = await start(withBackups());
  for (let piece = 0; piece < 2; piece++) await writeAndVerify(node);
  await node.stop();
  node = await start({
    ...NO_BACKUPS,
    KVSTORE_LOG_RESERVE: '1MB',
    KVSTORE_LOG_LAG_LIMIT: '1MB',
    KVSTORE_MEMTABLE_SIZE: '4MB',
  });
  const body = randomBytes(512 * 1024);
  for (let count = 0; count < 100; count++) await fetch(node.url('large'), { method: 'PUT', body });
  await eventually('the log is compacted', async () => {
    const status = await (await fetch(`${node.rest}/api/v1/admin/status`)).text();
    return Number(/"first_index":(\d+)/.exec(status)?.[1]) > 1;
  });
  await node.stop();
  node = await start(withBackups());
  await writeAndVerify(node);
  await expectTrueGap(node);
});

async function startMember(env: Variables): Promise<Store> {
  const { supervisor: main } = await installedPackage();
  const options = { dataDir: path('cluster'), args: ONE_MEMBER, env, main };
  const cluster = await Cluster.start(options);
  return { rest: cluster.http[0] as string, stop: () => cluster.stop() };
}

function newKey(name: string): string {
  writeFileSync(path(name), randomBytes(32).toString('base64'), { mode: 0o600 });
  return path(name);
}

/** Unpacks a store that 0.2.0 has backed up, and makes a write with this version that no service archives. */
async function upgradeWithoutBackups(kind: 'node' | 'member') {
  const { timeMs } = unpackNamedStore('2176e1d4', `backed-up-${kind}`, directory.path);
  const clock = clockAt(timeMs + LATER_MS);
  const startStore = (env: Variables): Promise<Store> =>
    (kind === 'node' ? start : startMember)({ ...clock, ...env });
  const backups = storeSettings(directory.path, 'plain');
  const encryption = { KVSTORE_ENCRYPTION_KEY_FILE: newKey('master.key') };
  const plain = await startStore(NO_BACKUPS);
  await succeed(plain, 'put unarchived 1');
  await plain.stop();
  const store = await startStore({ ...NO_BACKUPS, ...encryption });
  const resumeBackups = () => store.stop().then(() => startStore({ ...backups, ...encryption }));
  return { store, resumeBackups };
}

test.each(['node', 'member'] as const)(
  'a reseal of a %s that was upgraded from 0.2.0 keeps the unarchived log',
  async (kind) => {
    const { store, resumeBackups } = await upgradeWithoutBackups(kind);
    await fetch(`${store.rest}/api/v1/admin/encryption/reseal`, { method: 'POST' });
    await untilPrinted(
      store,
      'encryption status -o json',
      /has not archived .*--discard-unarchived/,
    );
    const resumed = await resumeBackups();
    await succeed(resumed, 'encryption reseal');
    await writeAndVerify(resumed);
    expect(await periodsOf(resumed)).toMatchObject([{ state: 'restorable' }]);
  },
);

test('after a reseal has discarded log, the backups of 0.2.0 stay beside a new history', async () => {
  const { store, resumeBackups } = await upgradeWithoutBackups('node');
  const backups = () => globSync(path('backups/*/backups/*.json'));
  const oldBackups = backups();
  await succeed(store, 'encryption reseal --discard-unarchived');
  const resumed = await resumeBackups();
  await writeAndVerify(resumed);
  expect((resumed as Member).output).toContain('"code":"NEW_HISTORY"');
  expect(await periodsOf(resumed)).toMatchObject([{ state: 'restorable' }]);
  expect(backups().filter((file) => oldBackups.includes(file))).toHaveLength(2);
});
