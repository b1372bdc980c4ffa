import * as fc from 'fast-check';
import { parseTime } from './time-text.ts';

test.each([
  ['ISO 8601', '2026-12-23T02:10:00Z'],
  ['ISO 8601, basic', '20261223T021000Z'],
  ['ISO 8601, basic with an offset', '20261223T0310+0100'],
  ['date -Ins', '2026-12-23T03:10:00,000000000+01:00'],
  ['date -R', 'Wed, 23 Dec 2026 03:10:00 +0100'],
  ['date -u', 'Wed Dec 23 02:10:00 UTC 2026'],
  ['date +%s', '1797991800'],
  ['date +%s.%N', '1797991800.000000001'],
  ['date +@%s', '@1797991800'],
  ['Date.now()', '1797991800000'],
  ['git log', 'Wed Dec 23 03:10:00 2026 +0100'],
  ['git log --date=iso', '2026-12-22 18:10:00 -0800'],
  ['git log --date=raw', '1797991800 +0100'],
  ['HTTP', 'Wed, 23 Dec 2026 02:10:00 GMT'],
])('the form of %s is read', (_source, text) => {
  expect(parseTime(text)).toBe(Date.UTC(2026, 11, 23, 2, 10));
});

test.each([
  '',
  'yesterday',
  '1042',
  '20261223',
  '2026122302',
  '2026-12-23',
  '2026-12-23T02:10',

  '01/02/2026 12:00Z',
  'Wed Dec 23 02:10:00 IST 2026',
  '20261223T021000',
  '20261223T021000Z-1042',
  '2026-02-30T00:00Z',
  '2026-12-23T25:00Z',
])('%p names no single instant', (text) => {
  expect(parseTime(text)).toBeUndefined();
});

test('random times are read as Temporal and Date print them', async () => {
  const zone = fc.constantFrom('UTC', 'Europe/Berlin', 'America/St_Johns', 'Asia/Kathmandu');
  const agrees = fc.property(fc.integer({ min: 0, max: 2 ** 42 }), zone, (ms, timeZone) => {
    const instant = Temporal.Instant.fromEpochMilliseconds(ms);
    expect(parseTime(instant.toString())).toBe(ms);
    expect(parseTime(new Date(ms).toUTCString())).toBe(ms - (ms % 1_000));
    expect(parseTime(instant.toZonedDateTimeISO(timeZone).toString())).toBe(ms);
  });
  await fc.assert(agrees);
});
