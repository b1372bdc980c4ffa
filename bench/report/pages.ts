/**
 * `--write` of `peers` and `read-capacity`: puts the figures of one run into docs/internals/benchmarks.md and the README,
 * between the markers that each of them has. The rest of both pages is written by hand.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from './machine.ts';
import type { Row, Side } from './pair-summary.ts';
import { cell, markdownTable, ratioCell } from './table.ts';

const ROOT = join(import.meta.dirname, '../..');

export interface Run {
  readonly layout: string;
  /** Each row has two sides: ours, then etcd's. */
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

/** Describes the origin of a run that starts now. */
export function originOf(args: readonly string[]): Origin {
  const describe = ['describe', '--always', '--dirty', '--exclude=*'];
  return { commit: execFileSync('git', describe, { cwd: ROOT, encoding: 'utf8' }).trim(), args };
}

/** `runs` has one run for each layout, all with the same workloads. */
export function writePages(runs: readonly Run[], origin: Origin, root = ROOT): void {
  const [first] = runs;
  assert(first !== undefined, 'there is no run to write');
  const parts = [originLines('peers', first.machine, origin).join('\n'), ...runs.map(fullTable)];
  writeBlocks(root, [
    ['docs/internals/benchmarks.md', 'figures', parts.join('\n\n')],
    ['README.md', 'figures', headline(runs, first)],
  ]);
}

export function writeReadCapacity(
  table: string,
  machine: Machine,
  origin: Origin,
  root = ROOT,
): void {
  const text = [table, '', ...originLines('read-capacity', machine, origin)].join('\n');
  writeBlocks(root, [['docs/internals/benchmarks.md', 'read-capacity', text]]);
}

type Block = readonly [page: string, marker: string, text: string];

function writeBlocks(root: string, blocks: readonly Block[]): void {
  const changed = new Map<string, string>();
  for (const [name, marker, text] of blocks) {
    const path = join(root, name);
    const page = changed.get(path) ?? readFileSync(path, 'utf8');
    const block = new RegExp(`(?<=<!-- ${marker} -->\\n)[^]*?(?=<!-- /${marker} -->)`);
    if (!block.test(page))
      throw new Error(`${name} lacks <!-- ${marker} --> … <!-- /${marker} -->`);
    changed.set(
      path,
      page.replace(block, () => `\n${text}\n\n`),
    );
  }
  for (const [path, page] of changed) writeFileSync(path, page);
}

function fullTable({ layout, rows, systems, warnings }: Run): string {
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
    `In the layout \`${layout}\`:`,
    '',
    markdownTable([...header, 'CPU µs', 'errors'], lines),
    '',
    ...systems.map(
      ({ title, idleMB, memoryMB }) =>
        `- ${title}: ${idleMB} MB of memory when idle, ${memoryMB} MB after the run`,
    ),
    ...warnings.map((warning) => `- Warning: ${warning}`),
  ].join('\n');
}

function originLines(benchmark: string, machine: Machine, { commit, args }: Origin): string[] {
  return [
    `- Command: \`npm run bench -- ${benchmark} ${args.join(' ')}\``,
    `- Commit: \`${commit}\`, on Node.js ${machine.node}`,
    `- Machine: ${machine.cpus} cores of ${machine.model ?? 'an unknown CPU'}, ${machine.memoryGB} GB, ${machine.fileSystem}`,
  ];
}

/** Every workload of the runs, so that the README cannot quote only the wins. */
function headline(runs: readonly Run[], { rows, machine }: Run): string {
  const operations = Map.groupBy(rows, ({ work }) => work.name.replace(`${work.protocol}-`, ''));
  const ofEach = (text: (run: Run) => string): string => runs.map(text).join(' / ');
  const ratiosOf = (name: string): string =>
    ofEach((run) => cell(run.rows.find(({ work }) => work.name === name)?.ratio?.median, 2));
  const lines = [...operations].map(([name, group]) => [
    name.replace(/-1$/, ', one client'),
    ...['rest', 'grpc', 'graphql'].map((protocol) => {
      const row = group.find(({ work }) => work.protocol === protocol);
      return row === undefined ? '-' : ratiosOf(row.work.name);
    }),
  ]);
  const memory = (figure: 'idleMB' | 'memoryMB'): string =>
    `${ofEach(({ systems }) => cell(systems[0]?.[figure]))} MB (etcd: ${ofEach(({ systems }) => cell(systems[1]?.[figure]))})`;
  const layouts = ofEach(({ layout }) => `\`${layout}\``);
  const caveat = runs.some(({ warnings }) => warnings.length > 0) ? ', in a run with warnings' : '';
  return [
    `Requests a second in the layout ${layouts}, as a multiple of etcd's, so below 1 is slower: three nodes each, on one machine with ${machine.cpus} cores${caveat} ([method](docs/internals/benchmarks.md)).`,
    '',
    markdownTable(['operation', 'REST', 'gRPC', 'GraphQL'], lines),
    '',
    `The whole cluster uses ${memory('idleMB')} when idle, and ${memory('memoryMB')} after the run.`,
  ].join('\n');
}
