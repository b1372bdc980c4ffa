import { UsageError } from './options.ts';
import { soakOptions } from './soak.ts';

test('by default ten thousand keys with values of 128 bytes are written for twenty minutes', () => {
  expect(soakOptions([])).toEqual({
    minutes: 20,
    clients: 256,
    data: { keys: 10_000, valueBytes: [128, 128] },
  });
});

test('the value size may be a range', () => {
  expect(soakOptions(['--value-bytes', '128-4096']).data.valueBytes).toEqual([128, 4096]);
  expect(() => soakOptions(['--minutes', '0.5'])).toThrow(UsageError);
});
