/** Sinks of real clusters, whose processes and receivers are killed. */
import { eachLayout } from '../../support/cluster.ts';
import { webhookReceiver } from '../../support/peers/sink-receiver.ts';
import { expectEveryChangeDespiteKills } from '../../support/workloads/sink-under-kills.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  'in the layout %s a webhook gets every change, first deliveries in order',
  async (layout) => {
    const receiver = await webhookReceiver(directory.path);
    await expectEveryChangeDespiteKills(directory.path, layout, receiver);
  },
  900_000,
);
