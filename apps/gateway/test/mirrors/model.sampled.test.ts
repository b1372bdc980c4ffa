/**
 * Random writes of every kind at a primary, while connections are cut, steps are lost, repeated or
 * answered late, the follower restarts, and history is compacted. The standby must apply the same
 * revisions, each atomically and exactly once. So every state of the standby is one that the
 * primary had.
 */
import { failure } from '@kvstore/contract';
import { crash, SeededRandom } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import { pair, MemoryRegion } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

const LONG = 'k'.repeat(900);
const SEEDS = process.env['SEED']
  ? [Number(process.env['SEED'])]
  : Array.from({ length: amount(1, 3) }, (_, n) => n + 1);

test.each(SEEDS)(
  'a standby reproduces the revisions of its primary, seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const [primary, standby] = await pair();
    const [begin, copied] = [await primary.revision(), await standby.revision()];
    const key = (): string => `k${random.below(12)}`;
    const namespace = (): string => (random.below(3) === 0 ? 'shop' : 'default');
    const { write } = standby;
    let isFaulty = true;
    standby.write = async (request) => {
      const fault = isFaulty && request.kind === 'mirror-apply' ? random.below(amount(60, 25)) : -1;
      if (fault === 0) return failure('UNAVAILABLE', 'lost');
      if (fault === 1) setTimeout(() => void write(request).catch(crash), random.below(900));
      const done = fault === 1 ? undefined : await write(request);
      if (fault === 2) await write(request);
      return done === undefined || fault === 3 ? failure('COMMIT_UNKNOWN', 'late') : done;
    };
    const steps: readonly (() => Promise<unknown>)[] = [
      () =>
        primary.call(
          'PUT',
          `keys/${key()}?namespace=${namespace()}&tag=a:b`,
          `${random.below(99)}`,
        ),
      () => primary.call('PUT', `keys/${key()}?ttl=${1_000 + random.below(99)}h`, 'expires'),
      () => primary.call('PATCH', `keys/${key()}`, { ttl_seconds: 9e6 }),
      () => primary.call('DELETE', `keys/${key()}?namespace=${namespace()}`),
      () =>
        primary.call(
          'PUT',
          `keys/${key()}`,
          `${random.below(99)}`.repeat(400_000 * (1 + 6 * random.below(2))),
        ),
      () => {
        const operations = [...new Set([key(), key(), key()])].map((key, n) =>
          n === 1 ? { type: 'delete', key } : { type: 'put', key, value: `${random.below(99)}` },
        );
        return primary.call('POST', 'transaction', { operations });
      },
      // This step deletes so many keys in one revision that they fit neither in a command nor in a
      // storage response.
      async () => {
        for (const part of ['a', 'b']) {
          const operations = Array.from({ length: 300 }, (_, n) => ({
            type: 'put',
            key: `${LONG}${part}${n}`,
            value: '',
          }));
          expect(await primary.call('POST', 'transaction', { operations })).toHaveProperty(
            'revision',
          );
        }
        expect(await primary.call('DELETE', `keys?prefix=${LONG}`)).toMatchObject({ deleted: 600 });
      },
    ];
    const faults: readonly (() => unknown)[] = [
      () => primary.proxy.cut(),
      () => primary.proxy.refuse(),
      () => primary.proxy.heal(),
      () => primary.proxy.heal(),
      () => standby.restartFollower(),
      () => {
        primary.client.nowMs += 200_000;
        return primary
          .revision()
          .then((revision) => primary.call('POST', 'admin/compact', { revision }));
      },
    ];
    const expected: string[][] = [];
    for (let round = 0, seen = begin; round < amount(16, 60); round++) {
      await steps[round < steps.length ? round : random.below(steps.length)]?.();
      expected.push(...(await primary.revisionsAfter(seen)));
      seen = await primary.revision();
      if (random.below(3) === 0) await faults[random.below(faults.length)]?.();
      await new Promise((resolve) => setTimeout(resolve, random.below(60)));
    }
    isFaulty = false;
    primary.proxy.heal();
    await standby.catchUp(primary);
    expect(await standby.revisionsAfter(copied)).toEqual(expected);
  },
  600_000,
);
