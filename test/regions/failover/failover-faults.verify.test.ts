/**
 * Failover of real processes with short timeouts, while clients write at both regions: in every
 * partition of the three sites, with paused processes and with wall clocks that jump. A busy
 * machine may cause a failover of its own, so only the simulation asserts that there is none.
 *
 * Each region is a single node. With `FAILOVER_CLUSTERS=1` it is a cluster of three nodes, the
 * timeouts are longer, clients write at every gateway, and each fault hits all nodes of its region.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, TcpProxy } from '@kvstore/testing';
import { preloaded } from '../../faults/preloaded/preloaded.ts';
import { writeSetting } from '../../faults/preloaded/settings.ts';
import { killLeftoverClusters, LAYOUTS } from '../../support/cluster.ts';
import { killLeftovers } from '../../support/member.ts';
import type { ProcessRegion } from '../../support/clusters/regions.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { failoverOf, WitnessedRegions } from '../../support/clusters/witnessed-regions.ts';

interface Ack {
  readonly region: ProcessRegion;
  /** Rises with each new primary. */
  readonly generation: number;
  readonly sentMs: number;
  readonly answeredMs: number;
}

const HAS_CLUSTERS = process.env['FAILOVER_CLUSTERS'] === '1';
const [PROMISE_MS, WAIT_MS] = HAS_CLUSTERS ? [9_000, 12_000] : [3_000, 4_000];
/** Longer than the failover lease. */
const EXPIRED_MS = PROMISE_MS + 500;
/** Appended to a region's data directory, this suffix names the folder that controls its clocks. */
const FAULTS = '-faults';
const directory = temporaryDirectory();
const acks: Ack[] = [];
const codes = new Set<unknown>();
const stop = new AbortController();
let writers: Promise<unknown>;
let sites: WitnessedRegions;
let primary: ProcessRegion;

async function write(region: ProcessRegion, turn: number): Promise<void> {
  const { urls } = region;
  const sentMs = performance.now();
  const { revision, code } = await region.call('PUT', 'keys/k', {}, urls[turn % urls.length]);
  if (typeof revision !== 'number') return void codes.add(code);
  acks.push({
    region,
    generation: Math.floor(revision / 2 ** 44),
    sentMs,
    answeredMs: performance.now(),
  });
}

/** Requests do not wait for each other, so some are in the socket of a paused process when it resumes. */
async function keepWriting(region: ProcessRegion): Promise<void> {
  const open = new Set<Promise<void>>();
  for (let turn = 0; !stop.signal.aborted; turn++) {
    if (open.size < 200) {
      const one: Promise<void> = write(region, turn)
        .catch(() => undefined)
        .finally(() => open.delete(one));
      open.add(one);
    }
    await sleep(100);
  }
}

function acknowledges(region: ProcessRegion | undefined, afterMs = 0): Promise<void> {
  const sinceMs = performance.now() + afterMs;
  const fits = (ack: Ack): boolean => ack.sentMs > sinceMs && (region ?? ack.region) === ack.region;
  return eventually('a write is acknowledged', () => acks.some(fits));
}

function refuses(region: ProcessRegion): Promise<void> {
  return eventually('it refuses reads', () => isRefusing(region));
}

async function isRefusing(region: ProcessRegion): Promise<boolean> {
  const reads = region.urls.map((url) => region.call('GET', 'keys/k', undefined, url));
  return (await Promise.all(reads)).every(({ code }) => code === 'NOT_PRIMARY');
}

async function crash(region: ProcessRegion): Promise<void> {
  region.signal('SIGKILL');
  await region.kill();
}

function setClock(region: ProcessRegion, offsetMs: number): void {
  writeSetting(region.dataDir + FAULTS, 'clock', offsetMs);
}

