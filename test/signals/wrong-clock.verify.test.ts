/** A wrong clock deletes no backup and no key, and hides no fault. With the installed package and libfaketime. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { backupFolder } from '../faults/catalogue/backups.ts';
import { targetOf, withFault } from '../faults/fault.ts';
import { DAY_MS, HOUR_MS } from '../faults/inject/clocks.ts';
import { libfaketime, wrongClock } from '../faults/inject/faketime.ts';
import { SharedSite } from '../faults/shared-site.ts';
import { aimedAt } from '../faults/victims.ts';
import { eachLayout, LAYOUTS } from '../support/cluster.ts';
import { fakeClock, setFakeClock } from '../support/host/faketime.ts';
import { installedPackage, runInstalled, startInstalled } from '../support/installed-package.ts';
import { killLeftovers } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const MONTH_MS = 30 * DAY_MS;
const WAIT_MS = 60_000;
const shared = new SharedSite();
const directory = directoryForAllTests();

afterEach(async () => {
  await killLeftovers();
  await shared.stop();
});

const clientOf = (url: string) => new KvClient(url, { timeout: '60s' });

async function run(url: string, ...words: readonly string[]): Promise<void> {
  expect(await runInstalled(words, { KVSTORE_ENDPOINTS: url })).toMatchObject({ code: 0 });
}

/** Makes a backup, and returns the report after its retention has run. */
async function backUp(url: string) {
  const report = async () => (await clientOf(url).call('BackupList', {})).backups ?? {};
  await eventually(
    'the backup service answers',
    () => report().then(Boolean, () => false),
    WAIT_MS,
  );
  await run(url, 'backup', 'now');
  await eventually('its jobs have ended', async () => !(await report()).running, WAIT_MS);
  const { backups = [], next_at: nextAt = 0 } = await report();
  return {
    ids: backups.map(({ id }) => id),
    newestMs: new Date(backups[0]?.time ?? 0).getTime(),
    nextMs: new Date(nextAt).getTime(),
  };
}

/** A single node, with a folder and a clock of its own. */
function machine(name: string, ...args: readonly string[]) {
  const dataDir = join(directory.path, name);
  mkdirSync(join(dataDir, 'backups'), { recursive: true });
  const clock = join(dataDir, 'clock');
  const env = fakeClock(clock);
  return {
    env,
    start: () => startInstalled({ dataDir, env, args }),
    setClock: (aheadMs: number) => setFakeClock(clock, aheadMs),
  };
}

test.each(eachLayout({ inCi: 'services' }))(
  'a wrong clock of the backup service and the leader changes nothing (%s)',
  async (layout) => {
    const { supervisor: main } = await installedPackage();
    const site = await shared.with({
      flags: LAYOUTS[layout],
      needs: [libfaketime, backupFolder],
      main,
    });
    const { cluster } = site;
    const url = cluster.http[0] as string;
    const kv = clientOf(url);
    await kv.put('session', 'live', { ttl: '1h' });
    const expiresAt = (await kv.get('session'))?.expiresAt;
    await backUp(url);
    let before = await backUp(url);
    const node = (await kv.call('Status', {})).backups?.node;
    if (node) await kv.call('LeaderTransfer', { node });
    const victims = node ? [node] : [await cluster.leader(), ...cluster.names('backup')];
    const target = aimedAt(await targetOf({ name: 'wrong-clock' }, site), ...victims);

    for (const aheadMs of [-MONTH_MS, MONTH_MS]) {
      await withFault(wrongClock(aheadMs), target, async () => {
        const after = await backUp(url);
        expect((await kv.call('Status', {})).warnings?.join()).toContain('backup-1 is 30 days');
        expect(after.ids).toEqual(expect.arrayContaining(before.ids));
        expect(Math.abs(after.newestMs - Date.now())).toBeLessThan(HOUR_MS);
        expect(Math.abs(after.nextMs - Date.now())).toBeLessThan(DAY_MS + HOUR_MS);
        await run(url, 'backup', 'restore', '--replace', '--all');
        expect(await kv.get('session')).toMatchObject({ expiresAt });
        before = after;
      });
    }
  },
);

test('a single node keeps its backups when its clock jumps, also while it is down', async () => {
  const { start, setClock } = machine('single', '--backup-folder', 'backups');
  let node = await start();
  await backUp(node.rest);
  let before = await backUp(node.rest);
  const expectAllKept = async (aheadMs: number): Promise<void> => {
    await clientOf(node.rest).put('a', aheadMs);
    const after = await backUp(node.rest);
    expect(Math.abs(after.newestMs - Date.now() - aheadMs)).toBeLessThan(HOUR_MS);
    expect(after.nextMs - after.newestMs).toBeLessThan(DAY_MS + HOUR_MS);
    expect(after.ids).toEqual(expect.arrayContaining(before.ids));
    before = after;
  };
  await setClock(MONTH_MS);
  await expectAllKept(MONTH_MS);
  await node.kill();
  await setClock(2 * MONTH_MS);
  node = await start();
  await expectAllKept(2 * MONTH_MS);
  await setClock(0);
  await expectAllKept(2 * MONTH_MS);
  const { warnings } = await clientOf(node.rest).call('Status', {});
  expect(warnings?.join()).toContain('days ahead of the clocks');
});

test('an edge that has lost its source ages, although its clock is set back', async () => {
  const source = await machine('source').start();
  const { start, setClock } = machine('edge', '--follow', source.rest);
  const edge = clientOf((await start()).rest);
  const ageMs = async () => (await edge.call('Status', {})).mirror?.age_ms ?? -1;
  await eventually('the edge is current', async () => (await ageMs()) >= 0, WAIT_MS);
  await source.kill();
  await setClock(-MONTH_MS);
  await eventually('its age grows', async () => (await ageMs()) > 4_000, WAIT_MS);
});

test.each([MONTH_MS, -MONTH_MS])(
  'a client whose clock is off by %d ms exports and imports true times to live',
  async (aheadMs) => {
    const { rest } = await machine(`store${aheadMs}`).start();
    const kv = clientOf(rest);
    await kv.put('session', 'live', { ttl: '1h' });
    const { env, setClock } = machine(`client${aheadMs}`);
    await setClock(aheadMs);
    const { output: exported } = await runInstalled(['export', '--endpoints', rest], env);
    const line = (key: string, inMs: number): string =>
      `${JSON.stringify({ key, value: 'a', expires_at: new Date(Date.now() + inMs) })}\n`;
    const file = join(directory.path, 'keys.jsonl');
    writeFileSync(file, exported + line('dated', HOUR_MS) + line('expired', -HOUR_MS));
    await runInstalled(['import', file, '--prefix', 'new/', '--endpoints', rest], env);
    for (const key of ['new/session', 'new/dated']) {
      const leftMs = Number((await kv.get(key))?.expiresAt) - Date.now();
      expect(leftMs / HOUR_MS).toBeCloseTo(1, 1);
    }
    expect(await kv.get('new/expired')).toBeUndefined();
  },
);
