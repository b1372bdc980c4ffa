/**
 * A backup of one node into a folder, and its restore into a new one: how long they take, and what
 * small requests wait meanwhile. Beside it the same of an etcd member, and a copy of the data directory.
 */
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { restCaller } from './load/calls.ts';
import { fill } from './load/fill.ts';
import { filesBelow } from './measure/disk-use.ts';
import { useOver } from './measure/measurement.ts';
import { SMALL_KEY, type SmallRequests, smallRequests } from './measure/small-requests.ts';
import { round, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress, warn } from './report/table.ts';
import { etcdDialect } from './systems/etcd-dialect.ts';
import { type EtcdBinary, findEtcd, startSingleEtcd } from './systems/etcd.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const MIB = 1024 * 1024;
const VALUE_BYTES = 64 * 1024;
const ALONE_MS = 20_000;
/** Of one core. */
const IDLE_PERCENT = 10;
const SETTLE_SECONDS_MAX = 300;
/** The default quota of its database is 2 GiB. */
const ETCD_MIB_MAX = 1_500;
const COMMAND = join(import.meta.dirname, '../dist/cli/main.js');
const run = promisify(execFile);

interface Result {
  readonly title: string;
  readonly backupSeconds: number;
  readonly restoreSeconds: number | undefined;
  readonly targetMB: number;
  readonly alone?: SmallRequests;
  readonly beside?: SmallRequests;
}

export async function benchBackup(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, { mib: { type: 'string', default: '1000' } });
  const mib = positiveInteger('mib', given.mib);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const results = await ofKvstore(directory, mib, teardown);
    const etcd = findEtcd();
    if (etcd !== undefined && mib <= ETCD_MIB_MAX) {
      results.push(await ofEtcd(etcd, directory, mib, teardown));
    }
    print(results);
    return { benchmark: 'backup', machine: machine(directory), mib, results };
  } finally {
    await teardown.run();
  }
}

async function ofKvstore(directory: string, mib: number, teardown: Teardown): Promise<Result[]> {
  const folder = join(directory, 'target');
  mkdirSync(folder);
  const settings = { KVSTORE_BACKUP_FOLDER: folder, KVSTORE_BACKUP_VERIFY: 'false' };
  const start = (name: string) =>
    startKvstoreNode(join(directory, name), undefined, teardown, settings);
  const node = await start('first');
  const command = async (system: System, ...words: readonly string[]): Promise<void> => {
    const { http } = await system.endpoints();
    await run(process.execPath, [COMMAND, ...words, '--endpoints', http, '--timeout', '3600s']);
  };
  const backup = await measured(node, mib, () => command(node, 'backup', 'now'));
  await node.stop();
  const copySeconds = await seconds('cp', () => {
    const to = join(directory, 'copy');
    const { status } = spawnSync('cp', ['-r', join(directory, 'first'), to]);
    if (status !== 0 || spawnSync('sync').status !== 0) throw new Error('cp failed');
  });
  const next = await start('second');
  const restoreSeconds = await seconds('restore', () => command(next, 'backup', 'restore'));
  await next.stop();
  const copy = { title: 'cp -r and sync, of a stopped node', restoreSeconds: undefined };
  return [
    { title: node.title, ...backup, restoreSeconds, targetMB: megabytes(folder) },
    { ...copy, backupSeconds: copySeconds, targetMB: megabytes(join(directory, 'copy')) },
  ];
}

async function ofEtcd(
  etcd: EtcdBinary,
  directory: string,
  mib: number,
  teardown: Teardown,
): Promise<Result> {
  const { title, address, process: member } = await startSingleEtcd(etcd, directory, teardown);
  const system: System = {
    name: 'etcd',
    title,
    dialect: etcdDialect,
    processes: () => [member()],
    endpoints: () => Promise.resolve({ http: address, grpc: new URL(address).host }),
    metricsUrls: () => [],
  };
  const snapshot = join(directory, 'etcd.snapshot');
  const program = (name: string): string => join(dirname(etcd.path), name);
  const save = ['--endpoints', address, '--command-timeout', '600s', 'snapshot', 'save', snapshot];
  const backup = await measured(system, mib, () => run(program('etcdctl'), save));
  const restoreSeconds = await seconds('etcdutl snapshot restore', () =>
    run(program('etcdutl'), [
      ...['snapshot', 'restore', snapshot],
      ...['--data-dir', join(directory, 'etcd-restored')],
    ]),
  );
  return { title, ...backup, restoreSeconds, targetMB: megabytes(directory, snapshot) };
}

async function measured(system: System, mib: number, make: () => Promise<unknown>) {
  progress(`${system.name}: fill`);
  await fill(system, Math.ceil((mib * MIB) / VALUE_BYTES), VALUE_BYTES);
  await settle(system);
  const caller = await restCaller(system, 64);
  try {
    await caller.call('put', SMALL_KEY);
    const alone = await smallRequests(caller, 'alone', sleep(ALONE_MS));
    let backupSeconds = 0;
    const making = seconds('backup', make).then((took) => (backupSeconds = took));
    const beside = await smallRequests(caller, 'beside the backup', making);
    return { alone, beside, backupSeconds };
  } finally {
    caller.close();
  }
}

/** What the fill has left to do would count as the usual latency, which is several times shorter. */
async function settle(system: System): Promise<void> {
  for (let second = 0; second < SETTLE_SECONDS_MAX; second++) {
    if ((await useOver(system, 1_000)).percent < IDLE_PERCENT) return;
  }
  warn(`${system.name} is still busy: the latency alone is too high`);
}

async function seconds(name: string, work: () => unknown): Promise<number> {
  progress(name);
  const begin = performance.now();
  await work();
  return round((performance.now() - begin) / 1_000);
}

function megabytes(directory: string, only?: string): number {
  const files = filesBelow(directory).filter(({ path }) => only === undefined || path === only);
  return Math.round(sum(files.map(({ bytes }) => bytes)) / 1e6);
}

function print(results: readonly Result[]): void {
  printTable(
    ['', 'backup s', 'restore s', 'MB', 'put p99 ms alone', 'beside it'],
    results.map(({ title, backupSeconds, restoreSeconds, targetMB, alone, beside }) => [
      title,
      cell(backupSeconds, 1),
      restoreSeconds === undefined ? '' : cell(restoreSeconds, 1),
      cell(targetMB),
      alone === undefined ? '' : cell(alone.put.p99, 1),
      beside === undefined ? '' : cell(beside.put.p99, 1),
    ]),
  );
}
