/** A table of what one request of a workload costs each thread, for all systems side by side. */
import { labelOf, type Share, totalOf } from '../measure/threads.ts';
import type { ThreadFigures } from './pair-summary.ts';
import { cell, printTable } from './table.ts';

const COLUMNS = [
  { title: 'CPU µs', field: 'cpuMicros', decimals: 1 },
  { title: 'wake-ups', field: 'wakeUps', decimals: 2 },
  { title: 'system calls', field: 'systemCalls', decimals: 2 },
  { title: 'bytes allocated', field: 'allocatedBytes', decimals: 0 },
  { title: 'functions', field: 'functions', decimals: 0 },
  { title: 'calls', field: 'calls', decimals: 0 },
] as const satisfies readonly { field: keyof ThreadFigures; [other: string]: unknown }[];

/** A thread below this share of its system's CPU gets no row, but is included in `all`. */
const SHARE_MIN = 0.002;

interface ThreadRow {
  readonly work: { readonly name: string };
  readonly sides: ReadonlyMap<
    string,
    { readonly byThread: Partial<ThreadFigures> & Pick<ThreadFigures, 'cpuMicros'> }
  >;
}

/** `unit` names what the counts were divided by. */
export function printThreads({ work, sides }: ThreadRow, unit = 'request'): void {
  const systems = [...sides.values()].map(({ byThread }) => byThread);
  const columns = COLUMNS.filter(({ field }) => systems.some((figures) => field in figures));
  const line = (label: string, of: (shares: readonly Share[]) => number | undefined) => [
    label,
    ...columns.map(({ field, decimals }) =>
      systems.map((figures) => cell(figures[field] && of(figures[field]), decimals)).join(' / '),
    ),
  ];
  const labels = systems.flatMap(({ cpuMicros }) =>
    cpuMicros.filter(({ perRequest }) => perRequest >= SHARE_MIN * totalOf(cpuMicros)).map(labelOf),
  );
  const lines = [...new Set(labels)]
    .toSorted()
    .map((label) => line(label, (all) => all.find((one) => labelOf(one) === label)?.perRequest));
  printTable(
    [
      `${work.name}, per ${unit}: ${[...sides.keys()].join(' / ')}`,
      ...columns.map(({ title }) => title),
    ],
    [...lines, line('all processes', totalOf)],
  );
}
