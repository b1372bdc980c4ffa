/**
 * A restore in a cluster with a node of release 2176e1d4, whose state machine cannot skip ids. The
 * ids are skipped when the upgrade finishes.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { RELEASED_LEVELS, releasedPackage } from '../../releases/fixtures.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { SETTLE_MS } from '../../cluster/founding/cluster-model.ts';
import { Machine } from '../../cluster/founding/machine.ts';
import { Issued } from './issued.ts';
import { StoreApi } from './store-api.ts';

/** The new cluster has fewer entries than this, so it does not pass the ids of the lost leases by itself. */
const LOST_LEASES = 300;

const directory = directoryForEachTest();

function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  return eventually(what, () => condition().catch(() => false), SETTLE_MS);
}

test('the restore skips the revisions and warns of ids, and no id returns once the upgrade is finished', async () => {
  const [lost, older, newer] = await Machine.three(directory.path);
  const released = releasedPackage('2176e1d4');
  const backups = { KVSTORE_BACKUP_FOLDER: join(directory.path, 'backups') };
  mkdirSync(backups.KVSTORE_BACKUP_FOLDER);
  const issued = new Issued();

  lost.start({ app: 'standalone', env: backups }, released);
  const old = new StoreApi(lost.url, undefined);
  await until('it has a backup', async () => Boolean((await old.backups()).backups?.length));
  await old.json('PUT', 'keys/greeting', 'hello');
  issued.revision(await old.revision());
  for (let lease = 0; lease < LOST_LEASES; lease++) issued.lease(await old.grant('default'));
  await lost.kill();

  older.start({ app: 'standalone', env: {} }, released);
  newer.start({ app: 'standalone', env: { ...backups, KVSTORE_JOIN: older.url } });
  const api = new StoreApi(newer.url, undefined);
  await until('both vote', async () => (await newer.voters()).length === 2);
  await until('it has a backup', async () => Boolean((await api.backups()).backups?.length));
  expect(await api.restore({})).toEqual({
    outcome: 'done',
    detail: expect.stringContaining('Finish the upgrade'),
  });
  issued.revision(await api.revision());

  await older.kill();
  older.start({ app: 'standalone', env: {} });
  await until('the upgrade is finished', async () => {
    const status = await api.json<{ feature_level: number }>('GET', 'admin/status');
    return status.feature_level > RELEASED_LEVELS['2176e1d4'];
  });
  issued.lease(await api.grant('default'));
});
