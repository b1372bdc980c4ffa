import { BackupError } from './backup-error.ts';
import { Schedule } from './schedule.ts';

const next = (line: string, timeZone: string, after: string): string | undefined => {
  const at = new Schedule(line, timeZone).nextAt(Date.parse(after));
  return at === undefined ? undefined : new Date(at).toISOString();
};

test.each([
  ['30 2 * * *', 'UTC', '2026-12-23T02:29:59.999Z', '2026-12-23T02:30:00.000Z'],
  ['30 2 * * *', 'UTC', '2026-12-23T02:30:00.000Z', '2026-12-24T02:30:00.000Z'],
  ['30 2 * * *', 'Asia/Kolkata', '2026-12-23T00:00:00.000Z', '2026-12-23T21:00:00.000Z'],
  ['0 4 * * SUN', 'Europe/Berlin', '2026-12-23T00:00:00.000Z', '2026-12-27T03:00:00.000Z'],
  ['@daily', 'UTC', '2026-12-23T00:00:00.000Z', '2026-12-24T00:00:00.000Z'],
])('%s in %s after %s is %s', (line, timeZone, after, at) => {
  expect(next(line, timeZone, after)).toBe(at);
});

test('a time skipped by a clock change runs after the gap, and a repeated time runs once', () => {
  const line = '30 2 * * *';
  const zone = 'Europe/Berlin';
  expect(next(line, zone, '2026-03-28T12:00:00Z')).toBe('2026-03-29T01:00:00.000Z');
  expect(next(line, zone, '2026-03-29T01:00:00Z')).toBe('2026-03-30T00:30:00.000Z');
  expect(next(line, zone, '2026-10-24T12:00:00Z')).toBe('2026-10-25T00:30:00.000Z');
  expect(next(line, zone, '2026-10-25T00:30:00Z')).toBe('2026-10-26T01:30:00.000Z');
});

test.each([
  ['', 'UTC', 'the schedule "" is invalid'],
  ['0 2 * *', 'UTC', 'the schedule "0 2 * *" is invalid'],
  ['0 0 2 * * *', 'UTC', 'has 6 parts'],
  ['0 25 * * *', 'UTC', 'Invalid value for hour: 25'],
  ['0 0 30 2 *', 'UTC', 'it matches no date'],
  ['? 2 * * *', 'UTC', 'it needs five fields'],
  ['2026-12-24T00:00:00', 'UTC', 'it needs five fields'],
  ['0 2 * * *', 'Europe/Berln', 'the time zone "Europe/Berln" is unknown'],
  ['0 2 * * *', '', 'the time zone "" is unknown'],
])('"%s" in "%s" is refused: %s', (line, timeZone, message) => {
  const refusal = {
    code: 'INVALID_SCHEDULE',
    message: expect.stringContaining(message) as unknown,
    remedy: expect.stringMatching(/"30 2 [*] [*] [*]"|"Europe\/Berlin"/) as unknown,
  };
  expect(() => new Schedule(line, timeZone)).toThrow(BackupError);
  expect(() => new Schedule(line, timeZone)).toThrow(expect.objectContaining(refusal));
});
