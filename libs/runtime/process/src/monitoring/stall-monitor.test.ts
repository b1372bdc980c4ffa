import { logStall } from './stall-monitor.ts';

test('a turn of the event loop that took seconds is logged once, a shorter one is not', () => {
  const lines: string[] = [];
  const log = { event: (_: string, message: string) => void lines.push(message) };
  const turns = { max: 1.9e9, reset: () => (turns.max = 0) };
  logStall(log, turns);
  expect(lines).toEqual([]);
  turns.max = 5.2e9;
  logStall(log, turns);
  logStall(log, turns);
  expect(lines).toEqual(['this process was stalled for 5 s']);
});
