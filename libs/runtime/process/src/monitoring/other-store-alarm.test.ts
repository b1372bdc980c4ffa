import type { LogFields } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { OtherStoreAlarm } from './other-store-alarm.ts';

function setUp() {
  const time = { nowMs: 0 };
  const lines: LogFields[] = [];
  const log = {
    event: (_level: string, _message: string, fields: LogFields = {}) => lines.push(fields),
  };
  const metrics = new MetricRegistry();
  const alarm = OtherStoreAlarm.forRegistry(metrics, log, () => time.nowMs);
  const series = () => metrics.families().flatMap((family) => family.series);
  return { time, lines, log, metrics, alarm, series };
}

test('the gauge is 1 for a minute after the other store was last seen', () => {
  const { time, alarm, series } = setUp();
  expect(series()).toEqual([{ labels: {}, value: 0 }]);
  alarm.raise('node-1 leads another cluster');
  time.nowMs = 30_000;
  alarm.raise('node-1 leads another cluster');
  time.nowMs = 89_999;
  expect(series()).toEqual([{ labels: {}, value: 1 }]);
  time.nowMs = 90_000;
  expect(series()).toEqual([{ labels: {}, value: 0 }]);
});

test('the first contact is logged at once, and further ones once a minute', () => {
  const { time, lines, alarm } = setUp();
  for (; time.nowMs <= 60_000; time.nowMs += 1_000) alarm.raise(`at ${time.nowMs}`);
  expect(lines.map((fields) => fields['cause'])).toEqual(['at 0', 'at 60000']);
});

test('the parts of a process share one series', () => {
  const { log, metrics, series } = setUp();
  OtherStoreAlarm.forRegistry(metrics, log).raise('node-1 leads another cluster');
  expect(series()).toEqual([{ labels: {}, value: 1 }]);
});
