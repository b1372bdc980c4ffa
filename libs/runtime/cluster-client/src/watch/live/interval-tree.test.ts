import { forSeeds } from '@kvstore/testing';
import { type Interval, IntervalTree } from './interval-tree.ts';

test('the tree finds the same intervals as a linear search', async () => {
  await forSeeds(3, (dice) => {
    const tree = new IntervalTree<string>(dice);
    const model = new Map<string, Interval>();
    const point = () => String(dice.below(14));
    for (let step = 0; step < 200; step++) {
      const interval = { from: point(), to: point() };
      const name = `${interval.from} ${interval.to}`;
      expect(tree.get(interval)).toBe(model.has(name) ? name : undefined);
      if (model.delete(name)) tree.delete(interval);
      else {
        tree.add(interval, name);
        model.set(name, interval);
      }
      const at = point();
      const found: string[] = [];
      tree.collect(at, found);
      const expected = [...model].flatMap(([each, { from, to }]) =>
        from <= at && at < to ? each : [],
      );
      expect(found.toSorted()).toEqual(expected.toSorted());
    }
  });
});
