import { Dice, linkedThreads } from '@kvstore/testing';
import { CellMeter, type Meter } from '../access/rate-limits/meter.ts';
import { shareMeters } from './shared-meters.ts';

let nowMs: number;
beforeEach(() => {
  nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => jest.restoreAllMocks());

test('threads that share a crowded table decide as one thread does', () => {
  const dice = new Dice(1);
  const threads = linkedThreads(3).map((thread) => shareMeters(thread, 1));
  const models = (['user', 'namespace'] as const).flatMap((kind) =>
    Array.from({ length: 12 }, (_, i) => ({ kind, name: `name-${i}`, model: new CellMeter() })),
  );
  const steps: ((meter: Meter) => unknown)[] = [
    (meter) => meter.charge('requests_per_second', 2, 1, false),
    (meter) => meter.charge('bytes_per_second', 8, 6, false),
    (meter) => meter.charge('bytes_per_second', 8, 2, true),
    (meter) => meter.waitMs('bytes_per_second', 8, 6),
    (meter) => meter.tryHold(2, 1),
    (meter) => meter.release(1),
    (meter) => meter.release(1),
  ];
  for (let i = 1; i <= 2_000; i++) {
    if (i % 15 === 0) nowMs += 125;
    const { kind, name, model } = dice.pick(models);
    const step = dice.pick(steps);
    expect(step(dice.pick(threads)(kind, name))).toBe(step(model));
  }
});

test('a full table refuses a further user until a meter is idle', () => {
  const openMeter = shareMeters(linkedThreads(1)[0]!, 1);
  const request = (user: number) =>
    openMeter('user', `${user}`).charge('requests_per_second', 1, 1, false);
  for (let user = 0; user < 32; user++) expect(request(user)).toBe(0);
  expect(request(32)).toBeGreaterThan(0);
  nowMs += 1_000;
  expect(request(32)).toBe(0);
});
