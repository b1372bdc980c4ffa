/** A cluster that a release has written, and that was killed under its writers, opens whole with this version. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { DEFINITIONS_LEVEL, FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually, IS_CI } from '@kvstore/testing';
import { Cluster, type Layout, LAYOUTS } from '../support/cluster.ts';
import { runCli } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { storedState } from '../support/stored/stored-state.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import {
  clockAt,
  NEWEST_RELEASE,
  type Release,
  RELEASED_LEVELS,
  releasesWith,
  unpackNamedStore,
} from './fixtures.ts';
import { backUp, restore } from './records/backups.ts';
import { readEveryFeature, untilFeatureLevel } from './records/every-feature.ts';
import { ADMIN, type Answers, call } from './records/every-record.ts';
import { QUEUE } from './records/job-store.ts';
import {
  ANSWERS_FILE,
  clusterSettings,
  hasArchivedWrites,
  JOBS,
  type KilledCluster,
  NODES,
  revisionsOnDisk,
} from './records/killed-cluster.ts';

const TEST_MS = 300_000;
/** After this time, the sessions of the killed gateways have expired. */
const LATER_MS = 600_000;

type Row = readonly [Release, Layout];

const CLUSTERS = (Object.keys(LAYOUTS) as Layout[]).flatMap((layout) =>
  releasesWith(`killed-${layout}`).map((release): Row => [release, layout]),
);
const IN_CI: readonly Row[] = [
  ['540eda48', 'services'],
  ['de9cc9d3', 'nodes'],
];

const directory = directoryForEachTest();

async function expectAcknowledged(rest: string, { acknowledged, lease }: KilledCluster) {
  const login = lease === undefined ? null : ADMIN;
  const listing = await call(rest, 'keys?prefix=written/&limit=1000', { login });
  const { entries } = (await listing.json()) as { entries: readonly { key: string }[] };
  expect(entries.filter(({ key }) => key in acknowledged)).toMatchObject(
    Object.keys(acknowledged)
      .toSorted()
      .map((key) => ({ key, value: key, version: 1, mod_revision: acknowledged[key] })),
  );
}

/** Checks that the fixture is what it claims to be, and starts it. */
async function open([release, layout]: Row, downMs: number) {
  const killed = unpackNamedStore<KilledCluster>(release, `killed-${layout}`, directory.path);
  const dataDir = join(directory.path, 'cluster');
  const newest = Math.max(...Object.values(killed.acknowledged));
  expect(Math.max(...(await revisionsOnDisk(dataDir)))).toBeLessThan(newest);
  if (layout === 'services') expect(hasArchivedWrites(dataDir)).toBe(true);

  const level = RELEASED_LEVELS[release];
  const env = { ...clockAt(killed.timeMs + downMs), ...clusterSettings(directory.path, level) };
  const cluster = Cluster.launch({ dataDir, env, layout });
  if (killed.lease !== undefined) {
    cluster.statusHeaders = {
      authorization: `Basic ${btoa(`${ADMIN.username}:${ADMIN.password}`)}`,
    };
  }
  await cluster.untilReady(TEST_MS);
  return { killed, cluster, level, env };
}

async function expectAuditVerifies(rest: string, dataDir: string): Promise<void> {
  const files = globSync(join(directory.path, 'audit/*.log'));
  const key = ['--audit-key-file', join(dataDir, 'cluster-secret')];
  const env = {
    KVSTORE_ENDPOINTS: rest,
    KVSTORE_USER: ADMIN.username,
    KVSTORE_PASSWORD: ADMIN.password,
  };
  await runCli(['audit', 'verify', ...files, ...key], { env });
}

async function expectJobsRun(rest: string): Promise<void> {
  await using kv = new KvClient(rest, { user: ADMIN, timeout: '60s' });
  const started: string[] = [];
  const worker = await kv.queue<string>(QUEUE).work(({ data }) => started.push(data));
  await eventually('the jobs run', () => started.length === JOBS.length);
  await worker.stop();
  expect(started).toEqual(JOBS);
}

async function expectEqualStorages(cluster: Cluster): Promise<void> {
  await cluster.untilEqual();
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
  await cluster.stop();
  for (const node of NODES) {
    const { featureLevel } = await storedState(join(cluster.dataDir, node), `dev/g0/${node}`);
    expect(featureLevel).toBe(FEATURE_LEVEL);
  }
}

test.each(IS_CI ? IN_CI : CLUSTERS)(
  '%s, %s: every acknowledged write is there, and the backups, audit files and jobs continue',
  async (release, layout) => {
    const { killed, cluster, level, env } = await open([release, layout], LATER_MS);
    const [rest = ''] = cluster.http;
    for (const gateway of cluster.http) await expectAcknowledged(gateway, killed);
    if (killed.lease === undefined) {
      const isRaised = async () => (await cluster.status()).feature_level === FEATURE_LEVEL;
      await eventually('the level rises', isRaised);
      await expectEqualStorages(cluster);
      return;
    }

    await untilFeatureLevel(rest, FEATURE_LEVEL);
    const answers = readFileSync(join(directory.path, ANSWERS_FILE), 'utf8');
    expect(await readEveryFeature(rest, level, killed.lease)).toMatchObject(
      JSON.parse(answers) as Answers[],
    );
    if (level >= DEFINITIONS_LEVEL) await expectAuditVerifies(rest, cluster.dataDir);
    if (releasesWith('job').includes(release)) await expectJobsRun(rest);
    await backUp(rest);
    await expectEqualStorages(cluster);

    const fresh = await Member.start({ dataDir: join(directory.path, 'fresh'), env });
    expect(await restore(fresh.rest)).toMatchObject({ phase: 'done' });
    const last = Object.keys(killed.acknowledged).at(-1);
    expect(await (await call(fresh.rest, `keys/${last}`)).text()).toBe(last);
  },
  TEST_MS,
);

if (!IS_CI) {
  test.each<Row>([
    ['2176e1d4', 'services'],
    [NEWEST_RELEASE, 'nodes'],
  ])(
    '%s, %s: it also opens at once, while the sessions of its gateways are live',
    async (release, layout) => {
      const { killed, cluster } = await open([release, layout], 0);
      const [rest = ''] = cluster.http;
      await expectAcknowledged(rest, killed);
      await untilFeatureLevel(rest, FEATURE_LEVEL);
      await expectEqualStorages(cluster);
    },
    TEST_MS,
  );
}
