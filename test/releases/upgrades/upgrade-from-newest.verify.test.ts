/** The rolling upgrade that CI runs on each commit. `upgrade-from-each` has the other releases and layouts. */
import { directoryForEachTest } from '../../support/test-directory.ts';
import { NEWEST_RELEASE } from '../fixtures.ts';
import { expectRollingUpgrade } from './rolling-upgrade.ts';

const directory = directoryForEachTest();

test(`${NEWEST_RELEASE}, nodes: nothing is lost, and the backups continue`, async () => {
  await expectRollingUpgrade(directory.path, NEWEST_RELEASE, 'nodes');
});
