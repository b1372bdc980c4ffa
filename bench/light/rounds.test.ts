import { burstGapMs } from './rounds.ts';

test('the gaps and the bursts of the other stores add up to the idle time', () => {
  expect(burstGapMs(3, { idleMs: 5_000, burstMs: 1_000 })).toBe(1_000);
  expect(burstGapMs(2, { idleMs: 5_000, burstMs: 1_000 })).toBe(2_000);
});

test('there is no gap if the bursts of the other stores fill the idle time', () => {
  expect(burstGapMs(3, { idleMs: 1_000, burstMs: 1_000 })).toBe(0);
});
