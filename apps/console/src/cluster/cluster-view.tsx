/**
 * The cluster overview: problems that need attention, nodes, the last hour's history, this
 * gateway's requests, capacity and quotas.
 */
import type { ReplyOf } from '@kvstore/client';
import { ErrorNotice, Table } from '../parts/controls.tsx';
import { byNode, formatBytes, formatCount, formatMicros, formatPercent } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import { fieldsOf, viewLink } from '../parts/links.ts';
import { Plot } from '../plots/plot.tsx';
import { RangePicker } from '../plots/range-picker.tsx';
import { LAST_HOUR, rangeOf, type Span, spanOf, type TimeRange } from '../plots/time-range.ts';
import type { Session } from '../session.ts';
import { ActiveNamespaces } from './active-namespaces.tsx';
import { FolderQuotas } from './folder-quotas.tsx';
import { faultsOf, Health, Problems } from './health.tsx';

type Status = ReplyOf<'Status'>;
type Metrics = ReplyOf<'Metrics'>;
type Encryption = ReplyOf<'EncryptionStatus'>['encryption'];
type Capacity = NonNullable<Status['capacity']>[number];

const POLL_MS = 1_000;
const HISTORY_SECONDS = 3_600;
const ENCRYPTION_POLL_MS = 10_000;
/**
 * A short timeout, because the gateway waits up to that long for an unresponsive member before it
 * replies.
 */
const CALL_OPTIONS = { timeout: '2s', retry: false } as const;
const [BLUE, ORANGE, RED] = ['#2f81f7', '#db8b1f', '#e5484d'];
const REQUEST_RATE_LINES = [
  { label: 'requests', colour: BLUE },
  { label: 'errors', colour: RED },
];
const REQUEST_LATENCY_LINES = [
  { label: 'p50', colour: BLUE },
  { label: 'p99', colour: ORANGE },
];
const TRAFFIC_LINES = [
  { label: 'writes', colour: BLUE },
  { label: 'reads', colour: ORANGE },
];
const WRITE_LATENCY_LINES = [
  { label: 'commit', colour: BLUE },
  { label: 'slowest fsync', colour: ORANGE },
];

export function ClusterView({ session: { kv }, query }: { session: Session; query: string }) {
  const { value, error } = useLoaded(
    () => Promise.all([kv.call('Status', {}, CALL_OPTIONS), kv.call('Metrics', {}, CALL_OPTIONS)]),
    [kv],
    POLL_MS,
  );
  const { value: encryptionStatus } = useLoaded(
    () => kv.call('EncryptionStatus', {}, CALL_OPTIONS),
    [kv],
    ENCRYPTION_POLL_MS,
  );
  if (value === undefined) return <ErrorNotice of={error} />;
  const [status, metrics] = value;
  return (
    <>
      <ErrorNotice of={error} />
      <div class={error === undefined ? undefined : 'stale'}>
        <Problems status={status} />
        <Summary status={status} metrics={metrics} encryption={encryptionStatus?.encryption} />
        <Nodes status={status} metrics={metrics} />
        <History metrics={metrics} range={fieldsOf(query, LAST_HOUR)} />
        <Requests metrics={metrics} />
        <Capacities rows={byNode(status.capacity)} />
        {status.active?.length ? <ActiveNamespaces rows={status.active} /> : null}
        {status.quotas?.length ? <Quotas rows={status.quotas} /> : null}
        <FolderQuotas kv={kv} />
      </div>
    </>
  );
}

function Summary({
  status,
  metrics,
  encryption,
}: {
  status: Status;
  metrics: Metrics;
  encryption: Encryption;
}) {
  const { leader, term, members = [] } = status.groups?.[0] ?? {};
  const healthy = members.filter(({ node }) => faultsOf(node, status)?.length === 0);
  const facts = {
    Leader: leader ?? 'none',
    Healthy: status.problems && `${healthy.length} of ${members.length}`,
    Term: formatCount(term),
    Revision: formatCount(status.revision),
    Keys: formatCount(Math.max(0, ...members.map(({ storage }) => storage?.keys ?? 0))),
    'Requests per second': formatCount(metrics.seconds?.at(-1)?.count),
    Encryption: encryption && encryptionLabel(encryption),
    ...(status.mirror && { Role: status.mirror.role }),
    ...(status.mirror?.state && mirrorFacts(status.mirror)),
  };
  return (
    <dl class="facts">
      {Object.entries(facts).map(([name, fact]) => (
        <div>
          <dt>{name}</dt>
          <dd>{fact ?? '–'}</dd>
        </div>
      ))}
    </dl>
  );
}

