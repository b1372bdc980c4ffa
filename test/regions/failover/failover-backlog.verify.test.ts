/** A standby that was away takes over from a full primary, over a slow link. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { ProcessRegion } from '../../support/clusters/regions.ts';
import { failoverOf, WitnessedRegions } from '../../support/clusters/witnessed-regions.ts';
import { kvstore, runCli } from '../../support/command-line.ts';
import { exhaustInodes, fillDisk, mountTmpfs } from '../../support/host/tmpfs.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const SHORT_TIMES = { KVSTORE_FAILOVER_PROMISE: '12s', KVSTORE_FAILOVER_WAIT: '15s' };
/** Large enough to be stored in chunks. */
const VALUE_BYTES = 400_000;
/** A proxy passes 1 MiB in each delay, so this is about 16 Mbit/s. */
const SLOW_LINK_DELAY_MS = 500;
const TAKEOVER_MS_MAX = 200_000;

let disk: ReturnType<typeof mountTmpfs> | undefined;

afterEach(() => disk?.unmount());
const folder = directoryForEachTest();

/** Stops the standby, writes `megabytes` to the primary, and fills its disk. */
async function fullPrimaryWithBacklog(megabytes: number, fill = fillDisk, env = {}) {
  const dataDir = join(folder.path, 'east');
  mkdirSync(dataDir);
  disk = mountTmpfs(dataDir, 'size=600m,nr_inodes=500');
  const { regions } = await WitnessedRegions.start(folder.path, () => ({ env }));
  const [east, west] = regions;
  await west.kill();

  const acknowledged: string[] = [];
  let attempts = 0;
  const put = async (): Promise<boolean> => {
    const key = `backlog-${attempts++}`;
    const value = randomBytes(VALUE_BYTES / 2).toString('hex');
    const isAcknowledged = !('code' in (await east.call('PUT', `keys/${key}`, value)));
    if (isAcknowledged) acknowledged.push(key);
    return isAcknowledged;
  };
  await eventually(
    'the backlog is written',
    async () => (await put()) && acknowledged.length * VALUE_BYTES >= megabytes * 1e6,
    120_000,
  );
  await fill(join(dataDir, 'ballast'));
  await eventually(
    'the primary cannot write',
    async () => !(await put()) && (await failoverOf(east))['writes'] !== 'ok',
    120_000,
  );
  return { east, west, acknowledged };
}

async function untilServing(region: ProcessRegion): Promise<void> {
  let status: Record<string, unknown> = {};
  await eventually(
    () => `the standby serves: ${JSON.stringify(status)}`,
    async () => (status = await failoverOf(region))['serving'] === true,
    TAKEOVER_MS_MAX,
  );
}

async function keysOf(region: ProcessRegion): Promise<string[]> {
  const { entries } = await region.call('GET', 'keys?prefix=backlog-&limit=1000&keys_only=true');
  return (entries as { key: string }[]).map(({ key }) => key);
}

test('the standby says that it waits for its copy, and loses no acknowledged write', async () => {
  // With the default times: one page that times out can keep the copy failing for 12 seconds.
  const { east, west, acknowledged } = await fullPrimaryWithBacklog(100);
  east.proxy.delay(SLOW_LINK_DELAY_MS);
  await west.start();
  await eventually(
    'the takeover waits for the copy',
    async () => String((await failoverOf(west))['waits_for']).includes('revisions left'),
    TAKEOVER_MS_MAX,
  );
  expect((await kvstore(west.url, 'failover', 'status')).output).toContain('promote --force');
  expect(await west.call('PUT', 'keys/early', 'v')).toMatchObject({
    code: 'NOT_PRIMARY',
    detail: expect.stringContaining('still copies'),
  });
  await untilServing(west);
  const copied = await keysOf(west);
  const missing = acknowledged.filter((key) => !copied.includes(key));
  if (missing.length > 0) throw new Error(`lost ${missing.join()}:\n${west.process.output}`);
}, 600_000);

test('failover.copy_limit ends the wait, and the full primary exports the missing writes', async () => {
  // A primary that sees its space run out keeps the room to demote itself. This one must not.
  const { east, west, acknowledged } = await fullPrimaryWithBacklog(50, exhaustInodes, SHORT_TIMES);
  east.proxy.delay(3 * SLOW_LINK_DELAY_MS);
  await west.start({ KVSTORE_FAILOVER_COPY_LIMIT: '1s' });
  await untilServing(west);
  const copied = await keysOf(west);
  const missing = acknowledged.filter((key) => !copied.includes(key));
  expect(missing).not.toEqual([]);

  const { stdout, stderr } = await runCli(['mirror', 'export', '--endpoints', east.url], {
    maxBuffer: Infinity,
  });
  const lines = stdout.trim().split('\n');
  const changes = lines.map((line) => JSON.parse(line) as { key: string; value?: string });
  const whole = changes.filter(({ value }) => value?.length === VALUE_BYTES);
  expect(whole.map(({ key }) => key)).toEqual(expect.arrayContaining(missing));
  expect(stderr).not.toContain('were not compared');
  expect(await east.mirror()).toMatchObject({ role: 'primary' });
}, 600_000);
