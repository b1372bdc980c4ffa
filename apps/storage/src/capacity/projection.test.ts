import type { GrowthPlan } from '@kvstore/config';
import { requestCapacity, storageCapacity } from './projection.ts';
import { type DailyUsage, DAY_MS } from './usage-history.ts';

const GB = 1024 ** 3;
const nowMs = 20_000.5 * DAY_MS;
const STORAGE: GrowthPlan = {
  current: 0,
  growth: undefined,
  periods: 12,
  warning: 0.8,
  critical: 0.9,
};
const REQUESTS: GrowthPlan = { ...STORAGE, periods: 4, warning: 0.7, critical: 0.85 };

/** `of` receives the day relative to today: 0 or a negative number. */
function daysOf(count: number, of: (day: number) => Partial<DailyUsage>): readonly DailyUsage[] {
  return Array.from({ length: count }, (_, i) => {
    const day = i + 1 - count;
    return { atMs: nowMs + day * DAY_MS, diskBytes: 0, peakRate: 0, ...of(day) };
  });
}

describe('storage', () => {
  const disk = { used: 500 * GB, limit: 700 * GB, nowMs };

  test('500 GB that grow by 10 GB a month are 620 GB in a year, and pass 560 GB after six months', () => {
    const days = daysOf(40, (day) => ({ diskBytes: 500 * GB + (day * 120 * GB) / 365 }));
    const { projection, ...present } = storageCapacity({ ...disk, days }, STORAGE);
    expect(present).toMatchObject({ level: 'ok', horizonDays: 365 });
    expect(projection).toEqual({ growth: 10 * GB, used: 620 * GB, warningInDays: 182 });
  });

  test('both thresholds are passed before writes stop, also if much of the disk is still free then', () => {
    const levelAt = (used: number) =>
      storageCapacity({ used, limit: 200, usable: 100, days: [], nowMs }, STORAGE).level;
    expect([79, 80, 90].map(levelAt)).toEqual(['ok', 'warning', 'critical']);
  });

  test('two days are too few to measure growth, so the planned growth is used meanwhile', () => {
    const days = daysOf(2, (day) => ({ diskBytes: (500 + day) * GB }));
    expect(storageCapacity({ ...disk, days }, STORAGE).projection).toBeUndefined();
    const plan = { ...STORAGE, growth: 20 * GB, current: 600 * GB };
    expect(storageCapacity({ ...disk, days }, plan)).toMatchObject({
      level: 'ok',
      projection: { used: 840 * GB, warningInDays: 0, criticalInDays: 45 },
    });
    const flat = daysOf(3, () => ({ diskBytes: 500 * GB }));
    expect(storageCapacity({ ...disk, days: flat }, plan).projection?.growth).toBe(0);
  });

  test('shrinking usage stops at zero, and reaches no threshold', () => {
    const days = daysOf(5, (day) => ({ diskBytes: (500 - 50 * day) * GB }));
    const { projection } = storageCapacity({ ...disk, days }, STORAGE);
    expect(projection).toEqual({ growth: expect.any(Number), used: 0 });
  });

  test.each([
    [559, 'ok'],
    [560, 'warning'],
    [630, 'critical'],
  ])('%d of 700 GB are %s', (used, level) => {
    expect(storageCapacity({ ...disk, used: used * GB, days: [] }, STORAGE).level).toBe(level);
  });
});

describe('requests', () => {
  const quiet = { used: 100, limit: 20_000, nowMs };

  test('10,000 a second that grow by 15 % a quarter are 17,490 in a year, whatever the hour', () => {
    const days = daysOf(60, (day) => ({ peakRate: 10_000 * 1.15 ** ((4 * day) / 365) }));
    const { level, projection } = requestCapacity({ ...quiet, days }, REQUESTS);
    expect(level).toBe('ok');
    expect(projection).toMatchObject({ used: 17_490, warningInDays: 219, criticalInDays: 346 });
    expect(projection?.growth).toBeCloseTo(0.15, 6);
  });

  test('idle days and an unfinished one do not count', () => {
    const days = daysOf(30, (day) => ({ peakRate: day === 0 ? 1 : day % 7 && 1_000 }));
    expect(requestCapacity({ ...quiet, days }, REQUESTS).projection?.growth).toBeCloseTo(0, 6);
    expect(
      requestCapacity({ ...quiet, days: days.slice(-14) }, REQUESTS).projection,
    ).toBeUndefined();
  });

  test('the steepest trend stays a number that the API can carry', () => {
    const days = daysOf(15, (day) => ({ peakRate: 3 ** (day + 14) }));
    const { projection } = requestCapacity({ ...quiet, days }, { ...REQUESTS, periods: 99 });
    expect(projection?.used).toBe(Number.MAX_SAFE_INTEGER);
  });
});
