import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Work, works } from '../load/works.ts';
import { type Run, writePages, writeReadCapacity } from './pages.ts';
import type { Row, Side } from './pair-summary.ts';

const PAGES = ['README.md', 'docs/internals/benchmarks.md'];
const origin = { commit: 'abc1234', args: ['--rounds', '2', '--write'] };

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
  rows: [row('rest-put', 2000, 1000), row('grpc-put', 3000, 4000), row('rest-get-1', 250, 500)],
  machine: { cpus: 2, model: 'Some CPU', memoryGB: 8, node: 'v24.0.0', fileSystem: 'ext4' },
  systems: [
    { title: 'KVStore', idleMB: 330, memoryMB: 700 },
    { title: 'etcd 3.5.0, 3 members', idleMB: 50, memoryMB: 300 },
  ],
  warnings: [],
};

let root: string;
const read = (name: string): string => readFileSync(join(root, name), 'utf8');
const squeezed = (name: string): string => read(name).replaceAll(/ +/g, ' ');

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'kv-pages-'));
  mkdirSync(join(root, 'docs/internals'), { recursive: true });
  for (const name of PAGES) {
    writeFileSync(join(root, name), readFileSync(join(import.meta.dirname, '../..', name)));
  }
});
afterEach(() => rmSync(root, { recursive: true }));

test('both pages get every workload of the run, including those that etcd wins', () => {
  writePages([run], origin, root);
  const page = squeezed('docs/internals/benchmarks.md');
  expect(page).toContain('| `rest-put` | 2,000 | 1,000 | 2.00 (2.00–2.00) | 0.5 / 1.0 |');
  expect(page).toContain('| `grpc-put` | 3,000 | 4,000 | 0.75 (0.75–0.75) |');
  expect(page).toContain('| `rest-get-1` | 250 | 500 | 0.50 (0.50–0.50) | 4.0 / 2.0 |');
  expect(squeezed('README.md')).toContain(
    '| put | 2.00 | 0.75 | - |\n| get, one client | 0.50 | - | - |\n\nThe whole cluster',
  );
});

test('both pages show each layout, and the README the idle memory', () => {
  const services = { ...run, layout: 'services', rows: run.rows.with(0, row('rest-put', 1, 4)) };
  writePages([run, services], origin, root);
  const facts = [
    '`nodes` / `services`',
    '| put | 2.00 / 0.25 |',
    '330 / 330 MB (etcd: 50 / 50) when idle',
  ];
  for (const fact of facts) expect(squeezed('README.md')).toContain(fact);
  expect(squeezed('docs/internals/benchmarks.md')).toMatch(/`services`:[^]*`rest-put` . 1 . 4 /);
});

test('the page names the command, commit, machine, versions and warnings', () => {
  writePages([{ ...run, warnings: ['3 requests failed'] }], origin, root);
  const facts = ['peers --rounds 2 --write', 'abc1234', 'Some CPU', 'v24.0.0', 'etcd 3.5.0'];
  for (const fact of facts) expect(read('docs/internals/benchmarks.md')).toContain(fact);
  expect(read('docs/internals/benchmarks.md')).toContain('Warning: 3 requests failed');
  expect(read('README.md')).toContain('in a run with warnings');
});

test('a run replaces the figures of the last one, and nothing around them', () => {
  const around = (name: string) => read(name).split(/<!-- figures -->[^]*<!-- \/figures -->/);
  const before = PAGES.map(around);
  writePages([run], origin, root);
  writePages([{ ...run, rows: [row('rest-put', 7, 8)] }], origin, root);
  expect(PAGES.map(around)).toEqual(before);
  for (const name of PAGES) expect(squeezed(name)).not.toMatch(/3,000 . 4,000|2\.00 . 0\.75/);
});

test('the read capacity has a block of its own, which names its command', () => {
  writeReadCapacity('THE TABLE', run.machine, origin, root);
  writePages([run], origin, root);
  expect(read('docs/internals/benchmarks.md')).toMatch(
    /<!-- read-capacity -->\s+THE TABLE\s+.*read-capacity --rounds 2/,
  );
});

test('when a page lacks its markers, neither page is changed', () => {
  writeFileSync(join(root, 'README.md'), '# KVStore\n');
  const before = PAGES.map(read);
  expect(() => writePages([run], origin, root)).toThrow('README.md lacks');
  expect(PAGES.map(read)).toEqual(before);
});
