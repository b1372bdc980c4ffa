/** The rolling upgrades that `upgrade-from-newest` leaves out. `upgrade-command` and `upgrade-order` have those from 66b2b92. */
import { directoryForEachTest } from '../../support/test-directory.ts';
import { NEWEST_RELEASE } from '../fixtures.ts';
import { expectRollingUpgrade } from './rolling-upgrade.ts';

const directory = directoryForEachTest();

test.each([
  [NEWEST_RELEASE, 'services'],
  ['5aa8b6ef', 'services'],
  ['5aa8b6ef', 'nodes'],
  ['de9cc9d3', 'services'],
  ['de9cc9d3', 'nodes'],
  ['f2b7a88e', 'services'],
  ['f2b7a88e', 'nodes'],
  ['2176e1d4', 'services'],
  ['2176e1d4', 'nodes'],
  ['540eda48', 'services'],
  ['540eda48', 'nodes'],
] as const)('%s, %s: nothing is lost, and the backups continue', async (release, layout) => {
  await expectRollingUpgrade(directory.path, release, layout);
});
