/**
 * Metrics of the sequencer. They are read at each scrape, except for the latencies, which are
 * recorded as they occur. The latencies also go into a usage report.
 */
import type { ConsensusUsage } from '@kvstore/contract';
import {
  HourHistory,
  type Labels,
  type MetricRegistry,
  MinuteHistogram,
  MinuteWindow,
} from '@kvstore/metrics';
import type { Sequencer } from '@kvstore/sequencer';

/** The buckets range from the latency of an in-memory log to that of a stalled disk. */
const LATENCY_BUCKETS_SECONDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** Registers the metrics. Returns a function that reports the load and the latencies of the last minute. */
export function observeConsensus(
  metrics: MetricRegistry,
  sequencer: Sequencer,
  group: string,
): () => ConsensusUsage {
  const labels = { group };
  const { counters } = sequencer;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.gauge(`kvstore_raft_${name}`, help, read, labels);
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.observedCounter(`kvstore_raft_${name}_total`, help, read, labels);

  metrics.observedCounter(
    'kvstore_leader_elections_total',
    'Elections that this node has won.',
    () => counters.electionsWon,
    labels,
  );
  gauge('term', 'Raft term of this node.', () => sequencer.status().term);
  gauge('is_leader', '1 while this node is the leader.', () =>
    Number(sequencer.status().role === 'leader'),
  );
  gauge(
    'majority_lost',
    '1 while this node has no leader and does not hear from a majority of the members.',
    () => Number(sequencer.monitors.cluster.isMajorityLost),
  );
  metrics.observe(
    'gauge',
    'kvstore_raft_member_silent',
    '1 while the leader receives nothing from a member process. Only the leader reports it.',
    () => {
      if (sequencer.status().role !== 'leader') return [];
      const silent = new Set(
        sequencer.monitors.silence.silent.map(({ node, part }) => `${part} ${node}`),
      );
      const { voters, learners, joining } = sequencer.configuration;
      return [...voters, ...learners, ...joining].flatMap((member) =>
        ['consensus', 'storage'].map((part) => ({
          labels: { ...labels, member, part },
          value: Number(silent.has(`${part} ${member}`)),
        })),
      );
    },
  );
  metrics.observe(
    'gauge',
    'kvstore_raft_member_stuck',
    '1 while a member process responds, but is missing entries and makes no progress. Only the leader reports it.',
    () =>
      sequencer.status().progress.flatMap(({ node: member, isStuck, isStorageStuck }) => [
        { labels: { ...labels, member, part: 'consensus' }, value: Number(isStuck) },
        { labels: { ...labels, member, part: 'storage' }, value: Number(isStorageStuck) },
      ]),
  );
  metrics.observe(
    'gauge',
    'kvstore_raft_clock_ahead_seconds',
    'How far the clock of a member, a gateway or the backup service is ahead of the majority. Only the leader reports it.',
    () =>
      Array.from(sequencer.clocks?.aheadMs ?? [], ([member, aheadMs]) => ({
        labels: { ...labels, member },
        value: aheadMs / 1_000,
      })),
  );
  gauge('is_resting', '1 while this node is the leader and is idle.', () =>
    Number(sequencer.isResting),
  );
  metrics.observe(
    'gauge',
    'kvstore_raft_members',
    'Voters and learners of the configuration that is in effect at this node.',
    () => {
      const { voters, learners, joining } = sequencer.configuration;
      return [
        { labels: { ...labels, role: 'voter' }, value: voters.length },
        { labels: { ...labels, role: 'learner' }, value: learners.length + joining.length },
      ];
    },
  );
  gauge(
    'commit_index',
    'Highest committed entry that this node knows.',
    () => sequencer.status().commitIndex,
  );
  gauge('last_index', 'Last entry of the log.', () => sequencer.status().lastIndex);
  gauge(
    'durable_index',
    'Last entry that is fsynced on this node.',
    () => sequencer.status().durableIndex,
  );
  metrics.observe(
    'gauge',
    'kvstore_raft_follower_lag_entries',
    'Entries that a follower does not hold durably yet. Only the leader reports it.',
    () => {
      const { node, role, lastIndex, progress } = sequencer.status();
      if (role !== 'leader') return [];
      const followers = progress.filter((each) => each.node !== node);
      return followers.map((each) => ({
        labels: { ...labels, follower: each.node },
        value: lastIndex - each.matchIndex,
      }));
    },
  );
  gauge('log_bytes', 'Bytes of all log files on disk.', () => sequencer.log.sizeBytes);
  gauge('log_first_index', 'First entry of the log.', () => sequencer.status().logFirstIndex);
  gauge('log_under_repair', '1 while this node does not vote, because its log was damaged.', () =>
    Number(sequencer.isUnderRepair),
  );
  gauge('log_space_refused', '1 while the disk has no more space for the log.', () =>
    Number(sequencer.log.spaceError !== undefined),
  );
  counter('entries_committed', 'Entries committed.', () => counters.entriesCommitted);
  counter(
    'batches_proposed',
    'Batches that this node put into entries as leader.',
    () => counters.batchesProposed,
  );
  counter(
    'proposals_refused',
    'Batches that this node refused as leader. Nothing was appended.',
    () => counters.proposalsRefused,
  );
  counter(
    'read_index_requests',
    'Requests for the index that a linearizable read waits for.',
    () => counters.readIndexRequests,
  );
  counter(
    'stalled_reconnects',
    'Connections reopened because commits stalled.',
    () => counters.reconnects,
  );
  counter(
    'stalled_resignations',
    'Times that this node stepped down as leader because commits or its disk stalled.',
    () => counters.resignations,
  );
  counter(
    'pulls_served',
    'Requests from storages for missed entries that this node has answered.',
    () => counters.pullsServed,
  );
  counter(
    'log_repairs',
    'Times that this node found its log damaged or outdated, and fetched what was missing.',
    () => counters.logRepairs,
  );
  counter(
    'clock_jumps',
    'Times that the clocks of a majority were more than a minute off.',
    () => counters.clockJumps,
  );
  counter('log_cuts', 'Compactions of the log.', () => counters.logCuts);
  counter(
    'readers_overtaken',
    'Followers, storages, archives and backup services that needed compacted entries.',
    () => counters.readersOvertaken,
  );
  counter(
    'bases_installed',
    'Times that the log was replaced by the base of the leader’s log.',
    () => counters.basesInstalled,
  );
  metrics.observe(
    'counter',
    'kvstore_raft_messages_dropped_total',
    'Messages between consensus processes that were rejected, by reason.',
    () =>
      Object.entries<number>({ ...sequencer.droppedMessages }).map(([reason, value]) => ({
        labels: { ...labels, reason },
        value,
      })),
  );
  return observeDurations(metrics, sequencer, labels);
}

