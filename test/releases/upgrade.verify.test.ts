/** Three nodes of a release, with users, leases, large values, definitions and backups, are upgraded while clients write. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { DEFINITIONS_LEVEL, FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { ClusterProcess } from '../support/cluster-process.ts';
import { NodeProcess } from '../support/node-process.ts';
import { NumberedWriters } from '../support/numbered-writers.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { backUp, restore } from './backups.ts';
import { readEveryDefinition, writeEveryDefinition } from './every-definition.ts';
import { ADMIN, call, readEveryRecord, writeEveryRecord } from './every-record.ts';
import { RELEASED_LEVELS, releasedPackage } from './fixtures.ts';

const directory = directoryForEachTest();

/**
 * A session that no gateway claims holds the feature level back until it expires after 60 s. An upgrade leaves such
 * sessions, and so does the start of 540eda48 when the answer to a registration is lost.
 */
const LEVEL_RISES_MS = 180_000;

async function untilFeatureLevel(rest: string, level: number): Promise<void> {
  let status: { feature_level?: number } = {};
  await eventually(
    () => `the feature level is ${level}: ${JSON.stringify(status)}`,
    async () => {
      status = (await (await call(rest, 'admin/status')).json()) as typeof status;
      return status.feature_level === level;
    },
    LEVEL_RISES_MS,
  );
}

const UPGRADES = [
  ['540eda48', 'services'],
  ['540eda48', 'nodes'],
  ['2176e1d4', 'services'],
  ['2176e1d4', 'nodes'],
] as const;

test.each(UPGRADES)('%s, %s: nothing is lost, and the backups go on', async (release, layout) => {
  const level = RELEASED_LEVELS[release];
  const hasDefinitions = level >= DEFINITIONS_LEVEL;
  const folder = (name: string): string => {
    mkdirSync(join(directory.path, name));
    return join(directory.path, name);
  };
  const env = { KVSTORE_BACKUP_FOLDER: folder('backups') };
  const options = { dataDir: folder('cluster'), env, args: ['--layout', layout] };
  const cluster = await ClusterProcess.start({
    ...options,
    main: join(releasedPackage(release), 'dist/supervisor/main.js'),
  });
  const [rest = ''] = cluster.http;
  await untilFeatureLevel(rest, level);
  const lease = await writeEveryRecord(rest);
  if (hasDefinitions) await writeEveryDefinition(rest);
  await backUp(rest);
  const definitions = hasDefinitions ? await readEveryDefinition(rest) : undefined;
  const answers = await readEveryRecord(rest, lease);

  const writers = new NumberedWriters(cluster, 4, { user: ADMIN });
  expect(await cluster.commandAs(ADMIN, 'upgrade')).toEqual({
    code: 0,
    output: expect.stringContaining('every process is of this version\n'),
  });
  await untilFeatureLevel(rest, FEATURE_LEVEL);
  await writers.stop();
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
  for (const gateway of cluster.http) {
    expect(await readEveryRecord(gateway, lease)).toMatchObject(answers);
    if (definitions) expect(await readEveryDefinition(gateway)).toMatchObject(definitions);
  }

  await backUp(rest);
  const written = await (await call(rest, 'keys/writer-0')).text();
  await cluster.stop();
  if (release === '540eda48' && layout === 'nodes') {
    // The released supervisor ran a nats-server and a backup process. This one lets a node continue their backups.
    const restarted = await ClusterProcess.start(options);
    expect(restarted.names('nats', 'backup')).toEqual([]);
    await backUp(restarted.http[0] as string);
    await restarted.stop();
  }
  const fresh = await NodeProcess.start({ dataDir: folder('fresh'), env });
  expect(await restore(fresh.rest)).toMatchObject({ phase: 'done' });
  expect(await (await call(fresh.rest, 'keys/writer-0')).text()).toBe(written);
  expect((await call(fresh.rest, 'keys/large', { login: null })).status).toBe(401);
});
