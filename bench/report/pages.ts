/**
 * Puts the figures of `bench published` into docs/internals/benchmarks.md and the README, between the
 * markers that each of them has. The rest of both pages is written by hand.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LinksFigure, LinksResult } from '../links.ts';
import { SMALL_CLIENTS } from '../links/round.ts';
import type { Machine } from './machine.ts';
import type { Row, Side } from './pair-summary.ts';
import { cell, markdownTable, ratioCell } from './table.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The rows of the README. They are fixed, so that it cannot quote only the wins of a run. */
const HEADLINES = [
  ['REST get', 'rest-get-1', 'rest-get'],
  ['GraphQL get', 'graphql-get-1', 'graphql-get'],
  ['REST put', 'rest-put-1', 'rest-put'],
  ['GraphQL put', 'graphql-put-1', 'graphql-put'],
] as const;

export interface Run {
  readonly layout: string;
  /** As in `--values`. */
  readonly values: string;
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

export interface Figures {
  readonly commit: string;
  readonly runs: readonly Run[];
  readonly networks: readonly LinksResult[];
}

export function describeCommit(): string {
  const describe = ['describe', '--always', '--dirty', '--exclude=*'];
  return execFileSync('git', describe, { cwd: ROOT, encoding: 'utf8' }).trim();
}

export function writePages(figures: Figures, root = ROOT): void {
  const blocks = {
    'docs/internals/benchmarks.md': allFigures(figures),
    'README.md': headline(figures),
  };
  replaceBlocks('figures', blocks, root);
}

/** Replaces the text between the markers of each page. Changes all pages or none. */
export function replaceBlocks(
  marker: string,
  blocks: Readonly<Record<string, string>>,
  root = ROOT,
): void {
  const [open, close] = [`<!-- ${marker} -->`, `<!-- /${marker} -->`];
  const block = new RegExp(`(?<=${open}\n)[^]*?(?=${close})`);
  const pages = Object.entries(blocks).map(([name, text]) => {
    const page = readFileSync(join(root, name), 'utf8');
    if (!block.test(page)) throw new Error(`${name} lacks ${open} … ${close}`);
    return [name, page.replace(block, () => `\n${text}\n\n`)] as const;
  });
  for (const [name, page] of pages) writeFileSync(join(root, name), page);
}

function allFigures({ commit, runs, networks }: Figures): string {
  const { machine, systems } = firstOf(runs);
  const layouts = [...Map.groupBy(runs, ({ layout }) => layout)];
  const warnings = warningLines(runs);
  return [
    `Commit \`${commit}\` on Node.js ${machine.node}, beside ${systems[1]?.title}. The machine has ${machine.cpus} cores of ${machine.model ?? 'an unknown CPU'}, ${machine.memoryGB} GB and ${machine.fileSystem}.`,
    ...layouts.flatMap(([layout, own]) => [`## The layout \`${layout}\``, rateTable(own)]),
    '## Memory',
    memoryTable(runs),
    '## Between hosts',
    networkTable(networks),
    ...(warnings.length > 0 ? [warnings.join('\n')] : []),
  ].join('\n\n');
}

export function warningLines(runs: readonly Run[]): readonly string[] {
  return runs.flatMap(({ layout, values, warnings }) =>
    warnings.map((warning) => `- Warning (\`${layout}\`, \`${values}\`): ${warning}`),
  );
}

export function rateTable(runs: readonly Run[]): string {
  const lines = runs.flatMap(({ values, rows }) =>
    rows.map(({ work, sides, ratio }) => {
      const both = (of: (side: Side) => string) => [...sides.values()].map(of).join('/');
      return [
        `\`${work.name}\``,
        `\`${values}\``,
        both(({ perSecond }) => perSecond.toLocaleString('en-US')),
        ratioCell(ratio),
        both(({ latencyMs }) => cell(latencyMs?.p99)),
      ];
    }),
  );
  return markdownTable(
    ['workload', 'values', 'requests a second', 'ratio (min–max)', 'p99 ms'],
    lines,
  );
}

function memoryTable(runs: readonly Run[]): string {
  const lines = runs.map(({ layout, values, systems }) => [
    `\`${layout}\``,
    `\`${values}\``,
    systems.map(({ idleMB }) => idleMB).join('/'),
    systems.map(({ memoryMB }) => memoryMB).join('/'),
  ]);
  return markdownTable(['layout', 'values', 'idle MB', 'MB after the load'], lines);
}

function networkTable(networks: readonly LinksResult[]): string {
  const both = (figure: LinksFigure | undefined, decimals: number): string =>
    figure?.medians.map((each) => cell(each, decimals)).join('/') ?? '-';
  const row = (name: string, of: (network: LinksResult) => string) => [name, ...networks.map(of)];
  return markdownTable(
    row('', ({ mbit, roundTripMs }) =>
      mbit === undefined ? `round trip ${roundTripMs} ms` : `${mbit} Mbit/s`,
    ),
    [
      ...SMALL_CLIENTS.map(({ name }, at) =>
        row(`${name}, p50 ms`, ({ smallMs }) => both(smallMs[at], 0)),
      ),
      row('PUTs of 1 MB at a follower, MB a second', (each) => both(each.largeMBPerSecond, 1)),
      row('errors', ({ errors }) => errors.join('/')),
      row('elections', ({ elections }) => elections.join('/')),
    ],
  );
}

/** Quotes the first run. */
function headline({ runs }: Figures): string {
  const { layout, values, rows, systems } = firstOf(runs);
  const ratioOf = (name: string): string => {
    const row = rows.find(({ work }) => work.name === name);
    assert(row !== undefined, `the run in the layout ${layout} with ${values} lacks ${name}`);
    return cell(row.ratio?.median, 1);
  };
  const lines = HEADLINES.map(([words, ...names]) => [words, ...names.map(ratioOf)]);
  return [
    markdownTable(['without pauses', '1 connection', '64 connections'], lines),
    `An idle cluster uses ${systems[0]?.idleMB} MB of memory, and one of etcd ${systems[1]?.idleMB} MB.`,
  ].join('\n\n');
}

function firstOf([first]: readonly Run[]): Run {
  assert(first !== undefined, 'there is no run to write');
  return first;
}
