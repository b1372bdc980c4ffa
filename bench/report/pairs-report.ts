/**
 * The report of a comparison: a row per workload, the cost of a request in each thread, memory use,
 * and caveats.
 */
import { REST_CONNECTIONS } from '../load/works.ts';
import type { ProcessMemory } from '../measure/process-usage.ts';
import { round, sum } from '../measure/statistics.ts';
import type { ClusterPairOptions } from '../pair-options.ts';
import type { SystemRun } from '../pairs.ts';
import { KEYS } from '../systems/dialect.ts';
import { machine } from './machine.ts';
import type { Run } from './pages.ts';
import { type Row, type Side, summarize } from './pair-summary.ts';
import { cell, printTable, ratioCell, warn } from './table.ts';
import { printThreads } from './thread-table.ts';
import { machineWarnings, otherLoadWarnings } from './warnings.ts';

export interface PairsReportInput {
  readonly benchmark: string;
  /** One run per system, ours first. */
  readonly runs: readonly SystemRun[];
  readonly options: ClusterPairOptions;
  /** The directory that held the data. */
  readonly directory: string;
  /** Peers that were not measured, and why. */
  readonly skipped?: readonly string[];
  /** Receives the figures for the docs. */
  readonly onFigures?: ((figures: Run) => void) | undefined;
}

/** Prints the tables, and returns the data for the JSON output. */
export function pairsReport({
  benchmark,
  runs,
  options,
  directory,
  skipped = [],
  onFigures,
}: PairsReportInput): unknown {
  const rows = options.works.map((work) => summarize(work, runs));
  const on = machine(directory);
  const names = runs.map(({ system }) => system.name);
  process.stderr.write(`\n${runs.map(({ system }) => system.title).join(' beside ')}\n\n`);
  for (const row of rows) printThreads(row);
  printWorks(rows, names);
  printMemory(runs);
  const warnings = [...skipped, ...machineWarnings(on), ...rows.flatMap(rowWarnings)];
  if (options.counts && rows[0]?.sides.get(names[0] ?? '')?.byThread.systemCalls === undefined) {
    warn('system calls SKIPPED: they need perf, and the permission to read tracepoints');
  }
  for (const warning of warnings) warn(warning);
  const systems = runs.map(describe);
  onFigures?.({
    layout: options.layout,
    values: options.values.name,
    rows,
    machine: on,
    systems,
    warnings,
  });
  return {
    benchmark,
    machine: on,
    values: options.values.name,
    keys: KEYS,
    rounds: options.rounds,
    secondsPerRound: options.seconds,
    warmUpSeconds: options.warmUpSeconds,
    layout: options.layout,
    restConnections: REST_CONNECTIONS,
    warnings,
    systems,
    results: rows.map(({ work, sides, ratio, cpuRatio }) => ({
      work: work.name,
      ratio,
      cpuRatio,
      ...Object.fromEntries(sides),
    })),
  };
}

function describe({ system, idlePercent, idleMemory, memory }: SystemRun) {
  return {
    name: system.name,
    title: system.title,
    idleCpuPercent: round(idlePercent, 1),
    idleMB: totalMB(idleMemory),
    memoryMB: totalMB(memory),
    idleMemory,
    memory,
  };
}

function totalMB(memory: readonly ProcessMemory[]): number {
  return sum(memory.map(({ megabytes }) => megabytes));
}

function printMemory(runs: readonly SystemRun[]): void {
  const lines = runs.flatMap(({ system, idleMemory, memory }) => [
    ...memory.map(({ name, megabytes }, at) => [
      `${system.name}: ${name}`,
      cell(idleMemory[at]?.megabytes),
      cell(megabytes),
    ]),
    [`${system.name}: all`, cell(totalMB(idleMemory)), cell(totalMB(memory))],
  ]);
  printTable(['proportional set size', 'idle MB', 'MB after the run'], lines);
}

function printWorks(rows: readonly Row[], names: readonly string[]): void {
  const header = [
    'work',
    ...names.map((name) => `${name} /s`),
    'ratio (min–max)',
    'ratio by CPU',
    'p50 ms',
    'p95 ms',
    'p99 ms',
    'CPU µs/request',
    'afterwards',
    'loader',
    'errors',
    'merges',
  ];
  const lines = rows.map(({ work, sides, ratio, cpuRatio }) => {
    const all = [...sides.values()];
    const beside = (of: (side: Side) => number | undefined, decimals: number): string =>
      all.map((side) => cell(of(side), decimals)).join(' / ');
    return [
      work.name,
      ...all.map(({ perSecond }) => cell(perSecond)),
      ratioCell(ratio),
      ratioCell(cpuRatio),
      beside(({ latencyMs }) => latencyMs?.p50, 2),
      beside(({ latencyMs }) => latencyMs?.p95, 2),
      beside(({ latencyMs }) => latencyMs?.p99, 2),
      beside(({ cpuMicrosPerRequest }) => cpuMicrosPerRequest, 1),
      beside(({ afterwardsCpuMicros }) => afterwardsCpuMicros, 1),
      beside(({ loaderCpuMicros }) => loaderCpuMicros, 1),
      beside(({ errors }) => errors, 0),
      beside(({ merges }) => merges, 0),
    ];
  });
  printTable(header, lines);
  process.stderr.write(
    `cells with a slash: ${names.join(' / ')}; above 1, a ratio is in favour of ${names[0]}\n\n`,
  );
}

function rowWarnings({ work, sides }: Row): readonly string[] {
  return [...sides].flatMap(([name, { errors, restAfterMs, otherCpuPercent, merges }]) => {
    const found: string[] = [];
    if (errors > 0) found.push(`${errors} requests failed`);
    if (merges === 0 && work.operation === 'put' && work.kind === 'throughput') {
      found.push('the rounds were too short to include a merge');
    }
    if (restAfterMs.includes('never')) found.push('it did not become idle after the load');
    found.push(...otherLoadWarnings(otherCpuPercent));
    return found.map((text) => `${name} ${work.name}: ${text}`);
  });
}
