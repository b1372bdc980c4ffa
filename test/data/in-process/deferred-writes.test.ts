/** Writes that apply defers, from a gateway through the log and back. */
import { isFailure } from '@kvstore/contract';
import type { PutOutcome, WriteRequest } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';
import { LocalCluster } from '@kvstore/testing';
import { del, put } from '../../../libs/model/state-machine/src/machine.test-support.ts';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';

const TIMEOUT_MS = 60_000;
const cluster = new LocalCluster({ members: 1, openStores: lastingStores() });
afterAll(() => cluster.end());

test('deferred writes are applied once and in order, and a write of another key overtakes them', async () => {
  await cluster.startAll();
  const client = cluster.client();
  expect(await client.untilHighestLevel(TIMEOUT_MS)).toBeUndefined();
  const write = async (request: WriteRequest): Promise<PutOutcome> => {
    const result = await client.write(request, TIMEOUT_MS);
    assert(!isFailure(result) && result.outcome.kind === 'put', JSON.stringify(result));
    return result.outcome;
  };
  const large = put('large', 'x'.repeat(300_000));
  const copies = Array.from({ length: 30 }, (): WriteRequest => ({
    ...del('large'),
    kind: 'set-ttl',
    ttlMs: undefined,
  }));
  // Each large value is a batch of its own, so several batches are in flight.
  const ordered = [large, ...copies, large, ...copies, put('large', 'last')].map(write);
  const other = await write(put('other', ''));
  const outcomes = await Promise.all(ordered);
  expect(outcomes.map(({ version }) => version)).toEqual(outcomes.map((_, n) => n + 1));
  expect(client.deferredWrites).toBeGreaterThan(0);
  expect(other.revision).toBeLessThan(copies.length);
});
