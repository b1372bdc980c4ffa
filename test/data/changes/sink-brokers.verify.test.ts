/** Sinks of real clusters to JetStream and Kafka, while gateway, leader and broker are killed. */
import { hasKcat } from '../../../libs/features/src/sinks/worker/destinations/kafka-mock.test-support.ts';
import { jetstreamReceiver, kafkaReceiver } from '../../support/peers/broker-receivers.ts';
import { eachLayout } from '../../support/cluster.ts';
import { expectEveryChangeDespiteKills } from '../../support/workloads/sink-under-kills.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const LONG_MS = 900_000;
const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'services' }))(
  'in the layout %s JetStream gets every change, first deliveries in order',
  async (layout) =>
    expectEveryChangeDespiteKills(directory.path, layout, await jetstreamReceiver()),
  LONG_MS,
);

// A destination does not depend on the layout, and JetStream runs in both.
(hasKcat ? test : test.skip)(
  'the mock of Kafka gets every change, first deliveries in order (kcat in PATH)',
  async () => expectEveryChangeDespiteKills(directory.path, 'nodes', await kafkaReceiver()),
  LONG_MS,
);
