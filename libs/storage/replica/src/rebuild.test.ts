import { logIndex, nodeId, type NodeId } from '@kvstore/std';
import { beaconWith, ManualTimers } from '@kvstore/testing';
import { Rebuild } from './rebuild.ts';
import type { ReceiveOutcome } from './snapshot-receiver.ts';
import { StoragePeers } from './storage-peers.ts';

const [FIRST, SECOND] = [nodeId('node-1'), nodeId('node-2')];

/** Each transfer from the first source brings `bytes` and ends with `outcome`. The second source succeeds. */
async function transfersFromFirst(outcome: ReceiveOutcome, bytes: number): Promise<number> {
  const peers = new StoragePeers(nodeId('node-3'));
  const beacon = beaconWith({ applied: logIndex(9), durable: logIndex(9) });
  for (const node of [FIRST, SECOND]) peers.recordBeacon(node, beacon, 0);
  let transfers = 0;
  const receiver = {
    receivedBytes: 0,
    cancel: () => undefined,
    receive(source: NodeId): Promise<ReceiveOutcome> {
      if (source === SECOND) return Promise.resolve('installed');
      transfers += 1;
      this.receivedBytes += bytes;
      return Promise.resolve(outcome);
    },
  };
  const rebuild = new Rebuild({
    peers,
    receiver,
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    timers: new ManualTimers(),
    clusterTag: () => 1,
    applied: () => logIndex(0),
    onInstalled: () => undefined,
  });
  expect(await rebuild.attempt(logIndex(5))).toBe(true);
  return transfers;
}

test('an interrupted transfer resumes at the same source, a limited number of times', async () => {
  expect(await transfersFromFirst('lost', 100)).toBe(32);
});

test('a source that sends nothing, or damaged files, is not asked again', async () => {
  expect(await transfersFromFirst('lost', 0)).toBe(1);
  expect(await transfersFromFirst('damaged', 100)).toBe(1);
});
