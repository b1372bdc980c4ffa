/**
 * Summarises the rounds of one workload as one row: the medians of each side, and the ratio
 * computed per pair.
 */
import type { Work } from '../load/works.ts';
import type { CallCounts } from '../measure/call-counts.ts';
import type { Measurement } from '../measure/measurement.ts';
import { median, medianPercentiles, type Percentiles, round, sum } from '../measure/statistics.ts';
import { type Breakdown, medianBreakdown, totalOf } from '../measure/threads.ts';
import type { SystemRun, WorkResult } from '../pairs.ts';

export interface Row {
  readonly work: Work;
  /** Results by system name, ours first. */
  readonly sides: ReadonlyMap<string, Side>;
  /** The ratio of requests per second. Undefined if there is no peer. */
  readonly ratio: Ratio | undefined;
  /** The ratio of requests per CPU second. */
  readonly cpuRatio: Ratio | undefined;
}

export interface Side {
  readonly perSecond: number;
  readonly perSecondOfRounds: readonly number[];
  readonly latencyMs: Percentiles | undefined;
  readonly cpuMicrosPerRequest: number;
  readonly byThread: ThreadFigures;
  /** CPU time from the end of the load until the system is idle. Not included in `cpuMicrosPerRequest`. */
  readonly afterwardsCpuMicros: number;
  readonly restAfterMs: readonly (number | 'never')[];
  readonly loaderCpuMicros: number;
  /** CPU use of unrelated processes, in the worst round. */
  readonly otherCpuPercent: number;
  readonly errors: number;
  /** The merges of segments in all rounds. Undefined for a system that has none. */
  readonly merges: number | undefined;
}

/** A figure is undefined if it was not counted. */
export interface ThreadFigures extends Partial<CallCounts> {
  readonly cpuMicros: Breakdown;
  readonly wakeUps: Breakdown;
  readonly systemCalls: Breakdown | undefined;
  readonly allocatedBytes: Breakdown | undefined;
}

/** Ours / peer; higher is better. */
export interface Ratio {
  readonly median: number;
  readonly min: number;
  readonly max: number;
  readonly pairs: readonly number[];
}

export function summarize(work: Work, runs: readonly SystemRun[]): Row {
  const results = runs.map((run) => run.results.get(work.name) as WorkResult);
  const [ours, peer] = results;
  const ratio = (figure: (one: Measurement) => number): Ratio | undefined =>
    ours && peer && ratioOf(ours.rounds.map(figure), peer.rounds.map(figure));
  return {
    work,
    sides: new Map(runs.map(({ system }, at) => [system.name, sideOf(results[at] as WorkResult)])),
    ratio: ratio(({ perSecond }) => perSecond),
    cpuRatio: ratio(({ cpuMicros }) => 1 / totalOf(cpuMicros)),
  };
}

/** Divides `above` by `below`, pair by pair. */
export function ratioOf(above: readonly number[], below: readonly number[]): Ratio {
  const pairs = above.map((one, at) => round(one / (below[at] ?? Number.NaN)));
  return { median: round(median(pairs)), min: Math.min(...pairs), max: Math.max(...pairs), pairs };
}

function sideOf({ rounds, latencyRun, counts, callCounts }: WorkResult): Side {
  const middle = (of: (one: Measurement) => number, decimals?: number): number =>
    round(median(rounds.map(of)), decimals);
  const all = latencyRun === undefined ? rounds : [...rounds, latencyRun];
  const latencies = all.flatMap(({ latencyMs }) => latencyMs ?? []);
  const merges = rounds.flatMap((one) => one.merges ?? []);
  return {
    perSecond: middle(({ perSecond }) => perSecond, 0),
    perSecondOfRounds: rounds.map(({ perSecond }) => round(perSecond, 0)),
    latencyMs: latencies.length === 0 ? undefined : rounded(medianPercentiles(latencies)),
    cpuMicrosPerRequest: middle(({ cpuMicros }) => totalOf(cpuMicros)),
    byThread: {
      cpuMicros: medianBreakdown(rounds.map(({ cpuMicros }) => cpuMicros)),
      wakeUps: medianBreakdown(rounds.map(({ wakeUps }) => wakeUps)),
      systemCalls: counts?.systemCalls,
      allocatedBytes: counts?.allocatedBytes,
      ...callCounts,
    },
    afterwardsCpuMicros: middle(({ afterwardsCpuMicros }) => afterwardsCpuMicros),
    restAfterMs: rounds.map(({ restAfterMs }) =>
      restAfterMs === undefined ? 'never' : round(restAfterMs, 0),
    ),
    loaderCpuMicros: middle(({ loaderCpuMicros }) => loaderCpuMicros),
    otherCpuPercent: round(Math.max(...rounds.map(({ otherCpuPercent }) => otherCpuPercent)), 0),
    errors: sum(all.map(({ errors }) => errors)),
    merges: merges.length === 0 ? undefined : sum(merges),
  };
}

function rounded({ p50, p95, p99 }: Percentiles): Percentiles {
  return { p50: round(p50, 3), p95: round(p95, 3), p99: round(p99, 3) };
}
