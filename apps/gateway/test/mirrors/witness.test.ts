/** Tests regions with a witness: manual operator actions, and what a fenced primary reports. */
import { failure } from '@kvstore/contract';
import { MemoryRegion, until, witnessedPair } from './pair.test-support.ts';
import { Receiver } from './receiver.test-support.ts';
import type { Witness } from './witness.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

function passTimeUntil(witness: Witness, holds: () => Promise<boolean>): Promise<void> {
  return until(() => witness.leap().then(holds));
}

test('a region that is promoted after its successor was lost serves, and the successor yields when it returns', async () => {
  const [east, west, witness] = await witnessedPair();
  await west.mirror('promote', { force: true });
  await passTimeUntil(witness, () => west.isServing());
  const { revision } = await west.call('PUT', 'keys/of-west', 'v');
  for (const region of [east, west]) region.cutOff();
  witness.cutOff(west.harness);

  await until(async () => (await east.readiness())[1] !== 'ok');
  await east.mirror('promote', { force: true });
  const ofEdge = 'mirror/page?mirror=fffffffffffff&only_namespace=default';
  expect(await east.call('GET', ofEdge)).toMatchObject({ code: 'NOT_PRIMARY' });
  await passTimeUntil(witness, () => east.isServing());
  expect(await west.isServing()).toBe(false);
  expect((await east.call('PUT', 'keys/of-east', 'v'))['revision']).toBeGreaterThan(
    Number(revision),
  );

  for (const { proxy } of [east, west]) proxy.heal();
  witness.heal();
  await passTimeUntil(witness, async () => (await west.mirror())['lost_from'] === revision);
  expect(await west.mirror()).toMatchObject({ role: 'demoted' });
  expect(await east.text('of-east')).toBe('v');
});

test('a former primary that cannot demote itself is reported as fenced, not as diverging', async () => {
  const [east, west, witness] = await witnessedPair();
  east.client.write = async () => failure('UNAVAILABLE', 'the disk is full');
  await west.mirror('promote', { force: true });
  await passTimeUntil(witness, () => west.isServing());
  await west.shows('detail', /primary too/);
  expect((await west.mirror())['detail']).toContain('at most one of them serve');
});

test.each([
  ['the other region', true],
  ['only the witness', false],
])(
  'a replaced primary that cannot write and reaches %s names its uncopied writes',
  async (_title, reachesPeer) => {
    const [east, west, witness] = await witnessedPair();
    east.cutOff();
    const { revision } = await east.call('PUT', 'keys/uncopied', 'v');
    east.client.write = east.write = async () => failure('UNAVAILABLE', 'the disk is full');
    expect(await east.mirror()).not.toHaveProperty('uncopied_from');
    if (!reachesPeer) west.cutOff();
    await west.mirror('promote', { force: true });
    await passTimeUntil(witness, async () => 'uncopied_from' in (await east.mirror()));

    // Without the other region, the bound is the last revision that the standby has acknowledged.
    if (reachesPeer) await until(async () => (await east.mirror())['uncopied_from'] === revision);
    const status = await east.mirror();
    expect(status).toMatchObject({
      role: 'primary',
      detail: expect.stringContaining('mirror export'),
    });
    const { changes } = await east.call(
      'GET',
      `changes?after=${Number(status['uncopied_from']) - 1}`,
    );
    expect(changes).toContainEqual(expect.objectContaining({ key: 'uncopied' }));
  },
);

test('a fenced primary begins no snapshot, although it serves reads at a revision', async () => {
  const [east, west, witness] = await witnessedPair();
  await east.call('PUT', 'keys/a', 'v');
  west.cutOff();
  for (const { harness } of [east, west]) witness.cutOff(harness);
  await passTimeUntil(witness, async () => !(await east.isServing()));
  const reply = await east.call('POST', 'batch/get', { keys: ['a'], snapshot: true });
  expect(reply).toMatchObject({ code: 'NOT_PRIMARY' });
});

test("a fenced primary answers only etcd's serializable reads", async () => {
  const [east, west, witness] = await witnessedPair();
  const { revision } = await east.call('PUT', 'keys/a', 'v');
  west.cutOff();
  for (const { harness } of [east, west]) witness.cutOff(harness);
  await passTimeUntil(witness, async () => !(await east.isServing()));
  const statusOf = async (method: string, request: object): Promise<number> => {
    const url = `http://127.0.0.1:${east.harness.gateway.etcdPort}/v3/kv/${method}`;
    return (await fetch(url, { method: 'POST', body: JSON.stringify(request) })).status;
  };
  const key = btoa('a');
  expect({
    range: await statusOf('range', { key }),
    pastRange: await statusOf('range', { key, revision }),
    txn: await statusOf('txn', { success: [{ request_range: { key } }] }),
    compare: await statusOf('txn', { compare: [{ key, target: 'MOD', mod_revision: revision }] }),
    serializable: await statusOf('range', { key, serializable: true }),
  }).toEqual({ range: 503, pastRange: 503, txn: 503, compare: 503, serializable: 200 });
});

test('a fenced primary lets its edge become stale and reports no expiry, until it serves again', async () => {
  const [east, west, witness] = await witnessedPair();
  const edge = await MemoryRegion.start(east, { namespace: 'default', prefix: '' });
  await east.call('PUT', 'admin/sinks/out', { destination: 'pull' });
  await east.call('PUT', 'keys/brief?ttl=1m', 'v');
  await edge.catchUp(east);
  west.cutOff();
  for (const { harness } of [east, west]) witness.cutOff(harness);
  await passTimeUntil(witness, async () => !(await east.isServing()));
  const fencedAt = Date.now();
  east.client.nowMs += 61_000;

  await edge.shows('detail', /Not served here/);
  expect((await edge.ask({ kind: 'mirror' })).syncedAt).toBeLessThanOrEqual(fencedAt);
  expect(await east.call('GET', 'changes?sink=out')).toMatchObject({
    changes: [{ type: 'put' }],
    more: true,
  });

  west.proxy.heal();
  await passTimeUntil(witness, () => east.isServing());
  await edge.catchUp(east);
  const receiver = new Receiver();
  await receiver.drain(east);
  expect(receiver.events).toEqual(['put brief', 'expire brief']);
});
