import { logIndex } from '@kvstore/std';
import { CommitMonitor } from './commit-monitor.ts';

const ticks = (
  monitor: CommitMonitor,
  count: number,
  commit: number,
  last: number,
  cutOff = false,
) => Array.from({ length: count }, () => monitor.tick(logIndex(commit), logIndex(last), cutOff));

describe('a stalled commit index', () => {
  test('is normal if there is nothing to commit', () => {
    expect(new Set(ticks(new CommitMonitor(3), 50, 7, 7))).toEqual(new Set(['wait']));
  });

  test('first causes a reconnect, and then a resignation', () => {
    const monitor = new CommitMonitor(3);
    ticks(monitor, 1, 7, 7);
    expect(ticks(monitor, 6, 7, 9)).toEqual([
      'wait',
      'wait',
      'reconnect',
      'wait',
      'wait',
      'resign',
    ]);
  });

  test('has its timeout reset by every entry that commits', () => {
    const monitor = new CommitMonitor(3);
    for (let commit = 1; commit < 20; commit++) {
      expect(ticks(monitor, 3, commit, 30)).toEqual(['wait', 'wait', 'wait']);
    }
  });
});

test('a leader without a connection for entries resigns although nothing is to be committed', () => {
  const monitor = new CommitMonitor(3);
  expect(ticks(monitor, 6, 7, 7, true)).toEqual([
    'wait',
    'wait',
    'resign',
    'wait',
    'wait',
    'resign',
  ]);
  expect(ticks(monitor, 2, 7, 7, true)).toEqual(['wait', 'wait']);
  expect(ticks(monitor, 9, 7, 7)).not.toContain('resign');
});
