/**
 * Compares `tuning: auto` with fixed divisions of the same memory, on loads that write, read and
 * write again. It counts cache misses and merged bytes, so the result is the same on every machine.
 * All sizes are scaled down by one factor, and blocks to 4 KiB, so that a phase has many merges
 * within seconds.
 */
import { type LsmConfig, lsmConfig, DEFAULT_LSM_CONFIG } from '@kvstore/lsm';
import {
  budgetMemory,
  type MemoryBudget,
} from '../libs/runtime/process/src/memory/memory-budget.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { cell, printTable, progress } from './report/table.ts';
import { LOADS, PHASES } from './tuning/loads.ts';
import { type Counts, runLoad } from './tuning/run-load.ts';

const MIB = 1024 ** 2;
/**
 * The scaled-down size of the pool. The live keys take about 1.3 times as much, and their history 3
 * times more.
 */
const POOL_BYTES = 1.5 * MIB;
const SIZES = { keys: 12_500, revisions: 31_250 };
/** Fixed settings in addition to the default: the percentage of the pool that is reserved for memtables. */
const MEMTABLE_PERCENTS = [15, 40, 97];

export async function benchTuning(args: readonly string[]): Promise<unknown> {
  const options = parseOptions(args, {
    loads: { type: 'string', default: Object.keys(LOADS).join() },
    'memory-mib': { type: 'string', default: '256' },
    requests: { type: 'string', default: '150000' },
    'background-bytes': { type: 'string', default: '2048' },
    seed: { type: 'string', default: '1' },
  });
  const names = options.loads.split(',').map(loadName);
  const settings = settingsWithin(positiveInteger('memory-mib', options['memory-mib']) * MIB);
  const run = {
    ...SIZES,
    seed: positiveInteger('seed', options.seed),
    requests: positiveInteger('requests', options.requests, 8),
    backgroundBytes: positiveInteger('background-bytes', options['background-bytes']),
  };
  const report: Record<string, unknown> = {};
  for (const name of names) {
    const results: Record<string, readonly Counts[]> = {};
    for (const [setting, config] of Object.entries(settings)) {
      progress(`${name}: ${setting}`);
      results[setting] = await runLoad({ ...run, load: LOADS[name], config });
    }
    print(name, results);
    report[name] = results;
  }
  return report;
}

function loadName(name: string): keyof typeof LOADS {
  if (Object.hasOwn(LOADS, name)) return name as keyof typeof LOADS;
  throw new UsageError(`--loads takes ${Object.keys(LOADS).join(', ')}, not "${name}"`);
}

function settingsWithin(limitBytes: number): Readonly<Record<string, LsmConfig>> {
  const parts = ['gateway', 'consensus', 'storage'] as const;
  const usual = budgetMemory({ limitBytes, cores: 2, parts, set: {} });
  const auto = budgetMemory({ limitBytes, cores: 2, parts, set: {}, tuning: 'auto' });
  const scaled = (bytes: number): number => Math.floor((bytes * POOL_BYTES) / auto.poolBytes);
  const configOf = (budget: MemoryBudget): LsmConfig =>
    lsmConfig({
      memtableBytes: scaled(budget.memtableBytes),
      memtableLogBytes: scaled(budget.memtableLogBytes),
      numMemtables: budget.numMemtables,
      blockCacheBytes: scaled(budget.blockCacheBytes),
      poolBytes: scaled(budget.poolBytes),
      valueFileBytes: scaled(budget.memtableBytes),
      segmentBytes: scaled(DEFAULT_LSM_CONFIG.segmentBytes),
      blockBytes: 4096,
    });
  const fixed = MEMTABLE_PERCENTS.map((percent): [string, LsmConfig] => {
    const reserved = (auto.poolBytes * percent) / 100;
    const memtableBytes = reserved / (usual.numMemtables + 2);
    const memtableLogBytes = (usual.memtableLogBytes * memtableBytes) / usual.memtableBytes;
    const sizes = { memtableBytes, memtableLogBytes, blockCacheBytes: auto.poolBytes - reserved };
    return [`memtables ${percent} %`, configOf({ ...usual, ...sizes })];
  });
  return { ...Object.fromEntries(fixed), default: configOf(usual), auto: configOf(auto) };
}

/** "Best" is taken for each column by itself, so no single fixed setting need reach it. */
function print(load: string, results: Readonly<Record<string, readonly Counts[]>>): void {
  const figuresOf = (phases: readonly Counts[] = []): readonly number[] =>
    phases.flatMap(({ misses, mergedBytes }) => [misses, mergedBytes / MIB]);
  const { auto, ...fixed } = results;
  const against = (others: readonly (readonly Counts[] | undefined)[]): readonly string[] =>
    figuresOf(auto).map((figure, at) =>
      cell(figure / Math.min(...others.map((other) => figuresOf(other)[at] as number)), 2),
    );
  printTable(
    [load, ...PHASES.flatMap((phase) => [`${phase}: misses`, 'MiB merged'])],
    [
      ...Object.entries(results).map(([setting, phases]) => [
        setting,
        ...figuresOf(phases).map((figure, at) => cell(figure, at % 2)),
      ]),
      ['auto / best fixed', ...against(Object.values(fixed))],
      ['auto / default', ...against([fixed['default']])],
    ],
  );
}
