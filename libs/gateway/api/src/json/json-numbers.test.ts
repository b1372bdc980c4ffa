import * as fc from 'fast-check';
import { INT_BYTES_MAX, putInt, putTime, TIME_BYTES_MAX } from './json-numbers.ts';

function written(put: typeof putInt, bytesMax: number, value: number): string {
  const bytes = new Uint8Array(bytesMax);
  return Buffer.from(bytes.subarray(0, put(new DataView(bytes.buffer), 0, value))).toString();
}

test('an integer of any length is written as JSON, within its maximum size', () => {
  const powers = Array.from({ length: 16 }, (_, digits) => 10 ** digits);
  const values = powers.flatMap((power) => [power - 1, power, Math.floor(1.2345678 * power)]);
  for (const value of [...values, 2 ** 31 - 1, 2 ** 31, Number.MIN_SAFE_INTEGER]) {
    expect(written(putInt, INT_BYTES_MAX, value)).toBe(String(value));
  }
});

test('a time is written as JSON, within its maximum size', async () => {
  const dayEnds = fc.integer({ min: 0, max: 2_932_897 }).map((day) => day * 86_400_000 - 1);
  const times = [Date.UTC(10_001, 0), 8.64e15].map((max) => fc.integer({ min: -max / 2, max }));
  await fc.assert(
    fc.property(fc.oneof(dayEnds, ...times), (timeMs) => {
      expect(written(putTime, TIME_BYTES_MAX, timeMs)).toBe(JSON.stringify(new Date(timeMs)));
    }),
    { numRuns: 1_000 },
  );
});