/**
 * Records each fsync and commit latency twice: in a histogram for scrapes, and in one of the last
 * minute for the usage report. Returns the function that makes that report.
 */
function observeDurations(
  metrics: MetricRegistry,
  sequencer: Sequencer,
  labels: Labels,
): () => ConsensusUsage {
  const durationRecorder = (name: string, help: string) => {
    const scrapedHistogram = metrics.histogram(
      `kvstore_raft_${name}_seconds`,
      help,
      LATENCY_BUCKETS_SECONDS,
      labels,
    );
    const minuteHistogram = new MinuteHistogram();
    return {
      record: (seconds: number): void => {
        scrapedHistogram.record(seconds);
        minuteHistogram.record(seconds * 1_000, performance.now());
      },
      p99Us: () => minuteHistogram.lastMinute(performance.now()).quantileUs(0.99),
    };
  };
  const syncs = durationRecorder(
    'log_fsync',
    'Time that the disk takes to make a write to the log durable.',
  );
  const commits = durationRecorder(
    'commit',
    'Time from the arrival of writes at this node, as leader, until a majority has them on disk.',
  );
  sequencer.log.onSynced = syncs.record;
  sequencer.commits.onCommitted = commits.record;
  const latencies = () => ({ commitP99Us: commits.p99Us(), syncP99Us: syncs.p99Us() });
  const hourHistory = new HourHistory(Date.now(), latencies);
  // The window samples `electionsWon` periodically. Its timer also drives `hourHistory`, which
  // keeps the latencies of each minute of the last hour.
  const minuteWindow = new MinuteWindow(
    () => ({ electionsWon: sequencer.counters.electionsWon }),
    () => hourHistory.tick(Date.now()),
  );
  return () => {
    // The growth of `electionsWon` is the number of elections won during the last minute.
    const { of: counterGrowth, process } = minuteWindow.growth();
    return { process, ...counterGrowth, ...latencies(), minutes: hourHistory.minutes };
  };
}
