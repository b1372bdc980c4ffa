import { InFlightMap } from './in-flight-map.ts';
import { SeededRandom } from './random.ts';

test('holds what a Map holds, in the same order', () => {
  const random = new SeededRandom(1);
  const [map, reference] = [new InFlightMap<number, object>(), new Map<number, object>()];
  for (let step = 0; step < 3_000; step++) {
    const key = random.below(40);
    if (random.below(2) === 0) expect(map.delete(key)).toBe(reference.delete(key));
    else for (const each of [map, reference]) each.set(key, { step });
    expect([map.size, map.get(key)]).toEqual([reference.size, reference.get(key)]);
    expect([...map.values()]).toEqual([...reference.values()]);
  }
});

test('an iteration skips deleted entries, also after many inserts during it', () => {
  const map = new InFlightMap<number, { readonly id: number }>();
  for (const id of [0, 1, 2]) map.set(id, { id });
  const seen = [];
  for (const { id } of map.values()) {
    seen.push(id);
    for (let other = 10; id === 0 && other < 1_000; other++) {
      map.set(other, { id: other });
      map.delete(other);
    }
    map.delete(1);
  }
  expect(seen).toEqual([0, 2]);
});
