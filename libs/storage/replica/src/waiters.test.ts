import { logIndex, revision } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { Waiters } from './waiters.ts';

const at = (index: number, rev: number) => ({ index: logIndex(index), revision: revision(rev) });

describe('waiters', () => {
  test('are called once both index and revision are reached', () => {
    const time = new VirtualTime();
    const waiters = new Waiters(time, time);
    const called: string[] = [];
    waiters.add(at(5, 0), 100, (reached) => called.push(`index ${reached}`));
    waiters.add(at(5, 9), 100, (reached) => called.push(`both ${reached}`));
    waiters.notifyReached(at(4, 9));
    expect(called).toEqual([]);
    waiters.notifyReached(at(5, 3));
    expect(called).toEqual(['index true']);
    waiters.notifyReached(at(6, 9));
    expect(called).toEqual(['index true', 'both true']);
    expect(time.hasTimers).toBe(false);
  });

  test('for a revision leave slots for those that wait for an index', () => {
    const time = new VirtualTime();
    const waiters = new Waiters(time, time);
    let taken = 0;
    while (taken < 10_000 && waiters.add(at(0, 9), 100, () => undefined)) taken += 1;
    expect(taken).toBe(2048);
    expect(waiters.add(at(5, 0), 100, () => undefined)).toBe(true);
    waiters.failAll();
  });

  test('give up at their deadline and when the replica stops, and are bounded', () => {
    const time = new VirtualTime();
    const waiters = new Waiters(time, time);
    const called: boolean[] = [];
    waiters.add(at(5, 0), 100, (reached) => called.push(reached));
    time.goTo(99);
    expect(called).toEqual([]);
    time.goTo(100);
    expect(called).toEqual([false]);
    let taken = 0;
    while (taken < 10_000 && waiters.add(at(5, 0), 100, (reached) => called.push(reached)))
      taken += 1;
    expect(taken).toBe(4096);
    waiters.failAll();
    expect(called).toHaveLength(4097);
    expect(time.hasTimers).toBe(false);
  });
});
