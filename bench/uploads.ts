/** Measures the latency of small requests before, during and after uploads of large values. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Caller, restCaller } from './load/calls.ts';
import { memory } from './measure/process-usage.ts';
import { SMALL_KEY, type SmallRequests, smallRequests } from './measure/small-requests.ts';
import { round, sum } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const PROGRAM = join(import.meta.dirname, 'load/upload-program.ts');
const MIB = 1024 * 1024;
const WARM_UP_MS_MAX = 10_000;

interface Phase extends SmallRequests {
  readonly residentMB: number;
  readonly residentMBOf: Readonly<Record<string, number>>;
}

export async function benchUploads(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    values: { type: 'string', default: '50' },
    mib: { type: 'string', default: '16' },
    layout: { type: 'string', default: 'services' },
    'alone-seconds': { type: 'string', default: '30' },
  });
  const values = positiveInteger('values', given.values);
  const mib = positiveInteger('mib', given.mib);
  const layout = layoutOption(given.layout);
  const aloneMs = 1_000 * positiveInteger('alone-seconds', given['alone-seconds']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const cluster = await startKvstoreCluster(directory, teardown, { layout });
    const caller = await restCaller(cluster, 64);
    teardown.add(() => caller.close());
    await caller.call('put', SMALL_KEY);
    const phase = (name: string, until: Promise<unknown>) => measure(cluster, caller, name, until);
    await phase('warm-up', sleep(Math.min(aloneMs, WARM_UP_MS_MAX)));
    const before = await phase('before', sleep(aloneMs));
    const beside = await phase('uploads', upload(cluster, values, mib * MIB, teardown));
    const phases = [before, beside, await phase('after', sleep(aloneMs))];
    print(phases, before);
    const putP99Ratio = round(beside.put.p99 / before.put.p99);
    const options = { layout, values, mib };
    return { benchmark: 'uploads', machine: machine(directory), ...options, putP99Ratio, phases };
  } finally {
    await teardown.run();
  }
}

async function upload(
  system: System,
  values: number,
  bytes: number,
  teardown: Teardown,
): Promise<void> {
  const { http } = await system.endpoints();
  const child = spawn(
    process.execPath,
    [...process.execArgv, PROGRAM, http, String(values), String(bytes)],
    { stdio: ['ignore', 'ignore', 'inherit'] },
  );
  teardown.add(() => void child.kill('SIGKILL'));
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`the uploads ended with ${code}`);
}

async function measure(
  system: System,
  caller: Caller,
  name: string,
  until: Promise<unknown>,
): Promise<Phase> {
  const requests = await smallRequests(caller, name, until);
  const each = system.processes().map(({ name, pid }) => [name, memory(pid).residentMB] as const);
  const residentMBOf = Object.fromEntries(each);
  return { ...requests, residentMB: sum(Object.values(residentMBOf)), residentMBOf };
}

function print(phases: readonly Phase[], usual: Phase): void {
  printTable(
    [
      '',
      'seconds',
      'put p50 ms',
      'put p99 ms',
      '× usual',
      'get p50 ms',
      'get p99 ms',
      'resident MB',
    ],
    phases.map(({ name, seconds, put, get, residentMB }) => [
      name,
      cell(seconds, 1),
      cell(put.p50, 1),
      cell(put.p99, 1),
      cell(put.p99 / usual.put.p99, 1),
      cell(get.p50, 1),
      cell(get.p99, 1),
      cell(residentMB),
    ]),
  );
}
