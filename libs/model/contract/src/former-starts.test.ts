import { FormerStarts } from './former-starts.ts';

const sender = (name: string, incarnation: number) =>
  ({ role: 'consensus', name, incarnation }) as const;

test('messages from an earlier start of a process are distinguished from those of the current start', () => {
  const starts = new FormerStarts();
  expect(starts.isFromEarlierStart(sender('node-1', 4))).toBe(false);
  expect(starts.isFromEarlierStart(sender('node-2', 1))).toBe(false);
  expect(starts.isFromEarlierStart(sender('node-1', 4))).toBe(false);
  expect(starts.isFromEarlierStart(sender('node-1', 5))).toBe(false);
  expect(starts.isFromEarlierStart(sender('node-1', 4))).toBe(true);
  expect(starts.isFromEarlierStart(sender('node-2', 1))).toBe(false);
});

test('names of processes that come and go do not accumulate', () => {
  const starts = new FormerStarts();
  for (let i = 0; i < 10_000; i += 1) starts.isFromEarlierStart(sender(`node-${i}`, 2));
  expect(starts.isFromEarlierStart(sender('node-9999', 1))).toBe(true);
  expect(starts.isFromEarlierStart(sender('node-1', 1))).toBe(false);
});
