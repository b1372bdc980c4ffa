/**
 * One measured load on one system: throughput and latency as the generator saw them, failures as the
 * servers saw them too, CPU and wake-ups of every thread over the window divided by requests, and the CPU
 * that the system spends afterwards until it rests again, which belongs to the requests as well.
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
  /** Of the load generator, per request. */
  readonly loaderCpuMicros: number;
  /** Of the system, per request, between the end of the load and rest. */
  readonly afterwardsCpuMicros: number;
  /** undefined: it did not come to rest in the time that it has for it. */
  readonly restAfterMs: number | undefined;
  /** What anything but `known` processes and the generator used, in percent of one core. */
  readonly otherCpuPercent: number;
}

/** What there is on the machine. */
export interface Surroundings {
  /** All processes of all systems that run, the measured one included. */
  readonly known: () => readonly NamedProcess[];
  /** CPU of the idle system in percent of one core. */
  readonly idlePercent: number;
}

/** Rejects when nothing was answered, or a process did not live through it. */
export async function measure(
  system: System,
  load: Load,
  seconds: number,
  { known, idlePercent }: Surroundings,
): Promise<Measurement> {
  const before = await fetchAnswers(system.metricsUrls(), system.dialect.answers);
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
  };
}

/** undefined: it cannot be counted on this machine, or for this system. */
export interface Counts {
  readonly systemCalls: Breakdown | undefined;
  readonly allocatedBytes: Breakdown | undefined;
}

/** A run of its own, because counting these costs time and memory. */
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

function openWindow(known: () => readonly NamedProcess[]) {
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

/** Waits until the system uses about as little as before any load. */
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
