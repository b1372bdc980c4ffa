import { checkReceived } from './calls.ts';

const result = { succeeded: 10, errors: 1, perSecond: 100, latencyMs: undefined };

test('answers that are too short for their values count as errors', () => {
  expect(checkReceived(['range'], 128, { ...result, receivedBytes: 10 * 12_800 })).toEqual(result);
  expect(checkReceived(['put'], 128, { ...result, receivedBytes: 0 })).toEqual(result);
  expect(
    checkReceived(['rewritten-range'], 128, { ...result, receivedBytes: 4 * 12_800 + 5 }),
  ).toEqual({
    ...result,
    succeeded: 4,
    errors: 7,
    perSecond: 40,
  });
});
