import { joinMetrics } from './join-metrics.ts';
import { MetricRegistry } from './metric-registry.ts';

function registry(free: number, refused: number, thread: string): MetricRegistry {
  const metrics = new MetricRegistry();
  metrics.gauge('kvstore_disk_free_bytes', 'Free.', () => free);
  metrics.counter('kvstore_frames_refused_total', 'Refused.', { reason: 'mac' }).add(refused);
  metrics.gauge('nodejs_busy', 'Busy.', () => 1, { thread });
  metrics.additiveGauge('kvstore_watches', 'Watches.', () => 2);
  metrics.histogram('kvstore_request_seconds', 'Requests.', [6]).record(free);
  return metrics;
}

test('one series for each name and its labels, whichever thread has measured it', () => {
  const first = registry(5, 1, 'main');
  first.gauge('kvstore_storage', 'Storage.', () => 1);
  const second = registry(7, 2, 'consensus');
  second.histogram('kvstore_commit_seconds', 'Commits.', [1]).record(2);
  const joined = joinMetrics(first.families(), second.families());
  expect(Object.fromEntries(joined.map(({ name, series }) => [name, series]))).toEqual({
    kvstore_disk_free_bytes: [{ labels: {}, value: 7 }],
    kvstore_frames_refused_total: [{ labels: { reason: 'mac' }, value: 3 }],
    nodejs_busy: [
      { labels: { thread: 'main' }, value: 1 },
      { labels: { thread: 'consensus' }, value: 1 },
    ],
    kvstore_watches: [{ labels: {}, value: 4 }],
    kvstore_request_seconds: [{ labels: {}, histogram: { bounds: [6], counts: [1, 1], sum: 12 } }],
    kvstore_storage: [{ labels: {}, value: 1 }],
    kvstore_commit_seconds: [{ labels: {}, histogram: { bounds: [1], counts: [0, 1], sum: 2 } }],
  });
});
