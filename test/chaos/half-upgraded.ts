/** A cluster halfway through an upgrade: one member is of the last release, and all other processes are of the checkout. */
import type { Need, Setup } from '../faults/site.ts';
import { chooseBuild, MIXED_SUPERVISOR } from '../releases/upgrades/mixed-cluster.ts';

const RELEASED = ['consensus-2', 'storage-2', 'node-2'];

const twoVersions: Need = ({ dataDir }) => {
  chooseBuild(dataDir, 'default', 'current');
  for (const name of RELEASED) chooseBuild(dataDir, name, 'released');
};

export function halfUpgraded({ flags, needs = [] }: Setup): Setup {
  return { flags, needs: [...needs, twoVersions], main: MIXED_SUPERVISOR };
}
