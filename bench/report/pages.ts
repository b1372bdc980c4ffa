/**
 * `bench -- peers --write`: puts the figures of one run into docs/benchmarks.md and the README,
 * between the markers that each of them has. The rest of both pages is written by hand.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from './machine.ts';
import type { Row, Side } from './pair-summary.ts';
import { cell, markdownTable, ratioCell } from './table.ts';

const ROOT = join(import.meta.dirname, '../..');
const FIGURES = /(?<=<!-- figures -->\n)[\s\S]*?(?=<!-- \/figures -->)/;

export interface Run {
  /** Each has two sides: ours, then etcd's. */
  readonly rows: readonly Row[];
  readonly machine: Machine;
  readonly systems: readonly {
    readonly title: string;
    readonly idleMB: number;
    readonly memoryMB: number;
  }[];
  readonly warnings: readonly string[];
}

export interface Origin {
  readonly commit: string;
  readonly args: readonly string[];
}

/** Of a run that starts now. */
export function originOf(args: readonly string[]): Origin {
  const describe = ['describe', '--always', '--dirty', '--exclude=*'];
  return { commit: execFileSync('git', describe, { cwd: ROOT, encoding: 'utf8' }).trim(), args };
}

export function writePages(run: Run, origin: Origin, root = ROOT): void {
  const pages = { 'docs/benchmarks.md': fullTable(run, origin), 'README.md': headline(run) };
  const changed = Object.entries(pages).map(([name, figures]) => {
    const path = join(root, name);
    const page = readFileSync(path, 'utf8');
    if (!FIGURES.test(page)) throw new Error(`${name} lacks <!-- figures --> … <!-- /figures -->`);
    return [path, page.replace(FIGURES, () => `\n${figures}\n\n`)] as const;
  });
  for (const [path, page] of changed) writeFileSync(path, page);
}

function fullTable({ rows, machine, systems, warnings }: Run, { commit, args }: Origin): string {
  const lines = rows.map(({ work, sides, ratio }) => {
    const both = (of: (side: Side) => number | undefined, decimals: number): string =>
      [...sides.values()].map((side) => cell(of(side), decimals)).join(' / ');
    return [
      `\`${work.name}\``,
      ...[...sides.values()].map(({ perSecond }) => perSecond.toLocaleString('en-US')),
      ratioCell(ratio),
      both(({ latencyMs }) => latencyMs?.p50, 1),
      both(({ latencyMs }) => latencyMs?.p99, 1),
      both(({ cpuMicrosPerRequest }) => cpuMicrosPerRequest, 0),
      both(({ errors }) => errors, 0),
    ];
  });
  const header = ['workload', 'KVStore /s', 'etcd /s', 'ratio (min–max)', 'p50 ms', 'p99 ms'];
  return [
    markdownTable([...header, 'CPU µs', 'errors'], lines),
    '',
    `- Command: \`npm run bench -- peers ${args.join(' ')}\``,
    `- Commit: \`${commit}\`, on Node.js ${machine.node}`,
    `- Machine: ${machine.cpus} cores of ${machine.model ?? 'an unknown CPU'}, ${machine.memoryGB} GB, ${machine.fileSystem}`,
    ...systems.map(
      ({ title, idleMB, memoryMB }) =>
        `- ${title}: ${idleMB} MB of memory when idle, ${memoryMB} MB after the run`,
    ),
    ...warnings.map((warning) => `- Warning: ${warning}`),
  ].join('\n');
}

/** Every workload of the run, so that the README cannot quote only the wins. */
function headline({ rows, machine, warnings }: Run): string {
  const operations = Map.groupBy(rows, ({ work }) => work.name.replace(`${work.protocol}-`, ''));
  const lines = [...operations].map(([name, group]) => [
    name.replace(/-1$/, ', one client'),
    ...['rest', 'grpc'].map((protocol) => {
      const [ours, etcd] =
        group.find(({ work }) => work.protocol === protocol)?.sides.values() ?? [];
      if (ours === undefined || etcd === undefined) return '-';
      const rates = [ours, etcd].map(({ perSecond }) => perSecond.toLocaleString('en-US'));
      return rates.join(' / ');
    }),
  ]);
  const caveat = warnings.length === 0 ? '' : ', in a run with warnings';
  return [
    `Requests a second, KVStore / etcd: three nodes each, on one machine with ${machine.cpus} cores${caveat} ([method](docs/benchmarks.md)).`,
    '',
    markdownTable(['operation', 'REST', 'gRPC'], lines),
  ].join('\n');
}
