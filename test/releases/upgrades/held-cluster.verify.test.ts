/** A cluster of the newest release tries this version with the level held, and goes back, while clients write. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';
import { NEWEST_LEVEL, releasedMain } from '../fixtures.ts';
import { call } from '../records/every-record.ts';
import { expectHeld, expectReleased, untilLevel } from './held-level.ts';

/** Three rolling upgrades, and the expiry of sessions after them. */
const TIMEOUT_MS = 900_000;

const directory = directoryForEachTest();

async function versionOf(rest: string): Promise<string> {
  return ((await (await call(rest, 'admin/status')).json()) as { version: string }).version;
}

test.each(eachLayout({ inCi: 'services' }))(
  '%s: no write is lost on the way back, and the level rises without the limit',
  async (layout) => {
    const main = releasedMain('supervisor');
    const dataDir = join(directory.path, 'cluster');
    const configFile = join(directory.path, 'kvstore.yaml');
    // With backups, a process other than a gateway can raise the level, too.
    const env = {
      KVSTORE_CONFIG: configFile,
      KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups'),
    };
    mkdirSync(env.KVSTORE_BACKUP_FOLDER);
    writeFileSync(configFile, '{}');
    const cluster = await Cluster.start({ dataDir, env, main, args: ['--layout', layout] });
    const [rest = ''] = cluster.http;
    await untilLevel(rest, NEWEST_LEVEL);
    const releasedVersion = await versionOf(rest);
    const writers = new Writers(cluster.http, { count: 2, pauseMs: 50 });
    const upgradeWithLimit = async (): Promise<void> => {
      writeFileSync(configFile, `feature_level_limit: ${NEWEST_LEVEL}`);
      expect(await cluster.command('upgrade')).toMatchObject({ code: 0 });
    };

    await upgradeWithLimit();
    expect(await versionOf(rest)).not.toBe(releasedVersion);
    await expectHeld(rest);

    writeFileSync(configFile, '{}');
    expect(await cluster.upgradeTo(main)).toMatchObject({ code: 0 });
    expect(await versionOf(rest)).toBe(releasedVersion);
    await untilLevel(rest, NEWEST_LEVEL);
    await writers.stop();
    cluster.expectAllRun();
    await cluster.untilEqual();

    await upgradeWithLimit();
    writeFileSync(configFile, '{}');
    for (const name of cluster.names('node', 'gateway', 'backup')) {
      expect(await cluster.command('stop', name)).toMatchObject({ code: 0 });
      await cluster.startAgain(name);
      await cluster.untilReady();
    }
    await expectReleased(rest);
    await cluster.stop();
  },
  TIMEOUT_MS,
);
