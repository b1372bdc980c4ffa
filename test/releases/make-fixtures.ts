/**
 * `node --conditions=kvstore-source test/releases/make-fixtures.ts CHECKOUT` writes `test/releases/testdata/release-COMMIT`.
 * CHECKOUT is at the released commit, after `npm ci && npm run package`. Only its code writes the fixtures.
 * A nats-server must be in `PATH`, or be named by `KVSTORE_NATS_BIN`.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { EACH_LAYOUT, killLeftoverClusters } from '../support/cluster.ts';
import { killLeftovers } from '../support/member.ts';
import { ADDONS, fixturePath, loadClient } from './fixtures.ts';
import { recordBackedUpMember, recordBackedUpNode } from './records/backed-up-store.ts';
import { archive, writeStore } from './records/fixture-files.ts';
import { recordInterruptedStore } from './records/interrupted-store.ts';
import { recordJobStore } from './records/job-store.ts';
import { recordJoinedNodes } from './records/joined-nodes.ts';
import { recordKilledCluster } from './records/killed-cluster.ts';
import { recordPoisonedStore } from './records/poisoned-store.ts';
import { recordPromotedStore } from './records/promoted-store.ts';
import { recordStore } from './records/record-store.ts';
import { recordRestoredStore } from './records/restored-store.ts';
import { recordSchemaStore } from './records/schema-store.ts';
import { recordSinkStore } from './records/sink-store.ts';
import { recordUnsealedCluster } from './records/unsealed-cluster.ts';

if (process.argv[2] === undefined) throw new Error('usage: CHECKOUT');
const checkout = resolve(process.argv[2]);
const release = String(execFileSync('git', ['-C', checkout, 'rev-parse', 'HEAD'])).slice(0, 8);
const build = join(checkout, 'dist/package');
const supervisor = join(build, 'dist/supervisor/main.js');
const client = loadClient(join(checkout, 'dist'));
const { FEATURE_LEVEL: level } = (await import(
  join(checkout, 'libs/model/state-machine/src/feature-level.ts')
)) as { FEATURE_LEVEL: number };

function write(name: string | undefined, record: (folder: string) => Promise<object>) {
  return writeStore(release, name, record);
}

mkdirSync(fixturePath(release, ''), { recursive: true });
try {
  await write('job', (folder) => recordJobStore(build, client, folder));
  await write('interrupted', (folder) => recordInterruptedStore(build, folder));
  await write('restored', async (folder) => {
    const answers = await recordRestoredStore(build, folder);
    return { timeMs: Date.now(), answers };
  });
  await write('schema', (folder) => recordSchemaStore(build, folder));
  await write('sink', (folder) => recordSinkStore(build, folder));
  await write('poisoned', (folder) => recordPoisonedStore(build, folder));
  await write('backed-up-node', (folder) => recordBackedUpNode(build, folder));
  await write('backed-up-member', (folder) => recordBackedUpMember(supervisor, folder));
  await write('joined', (folder) => recordJoinedNodes(build, folder));
  const cluster = { supervisor, level, client };
  for (const layout of EACH_LAYOUT) {
    await write(`killed-${layout}`, (folder) => recordKilledCluster(cluster, layout, folder));
    await write(`unsealed-${layout}`, (folder) => recordUnsealedCluster(cluster, layout, folder));
  }
  await Promise.all([
    write(undefined, (folder) => recordStore(checkout, folder, 'plain')),
    write('encrypted', (folder) => recordStore(checkout, folder, 'encrypted')),
    write('promoted', (dataDir) => recordPromotedStore({ dataDir, build })),
  ]);
} finally {
  await killLeftovers();
  await killLeftoverClusters();
}
const schema = join(checkout, 'apps/gateway/src/graphql/schema.ts');
const { SCHEMA } = (await import(schema)) as { SCHEMA: string };
writeFileSync(fixturePath(release, 'schema.graphql'), SCHEMA);
cpSync(join(checkout, 'deploy/kubernetes'), fixturePath(release, 'kubernetes'), {
  recursive: true,
});
const excluded = [`--exclude=${ADDONS}`, '--exclude=./node_modules', '--exclude=*.d.*ts'];
const library = ['-C', join(checkout, 'dist'), 'library/package.json', 'library/src'];
archive(fixturePath(release, 'package.tar.zst'), build, ...excluded, '.', ...library);
