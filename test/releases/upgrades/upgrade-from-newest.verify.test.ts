/** Three nodes of the newest release, with users, leases, large values, definitions and backups, are upgraded while clients write. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';
import { NEWEST_LEVEL, releasedMain } from '../fixtures.ts';
import { backUp, restore } from '../records/backups.ts';
import {
  readEveryFeature,
  untilFeatureLevel,
  writeEveryFeature,
} from '../records/every-feature.ts';
import { ADMIN, call } from '../records/every-record.ts';

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  '%s: nothing is lost, and the backups continue',
  async (layout) => {
    const folder = (name: string): string => {
      mkdirSync(join(directory.path, name));
      return join(directory.path, name);
    };
    const env = { KVSTORE_BACKUP_FOLDER: folder('backups') };
    const cluster = await Cluster.start({
      dataDir: folder('cluster'),
      env,
      args: ['--layout', layout],
      main: releasedMain('supervisor'),
    });
    const [rest = ''] = cluster.http;
    await untilFeatureLevel(rest, NEWEST_LEVEL);
    const lease = await writeEveryFeature(rest, NEWEST_LEVEL);
    const readAll = (gateway: string) => readEveryFeature(gateway, NEWEST_LEVEL, lease);
    await backUp(rest);
    const answers = await readAll(rest);
    const pidsOfOurPrograms = () =>
      cluster.file.processes.flatMap(({ app, pid }) => (app === 'nats' ? [] : pid));
    const released = pidsOfOurPrograms();

    const writers = new Writers(cluster.http, { client: { user: ADMIN } });
    expect(await cluster.commandAs(ADMIN, 'upgrade')).toEqual({
      code: 0,
      output: expect.stringContaining('every process runs this version\n'),
    });
    await untilFeatureLevel(rest, FEATURE_LEVEL);
    await writers.stop();
    expect(pidsOfOurPrograms().filter((pid) => released.includes(pid))).toEqual([]);
    cluster.expectAllRun();
    cluster.expectNothingForbidden();
    for (const gateway of cluster.http) expect(await readAll(gateway)).toMatchObject(answers);

    await backUp(rest);
    const written = await (await call(rest, 'keys/writer-0')).text();
    await cluster.stop();
    const fresh = await Member.start({ dataDir: folder('fresh'), env });
    expect(await restore(fresh.rest)).toMatchObject({ phase: 'done' });
    expect(await (await call(fresh.rest, 'keys/writer-0')).text()).toBe(written);
    expect((await call(fresh.rest, 'keys/large', { login: null })).status).toBe(401);
  },
);
