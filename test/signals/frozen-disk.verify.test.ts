/** A frozen file system under the installed package: what the store reports, and which node it lets an operator stop. */
import { hostname } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { backupFolder } from '../faults/catalogue/backups.ts';
import { freezableDisk } from '../faults/inject/disks.ts';
import { FaultSite } from '../faults/site.ts';
import { releasedMain } from '../releases/fixtures.ts';
import { askSupervisor } from '../../apps/supervisor/src/cluster/control-socket.ts';
import { type Cluster, eachLayout, LAYOUTS } from '../support/cluster.ts';
import { installedPackage, runInstalled, startInstalled } from '../support/installed-package.ts';
import { LoopDisk } from '../support/host/loop-disk.ts';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { periodsOf, succeed, untilPrinted } from './backup-steps.ts';

const diskOfNode3 = freezableDisk('node-3');
const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

const at =
  (gateway = '') =>
  (line: string) =>
    runInstalled(line.split(' '), { KVSTORE_ENDPOINTS: gateway });
const exits = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

async function start(flags: readonly string[], main?: string) {
  const { supervisor } = await installedPackage();
  const site = await FaultSite.launch({ flags, needs: [diskOfNode3], main: main ?? supervisor });
  cleanups.push(() => site.stop());
  const { cluster } = site;
  await cluster.untilReady();
  return { cluster, disk: site.provided(diskOfNode3), kvstore: at(cluster.http[0]) };
}

function untilPage(url: string, text: string): Promise<void> {
  let page = '';
  const hasText = async () => (page = await (await fetch(url)).text()).includes(text);
  return eventually(() => `${url} has ${text}: ${page}`, hasText, 30_000);
}

async function expectEachGatewayToServe({ http }: Cluster): Promise<void> {
  for (const gateway of http) {
    const url = `${gateway}/api/v1/keys/a`;
    expect((await fetch(url, { method: 'PUT', body: gateway })).ok).toBe(true);
    expect(await (await fetch(url)).text()).toBe(gateway);
  }
}

describe.each(eachLayout({ inCi: 'nodes' }))('an idle cluster of %s', (layout) => {
  test('lets only the member with the frozen disk stop, and a frozen leader hands over', async () => {
    const { cluster, disk, kvstore } = await start(LAYOUTS[layout]);
    const admin = `${cluster.http[0]}/api/v1/admin`;
    expect(await kvstore('member can-stop node-2 --wait 30s')).toEqual(exits(0, 'yes: node-2'));
    expect(await kvstore('member can-stop node-9')).toEqual(exits(2, 'node-9 is not a member'));
    await kvstore('leader transfer node-1');

    await disk.freeze();
    // The check has its own evidence, and does not wait for the probe.
    expect(await kvstore('member can-stop node-2')).toEqual(exits(3, 'node-3: '));
    await untilPage(`${admin}/status`, '"fault":"disk-stalled"');
    await untilPage(`${admin}/members`, '"healthy":false');
    const { output } = await kvstore('status');
    expect(output).toContain('2 of 3 members');
    expect(output).toMatch(new RegExp(`node-3 .* ${hostname()} .*has a stalled disk`));
    expect(await kvstore('member list')).toEqual(exits(0, 'has a stalled disk'));
    expect(await kvstore('member can-stop node-3')).toEqual(exits(0, 'yes: node-3'));
    expect(await kvstore('member remove node-2')).toEqual(exits(3, 'not a majority'));
    expect(await kvstore('leader transfer node-3')).toEqual(exits(3, 'node-3'));
    await expectEachGatewayToServe(cluster);
    await disk.thaw();
    expect(await kvstore('member can-stop node-2 --wait 30s')).toEqual(exits(0, 'yes: node-2'));

    expect(await kvstore('leader transfer node-3')).toMatchObject({ code: 0 });
    await disk.freeze();
    const hasHandedOver = async () => cluster.member(await cluster.leader()).node !== 'node-3';
    await eventually('another member leads', hasHandedOver, 30_000);
    await expectEachGatewayToServe(cluster);
  });
});

