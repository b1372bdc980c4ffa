import { MetricRegistry } from '@kvstore/metrics';
import type { Sequencer } from '@kvstore/sequencer';
import { observeConsensus } from './consensus-metrics.ts';

function observed(role: string) {
  const progress = [
    { node: 'node-1', matchIndex: 90 },
    { node: 'node-2', matchIndex: 100 },
    { node: 'node-3', matchIndex: 40 },
  ];
  const log: Pick<Sequencer['log'], 'onSynced'> = {};
  const status = () => ({ node: 'node-1', role, lastIndex: 100, progress });
  const configuration = { voters: ['node-1', 'node-3'], learners: [], joining: [] };
  const monitors = { cluster: {}, silence: { silent: [{ node: 'node-3', part: 'consensus' }] } };
  const clocksAheadMs = new Map([['node-3', 1_500]]);
  const metrics = new MetricRegistry();
  const seen = { monitors, clocks: { aheadMs: clocksAheadMs } };
  const sequencer = {
    log,
    status,
    configuration,
    commits: {},
    counters: {},
    droppedMessages: {},
    ...seen,
  };
  observeConsensus(metrics, sequencer as unknown as Sequencer, 'g0');
  const series = (name: string) => metrics.families().find((each) => each.name === name)?.series;
  return { log, series };
}

test('only the leader reports how far each follower lags', () => {
  const name = 'kvstore_raft_follower_lag_entries';
  expect(observed('leader').series(name)).toEqual([
    { labels: { group: 'g0', follower: 'node-2' }, value: 0 },
    { labels: { group: 'g0', follower: 'node-3' }, value: 60 },
  ]);
  expect(observed('follower').series(name)).toEqual([]);
});

test('the leader reports silent member processes and skewed clocks', () => {
  const { series } = observed('leader');
  const values = series('kvstore_raft_member_silent')?.map(({ labels, ...rest }) => [
    labels['part'],
    labels['member'],
    'value' in rest && rest.value,
  ]);
  expect(values).toEqual([
    ['consensus', 'node-1', 0],
    ['storage', 'node-1', 0],
    ['consensus', 'node-3', 1],
    ['storage', 'node-3', 0],
  ]);
  expect(observed('follower').series('kvstore_raft_member_silent')).toEqual([]);
  expect(series('kvstore_raft_clock_ahead_seconds')).toEqual([
    { labels: { group: 'g0', member: 'node-3' }, value: 1.5 },
  ]);
});

test('the times of durable writes are a histogram', () => {
  const { log, series } = observed('leader');
  log.onSynced?.(0.02);
  expect(series('kvstore_raft_log_fsync_seconds')).toEqual([
    { labels: { group: 'g0' }, histogram: expect.objectContaining({ sum: 0.02 }) },
  ]);
});
