/**
 * Measures one load on one system: throughput and latency as seen by the generator, failures as
 * seen by the servers too, and each thread's CPU and wake-ups per request. Also measures the CPU
 * used after the load until the system is idle again, because the requests caused that work.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Load, LoadResult } from '../load/load.ts';
import type { System } from '../systems/system.ts';
import { fetchAnswers, hiddenFailures } from './answers.ts';
import {
  loaderCpuMicros,
  machineCpuMicros,
  monitorCpu,
  type NamedProcess,
} from './process-usage.ts';
import { sum } from './statistics.ts';
import { countSystemCalls } from './system-calls.ts';
import { type Breakdown, breakDown, type ByThread, growth, threadsOf } from './threads.ts';

export interface Measurement extends Omit<LoadResult, 'succeeded'> {
  readonly cpuMicros: Breakdown;
  readonly wakeUps: Breakdown;
  /** CPU time of the load generator, per request. */
  readonly loaderCpuMicros: number;
  /** CPU time of the system from the end of the load until it is idle, per request. */
  readonly afterwardsCpuMicros: number;
  /** Undefined if the system did not become idle within the time limit. */
  readonly restAfterMs: number | undefined;
  /** CPU used by everything except the `known` processes and the generator, in percent of one core. */
  readonly otherCpuPercent: number;
  /** The merges that ended during the load, or before the system became idle. */
  readonly merges: number | undefined;
}

/** The other activity on the machine during a measurement. */
export interface Surroundings {
  /** All processes of all systems that run, the measured one included. */
  readonly known: () => readonly NamedProcess[];
  /** CPU of the idle system in percent of one core. */
  readonly idlePercent: number;
}

/** Rejects if no request was answered, or if a process exited during the run. */
export async function measure(
  system: System,
  load: Load,
  seconds: number,
  { known, idlePercent }: Surroundings,
): Promise<Measurement> {
  const before = await fetchAnswers(system.metricsUrls(), system.dialect.answers);
  const mergesBefore = (await system.merges?.()) ?? 0;
  const window = openWindow(known);
  const threadsBefore = threadsOf(system);
  const { succeeded, errors, ...result } = await load(seconds);
  const threads = threadsOf(system);
  const { loader, otherPercent } = window.read();
  const rest = await untilRest(system, idlePercent);
  const after = await fetchAnswers(system.metricsUrls(), system.dialect.answers);
  if (succeeded === 0) throw new Error(`${system.name} answered no request`);
  const roles = await system.roles?.();
  return {
    ...result,
    errors: errors + hiddenFailures(succeeded, before, after),
    cpuMicros: breakDown(growth(threadsBefore, threads, 'cpuMicros'), threads, roles, succeeded),
    wakeUps: breakDown(growth(threadsBefore, threads, 'wakeUps'), threads, roles, succeeded),
    loaderCpuMicros: loader / succeeded,
    afterwardsCpuMicros: rest.micros / succeeded,
    restAfterMs: rest.afterMs,
    otherCpuPercent: otherPercent,
    merges: system.merges && (await system.merges()) - mergesBefore,
  };
}

/** A count is undefined if it is not available on this machine or for this system. */
export interface Counts {
  readonly systemCalls: Breakdown | undefined;
  readonly allocatedBytes: Breakdown | undefined;
}

/** Counts system calls and allocations in a separate run, because counting costs time and memory. */
export async function count(system: System, load: Load, seconds: number): Promise<Counts> {
  const tids = new Set(threadsOf(system).map(({ tid }) => tid));
  const stopCalls = await countSystemCalls(system.processes().map(({ pid }) => pid));
  const stopAllocations = await system.probes?.countAllocations(tids);
  const { succeeded } = await load(seconds);
  const [calls, bytes] = await Promise.all([stopCalls?.(), stopAllocations?.()]);
  const threads = threadsOf(system);
  const roles = await system.roles?.();
  const perRequest = (counts: ByThread | undefined) =>
    counts && breakDown(counts, threads, roles, succeeded);
  return { systemCalls: perRequest(calls), allocatedBytes: perRequest(bytes) };
}

/** Measures the CPU use of the load generator, and of everything but it and the `known` processes. */
export function openWindow(known: () => readonly NamedProcess[]) {
  const start = performance.now();
  const machine = machineCpuMicros();
  const loader = loaderCpuMicros();
  const everything = monitorCpu(known);
  return {
    read() {
      const loaderUsed = loaderCpuMicros() - loader;
      const explained = loaderUsed + sum(everything.read().map(({ micros }) => micros));
      const other = Math.max(0, machineCpuMicros() - machine - explained);
      return { loader: loaderUsed, otherPercent: percentOfCore(other, start) };
    },
  };
}

const REST_WINDOW_MS = 100;
const REST_WAIT_MS_MAX = 15_000;
const REST_MARGIN_PERCENT = 10;

/** Waits until the system's CPU use is back near its idle level. */
export async function untilRest(system: System, idlePercent: number) {
  const start = performance.now();
  let micros = 0;
  for (;;) {
    const afterMs = performance.now() - start;
    if (afterMs > REST_WAIT_MS_MAX) return { micros, afterMs: undefined };
    const used = await useOver(system, REST_WINDOW_MS);
    if (used.percent <= 1.5 * idlePercent + REST_MARGIN_PERCENT) return { micros, afterMs };
    micros += used.micros;
  }
}

/** CPU of all processes of a system together. */
export async function useOver(
  system: System,
  ms: number,
): Promise<{ readonly micros: number; readonly percent: number }> {
  const start = performance.now();
  const before = threadsOf(system);
  await sleep(ms);
  const micros = sum(growth(before, threadsOf(system), 'cpuMicros').values());
  return { micros, percent: percentOfCore(micros, start) };
}

function percentOfCore(micros: number, start: number): number {
  return micros / 10 / (performance.now() - start);
}