beforeAll(async () => {
  sites = await WitnessedRegions.start(directory.path, (name) => ({
    ...(HAS_CLUSTERS && { cluster: [...LAYOUTS.nodes, '--no-restart'] }),
    env: {
      KVSTORE_FAILOVER_PROMISE: `${PROMISE_MS}ms`,
      KVSTORE_FAILOVER_WAIT: `${WAIT_MS}ms`,
      ...preloaded(join(directory.path, name + FAULTS), 'clock'),
    },
  }));
  writers = Promise.all(sites.regions.map(keepWriting));
}, 120_000);

beforeEach(async () => {
  sites.heal();
  primary = await sites.untilProtected();
  await acknowledges(primary);
}, 120_000);

afterEach(() => {
  const firstMs = new Map<number, number>();
  for (const { generation, answeredMs } of acks)
    if (!firstMs.has(generation)) firstMs.set(generation, answeredMs);
  const late = acks.filter(({ generation, sentMs }) =>
    [...firstMs].some(([newer, ms]) => newer > generation && sentMs > ms),
  );
  expect(late.map(({ generation, sentMs }) => ({ generation, sentMs }))).toEqual([]);
  expect(codes).not.toContain('INTERNAL');
});

afterAll(async () => {
  stop.abort();
  await writers;
  await killLeftovers();
  await Promise.all([killLeftoverClusters(), TcpProxy.closeAll()]);
  directory.remove();
});

test.each([
  ['the regions from each other', true, false, false],
  ['the primary from the witness', false, true, false],
  ['the standby from the witness', false, false, true],
  ['the witness from both', false, true, true],
  ['the standby from both', true, false, true],
])('writes continue after a cut of %s', async (_title, regions, ofPrimary, ofStandby) => {
  if (regions) sites.cutRegions();
  if (ofPrimary) sites.cutWitness(primary);
  if (ofStandby) sites.cutWitness(sites.other(primary));
  await acknowledges(undefined, EXPIRED_MS);
});

test('no region serves while all three sites are cut off from each other', async () => {
  sites.cutRegions();
  for (const region of sites.regions) sites.cutWitness(region);
  await Promise.all(sites.regions.map(refuses));
});

test('a primary that is isolated with its clients refuses before the standby accepts, while the clocks jump', async () => {
  const standby = sites.other(primary);
  sites.cutRegions();
  sites.cutWitness(primary);
  setClock(primary, 500 - PROMISE_MS);
  await eventually(
    'the standby takes over',
    async () => (await failoverOf(standby))['phase'] !== 'new',
  );
  setClock(standby, 3_600_000);
  await acknowledges(standby);
  expect(await isRefusing(primary)).toBe(true);
  expect((await primary.call('GET', 'keys/k?consistency=eventual'))['code']).toBeUndefined();
  for (const region of sites.regions) setClock(region, 0);
  sites.heal();
  await eventually('it demotes itself', async () => (await primary.mirror())['role'] === 'demoted');
});

test('a paused primary acknowledges nothing when it resumes, and stays demoted after a restart', async () => {
  primary.signal('SIGSTOP');
  try {
    await acknowledges(sites.other(primary));
    await acknowledges(sites.other(primary), 500);
    sites.cutRegions();
  } finally {
    primary.signal('SIGCONT');
  }
  await eventually(
    'the witness tells it',
    async () => (await primary.mirror())['role'] === 'demoted',
  );
  await crash(primary);
  sites.cutWitness(primary);
  await primary.start();
  expect(await failoverOf(primary)).toMatchObject({
    role: 'demoted',
    phase: 'yielded',
    serving: false,
  });
});

test('a lost witness is reported, and one that is set up again empty decides the next failover', async () => {
  const standby = sites.other(primary);
  await sites.witness.kill();
  await acknowledges(primary, EXPIRED_MS);
  expect((await primary.call('GET', 'admin/status'))['failover']).toMatch(
    /witness: .* cannot be reached/,
  );
  await sites.startEmptyWitness();
  const before = (await failoverOf(primary))['lock'];
  await eventually(
    'the standby accepts the new lock',
    async () => (await failoverOf(standby))['lock'] !== before,
  );
  await crash(primary);
  await acknowledges(standby);
  await primary.start();
});
