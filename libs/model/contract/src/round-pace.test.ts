import { PERIOD_MS, RoundPace } from './round-pace.ts';

function paceAfter(...roundTripsMs: readonly number[]): RoundPace {
  const pace = new RoundPace();
  for (const ms of roundTripsMs) pace.recordAnswer(1_000 - ms, 1_000);
  pace.recordStart(1_000);
  return pace;
}

test('rounds do not overlap before a round trip is known, or while any recent one was short', () => {
  expect(paceAfter().waitMs(2_000)).toBe(Infinity);
  expect(paceAfter(50, 7, 90).waitMs(2_000)).toBe(Infinity);
});

test.each([
  [8, 2],
  [40, 2.5],
  [160, 10],
])('at a round trip of %i ms, rounds start %d ms apart', (roundTripMs, gapMs) => {
  const pace = paceAfter(roundTripMs, 3 * roundTripMs);
  expect(pace.waitMs(1_000)).toBe(gapMs);
  expect(pace.waitMs(1_000 + gapMs)).toBe(0);
});

test('a short round trip is forgotten after two periods, as when a distant member takes the lead', () => {
  const pace = paceAfter(1);
  const answerAt = (nowMs: number) => pace.recordAnswer(nowMs - 40, nowMs);
  answerAt(1_000 + PERIOD_MS);
  expect(pace.distanceMs).toBe(0);
  answerAt(1_000 + 2 * PERIOD_MS);
  expect(pace.distanceMs).toBe(40);
});
