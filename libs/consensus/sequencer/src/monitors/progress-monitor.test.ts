import { nodeId } from '@kvstore/std';
import { ProgressMonitor } from './progress-monitor.ts';

const node = nodeId('node-2');

/** Checks a log 20 times. Returns each notice with the number of the check that caused it. */
function noticesOf(indexAt: (look: number) => number, commitIndex: number, everyMs = 1_000) {
  const notices: string[] = [];
  let look = 0;
  const monitor = new ProgressMonitor({
    positions: () => [{ node, part: 'consensus', index: indexAt(look) }],
    onNotice: ({ kind }) => notices.push(`${look} ${kind}`),
  });
  for (; look < 20; look++) monitor.tick(look * everyMs, commitIndex);
  return notices;
}

test('a log that lacks one entry and stands still is reported once, and so is its recovery', () => {
  expect(noticesOf((look) => (look < 12 ? 7 : 8), 8)).toEqual(['5 stuck', '12 advances-again']);
});

test('an idle log is not stuck, nor is a slow one that is far behind', () => {
  expect(noticesOf(() => 8, 8)).toEqual([]);
  expect(noticesOf((look) => Math.floor(look / 4), 1e6)).toEqual([]);
});

test('neither frequent ticks nor pauses of the leader make a log stuck', () => {
  expect(noticesOf(() => 7, 8, 100)).toEqual([]);
  expect(noticesOf((look) => Math.floor(look / 2), 1e6, 60_000)).toEqual([]);
});
