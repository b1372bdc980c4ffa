import * as fc from 'fast-check';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { recordOf } from '../repository/records.test-support.ts';
import { calendarOf } from './calendar.ts';
import { selectByCalendar } from './kept-backups.ts';

const HOUR_MS = 3_600_000;
const start = Date.parse('2026-01-01T00:00:00Z');
const at = (hours: number, place: number): BackupRecord =>
  recordOf(new Date(start + hours * HOUR_MS).toISOString(), place + 1);
const timesOf = (backups: readonly BackupRecord[]): readonly string[] =>
  backups.map(({ time }) => time.slice(0, 13));

const rules = fc.record({
  daily: fc.nat(5),
  weekly: fc.nat(4),
  monthly: fc.nat(4),
  timeZone: fc.constantFrom('UTC', 'Europe/Berlin', 'Pacific/Kiritimati', 'America/St_Johns'),
});
const histories = fc
  .array(fc.integer({ min: 1, max: 400 }), { maxLength: 40 })
  .map((pauses) => pauses.map((_, i) => pauses.slice(0, i + 1).reduce((sum, each) => sum + each)))
  .map((hours) => hours.map(at));

test('one backup can be the daily, weekly and monthly backup at once', () => {
  const daily = Array.from({ length: 60 }, (_, day) => at(day * 24 + 2, day));
  const rule = { daily: 3, weekly: 2, monthly: 3, timeZone: 'UTC' };
  expect(timesOf(selectByCalendar(daily, rule))).toEqual([
    '2026-03-01T02', // a Sunday: day, week and month
    '2026-02-28T02', // day and month
    '2026-02-27T02',
    '2026-02-22T02', // week
    '2026-01-31T02', // month
  ]);
});

test('day boundaries follow the time zone', () => {
  const backups = [at(22.5, 0), at(23.5, 1)];
  const rule = { daily: 2, weekly: 0, monthly: 0 };
  expect(selectByCalendar(backups, { ...rule, timeZone: 'UTC' })).toHaveLength(1);
  expect(selectByCalendar(backups, { ...rule, timeZone: 'Europe/Berlin' })).toHaveLength(2);
  expect(() => selectByCalendar(backups, { ...rule, timeZone: 'Berlin' })).toThrow(BackupError);
});

test('weeks begin on Monday, also across a year', () => {
  const periodsOf = calendarOf('Europe/Berlin');
  expect(periodsOf(Date.parse('2027-01-03T22:59:59Z'))).toEqual({
    day: '2027-01-03',
    week: '2026-12-28',
    month: '2027-01',
  });
  expect(periodsOf(Date.parse('2027-01-03T23:00:00Z')).week).toBe('2027-01-04');
});

test('the newest backup is always kept, and never more than the rule allows', async () => {
  await fc.assert(
    fc.property(histories, rules, (backups, rule) => {
      const kept = selectByCalendar(backups, rule);
      expect(kept[0]).toBe(backups.at(-1));
      const limit = rule.daily + rule.weekly + rule.monthly;
      expect(kept.length).toBeLessThanOrEqual(Math.max(1, limit));
      // One backup is kept for each of the latest days that have any.
      const day = (backup: BackupRecord): string =>
        calendarOf(rule.timeZone)(Date.parse(backup.time)).day;
      const days = [...new Set(backups.map(day))].slice(-rule.daily || Infinity);
      expect(new Set(kept.map(day))).toEqual(new Set([...kept.map(day), ...days]));
    }),
    { numRuns: 100 },
  );
});

test('applying the rule after every backup keeps the same backups as applying it once', async () => {
  await fc.assert(
    fc.property(histories, rules, (backups, rule) => {
      let kept: readonly BackupRecord[] = [];
      for (const backup of backups) kept = selectByCalendar([...kept, backup], rule);
      expect(kept).toEqual(selectByCalendar(backups, rule));
    }),
    { numRuns: 100 },
  );
});
