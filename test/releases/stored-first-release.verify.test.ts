/** The data directories of the first release, 66b2b92, open whole and continue at the next revision. */
import { join } from 'node:path';
import { Cluster } from '../support/cluster.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import {
  expectCounterWrite,
  expectReleasedData,
  unpackReleasedData,
} from './first-release-data.ts';

const directory = directoryForEachTest();

test('a node opens the data of one node, also after a kill', async () => {
  unpackReleasedData('one-node', join(directory.path, 'data'));
  for (const version of [22, 23]) {
    const node = await Member.start({ dataDir: directory.path });
    await expectReleasedData(node.rest);
    await expectCounterWrite(node.rest, version);
    await node.kill();
  }
});

test('a cluster opens the data of three nodes, also after all of them are killed', async () => {
  unpackReleasedData('three-nodes', directory.path);
  const cluster = await Cluster.start({ dataDir: directory.path, args: ['--no-restart'] });
  const gateway = cluster.http[0] as string;
  await expectReleasedData(gateway);
  await expectCounterWrite(gateway, 21);
  await cluster.untilEqual();

  const members = cluster.names('consensus', 'storage');
  await cluster.kill(...members);
  await cluster.startAgain(...members);
  await cluster.untilEqual();
  await expectReleasedData(gateway);
  await expectCounterWrite(gateway, 22);
});
