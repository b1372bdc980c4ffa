/** The figures of data at rest. Each list has ours, then etcd's. */
import type { Ratio } from './pair-summary.ts';
import { cell, markdownTable, ratioCell } from './table.ts';

export interface AtRestFigures {
  readonly documents: number;
  readonly rows: readonly {
    readonly work: string;
    readonly perSecond: readonly number[];
    readonly ratio: Ratio;
    readonly cpuMicros: readonly number[];
    readonly errors: readonly number[];
  }[];
  readonly firstRangeMs: readonly number[];
  /** After all rounds. */
  readonly memoryMB: readonly number[];
}

export function atRestTable({ documents, rows, firstRangeMs, memoryMB }: AtRestFigures): string {
  const both = (figures: readonly number[]) =>
    figures.map((each) => Math.round(each).toLocaleString('en-US')).join('/');
  const lines = rows.map(({ work, perSecond, ratio, cpuMicros, errors }) => [
    `\`${work}\``,
    both(perSecond),
    ratioCell(ratio),
    both(cpuMicros),
    errors.map((each) => cell(each)).join('/'),
  ]);
  return [
    markdownTable(['work', 'requests a second', 'ratio (min–max)', 'CPU µs', 'errors'], lines),
    `The first etcd \`Range\` after the restart, with a limit of 10 and the count of all ${both([documents])} keys, takes ${both(firstRangeMs)} ms. Memory after the load is ${both(memoryMB)} MB.`,
  ].join('\n\n');
}
