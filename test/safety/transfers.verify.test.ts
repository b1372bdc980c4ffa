/** Transfers through many faults: leaders, storages, gateways and the nats-server die in turn, and all at once. */
import { checkSerializability, describeSerialCheck } from '@kvstore/testing';
import { Bank, TOTAL } from '../support/workloads/bank.ts';
import { ClusterProcess, eachLayout } from '../support/cluster-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const ROUNDS = 2;
const TRANSFERS = 300;

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'services' }))(
  '%s: every read has the sum of all accounts, and all that was seen has one order',
  async (_layout, flags) => {
    const cluster = await ClusterProcess.start({
      dataDir: directory.path,
      args: ['--no-restart', ...flags],
    });
    const bank = await Bank.open(cluster.http, 2);
    for (let round = 1; round <= ROUNDS; round++) {
      const leader = await cluster.leader();
      const isOfNodes = cluster.names('node').length > 0;
      const victims = [
        isOfNodes ? [leader] : [leader, `storage-${round}`],
        isOfNodes ? [`node-${round}`] : ['gateway-2', `consensus-${round}`],
        cluster.names('nats'),
        cluster.processesOf('consensus', 'storage'),
      ];
      for (const [at, names] of victims.entries()) {
        await bank.transferred(TRANSFERS);
        await cluster.kill(...names);
        // No transfer can succeed without a majority or without the bus.
        if (at < 2) await bank.transferred(TRANSFERS);
        await cluster.startAgain(...names);
        await cluster.untilReady();
      }
    }
    await bank.transferred(TRANSFERS);
    await bank.close();

    expect(new Set(bank.sums)).toEqual(new Set([TOTAL]));
    const check = checkSerializability(bank.history);
    if (check.kind !== 'ok') throw new Error(describeSerialCheck(check));
    expect(check.unknown).toBeGreaterThan(0);
    await cluster.untilEqual();
  },
);
