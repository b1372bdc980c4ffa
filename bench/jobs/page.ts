/** The table of `bench jobs`, and its place in docs/internals/benchmarks.md. */
import type { Machine } from '../report/machine.ts';
import { replaceBlocks } from '../report/pages.ts';
import { cell, markdownTable } from '../report/table.ts';

export interface JobResult {
  readonly work: string;
  /** One for each title. */
  readonly medians: readonly number[];
}

export interface JobFigures {
  readonly commit: string;
  readonly rounds: number;
  readonly machine: Machine;
  /** Ours, that of the last release, and BullMQ. */
  readonly titles: readonly string[];
  readonly results: readonly JobResult[];
}

export function tableOf({ titles, results }: JobFigures): string {
  const rows = results.map(({ work, medians }) => {
    const [ours = 0, ...others] = medians;
    return [
      work,
      ...medians.map((value) =>
        value < 100 ? cell(value, 1) : Math.round(value).toLocaleString('en-US'),
      ),
      ...others.map((other) => cell(ours / other, 2)),
    ];
  });
  return markdownTable(
    ['workers × concurrency', ...titles, 'ours / last release', 'ours / BullMQ'],
    rows,
  );
}

export function writeJobPage(figures: JobFigures): void {
  const { commit, machine, rounds } = figures;
  const setting = `Commit \`${commit}\`, on ${machine.cpus} cores of ${machine.model ?? 'an unknown CPU'}. Medians of ${rounds} rounds:`;
  replaceBlocks('jobs', { 'docs/internals/benchmarks.md': `${setting}\n\n${tableOf(figures)}` });
}
