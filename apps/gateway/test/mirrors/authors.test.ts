/** Tests which authors and messages a mirror has. */
import type { NestedOperation } from '@kvstore/state-machine';
import { nested, nestedPut } from '../../test-support/nested-writes.ts';
import { MemoryRegion, pair } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

async function write(
  region: MemoryRegion,
  principal: string,
  message: string | undefined,
  operations: readonly NestedOperation[],
): Promise<void> {
  const request = { ...nested(operations), principal, message };
  const done = await region.harness.gateway.service.kv.transact(request, 60_000);
  expect(done).toMatchObject({ kind: 'nested' });
}

/** Newest first. */
async function historyOf(region: MemoryRegion, key: string): Promise<string[]> {
  const { entries } = await region.call('GET', `history/${key}?consistency=eventual`);
  return (entries as { author?: string; message?: string }[]).map(
    ({ author = '-', message = '-' }) => `${author} ${message}`,
  );
}

test('a standby has the author and message of each revision, also of one that takes several pages', async () => {
  const [primary, standby] = await pair();
  const large = ['a', 'b', 'c'].map((key) => nestedPut(key, key.repeat(2_000_000)));
  await write(primary, 'ann', 'first', [nestedPut('a', '1')]);
  await write(primary, 'anonymous', undefined, [nestedPut('a', '2')]);
  await write(primary, 'bob', 'large', large);
  await write(primary, 'eve', undefined, [nestedPut('a', '3')]);
  await standby.catchUp(primary);
  expect(await historyOf(standby, 'a')).toEqual(['eve -', 'bob large', '- -', 'ann first']);
  expect(await historyOf(standby, 'c')).toEqual(['bob large']);
});

test('a full copy is the work of the store, and an edge gets no authors', async () => {
  const primary = await MemoryRegion.start();
  await write(primary, 'ann', 'first', [nestedPut('a', '1')]);
  const edge = await MemoryRegion.start(primary, { namespace: 'default', prefix: 'a' });
  await edge.catchUp(primary);
  await write(primary, 'ann', 'second', [nestedPut('a', '2')]);
  await edge.catchUp(primary);
  expect(await historyOf(edge, 'a')).toEqual(['- -', '(replication) -']);
});
