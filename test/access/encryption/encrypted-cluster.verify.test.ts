/**
 * Encryption at rest of whole clusters: no file of any process, including the nats-server, contains
 * a plain-text marker.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { clockAt, releasesWith, unpackNamedStore } from '../../releases/fixtures.ts';
import { FLUSHES, ROUNDS } from '../../releases/records/unsealed-cluster.ts';
import { Cluster, EACH_LAYOUT, eachLayout, type Layout } from '../../support/cluster.ts';
import { kvstore } from '../../support/command-line.ts';
import {
  encryptionOf,
  expectMarkers,
  filesWithMarker,
  keysInUse,
  newKeyFile,
  reseal,
  writeMarkers,
} from '../../support/stored/encrypted-data.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';

const TEST_MS = 300_000;
const STEP_MS = 90_000;
/** After this time, the sessions of stopped gateways have expired. */
const LATER_MS = 600_000;

const directory = directoryForEachTest();
let dataDir: string;
let key: string;

beforeEach(() => {
  dataDir = join(directory.path, 'data');
  key = newKeyFile(directory.path, 'master.key');
});

const restOf = (cluster: Cluster): string => cluster.http[0] as string;

async function started(layout: Layout, env: Readonly<Record<string, string>>) {
  const cluster = await Cluster.start({ dataDir, layout, env: { ...FLUSHES, ...env } });
  await cluster.untilEqual();
  return cluster;
}

test.each(eachLayout({ inCi: 'services' }))(
  '%s: no plain text after flushes, a backup, a new key and a snapshot',
  async (layout) => {
    const backups = join(directory.path, 'backups');
    mkdirSync(backups);
    const env = {
      KVSTORE_BACKUP_FOLDER: backups,
      KVSTORE_BACKUP_KEY: randomBytes(32).toString('base64'),
    };
    // `started` is not used, so that the first writes come as early as possible.
    let cluster = await Cluster.start({
      dataDir,
      layout,
      args: ['--encryption-key-file', key],
      env: { ...FLUSHES, ...env },
    });
    const rounds = ['a', 'b', 'c'];
    for (const round of rounds) await writeMarkers(restOf(cluster), round);
    const backUp = async () => (await kvstore(restOf(cluster), 'backup', 'now')).code === 0;
    await eventually('a backup is made', backUp, STEP_MS);
    expect(filesWithMarker(directory.path)).toEqual([]);
    expect(await encryptionOf(restOf(cluster))).toMatchObject({ complete: true });
    const [old] = await keysInUse(restOf(cluster));
    cluster.expectNothingForbidden();
    await cluster.stop();

    const next = newKeyFile(directory.path, 'next.key');
    const withNext = { ...env, KVSTORE_ENCRYPTION_KEY_FILE: next };
    cluster = await started(layout, { ...withNext, KVSTORE_ENCRYPTION_PREVIOUS: key });
    const writers = new Writers(cluster.http, { count: 2 });
    await reseal(restOf(cluster));
    await writers.stop();
    expect(await keysInUse(restOf(cluster))).not.toContain(old);
    cluster.expectNothingForbidden();
    await cluster.stop();

    // The reseal has cut the logs, so an empty storage needs a snapshot.
    rmSync(join(dataDir, 'node-1/storage'), { recursive: true });
    cluster = await started(layout, withNext);
    expect(cluster.log(cluster.processWith('storage-1'))).toContain('holds a snapshot');
    await expectMarkers(restOf(cluster), ...rounds);
    await cluster.stop();
    expect(filesWithMarker(directory.path)).toEqual([]);
  },
  TEST_MS,
);

const UNSEALED = EACH_LAYOUT.flatMap((layout) =>
  releasesWith(`unsealed-${layout}`).map((release) => [release, layout] as const),
);

test.each(UNSEALED)(
  '%s, %s: a released store has no plain text after a reseal',
  async (release, layout) => {
    const { timeMs } = unpackNamedStore(release, `unsealed-${layout}`, dataDir);
    const holders = [
      'node-2/consensus',
      'node-2/storage',
      ...(layout === 'services' ? ['nats-1'] : []),
    ];
    for (const holder of holders) expect(filesWithMarker(join(dataDir, holder))).not.toEqual([]);

    const env = { ...clockAt(timeMs + LATER_MS), KVSTORE_ENCRYPTION_KEY_FILE: key };
    const cluster = await started(layout, env);
    await eventually(
      'the upgrade is complete',
      async () => (await cluster.status()).feature_level === FEATURE_LEVEL,
      STEP_MS,
    );
    expect(await encryptionOf(restOf(cluster))).toMatchObject({ enabled: true, complete: false });
    // 0.1.0 did not store that it has no backups.
    await reseal(restOf(cluster), '--discard-unarchived');
    expect(filesWithMarker(dataDir)).toEqual([]);
    await expectMarkers(restOf(cluster), ...ROUNDS);
    cluster.expectNothingForbidden();
  },
  TEST_MS,
);

test(
  'members with different keys serve, and are named',
  async () => {
    const other = newKeyFile(directory.path, 'other.key');
    const script = `if(process.env.KVSTORE_NODE_ID==='node-3')process.env.KVSTORE_ENCRYPTION_KEY_FILE=${JSON.stringify(other)}`;
    // The cluster first starts without keys, because new members with different keys would refuse
    // each other.
    const plain = await started('nodes', {});
    // Large values need a raised feature level, which the sessions of stopped gateways would delay.
    await eventually(
      'the feature level has risen',
      async () => (await plain.status()).feature_level === FEATURE_LEVEL,
    );
    await plain.stop();
    const cluster = await started('nodes', {
      KVSTORE_ENCRYPTION_KEY_FILE: key,
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script).replaceAll("'", '%27')}`,
    });
    await writeMarkers(restOf(cluster), 'a');
    await expectMarkers(cluster.http[2] as string, 'a');
    const line =
      /different master keys: file:\w+ on .*node-2; file:\w+ on consensus node-3, storage node-3/;
    await eventually('it is logged', () => line.test(cluster.log('node-1')), STEP_MS);
    expect(await cluster.metric('node-1', 'kvstore_encryption_keys_differ')).toBe(1);
    const { output } = await kvstore(restOf(cluster), 'encryption', 'status');
    expect(output).toMatch(line);
    expect(output).toContain('restart them with the same key');
    const refused = await kvstore(restOf(cluster), 'encryption', 'reseal');
    expect(refused.output).toMatch(line);
    expect(refused.code).not.toBe(0);
  },
  TEST_MS,
);
