/** A node restarts while its log cannot be archived. A reseal then tries to remove that log. */
import { renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { SeededRandom } from '@kvstore/std';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { changeMasterKey, reseal } from './key-steps.ts';
import { Life } from './life.ts';
import { restoreElsewhere } from './restore-steps.ts';
import { BackupSite } from './site.ts';

/** A reseal gives up after two minutes. */
const RESEAL_MS_MAX = 300_000;

const directory = directoryForEachTest();

/** A symlink to itself fails every access, even for root. Returns a function that ends the outage. */
function makeUnreachable(path: string): () => void {
  const saved = join(directory.path, 'unreachable');
  renameSync(path, saved);
  symlinkSync(path, path);
  return () => {
    rmSync(path);
    renameSync(saved, path);
  };
}

test(
  'the log stays until it is archived, and a point within the outage is restored',
  async () => {
    const site = new BackupSite(directory.path);
    site.masterKeys = [site.newKey()];
    const life = new Life(site, new SeededRandom(1), await site.start(site.newFolder()));
    await life.settle();

    await life.node.process.kill();
    const endOutage = makeUnreachable(join(site.placeOf('first'), life.source, 'log'));
    life.nodes = [await site.start(life.node.folder)];
    const point = { revision: await life.write(), state: life.state, timeMs: Date.now() + 2 };
    await life.node.process.kill();
    site.masterKeys = [site.newKey(), ...site.masterKeys];
    // Only the stored hold protects the log now, as on a member that does not run the service.
    life.nodes = [await site.startWithoutBackups(life.node.folder)];
    await life.write();

    const status = await reseal(life, RESEAL_MS_MAX);
    expect(JSON.stringify(status)).toContain('the backup service has not archived');

    await life.node.process.kill();
    endOutage();
    life.nodes = [await site.start(life.node.folder)];
    await changeMasterKey(life);
    await life.settle();
    await restoreElsewhere(life, point);
  },
  3 * RESEAL_MS_MAX,
);
