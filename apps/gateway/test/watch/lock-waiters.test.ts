/** The requests that wait for one lock take turns, so a release costs the same however many there are. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

const gateway = new GatewayHarness();
let kv: KvClient;

beforeAll(async () => {
  await gateway.start();
  kv = gateway.connect();
});
afterEach(() => jest.restoreAllMocks());
afterAll(async () => {
  await kv.close();
  await gateway.close();
});

/** Holds the lock, and has a request wait for it for each of the leases, in this order. */
async function lineUp(name: string, leases: readonly { readonly id: number }[]) {
  const holder = await kv.lock(name, { ttl: '1h' });
  const watches = jest.spyOn(gateway.client, 'watch');
  const waits = [];
  for (const { id } of leases) {
    waits.push(kv.call('LockAcquire', { name, lease: id, wait: true }));
    await eventually('it waits', () => watches.mock.calls.length === waits.length);
  }
  return { holder, waits };
}

test('a release makes one waiter take the lock, and the next one look', async () => {
  const leases = await Promise.all(Array.from({ length: 20 }, () => kv.lease('1h')));
  const { holder, waits } = await lineUp('a', leases);
  const { mock } = jest.spyOn(gateway.client, 'write');
  await holder.release();
  for (const [i, wait] of waits.entries()) {
    await wait;
    await leases[i]?.release();
  }
  const attempts = mock.calls.filter(([{ kind }]) => kind === 'transaction');
  expect(attempts.length).toBeLessThanOrEqual(2 * leases.length);
});

test('a repeated request does not wait in line for a lock that its lease has got', async () => {
  const [own, other] = [await kv.lease('1h'), await kv.lease('1h')];
  const { holder, waits } = await lineUp('b', [own, other, own]);
  await holder.release();
  expect(await waits[2]).toEqual(await waits[0]);
  await own.release();
  await waits[1];
});
