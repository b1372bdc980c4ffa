import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { assert } from '@kvstore/std';
import { parseCommand } from '../cli/arguments.ts';
import { type NatsEntry, writeClusterFile } from '../files/cluster-file.ts';
import { chooseLayout } from './choose-layout.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'choose-layout-'));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

function choose(flags: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const command = parseCommand(['--data-dir', dataDir, ...flags], environment);
  assert(command.kind === 'run', 'the flags start a cluster');
  const notices: string[] = [];
  const notice = (line: string) => notices.push(line);
  const search = { environment, cache: dataDir, notice, systemDirectories: [] };
  return { ...chooseLayout(command, search), notices };
}

function recordLastRun(nats: readonly NatsEntry[]): void {
  writeClusterFile(dataDir, { supervisor_pid: 1, processes: [], gateways: [], nats });
}

test('with a nats-server, the default layout is services', () => {
  expect(choose([], { KVSTORE_NATS_BIN: process.execPath })).toMatchObject({
    options: { layout: 'services', nats: 1 },
    natsServer: process.execPath,
    notices: [],
  });
});

test('without a nats-server, a new cluster starts as nodes, and the notice says how to install it', () => {
  const { options, notices } = choose(['--nodes', '5']);
  expect(options).toEqual(choose(['--nodes', '5', '--layout', 'nodes']).options);
  expect(notices.join('\n')).toMatch(/layout `nodes`.*brew install.*apt-get install/s);
});

test('a cluster that last ran without NATS starts again; one that ran on NATS is refused', () => {
  recordLastRun([]);
  expect(choose([]).options.layout).toBe('nodes');
  recordLastRun([{ name: 'nats-1', url: '', pid: null, log: '' }]);
  expect(() => choose([])).toThrow(/last ran on it.*--layout nodes/);
  expect(choose(['--layout', 'nodes']).notices).toEqual([]);
});

test.each(['--layout services', '--nats 1', '--gateways 2', '--layout nodes --nats 3'])(
  '%s is refused without a nats-server, and not overridden',
  (flags) => {
    expect(() => choose(flags.split(' '))).toThrow(/these flags need it.*brew install/);
  },
);

test('a nats-server that appears later changes the layout with a notice', () => {
  recordLastRun([]);
  const { notices } = choose([], { KVSTORE_NATS_BIN: process.execPath });
  expect(notices).toEqual([expect.stringContaining('pass `--layout nodes`')]);
});
