/**
 * Measures the cost of an idle cluster: CPU of all its processes over 20 s, from 5 s after it is
 * ready, in percent of one core, and their memory as proportional set size.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { monitorCpu, proportionalMemory } from './measure/process-usage.ts';
import { round, sum } from './measure/statistics.ts';
import { layoutOption, parseOptions } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { Teardown } from './teardown.ts';

const CALM_MS = 5_000;
const WINDOW_MS = 20_000;

export async function benchIdle(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, { layout: { type: 'string', default: 'services' } });
  const layout = layoutOption(given.layout);
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const cluster = await startKvstoreCluster(directory, teardown, { layout });
  await sleep(CALM_MS);
  const start = performance.now();
  const watch = monitorCpu(() => cluster.processes());
  await sleep(WINDOW_MS);
  const used = watch.read();
  const elapsedMs = performance.now() - start;
  const memory = proportionalMemory(cluster.processes());
  const processes = used.map(({ name, micros }) => ({
    name,
    cpuPercent: round(micros / 10 / elapsedMs),
    memoryMB: memory.find((one) => one.name === name)?.megabytes ?? Number.NaN,
  }));
  return report(processes, directory);
}

interface IdleProcess {
  readonly name: string;
  readonly cpuPercent: number;
  readonly memoryMB: number;
}

function report(processes: readonly IdleProcess[], directory: string): unknown {
  const all: IdleProcess = {
    name: 'all',
    cpuPercent: round(sum(processes.map(({ cpuPercent }) => cpuPercent))),
    memoryMB: sum(processes.map(({ memoryMB }) => memoryMB)),
  };
  printTable(
    ['process', '% of a core', 'memory MB'],
    [...processes, all].map((row) => [row.name, cell(row.cpuPercent, 2), cell(row.memoryMB)]),
  );
  return {
    benchmark: 'idle',
    machine: machine(directory),
    seconds: WINDOW_MS / 1000,
    cpuPercent: all.cpuPercent,
    memoryMB: all.memoryMB,
    processes,
  };
}