function encryptionLabel({ complete, enabled }: NonNullable<Encryption>): string {
  if (complete) return 'on';
  return enabled ? 'partial' : 'off';
}

function mirrorFacts({ state, lag, age_ms: ageMs }: NonNullable<Status['mirror']>) {
  const age = typeof ageMs === 'number' ? `${formatCount(Math.ceil(ageMs / 1_000))} s` : undefined;
  return { Mirror: state, 'Lag in revisions': formatCount(lag), Age: age };
}

/**
 * The table of members. In all tables, a `#` before a column's title marks the column as numeric,
 * and is not shown.
 */
function Nodes({ status, metrics }: { status: Status; metrics: Metrics }) {
  const rows = byNode(status.groups?.[0]?.members)?.map((member) => ({
    member,
    ...metrics.nodes?.find(({ node }) => node === member.node),
    disk: status.capacity?.find((it) => it.node === member.node && it.resource === 'storage'),
  }));
  return (
    <Table
      title="Nodes"
      rows={rows}
      idOf={({ member }) => member.node}
      columns={[
        ['Node', ({ member }) => member.node],
        ['Role', ({ member }) => (member.role === 'learner' ? member.role : member.raft_state)],
        ['State', ({ member }) => <Health node={member.node} status={status} />],
        ['#Log lag', (row) => formatCount(row.log_lag)],
        ['#Apply lag', (row) => formatCount(row.apply_lag)],
        ['#Fsync p99', (row) => formatMicros(row.fsync_p99_us)],
        ['#CPU', (row) => formatPercent(row.cpu_percent)],
        ['#Memory', (row) => formatBytes(row.memory_bytes)],
        ['#Data', ({ member }) => formatBytes(member.storage?.bytes)],
        ['Disk', ({ disk }) => disk && <Meter of={disk} />],
      ]}
    />
  );
}

function showRange(range: TimeRange): void {
  location.hash = viewLink('#cluster', range);
}

function History({ metrics, range }: { metrics: Metrics; range: TimeRange }) {
  // Use the server's time, because the browser's clock may differ from the clock that timestamps
  // the metrics.
  const span = spanOf(range, Date.parse(metrics.at ?? ''));
  return (
    <section>
      <h2>History</h2>
      <RangePicker range={range} secondsMax={HISTORY_SECONDS} onRange={showRange} />
      <p class="faint">
        Drag over a plot of the cluster to zoom in. Nodes keep the last hour: use Prometheus for
        more.
      </p>
      {!(span instanceof Error) && <MinutePlots metrics={metrics} span={span} />}
    </section>
  );
}

/**
 * Plots the per-minute metrics that overlap `span`, whose ends are in seconds since 1970. Counts
 * per minute are scaled to rates per second, and microseconds to milliseconds.
 */
function MinutePlots({ metrics, span }: { metrics: Metrics; span: Span }) {
  const [from, until] = span;
  const minutes = (metrics.minutes ?? [])
    .map((minute) => ({ ...minute, second: Date.parse(minute.at ?? '') / 1_000 }))
    .filter(({ second: startSecond }) => startSecond + 60 > from && startSecond <= until);
  if (minutes.length === 0) return <p>The nodes have no metrics for this time range.</p>;
  const times = minutes.map(({ second: startSecond }) => Math.max(startSecond, from));
  const zoom = (chosen: Span): void => showRange(rangeOf(chosen));
  const valuesOf = (name: 'writes' | 'reads' | 'commit_p99_us' | 'fsync_p99_us', scale: number) =>
    minutes.map(({ [name]: value }) => (typeof value === 'number' ? value * scale : null));
  return (
    <div class="halves">
      <Plot
        title="Cluster: operations per second"
        lines={TRAFFIC_LINES}
        span={span}
        onZoom={zoom}
        data={[times, valuesOf('writes', 1 / 60), valuesOf('reads', 1 / 60)]}
      />
      <Plot
        title="Cluster: p99 write latency in ms"
        lines={WRITE_LATENCY_LINES}
        span={span}
        onZoom={zoom}
        data={[times, valuesOf('commit_p99_us', 1e-3), valuesOf('fsync_p99_us', 1e-3)]}
      />
    </div>
  );
}

