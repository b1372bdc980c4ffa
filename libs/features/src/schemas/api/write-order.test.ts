import { setImmediate } from 'node:timers/promises';
import type { WriteRequest } from '@kvstore/state-machine';
import { SeededRandom } from '@kvstore/std';
import { WriteOrder } from './write-order.ts';

const RANGE = '*';

test.each([1, 2, 3, 4, 5, 6])(
  'writes keep their order, and only slow ones are overtaken (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const hasSlow = seed > 2;
    const after = async <T>(turns: number, result: T): Promise<T> => {
      for (let left = turns; left > 0; left--) await setImmediate();
      return result;
    };
    const order = new WriteOrder();
    const keys = Array.from({ length: 200 }, () =>
      random.below(40) === 0 ? RANGE : `k${random.below(9)}`,
    );
    const sent: number[] = [];
    const writes = keys.map((key, n) => {
      const request =
        key === RANGE ? { kind: 'delete-range' } : { kind: 'put', key: Buffer.from(key) };
      const isSlow = hasSlow && random.below(10) === 0;
      const stage = isSlow ? { later: after(20 + random.below(50), n) } : { now: n };
      return order.sendInOrder(
        request as WriteRequest,
        after(random.below(10), stage),
        (it) => void sent.push(it),
      );
    });
    await Promise.all(writes);
    expect(order.isEmpty).toBe(true);
    const sorted = (places: readonly number[]) => places.toSorted((a, b) => a - b);
    expect(sorted(sent)).toEqual([...keys.keys()]);
    expect(sent.every((n, at) => n === at)).toBe(!hasSlow);
    for (const key of new Set(keys)) {
      const related = sent.filter((n) => keys[n] === key || keys[n] === RANGE);
      expect(related).toEqual(sorted(related));
    }
  },
);
