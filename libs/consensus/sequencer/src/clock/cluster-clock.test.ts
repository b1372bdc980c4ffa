import { HandClock } from '@kvstore/testing';
import * as fc from 'fast-check';
import { logTimeMs } from '@kvstore/std';
import { ClusterClock } from './cluster-clock.ts';

describe('log time', () => {
  test('follows the wall clock while both run alike', () => {
    const hand = new HandClock();
    const clock = new ClusterClock(hand, () => hand.wallMs());
    clock.startLeading();
    expect(clock.stamp()).toBe(1_000_000);
    hand.pass(1234);
    expect(clock.stamp()).toBe(1_001_234);
  });

  test('never goes below the last stamp of the log, also when a new leader is behind', () => {
    const hand = new HandClock();
    const clock = new ClusterClock(hand, () => hand.wallMs());
    clock.observeStamp(logTimeMs(2_000_000));
    clock.startLeading();
    expect(clock.stamp()).toBe(2_000_000);
    hand.pass(100);
    expect(clock.stamp()).toBeGreaterThanOrEqual(2_000_000 + 90);
    expect(clock.stamp()).toBeLessThanOrEqual(2_000_000 + 100);
  });

  test('a wall clock that jumps changes its rate by at most a tenth, either way', () => {
    const hand = new HandClock();
    const clock = new ClusterClock(hand, () => hand.wallMs());
    clock.startLeading();
    hand.pass(1000, 1000 + 3_600_000);
    expect(clock.stamp()).toBe(1_000_000 + 1100);
    hand.pass(1000, 1000 - 2 * 3_600_000);
    expect(clock.stamp()).toBe(1_000_000 + 1100 + 900);
  });

  test('steps forward, never back, when leadership begins', () => {
    const hand = new HandClock();
    const clock = new ClusterClock(hand, () => hand.wallMs());
    clock.startLeading();
    hand.pass(1000, 3_600_000);
    clock.startLeading();
    expect(clock.stamp()).toBe(1_000_000 + 3_600_000);
    hand.pass(1000, -3_600_000);
    clock.startLeading();
    expect(clock.stamp()).toBe(1_000_000 + 3_600_000);
  });

  test('relies on the log alone while too few clocks are known, and steps at elections only', () => {
    const hand = new HandClock();
    let reference: number | undefined;
    const clock = new ClusterClock(hand, () => reference);
    clock.observeStamp(logTimeMs(5_000));
    clock.startLeading();
    hand.pass(100);
    expect(clock.stamp()).toBe(5_100);
    expect(clock.referenceAheadMs).toBe(0);
    reference = 900_000;
    hand.pass(100);
    expect(clock.stamp()).toBe(5_210);
    expect(clock.referenceAheadMs).toBe(900_000 - 5_200);
    clock.startLeading();
    expect(clock.stamp()).toBe(900_000);
  });

  test('advances by at most 33 s at once after the process was paused', () => {
    const hand = new HandClock();
    const clock = new ClusterClock(hand, () => hand.wallMs());
    clock.startLeading();
    hand.pass(3_600_000);
    expect(clock.stamp()).toBe(1_000_000 + 33_000);
    expect(clock.referenceAheadMs).toBe(3_600_000 - 30_000);
  });

  test('stamps never decrease, whatever the clocks do', async () => {
    const step = fc.record({
      ms: fc.nat(1000),
      wall: fc.integer({ min: -100_000, max: 100_000 }),
      lead: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 50 }), (steps) => {
        const hand = new HandClock();
        const clock = new ClusterClock(hand, () => hand.wallMs());
        clock.startLeading();
        let last = clock.stamp();
        for (const { ms, wall, lead } of steps) {
          hand.pass(ms, wall);
          hand.wall = Math.max(0, hand.wall);
          if (lead) clock.startLeading();
          const stamp = clock.stamp();
          expect(stamp).toBeGreaterThanOrEqual(last);
          last = stamp;
        }
      }),
    );
  });
});
