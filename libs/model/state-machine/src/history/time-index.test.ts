import { revision } from '@kvstore/std';
import * as fc from 'fast-check';
import { TimeIndex } from './time-index.ts';

/** A history whose revision n has the time `times[n]`. Revision 0 is not used. */
class History {
  readonly times = [0, 1_000];
  oldest = 1;
  probes = 0;
  readonly #index = new TimeIndex((at) => {
    this.probes++;
    if (at <= this.oldest) throw new Error(`revision ${at} is compacted`);
    return this.times[at] as number;
  });

  write(afterMs: number): void {
    this.times.push((this.times.at(-1) as number) + afterMs);
  }

  /** The time at this fraction of the readable history. */
  timeAt(fraction: number): number {
    const [first, last] = [this.times[this.oldest] as number, this.times.at(-1) as number];
    return first + Math.floor(fraction * (last + 2 - first));
  }

  find(time: number): number {
    const oldest = { revision: this.oldest, time: this.times[this.oldest] as number };
    return this.#index.revisionAt(time, oldest, revision(this.times.length - 1));
  }
}

test('finds the last revision at or before a time, while history grows and is compacted', async () => {
  const pauses = fc.array(fc.constantFrom(0, 0, 1, 2, 50, 100_000), { maxLength: 12 });
  const percent = fc.integer({ min: 0, max: 100 });
  const steps = fc.array(fc.tuple(pauses, fc.integer({ min: 0, max: 3 }), percent), {
    minLength: 30,
    maxLength: 60,
  });
  const property = fc.property(steps, (all) => {
    const history = new History();
    for (const [writes, dropped, at] of all) {
      for (const afterMs of writes) history.write(afterMs);
      const newest = history.times.length - 1;
      history.oldest = Math.min(history.oldest + dropped, newest);
      const ofRevision = history.times[Math.max(history.oldest, newest - at)] as number;
      for (const time of [history.timeAt(at / 100), ofRevision])
        expect(history.find(time)).toBe(history.times.findLastIndex((each) => each <= time));
    }
  });
  await fc.assert(property);
});

test.each([
  ['steady writes', (n: number) => (n * n) % 7],
  ['batches of 200', (n: number) => (n % 200 === 0 ? 3 : 0)],
  ['bursts between idle hours', (n: number) => (n % 50_000 === 0 ? 3_600_000 : n % 3)],
])('a million revisions of %s need few probes', (_name, pauseBefore) => {
  const history = new History();
  for (let n = 1; n < 1_000_000; n++) history.write(pauseBefore(n));
  const reads = 2_000;
  for (let n = 0; n < reads; n++)
    history.find(history.times[1 + ((n * 618_033) % 1_000_000)] as number);
  // Bisection needs 20.
  expect(history.probes / reads).toBeLessThan(10);
});