function Requests({ metrics: { gateway, seconds = [], operations } }: { metrics: Metrics }) {
  const times = seconds.map(({ at = '' }) => Date.parse(at) / 1_000);
  const valuesOf = (name: 'count' | 'errors' | 'p50_us' | 'p99_us', scale = 1) =>
    seconds.map(({ [name]: value }) => (typeof value === 'number' ? value * scale : null));
  return (
    <>
      <div class="halves">
        <Plot
          title={`${gateway}, last minute: requests per second`}
          lines={REQUEST_RATE_LINES}
          data={[times, valuesOf('count'), valuesOf('errors')]}
        />
        <Plot
          title={`${gateway}, last minute: latency in ms`}
          lines={REQUEST_LATENCY_LINES}
          data={[times, valuesOf('p50_us', 1e-3), valuesOf('p99_us', 1e-3)]}
        />
      </div>
      <Table
        title="Operations in the last minute"
        rows={operations}
        idOf={({ op }) => op}
        empty="None. Console requests are not counted."
        columns={[
          ['Operation', ({ op }) => op],
          ['#Requests', (row) => formatCount(row.count)],
          ['#Errors', (row) => formatCount(row.errors)],
          ['#p50', (row) => formatMicros(row.p50_us)],
          ['#p95', (row) => formatMicros(row.p95_us)],
          ['#p99', (row) => formatMicros(row.p99_us)],
          ['#Longest', (row) => formatMicros(row.max_us)],
        ]}
      />
    </>
  );
}

function Capacities({ rows }: { rows: readonly Capacity[] | undefined }) {
  const formatAmount = ({ resource }: Capacity, amount: number | undefined) =>
    resource === 'storage' ? formatBytes(amount) : formatCount(amount)?.concat('/s');
  const thresholdForecast = (
    row: Capacity,
    thresholdPercent: number | undefined,
    days: number | undefined,
  ) => {
    if (typeof days === 'number')
      return `${thresholdPercent} % ${days === 0 ? 'now' : `in ${days} days`}`;
    return row.growth
      ? `${thresholdPercent} % not within ${row.horizon_days} days`
      : `${thresholdPercent} %`;
  };
  return (
    <Table
      title="Capacity"
      rows={rows}
      idOf={({ node, resource }) => `${node} ${resource}`}
      empty="No node has reported its capacity."
      columns={[
        ['Node', ({ node }) => node],
        ['Resource', ({ resource }) => resource],
        ['#Used', (row) => `${formatAmount(row, row.used)} of ${formatAmount(row, row.limit)}`],
        ['Share', (row) => <Meter of={row} />],
        ['Growth', ({ growth }) => growth ?? 'not known yet'],
        [
          '#Projected',
          (row) => formatAmount(row, row.projected)?.concat(` in ${row.horizon_days} days`),
        ],
        ['Warning', (row) => thresholdForecast(row, row.warning_percent, row.warning_in_days)],
        ['Critical', (row) => thresholdForecast(row, row.critical_percent, row.critical_in_days)],
      ]}
    />
  );
}

/**
 * The table of quotas. To reuse `Meter`, each quota is presented as a `Capacity`, with its
 * namespace in place of the node.
 */
function Quotas({ rows }: { rows: NonNullable<Status['quotas']> }) {
  const formatUsage = (used: string | undefined, limit: string | undefined) =>
    limit === undefined ? used : `${used} of ${limit}`;
  return (
    <Table
      title="Fullest quotas"
      rows={rows}
      idOf={({ namespace }) => namespace}
      columns={[
        ['Namespace', ({ namespace }) => namespace],
        ['#Keys', (row) => formatUsage(formatCount(row.used_keys ?? 0), formatCount(row.keys))],
        [
          '#Bytes',
          (row) =>
            formatUsage(
              formatBytes((row.used_bytes ?? 0) + (row.upload_bytes ?? 0)),
              formatBytes(row.bytes),
            ),
        ],
        [
          'Share',
          ({ namespace: node = '', used_percent = 0, counting }) =>
            counting === true ? (
              'counting'
            ) : (
              <Meter
                of={{
                  resource: 'quota',
                  node,
                  used_percent,
                  warning_percent: 80,
                  critical_percent: 99,
                }}
              />
            ),
        ],
      ]}
    />
  );
}

function Meter({ of }: { of: Capacity }) {
  return (
    <>
      <meter
        aria-label={`${of.resource} of ${of.node}`}
        max={100}
        optimum={0}
        low={of.warning_percent}
        high={of.critical_percent}
        value={of.used_percent}
      />{' '}
      {formatPercent(of.used_percent)}
    </>
  );
}
