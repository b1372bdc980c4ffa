/** `npm run cluster -- upgrade` while clients write, from another build of this version. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, killLeftoverClusters } from '../../support/cluster.ts';
import { root } from '../../support/member.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';

const directory = directoryForAllTests();
/** A checkout below `dist`, so that it can resolve the project's packages. */
let checkout: string;

beforeEach(() => {
  checkout = mkdtempSync(join(root, 'dist/checkout-'));
});
afterEach(async () => {
  await killLeftoverClusters();
  rmSync(checkout, { recursive: true });
});

const pidsOf = (cluster: Cluster): ReadonlyMap<string, number> =>
  new Map(cluster.file.processes.map(({ name, pid }) => [name, pid]));

/** Creates a second build, and returns the path of its supervisor. */
function anotherBuild(): string {
  execFileSync('cp', ['-r', `${root}/dist/package/.`, checkout]);
  return join(checkout, 'dist/supervisor/main.js');
}

/** Returns the processes that were not replaced. */
async function upgradeUnderLoad(cluster: Cluster): Promise<readonly string[]> {
  const before = pidsOf(cluster);
  const writers = new Writers(cluster.http);
  expect(await cluster.command('upgrade')).toEqual({
    code: 0,
    output: expect.stringContaining('every process runs this version\n'),
  });
  await writers.stop();
  await cluster.untilEqual();
  cluster.expectAllRun();
  return [...pidsOf(cluster)].flatMap(([name, pid]) => (before.get(name) === pid ? name : []));
}

test('from another build of nodes: the upgrade waits for a healthy cluster, and a second run does nothing', async () => {
  const cluster = await Cluster.start({
    dataDir: join(directory.path, 'nodes'),
    layout: 'nodes',
    main: anotherBuild(),
  });
  await cluster.command('stop', 'node-3');
  expect(await cluster.command('upgrade', '--timeout', '0')).toEqual({
    code: 1,
    output: expect.stringMatching(/nothing was changed: .*node-3 is not running/),
  });
  await cluster.startAgain('node-3');

  expect(await upgradeUnderLoad(cluster)).toEqual([]);
  const upgraded = pidsOf(cluster);
  expect((await cluster.command('upgrade')).output).toBe(
    'every process already runs this version\n',
  );
  expect(pidsOf(cluster)).toEqual(upgraded);
});

test('a build that does not start reaches only one node, and the next upgrade repairs it', async () => {
  const dataDir = join(directory.path, 'broken');
  const cluster = await Cluster.start({ dataDir });
  const main = anotherBuild();
  await cluster.untilEqual();
  writeFileSync(join(checkout, 'dist/consensus/main.js'), 'process.exit(1);');
  const args = [main, 'upgrade', '--data-dir', dataDir, '--timeout', '10'];
  const { stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  const broken = /the upgrade stops after storage-\d and (consensus-\d)/.exec(stderr)?.[1];
  expect([stderr, broken]).toEqual([stderr, expect.any(String)]);

  const untouched = cluster.names('consensus').find((name) => name !== broken)!;
  await cluster.command('stop', untouched);
  await cluster.command('start', untouched);
  expect(await cluster.command('wait', untouched)).toMatchObject({ code: 0 });
  expect(await upgradeUnderLoad(cluster)).toEqual(['nats-1']);
});
