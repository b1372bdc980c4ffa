import { Slots } from './slots.ts';

/**
 * Returns the peak of slots in use on a link that carries `width` chunks at once, in 10 ms each.
 */
async function peakSlots(width: number): Promise<number> {
  let nowMs = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const slots = new Slots(4);
  const ends: { at: number; end: () => void }[] = [];
  const lanes = new Array<number>(width).fill(0);
  const work = (): Promise<void> =>
    new Promise((end) => {
      lanes.sort((a, b) => a - b);
      const at = Math.max(nowMs, lanes[0] as number) + 10;
      lanes[0] = at;
      ends.push({ at, end });
    });
  const all = Array.from({ length: 400 }, () => slots.run(work));
  let taken = 0;
  for (let i = 0; i < 400; i++) {
    ends.sort((a, b) => a.at - b.at);
    const next = ends.shift();
    if (next === undefined) throw new Error('nothing runs');
    nowMs = next.at;
    next.end();
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    if (i > 100 && i < 390) taken = Math.max(taken, slots.taken);
  }
  await Promise.all(all);
  expect(slots.taken).toBe(0);
  clock.mockRestore();
  return taken;
}

test('the number of chunks in flight adapts to the capacity of the link', async () => {
  expect(await peakSlots(1)).toBeLessThanOrEqual(2);
  expect(await peakSlots(4)).toBe(4);
});

test('chunks run in order, and one that fails frees its slot', async () => {
  const slots = new Slots(1);
  const order: number[] = [];
  const runs = [1, 2, 3].map((n) =>
    slots.run(async () => {
      order.push(n);
      await Promise.resolve();
      if (n === 1) throw new Error('first');
    }),
  );
  const results = await Promise.allSettled(runs);
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled']);
  expect(order).toEqual([1, 2, 3]);
});
