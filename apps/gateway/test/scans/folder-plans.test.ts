/** The plans of `kvstore apply` and `revert`, and of the console, against a gateway. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { commitPlan, planCopy, planFolder, planRevert } from '@kvstore/client/folders';
import { forSeeds } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

let gateway: GatewayHarness;
let kv: KvClient;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
  kv = gateway.connect();
});
afterEach(async () => {
  await kv.close();
  await gateway.close();
});

async function stateOf(prefix: string): Promise<Map<string, object>> {
  const entries = await Array.fromAsync(kv.list(prefix));
  return new Map(
    entries.map((it) => [it.key.slice(prefix.length), [it.text(), it.contentType, it.tags]]),
  );
}

/** The last two are in another order in UTF-16 than in the store. */
const NAMES = ['a', 'a/b', 'b', 'é', '\uff5e', '😀'];

test('a revert and a copy give the wanted state, and write only what differs', async () => {
  let round = 0;
  await forSeeds(20, async (dice) => {
    const [folder, copy] = [`f${++round}/`, `c${round}/`];
    const shuffle = async (prefix: string) => {
      for (const name of NAMES) {
        const options = { tags: dice.pick([{}, {}, { team: 'a' }]) };
        if (dice.oneIn(4)) await kv.delete(prefix + name);
        else if (dice.oneIn(2)) await kv.put(prefix + name, dice.pick([1, '1', 2]), options);
      }
    };
    await shuffle(folder);
    const { revision } = await kv.put(`${folder}z`, 0);
    const wanted = await stateOf(folder);
    await shuffle(folder);
    await shuffle(copy);
    for (const prefix of [folder, copy]) {
      const before = await stateOf(prefix);
      const plan = await (prefix === folder
        ? planRevert(kv, { prefix: folder }, { revision })
        : planCopy(kv, folder, copy, { prunes: true }));
      const differing = [...NAMES, 'z'].filter(
        (name) => JSON.stringify(before.get(name)) !== JSON.stringify(wanted.get(name)),
      );
      expect(new Set(plan.changes.map(({ key }) => key))).toEqual(
        new Set(differing.map((name) => prefix + name)),
      );
      await commitPlan(kv, plan);
      expect(await stateOf(prefix)).toEqual(wanted);
    }
  });
});

test('a revert brings back a large value and a time to live, but no key with a lease or a past expiry', async () => {
  gateway.client.nowMs = Date.now() - 7_200_000;
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 86_400 });
  const large = 'x'.repeat(400_000);
  await kv.put('app/large', large);
  await kv.put('app/passed', 1, { ttl: '1h' });
  await kv.put('app/timed', 1, { ttl: '3h' });
  const { revision } = await kv.put('app/leased-then', 1, { lease });
  const { expiresAt } = (await kv.get('app/timed')) ?? {};
  await kv.deleteRange('app/');
  gateway.client.nowMs += 7_200_000;
  await kv.put('app/leased-now', 1, { lease });
  const plan = await planRevert(kv, { prefix: 'app/' }, { revision });
  expect(plan).toMatchObject({
    leasedCount: 2,
    changes: [{ key: 'app/large' }, { key: 'app/timed' }],
  });
  await commitPlan(kv, plan);
  expect((await kv.get('app/large'))?.value).toBe(large);
  expect((await kv.get('app/timed'))?.expiresAt?.getTime()).toBeLessThanOrEqual(
    Number(expiresAt) + 1_000,
  );
});

test('a revert gives the id of a job its earlier expiry, which says that the job is done', async () => {
  gateway.client.nowMs = Date.now();
  const { revision } = await kv.put('app/mail/ids/daily', '', { ttl: '1h' });
  await kv.delete('app/mail/ids/daily');
  await kv.queue('mail', { prefix: 'app/' }).add(1, { id: 'daily' });
  await commitPlan(kv, await planRevert(kv, { prefix: 'app/' }, { revision }));
  expect(await Array.fromAsync(kv.list('app/'))).toMatchObject([
    { key: 'app/mail/ids/daily', expiresAt: expect.any(Date) as Date },
  ]);
});

test('a plan is not written if somebody has written in its folder meanwhile', async () => {
  const { revision } = await kv.put('app/a', 1);
  await kv.put('app/a', 2);
  const plan = await planRevert(kv, { prefix: 'app/' }, { revision });
  await kv.put('app/b', 1);
  await expect(commitPlan(kv, plan)).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
  expect((await kv.get('app/a'))?.value).toBe(2);
});

test.each([
  ['keys', 4_097, 10, 1],
  ['bytes of keys', 400, 1_000, 1],
  ['bytes of values', 20, 10, 300_000],
])(
  'a difference with too many %s is refused with a remedy',
  async (_, count, keyBytes, valueBytes) => {
    const content = { bytes: new Uint8Array(valueBytes), contentType: 'text/plain' };
    const wanted = Array.from({ length: count }, (_, n) => ({
      key: `app/${n}-`.padEnd(keyBytes),
      content,
    }));
    const planned = planFolder(kv, { prefix: 'app/' }, wanted, { prunes: true });
    await expect(planned).rejects.toThrow(/too large for one transaction.*one subfolder at a time/);
  },
);

test('the store takes the largest difference that a plan allows', async () => {
  const content = { bytes: new Uint8Array(700), contentType: 'text/plain', tags: { ab: 'ü' } };
  const planOf = (length: number) => {
    const wanted = Array.from({ length }, (_, n) => ({ key: `app/${n}-`.padEnd(100), content }));
    return planFolder(kv, { prefix: 'app/' }, wanted, { prunes: true });
  };
  await expect(planOf(2_228)).rejects.toThrow(/348 KiB/);
  await commitPlan(kv, await planOf(2_227), { message: 'm'.repeat(1_024) });
  expect(await kv.count('app/')).toBe(2_227);
});
