import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { appendsOf, readSamples, samplesIn } from './samples.ts';

const read = (text: string) => samplesIn(Buffer.from(text), 'f');

test('a file reads alike as CSV from a spreadsheet, and as `series get` prints it', () => {
  const samples = [
    { time: Date.UTC(2026, 0, 2), value: -1.5 },
    { time: 7, value: 1e21 },
  ];
  expect(read('\ufefftime,value\r\n2026-01-02 01:00+01:00, -1.5\r\n\r\n7,1e21\r\n')).toEqual(
    samples,
  );
  expect(read('TIME   VALUE\n2026-01-02T00:00:00.000Z  -1.5\n7\t1e+21')).toEqual(samples);
});

test.each([
  ['', 'f has no samples'],
  ['1,2\n3', 'f: line 2 is "3": write TIME,VALUE'],
  ['1,2,5', 'line 1: the value is "2,5"'],
  ['1,', 'line 1: the value is ""'],
  ['1,NaN', 'the value'],
  ['1,1e999', 'the value'],
  ['2026-01-02T00:00:00,1', 'the time'],
  ['2026-02-30T00:00:00Z,1', 'the time'],
  ['2026-01-02T00:00:00.0001Z,1', 'whole milliseconds'],
  ['1767312000000000,1', 'milliseconds since 1970'],
])('%j is refused', (text, cause) => {
  expect(() => read(text)).toThrow(cause);
});

test('samples are cut at both limits of an append', () => {
  const sizes = (count: number, stepMs: number) =>
    [
      ...appendsOf(
        Array.from({ length: count }, (_, i) => ({ time: (count - i) * stepMs, value: i })),
      ),
    ].map(({ length }) => length);
  expect(sizes(20_001, 1)).toEqual([10_000, 10_000, 1]);
  expect(sizes(1_001, 3_600_000)).toEqual([500, 500, 1]);
});

test('a file above 16 MiB is refused by its name, with a remedy', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kvstore-'));
  try {
    const file = join(directory, 'big.csv');
    writeFileSync(file, Buffer.alloc(2 ** 24 + 4, '1,2\n'));
    await expect(readSamples(file)).rejects.toThrow(
      /big.csv is larger than 16777216 bytes: .*parts/,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});
