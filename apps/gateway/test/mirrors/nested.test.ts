/** Tests how a standby and the feed receive writes that only nested transactions can make. */
import type { NestedOperation } from '@kvstore/state-machine';
import { range } from '@kvstore/testing';
import { nested, nestedPut } from '../../test-support/nested-writes.ts';
import { pair, MemoryRegion } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

async function transact(
  region: MemoryRegion,
  operations: readonly NestedOperation[],
  namespace = 'default',
): Promise<void> {
  const done = await region.harness.gateway.service.kv.transact(
    { ...nested(operations), namespace },
    60_000,
  );
  expect(done).toMatchObject({ kind: 'nested' });
}

test('a revision with several large values and a delete of a range stays one revision', async () => {
  const [primary, standby] = await pair();
  const [before, ownBefore] = [await primary.revision(), await standby.revision()];
  await transact(primary, [
    ...['a', 'b', 'c'].map((key) => nestedPut(key, key.repeat(400_000))),
    { kind: 'delete', key: Buffer.from('f'), end: Buffer.alloc(0), withPrevious: false },
  ]);
  await standby.catchUp(primary);
  const revisions = await primary.revisionsAfter(before);
  expect(revisions.map(({ length }) => length)).toEqual([4]);
  expect(await standby.revisionsAfter(ownBefore)).toEqual(revisions);
});

test('a full copy and a snapshot of the feed have the keys that begin with the byte 0xff', async () => {
  const primary = await MemoryRegion.start();
  const standby = await MemoryRegion.start(primary);
  const puts = [1, 2, 3].map((n) => nestedPut(Uint8Array.of(0xff, n), 'v'.repeat(300_000)));
  for (const namespace of ['default', 'other']) await transact(primary, puts, namespace);
  await standby.mirror('follow');
  await standby.catchUp(primary);
  for (const namespace of ['default', 'other']) {
    expect(await standby.ask(range({ namespace, give: 'count' }))).toMatchObject({ count: 3 });
  }
  await primary.call('PUT', 'admin/sinks/all', { destination: 'pull', snapshot: true });
  let sent = 0;
  for (let after = ''; !after.endsWith('~');) {
    const page = await primary.call('GET', `changes?sink=all${after && `&after=${after}`}`);
    sent += (page['changes'] as { type: string }[]).filter(({ type }) => type === 'put').length;
    after = String(page['next']);
  }
  expect(sent).toBe(6);
});
