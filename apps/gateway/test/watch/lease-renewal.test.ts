/** A lease with `keepAlive: 'connection'` outlasts a gateway that stops renewing it, or says so in time. */
import 'reflect-metadata';
import { once } from 'node:events';
import { type Fetch, KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

afterEach(() => jest.restoreAllMocks());

test('the client renews while the gateway cannot, and gives up if it cannot either', async () => {
  let ownRenewals = 0;
  let isReachable = true;
  // The client's renewals stand for those at another gateway.
  const elsewhere: Fetch = async (url, request) => {
    if (!url.includes('keep-alive')) return fetch(url, request);
    if (!isReachable) throw new TypeError('fetch failed');
    ownRenewals++;
    return Response.json({ lease: 1 });
  };
  const { address } = gateway;
  await using kv = new KvClient(address, { timeout: '60s', fetch: elsewhere });
  const lease = await kv.lease('3s', { keepAlive: 'connection' });
  const lost = once(lease.signal, 'abort');
  jest.spyOn(gateway.client, 'write').mockResolvedValue(failure('NO_LEADER', 'Cut off.'));
  ownRenewals = 0;
  await eventually('the client renews', () => ownRenewals > 0);
  isReachable = false;
  await lost;
  expect(lease.signal.reason).toMatchObject({ code: 'LEASE_NOT_FOUND' });
});
