import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../../test/support/test-directory.ts';
import { type Work, works } from '../load/works.ts';
import { type Figures, type Run, writePages } from './pages.ts';
import type { Row, Side } from './pair-summary.ts';

const PAGES = ['README.md', 'docs/internals/benchmarks.md'];

function side(perSecond: number): Side {
  return {
    perSecond,
    perSecondOfRounds: [perSecond],
    latencyMs: { p50: 1000 / perSecond, p95: 8, p99: 9 },
    cpuMicrosPerRequest: 50,
    byThread: { cpuMicros: [], wakeUps: [], systemCalls: undefined, allocatedBytes: undefined },
    afterwardsCpuMicros: 0,
    restAfterMs: [0],
    loaderCpuMicros: 0,
    otherCpuPercent: 0,
    errors: 0,
    merges: undefined,
  };
}

function row(name: string, ours: number, etcd: number): Row {
  const work = works.find((one) => one.name === name) as Work;
  const ratio = ours / etcd;
  return {
    work,
    sides: new Map(Object.entries({ kvstore: side(ours), etcd: side(etcd) })),
    ratio: { median: ratio, min: ratio, max: ratio, pairs: [ratio] },
    cpuRatio: undefined,
  };
}

const run: Run = {
  layout: 'nodes',
  values: 'json:128',
  rows: [row('rest-put', 2000, 1000), row('grpc-put', 3000, 4000), row('rest-put-1', 250, 500)],
  machine: { cpus: 2, model: 'Some CPU', memoryGB: 8, node: 'v24.0.0', fileSystem: 'ext4' },
  systems: [
    { title: 'KVStore', idleMB: 330, memoryMB: 700 },
    { title: 'etcd 3.5.0, 3 members', idleMB: 50, memoryMB: 300 },
  ],
  warnings: [],
};

const EVEN = { median: 1, min: 1, max: 1, pairs: [1] };
const figures: Figures = {
  commit: 'abc1234',
  runs: [
    {
      ...run,
      layout: 'services',
      rows: ['rest-put', 'rest-get', 'graphql-put', 'graphql-get'].flatMap((name) => [
        row(name, 3, 2),
        row(`${name}-1`, 1, 2),
      ]),
      warnings: ['3 requests failed'],
    },
    run,
  ],
  networks: [
    {
      roundTripMs: 40,
      mbit: undefined,
      smallMs: [{ name: 'PUT at the leader', medians: [47, 44], ratio: EVEN }],
      largeMBPerSecond: undefined,
      errors: [0, 0],
      elections: [1, 0],
    },
  ],
};

const root = directoryForEachTest();
const read = (name: string): string => readFileSync(join(root.path, name), 'utf8');
const squeezed = (name: string): string => read(name).replaceAll(/ +/g, ' ');

beforeEach(() => {
  mkdirSync(join(root.path, 'docs/internals'), { recursive: true });
  for (const name of PAGES) {
    writeFileSync(join(root.path, name), readFileSync(join(import.meta.dirname, '../..', name)));
  }
});

test('the page gets every workload, layout and network, including those that etcd wins', () => {
  writePages(figures, root.path);
  const page = squeezed('docs/internals/benchmarks.md');
  expect(page).toContain('| `rest-put` | `json:128` | 2,000/1,000 | 2.00 (2.00–2.00) | 9/9 |');
  expect(page).toContain('| `grpc-put` | `json:128` | 3,000/4,000 | 0.75 (0.75–0.75) |');
  expect(page).toMatch(/`services`\n[^]*`rest-put` . `json:128` . 3\/2 /);
  expect(page).toContain('| PUT at the leader, p50 ms | 47/44 |');
  expect(page).toContain('| elections | 1/0 |');
});

test('the README gets the wins and losses of the first run, and the idle memory', () => {
  writePages(figures, root.path);
  const facts = ['| GraphQL get | 0.5 | 1.5 |', '330 MB', '50 MB'];
  for (const fact of facts) expect(squeezed('README.md')).toContain(fact);
});

test('the page names the commit, machine, versions and warnings', () => {
  writePages(figures, root.path);
  const facts = ['abc1234', 'Some CPU', 'v24.0.0', 'etcd 3.5.0', '3 requests failed'];
  for (const fact of facts) expect(read('docs/internals/benchmarks.md')).toContain(fact);
});

test('a run replaces the figures of the last one, and nothing around them', () => {
  const around = (name: string) => read(name).split(/<!-- figures -->[^]*<!-- \/figures -->/);
  const before = PAGES.map(around);
  writePages(figures, root.path);
  writePages({ ...figures, commit: 'def5678' }, root.path);
  expect(PAGES.map(around)).toEqual(before);
  expect(read('docs/internals/benchmarks.md')).not.toContain('abc1234');
});

test('when a page lacks its markers, neither page is changed', () => {
  writeFileSync(join(root.path, 'README.md'), '# KVStore\n');
  const before = PAGES.map(read);
  expect(() => writePages(figures, root.path)).toThrow('README.md lacks');
  expect(PAGES.map(read)).toEqual(before);
});
