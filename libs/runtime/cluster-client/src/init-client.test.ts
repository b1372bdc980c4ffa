import type { ConsensusStatus, StatusRequest } from '@kvstore/contract';
import { nodeId } from '@kvstore/std';
import { realClock, realTimers } from '@kvstore/testing';
import { InitClient } from './init-client.ts';

const NODES = [nodeId('node-1'), nodeId('node-2')];
type Answer = (node: string, request: StatusRequest) => Partial<ConsensusStatus> | undefined;

/** Returns a function that runs one round per call. */
function initWith(answer: Answer) {
  const client = new InitClient({
    process: 'gateway-1/1',
    requestStatus: async (node, request) => answer(node, request) as ConsensusStatus | undefined,
    clock: realClock,
    timers: realTimers,
  });
  return () => client.run(NODES, 0);
}

test('names the members and the peers that do not answer', async () => {
  const init = initWith((node) =>
    node === 'node-1' ? { founding: { missing: ['node-2', 'node-3'] } } : undefined,
  );
  expect(await init()).toMatchObject({
    code: 'UNAVAILABLE',
    detail: expect.stringContaining('while node-2, node-3 may have'),
  });
});

test.each([{ clusterId: 'old' }, { founding: { missing: [], clusterAt: 'node-3' } }])(
  'founds nothing if one node knows a cluster: %j',
  async (status) => {
    const init = initWith((node) => (node === 'node-2' ? status : undefined));
    expect(await init()).toEqual({ kind: 'initialized', founded: false });
  },
);

test('reports once that it has founded the store, also if that happened between two attempts', async () => {
  let foundedBy: string | undefined;
  let firstId: string | undefined;
  const init = initWith((_node, request) => {
    firstId ??= request.init;
    return foundedBy === undefined ? { founding: { missing: [] } } : { clusterId: 'c', foundedBy };
  });
  expect(await init()).toMatchObject({ code: 'UNAVAILABLE' });
  foundedBy = firstId;
  expect(await init()).toEqual({ kind: 'initialized', founded: true });
  expect(await init()).toEqual({ kind: 'initialized', founded: false });
});
