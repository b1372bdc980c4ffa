import * as fc from 'fast-check';
import { parseDuration } from './duration-text.ts';

test.each([
  ['0', 0],
  ['1', 1_000],
  ['0.25', 250],
  ['250ms', 250],
  ['2m', 120_000],
  ['1m5ms', 60_005],
  ['1h30m', 5_400_000],
  ['1h 30m', 5_400_000],
  ['1h30m0s', 5_400_000],
  ['1.5h', 5_400_000],
  ['1.1h', 3_960_000],
  ['7d', 604_800_000],
  ['1w', 604_800_000],
  ['PT1H30M', 5_400_000],
])('%s is %d ms', (text, expected) => {
  expect(parseDuration(text)).toBe(expected);
});

test.each([
  '',
  '-1',
  '+1',
  '1e3',
  ' 1s',
  '1s ',
  '1 s',
  's',
  '0x10',
  '1S',
  '١',
  '1,5h',
  'P',
  'PT',
  '1h30',
  '30m1h',
  '1h1h',
  '1M',
  '1y',
  'P1M',
  'P1Y',
  '0.0004',
  '1.5ms',
  '9223372036854775808',
  '9007199254740991d',
])('%p is not a duration', (text) => {
  expect(parseDuration(text)).toBeUndefined();
});

test('random durations have the length that Temporal gives them', async () => {
  const amount = fc.nat(5_000);
  const agrees = fc.property(amount, amount, amount, amount, amount, (d, h, m, s, ms) => {
    const duration = new Temporal.Duration(0, 0, 0, d, h, m, s, ms);
    const expected = duration.total('milliseconds');
    expect(parseDuration(`${d}d${h}h${m}m${s}s${ms}ms`)).toBe(expected);
    expect(parseDuration(duration.toString())).toBe(expected);
  });
  await fc.assert(agrees);
});
