/** A worker of a queue stops although its watch never opens. */
import 'reflect-metadata';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

afterEach(() => jest.restoreAllMocks());

test('a worker stops while it waits for its watch after a lost lock', async () => {
  await using kv = gateway.connect();
  const worker = await kv.queue('q').work(() => undefined, { ttl: '1h', onError: () => undefined });
  const workers = async () => (await kv.keysPage('queues/q/workers/')).items;
  const [first = ''] = await workers();
  const neverOpens = { delivered: undefined, resume: () => undefined, close: () => undefined };
  const { mock } = jest.spyOn(gateway.client, 'watch').mockReturnValue(neverOpens);
  await kv.delete(first);
  const isOfWorkers = ([{ range }]: (typeof mock.calls)[number]) =>
    range.kind === 'prefix' && Buffer.from(range.prefix).includes('workers');
  await eventually('it watches under a new name', () => mock.calls.some(isOfWorkers));
  await worker.stop();
  expect(await workers()).toEqual([]);
});
