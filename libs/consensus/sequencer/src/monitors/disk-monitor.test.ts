import { logIndex } from '@kvstore/std';
import { DiskMonitor } from './disk-monitor.ts';

const ticks = (monitor: DiskMonitor, count: number, durable: number, last: number) =>
  Array.from({ length: count }, () => monitor.tick(logIndex(durable), logIndex(last)));

describe('a stalled disk of a leader', () => {
  test('with nothing to write is idle', () => {
    expect(new Set(ticks(new DiskMonitor(3), 50, 7, 7))).toEqual(new Set(['wait']));
  });

  test('causes a resignation after the timeout, and again after another timeout', () => {
    const monitor = new DiskMonitor(3);
    ticks(monitor, 1, 7, 7);
    expect(ticks(monitor, 6, 7, 9)).toEqual(['wait', 'wait', 'resign', 'wait', 'wait', 'resign']);
  });

  test('has its timeout reset by every entry that becomes durable, and by a new leadership', () => {
    const monitor = new DiskMonitor(3);
    for (let durable = 1; durable < 20; durable++) {
      expect(ticks(monitor, 3, durable, 30)).toEqual(['wait', 'wait', 'wait']);
    }
    monitor.reset();
    expect(ticks(monitor, 2, 19, 30)).toEqual(['wait', 'wait']);
  });
});
