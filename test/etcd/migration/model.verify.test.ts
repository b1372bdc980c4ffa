/**
 * An import ends with the keys, leases and lock order of a real etcd, while random writers and compactions
 * run, and while the import, etcd and the node are killed.
 */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Dice, forSeeds } from '@kvstore/testing';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { ETCD, testWith } from '../programs/programs.ts';
import { Side, startImport, stopSides } from './sides.ts';

const FAULTS = ['import', 'etcd', 'store', 'compaction'] as const;
const LEASES = [1n, 2n, 77n, 2n ** 53n + 1n, 2n ** 63n - 1n];

afterEach(stopSides);
const directory = directoryForEachTest();

testWith(ETCD)(
  'an import under writers and kills ends equal to etcd',
  () => forSeeds(2, run),
  900_000,
);

async function run(dice: Dice): Promise<void> {
  const folder = mkdtempSync(join(directory.path, 'seed-'));
  const [etcd, store] = await Promise.all([Side.etcd(folder), Side.store(folder)]);
  const write = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n++) {
      // etcd refuses some of these requests, and all of them while it is down.
      await etcd.client.call(...requestOf(dice));
      await sleep(dice.below(10));
    }
  };
  await etcd.fillLease('3', 1_100);
  await write(100);
  let moving = startImport(folder, etcd, store, '--follow');
  const untilItWrites = async (): Promise<void> => {
    await moving.until('both answer', async () =>
      Boolean((await etcd.put('tick', String(dice.below(1e9)))) && (await store.revision())),
    );
    const before = await store.revision();
    await etcd.put('tick', String(before));
    await moving.until('it writes', async () => (await store.revision()) > before);
  };
  const faults = {
    async import() {
      await moving.stop('SIGKILL');
      moving = startImport(folder, etcd, store, '--follow');
    },
    etcd: () => etcd.restart(),
    store: () => store.restart(),
    async compaction() {
      for (const key of ['tick', 'tock']) await etcd.put(key);
      await etcd.call('Compact', { revision: await etcd.revision() });
    },
  };
  await untilItWrites();
  for (const fault of [dice.pick(FAULTS), dice.pick(FAULTS), ...FAULTS]) {
    await Promise.all([sleep(dice.below(300)).then<unknown>(() => faults[fault]()), write(60)]);
    await untilItWrites();
  }
  await moving.untilPrinted('press Enter');
  await write(150);
  expect(await moving.result('\n')).toContain('Switch now');

  expect(await store.content()).toEqual(await etcd.content());
  expect(await store.leases()).toEqual(await etcd.leases());
  expect(await store.queue()).toEqual(await etcd.queue());
  expect(await store.isCompacted((await etcd.revision()) + 1)).toBe(true);
  await stopSides();
}

function requestOf(dice: Dice): [method: string, request: object] {
  const id = dice.pick(LEASES);
  const lease = String(id);
  const name = () => `${dice.pick(['\0', 'a/', 'é', '\xff\xfe'])}${dice.below(30)}`;
  const put = () => ({
    key: btoa(name()),
    value: Buffer.alloc(dice.oneIn(30) ? 700_000 : dice.below(40), dice.below(256)),
    lease: dice.oneIn(3) ? lease : '0',
  });
  const contender = btoa(`lock/${id.toString(16)}`);
  const prefix = name();
  return dice.pick<[string, object]>([
    ['Put', put()],
    ['Txn', { success: dice.list(6, () => ({ request_put: put() })) }],
    ['DeleteRange', { key: btoa(prefix), range_end: btoa(`${prefix}\xff`) }],
    dice.oneIn(3) ? ['DeleteRange', { key: contender }] : ['Put', { key: contender, lease }],
    dice.oneIn(5) ? ['LeaseRevoke', { ID: lease }] : ['LeaseGrant', { ID: lease, TTL: 3_600 }],
  ]);
}
