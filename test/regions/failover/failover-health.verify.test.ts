/** A primary that reads but cannot write, under a writer, with the installed package. */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { type Target, targetOf, withFault } from '../../faults/fault.ts';
import { ONE_NODE } from '../../faults/flags.ts';
import { freezableDisk, freezeDisk } from '../../faults/inject/disks.ts';
import { wipe } from '../../faults/inject/files.ts';
import { freeze, kill } from '../../faults/inject/processes.ts';
import { fill, smallDisk, writeUntil } from '../../faults/inject/resources.ts';
import { SharedSite } from '../../faults/shared-site.ts';
import type { Need } from '../../faults/site.ts';
import { node } from '../../faults/victims.ts';
import { installedPackage, runInstalled } from '../../support/installed-package.ts';
import { GuardedPrimary, LEASE_MS, otherSites, TAKEOVER_MS_MAX } from './guarded-primary.ts';

const WRITE_PAUSE_MS = 20;
const primaryDisk = smallDisk('data/node-1', 200);
const shared = new SharedSite();
let regions: GuardedPrimary;
let target: Target;

afterEach(() => shared.stop());

async function start(...needs: readonly Need[]): Promise<void> {
  const { supervisor: main } = await installedPackage();
  const site = await shared.with({ flags: ONE_NODE, needs: [...needs, otherSites], main });
  regions = await GuardedPrimary.start(site, WRITE_PAUSE_MS);
  target = await targetOf({ name: 'primary', victims: node('node-1') }, site);
}

async function fillPrimary() {
  const free = await fill(target.site.provided(primaryDisk));
  // A write may also fail for another reason, before the allocated space is used up.
  await eventually('the primary is full', async () => {
    await writeUntil(target, (wasAccepted) => !wasAccepted);
    return String((await regions.status('primary'))['writes']).includes('is full');
  });
  return free;
}

function untilShown(region: 'primary' | 'standby', field: string, text: string): Promise<void> {
  let status: Record<string, unknown> = {};
  return eventually(
    () => `${field} of the ${region} has "${text}": ${JSON.stringify(status)}`,
    async () => String((status = await regions.status(region))[field]).includes(text),
  );
}

async function expectTakeoverWithoutLoss(): Promise<void> {
  await eventually(
    'the standby takes writes',
    () => regions.writers.includes('standby'),
    TAKEOVER_MS_MAX,
  );
  for (const { key } of regions.acks.filter(({ region }) => region === 'primary')) {
    expect([key, await regions.call('standby', 'GET', `keys/${key}?namespace=writers`)]).toEqual([
      key,
      {},
    ]);
  }
  expect(regions.writers).toEqual(['primary', 'standby']);
}

test('a full primary is replaced without loss, and stays fenced after a restart and with space', async () => {
  await start(primaryDisk);
  const free = await fillPrimary();
  await untilShown('standby', 'peer', 'it cannot write');
  const { output } = await runInstalled([
    'failover',
    'status',
    '--endpoints',
    target.cluster.http.join(),
  ]);
  expect(output).toMatch(/serving\W+false[^]*the disk of the leader is full/);
  await expectTakeoverWithoutLoss();
  await withFault(kill, target);
  await untilShown('primary', 'witness', 'ok');
  await eventually('the primary knows why it is fenced', async () => {
    const { code, detail } = await regions.call('primary', 'GET', 'keys/large');
    expect(code).toBe('NOT_PRIMARY');
    // Its reserve may have had the room for the demotion.
    return /the other region has taken over|no longer the primary/.test(String(detail));
  });
  await free();
  await untilShown('primary', 'role', 'demoted');
  expect(regions.writers).toEqual(['primary', 'standby']);
}, 240_000);

test('a standby copies its backlog from a primary whose data directory is gone, and takes over', async () => {
  await start();
  process.kill(regions.standby.pid, 'SIGSTOP');
  wipe(target);
  await untilShown('primary', 'writes', 'data directory');
  process.kill(regions.standby.pid, 'SIGCONT');
  await eventually('a planned switch names its obstacle', async () => {
    const { detail } = await regions.call('standby', 'POST', 'admin/mirror/promote', '{}');
    return String(detail).includes('cannot be demoted');
  });
  await expectTakeoverWithoutLoss();
}, 240_000);

test('a primary with a frozen disk is replaced without loss', async () => {
  const disk = freezableDisk('node-1');
  await start(disk);
  await withFault(freezeDisk(disk), target, expectTakeoverWithoutLoss);
  await untilShown('primary', 'role', 'demoted');
  expect(regions.writers).toEqual(['primary', 'standby']);
}, 240_000);

test('nothing moves if both regions are full, and the status says why', async () => {
  const standbyDisk = smallDisk('standby', 200);
  await start(primaryDisk, standbyDisk);
  await fill(target.site.provided(standbyDisk));
  const free = await fillPrimary();
  await untilShown('standby', 'writes', 'is full');
  await sleep(2 * LEASE_MS);
  expect(await regions.status('standby')).toMatchObject({
    phase: 'new',
    peer: expect.stringContaining('is full'),
  });
  expect(
    await regions.call('primary', 'GET', `keys/${regions.acks[0]?.key}?namespace=writers`),
  ).toEqual({});
  await free();
  await untilShown('primary', 'serving', 'true');
  expect(await regions.nextWriter()).toBe('primary');
}, 240_000);

test('a used-up quota, a flood of writes and short stalls move nothing', async () => {
  await start();
  await regions.call('primary', 'PUT', 'admin/quotas/writers', '{"bytes":1}');
  await sleep(2 * LEASE_MS);
  expect(await regions.call('primary', 'PUT', 'keys/a?namespace=writers', 'v')).toMatchObject({
    code: 'QUOTA_EXCEEDED',
  });

  const endMs = performance.now() + 2 * LEASE_MS;
  const flood = async (): Promise<void> => {
    while (performance.now() < endMs)
      await regions.call('primary', 'PUT', 'keys/flood?timeout=20ms', 'v'.repeat(2_000));
  };
  await Promise.all(Array.from({ length: 200 }, flood));

  for (let stalls = 0; stalls < 3; stalls++) {
    await withFault(freeze, target, () => sleep(LEASE_MS / 3));
    await sleep(LEASE_MS / 3);
  }
  await untilShown('primary', 'serving', 'true');
  expect(await regions.status('standby')).toMatchObject({ phase: 'new' });
}, 240_000);
