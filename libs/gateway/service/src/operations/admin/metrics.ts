/** `Metrics`: the requests of this gateway in the last minute, and what each node reports. */
import type { ReplyOf } from '@kvstore/api';
import type { NodeStatus } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import { type Durations, MINUTE_SECONDS, secondOf } from '@kvstore/metrics';
import { isFromConsole } from '../../monitoring/request-monitor.ts';
import { minuteFigures } from './minute-figures.ts';
import type { Handler, OperationContext } from '../operation.ts';

type Reply = ReplyOf<'Metrics'>;

export const metrics: Handler<'Metrics'> = async (_request, context) => {
  const nodes = await context.kv.status(context.timeoutMs);
  if (isFailure(nodes)) return nodes;
  return {
    gateway: context.identity.gateway,
    ...(await requestFigures(context, performance.now(), Date.now())),
    nodes: nodes.map((node) => nodeFigures(node, nodes)),
    minutes: minuteFigures(
      nodes.map(({ consensus, storage }) => ({
        consensus: consensus?.usage?.minutes,
        storage: storage?.usage?.minutes,
      })),
      Date.now(),
    ),
  };
};

/** For the console, console requests are excluded. Every other caller sees all requests. */
async function requestFigures(
  { recentRequests, call }: OperationContext,
  nowMs: number,
  wallMs: number,
): Promise<Pick<Reply, 'at' | 'requests' | 'operations' | 'seconds'>> {
  const minute = await recentRequests.lastMinute({ nowMs, includesConsoles: !isFromConsole(call) });
  const firstSecond = secondOf(wallMs) - MINUTE_SECONDS;
  return {
    at: wallMs,
    requests: figuresOf(minute.total),
    operations: [...minute.operations]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([op, durations]) => ({ op, ...figuresOf(durations) }))
      .filter(({ count }) => count > 0),
    seconds: minute.seconds.map((each, i) => ({
      at: (firstSecond + i) * 1_000,
      ...figuresOf(each),
    })),
  };
}

function figuresOf(durations: Durations) {
  const { count, failed, maxMs } = durations;
  return {
    count,
    errors: failed,
    p50_us: durations.quantileUs(0.5),
    p95_us: durations.quantileUs(0.95),
    p99_us: durations.quantileUs(0.99),
    max_us: count === 0 ? undefined : Math.round(maxMs * 1_000),
  };
}

function nodeFigures({ node, consensus, storage }: NodeStatus, all: readonly NodeStatus[]) {
  const highestCommitIndex = Math.max(...all.map((each) => each.consensus?.commitIndex ?? 0));
  const lagOf = (index: number | undefined): number | undefined =>
    index === undefined ? undefined : Math.max(0, highestCommitIndex - index);
  const reported = [consensus?.usage?.process, storage?.usage?.process].flatMap(
    (each) => each ?? [],
  );
  // Consensus and storage may share a process, which must be counted once.
  const processes = [...new Map(reported.map((each) => [each.id, each])).values()];
  const sum = (field: 'cpuPercent' | 'memoryBytes'): number | undefined =>
    processes.length === 0 ? undefined : processes.reduce((total, each) => total + each[field], 0);
  return {
    node,
    elections: consensus?.usage?.electionsWon,
    log_lag: lagOf(consensus?.durableIndex),
    commit_p99_us: consensus?.usage?.commitP99Us,
    fsync_p99_us: consensus?.usage?.syncP99Us,
    apply_lag: lagOf(storage?.appliedIndex),
    writes: storage?.usage?.writes,
    reads: storage?.usage?.reads,
    cache_hit_percent: storage?.usage?.cacheHitPercent,
    compactions: storage?.usage?.compactions,
    cpu_percent: sum('cpuPercent'),
    memory_bytes: sum('memoryBytes'),
  };
}