test('the frozen disk of a member of the newest release is found, by an old gateway and a new one', async () => {
  const released = releasedMain('supervisor');
  const { cluster, disk, kvstore } = await start(LAYOUTS.nodes, released);
  const atOld = at(cluster.http[1]);
  expect(await atOld('member can-stop node-1 --wait 30s')).toEqual(exits(0, 'yes: node-1'));
  const folder = join(cluster.dataDir, 'cluster');
  const build = { node: process.execPath, root: join(root, 'dist/package') };
  await askSupervisor(folder, { kind: 'take-build', ...build });
  await askSupervisor(folder, { kind: 'renew', names: ['node-1'] });
  await cluster.untilReady();
  await untilPage(`${cluster.http[0]}/api/v1/admin/status`, 'gateway gateway-2');
  expect((await kvstore('status')).output).not.toContain('gateway gateway-1');
  await kvstore('leader transfer node-2');

  await disk.freeze();
  expect(await kvstore('member can-stop node-2')).toEqual(exits(3, 'node-3: '));
  expect(await atOld('member can-stop node-2')).toEqual(exits(3, 'node-3: '));
  // The message depends on whether the member's own probe has found the stall yet.
  expect(await cluster.command('upgrade', '--timeout', '3')).toEqual({
    code: 1,
    output: expect.stringMatching(/(stops before|nothing was changed:) node-3/),
  });
  await disk.thaw();
  expect(await kvstore('member can-stop node-2 --wait 30s')).toEqual(exits(0, 'yes: node-2'));
});

test('the node that makes backups hands them over when its data disk is frozen', async () => {
  const disks = [1, 2, 3].map((n) => freezableDisk(`node-${n}`));
  const { supervisor: main } = await installedPackage();
  const site = await FaultSite.launch({
    flags: LAYOUTS.nodes,
    needs: [...disks, backupFolder],
    main,
  });
  cleanups.push(() => site.stop());
  const { cluster } = site;
  await cluster.untilReady();
  const first = { rest: cluster.http[0] as string };
  await untilPrinted(first, 'backup list', /restorable up to/);
  const maker = Number(/made by node-(\d)/.exec(await succeed(first, 'status'))?.[1]);
  const other = { rest: cluster.http[maker % 3] as string };
  const disk = site.provided(disks[maker - 1]!);

  await disk.freeze();
  await untilPrinted(other, 'status', new RegExp(`FAILING on node-${maker}`));
  await succeed(other, 'put a 1');
  // A verification blocks the thread of the service in its scratch store.
  await at(other.rest)('backup verify --timeout 3s');
  await untilPrinted(other, 'status', new RegExp(`made by node-[^${maker}]`));
  await untilPrinted(other, 'backup list', /restorable up to/);
  await disk.thaw();
  await untilPrinted(other, 'status', new RegExp(`on standby: [^;]*node-${maker}`));
  await succeed(other, 'put b 1');
  await succeed(other, 'backup verify');
  expect(await periodsOf(other)).toMatchObject([{ state: 'restorable' }]);
});

test('one idle node reports its frozen disk, stays ready, and serves reads', async () => {
  const folder = temporaryDirectory();
  cleanups.push(folder.remove);
  const dataDir = join(folder.path, 'data');
  const disk = new LoopDisk(join(folder.path, 'image'), dataDir);
  cleanups.push(() => disk.unmount());
  const node = await startInstalled({ dataDir });
  cleanups.push(() => disk.thaw().then(() => node.stop()));
  const { origin } = new URL(node.rest);
  const kvstore = at(origin);
  await kvstore('put a kept');
  expect(await kvstore('member can-stop node-1')).toEqual(exits(3, 'fewer than 3 voters'));

  await disk.freeze();
  await untilPage(`${origin}/readyz?verbose`, '"disk":"is stalled"');
  expect((await fetch(`${origin}/readyz`)).status).toBe(200);
  expect(await kvstore('status')).toEqual(exits(0, '0 of 1 members'));
  expect(await kvstore('get a')).toEqual(exits(0, 'kept'));
  await disk.thaw();
  await untilPage(`${origin}/readyz?verbose`, '"disk":"ok"');
  expect(await kvstore('put a new')).toMatchObject({ code: 0 });
});
