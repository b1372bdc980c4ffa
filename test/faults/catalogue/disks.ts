/** Disks that hang, and data directories that go away under running processes. */
import type { Fault, Injector } from '../fault.ts';
import { ONE_NODE, THREE_NODES } from '../flags.ts';
import { freezableDisk, freezeDisk, moveDataAway, swapDataForCopy } from '../inject/disks.ts';
import { transfer } from '../inject/members.ts';
import { aimedAt, node } from '../victims.ts';

const diskOfNode = freezableDisk('node-3');
const diskOfStorage = freezableDisk('node-2/storage');
/** All these faults have the same needs, so that they share a cluster. */
const needs = [diskOfNode, diskOfStorage];

function ledBy(leader: string, inject: Injector): Injector {
  return async (target) => {
    await transfer(aimedAt(target, ...(await node(leader)(target.cluster, 0))));
    return inject(target);
  };
}

export const disks: readonly Fault[] = [
  {
    name: 'frozen-follower-disk',
    needs,
    victims: node('node-3'),
    inject: ledBy('node-1', freezeDisk(diskOfNode)),
    alerts: { fires: ['DiskStalled', 'MemberStuck'], flags: THREE_NODES, minutes: 1.75 },
  },
  {
    name: 'frozen-leader-disk',
    needs,
    victims: node('node-3'),
    inject: ledBy('node-3', freezeDisk(diskOfNode)),
  },
  {
    name: 'frozen-storage-disk',
    needs,
    victims: node('node-2'),
    inject: freezeDisk(diskOfStorage),
  },
  {
    name: 'missing-data-directory',
    victims: node('node-1'),
    inject: moveDataAway,
    alerts: { fires: ['DataDirectoryLost'], flags: ONE_NODE, minutes: 1 },
  },
  { name: 'swapped-data-directory', victims: node('node-1'), inject: swapDataForCopy },
];
