/**
 * Measures how long it takes to back up one node into a folder and to restore it until a new node
 * serves, and the latency of small requests during the backup. For comparison, measures the same
 * for an etcd member, and a plain copy of the data directory.
 */
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { restCaller } from './load/calls.ts';
import { fill } from './load/fill.ts';
import { filesBelow } from './measure/disk-use.ts';
import { settle } from './measure/settle.ts';
import { SMALL_KEY, type SmallRequests, smallRequests } from './measure/small-requests.ts';
import { round, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { type EtcdBinary, findEtcd, singleEtcdSystem } from './systems/etcd.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const MIB = 1024 * 1024;
const VALUE_BYTES = 64 * 1024;
/** The default quota of etcd's database is 2 GiB. */
const ETCD_MIB_MAX = 1_500;
const COMMAND = join(import.meta.dirname, '../dist/cli/main.js');
const run = promisify(execFile);

interface Size {
  readonly mib: number;
  /** How long small requests are measured before the backup. */
  readonly aloneMs: number;
}

interface Result {
  readonly title: string;
  readonly backupSeconds: number | undefined;
  readonly restoreSeconds: number | undefined;
  readonly targetMB: number;
  readonly alone?: SmallRequests;
  readonly beside?: SmallRequests;
}

export async function benchBackup(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    mib: { type: 'string', default: '1000' },
    'alone-seconds': { type: 'string', default: '20' },
  });
  const mib = positiveInteger('mib', given.mib);
  const size = { mib, aloneMs: 1_000 * positiveInteger('alone-seconds', given['alone-seconds']) };
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const results = await ofKvstore(directory, size, teardown);
    const etcd = findEtcd();
    if (etcd !== undefined && mib <= ETCD_MIB_MAX) {
      results.push(await ofEtcd(etcd, directory, size, teardown));
    }
    print(results);
    return { benchmark: 'backup', machine: machine(directory), mib, results };
  } finally {
    await teardown.run();
  }
}

async function ofKvstore(directory: string, size: Size, teardown: Teardown): Promise<Result[]> {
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
  const backup = await measured(node, size, () => command(node, 'backup', 'now'));
  await node.stop();
  const [copySeconds] = await timed('cp', () => {
    const to = join(directory, 'copy');
    const { status } = spawnSync('cp', ['-r', join(directory, 'first'), to]);
    if (status !== 0 || spawnSync('sync').status !== 0) throw new Error('cp failed');
  });
  const targetMB = megabytes(folder);
  const [restoreSeconds, next] = await timed('restore and start', async () => {
    const flags = ['--backup-folder', folder, '--data-dir', join(directory, 'second/data')];
    await run(process.execPath, [COMMAND, 'restore', ...flags]);
    const restored = await startKvstoreNode(join(directory, 'second'), undefined, teardown, {
      KVSTORE_BACKUP_TYPE: 'none',
    });
    await expectSmallKey(restored);
    return restored;
  });
  await next.stop();
  const empty = await start('third');
  const [logSeconds] = await timed('backup restore', () => command(empty, 'backup', 'restore'));
  await empty.stop();
  const copy = { title: 'cp -r and sync, of a stopped node', restoreSeconds: undefined };
  return [
    { title: node.title, ...backup, restoreSeconds, targetMB },
    {
      title: '… into a running node',
      backupSeconds: undefined,
      restoreSeconds: logSeconds,
      targetMB,
    },
    { ...copy, backupSeconds: copySeconds, targetMB: megabytes(join(directory, 'copy')) },
  ];
}

async function ofEtcd(
  etcd: EtcdBinary,
  directory: string,
  size: Size,
  teardown: Teardown,
): Promise<Result> {
  const system = await singleEtcdSystem(etcd, directory, teardown);
  const { http: address } = await system.endpoints();
  const snapshot = join(directory, 'etcd.snapshot');
  const program = (name: string): string => join(dirname(etcd.path), name);
  const save = ['--endpoints', address, '--command-timeout', '600s', 'snapshot', 'save', snapshot];
  const backup = await measured(system, size, () => run(program('etcdctl'), save));
  const [restoreSeconds] = await timed('etcdutl snapshot restore and start', async () => {
    const second = join(directory, 'etcd-restored');
    const restore = (place: readonly string[]) =>
      run(program('etcdutl'), ['snapshot', 'restore', snapshot, ...place]);
    await expectSmallKey(await singleEtcdSystem(etcd, second, teardown, restore));
  });
  return {
    title: system.title,
    ...backup,
    restoreSeconds,
    targetMB: megabytes(directory, snapshot),
  };
}

async function measured(system: System, { mib, aloneMs }: Size, make: () => Promise<unknown>) {
  progress(`${system.name}: fill`);
  await fill(system, Math.ceil((mib * MIB) / VALUE_BYTES), VALUE_BYTES);
  await settle(system);
  const caller = await restCaller(system, 64);
  try {
    await caller.call('put', SMALL_KEY);
    const alone = await smallRequests(caller, 'alone', sleep(aloneMs));
    let backupSeconds = 0;
    const making = timed('backup', make).then(([took]) => (backupSeconds = took));
    const beside = await smallRequests(caller, 'beside the backup', making);
    return { alone, beside, backupSeconds };
  } finally {
    caller.close();
  }
}

async function expectSmallKey(system: System): Promise<void> {
  const caller = await restCaller(system, 64);
  await caller.call('get', SMALL_KEY).finally(() => caller.close());
}

/** Returns the duration in seconds, and the result. */
async function timed<Value>(name: string, work: () => Value): Promise<[number, Awaited<Value>]> {
  progress(name);
  const begin = performance.now();
  const value = await work();
  return [round((performance.now() - begin) / 1_000), value];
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
      backupSeconds === undefined ? '' : cell(backupSeconds, 1),
      restoreSeconds === undefined ? '' : cell(restoreSeconds, 1),
      cell(targetMB),
      alone === undefined ? '' : cell(alone.put.p99, 1),
      beside === undefined ? '' : cell(beside.put.p99, 1),
    ]),
  );
}
