/**
 * Runs the rounds of a comparison. Each workload runs on one system and immediately afterwards on
 * the other, so that both sides of a ratio see similar machine conditions. The order within a pair
 * alternates between rounds.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Load } from './load/load.ts';
import { checkSample, prefill } from './load/prefill.ts';
import { operationsOf, type Work, workLoad, type WorkLoad } from './load/works.ts';
import { type CallCounts, countCalls } from './measure/call-counts.ts';
import {
  count,
  type Counts,
  measure,
  type Measurement,
  untilRest,
  useOver,
} from './measure/measurement.ts';
import { type ProcessMemory, proportionalMemory } from './measure/process-usage.ts';
import { round } from './measure/statistics.ts';
import { progress } from './report/table.ts';
import type { System } from './systems/system.ts';
import type { Teardown } from './teardown.ts';

const ONE_CLIENT_SECONDS_MAX = 4;
/** The duration of the extra runs after the rounds, which measure latencies and counts. */
const EXTRA_SECONDS = 1;
/** Longer than the other extra runs, because unoptimized code answers fewer requests. */
const CALL_COUNT_SECONDS = 3;
/** Puts under load are warmed up and measured for longer, so that their rounds include merges. */
const PUT_TIME_FACTOR = 2;
const IDLE_MS = 1_000;

export interface PairsOptions {
  readonly seconds: number;
  readonly rounds: number;
  /** Warm-up time per workload. All systems warm up concurrently, before the rounds. */
  readonly warmUpSeconds: number;
  readonly works: readonly Work[];
  /** Multiplies the connections of the multi-client workloads. */
  readonly clientsFactor: number;
  /** Also counts system calls and allocated bytes. */
  readonly counts: boolean;
  /** Also counts functions and their calls. */
  readonly callCounts?: boolean;
}

export interface SystemRun {
  readonly system: System;
  /** CPU before the first request, in percent of one core. */
  readonly idlePercent: number;
  /** Memory before the first request. */
  readonly idleMemory: readonly ProcessMemory[];
  /** Memory after the last round. */
  readonly memory: readonly ProcessMemory[];
  /** Results by workload name. */
  readonly results: ReadonlyMap<string, WorkResult>;
}

export interface WorkResult {
  readonly rounds: Measurement[];
  /** A separate run, used if the generator cannot measure latencies at full speed. */
  latencyRun?: Measurement;
  counts?: Counts;
  callCounts?: CallCounts | undefined;
}

/**
 * The teardown stops everything that this function starts. Rejects when a system fails; single
 * failed requests are counted.
 */
export async function runPairs(
  systems: readonly System[],
  options: PairsOptions,
  directory: string,
  teardown: Teardown,
): Promise<readonly SystemRun[]> {
  const { works } = options;
  const operations = [...new Set(works.flatMap(operationsOf))];
  const sides = await Promise.all(
    systems.map((system) => idleSide(system, options, directory, teardown)),
  );
  const together = (step: (side: Side) => Promise<unknown>) => Promise.all(sides.map(step));
  const known = () => systems.flatMap((system) => prefixed(system));
  const run = ({ system, idlePercent }: Side, load: Load, seconds: number) =>
    measure(system, load, seconds, { known, idlePercent });

  progress('putting the keys, warming up');
  await together(({ system }) => prefill(system, operations));
  for (const work of works)
    await together((side) => of(side, work).load(timeFactorOf(work) * options.warmUpSeconds));
  await together(({ system, idlePercent }) => untilRest(system, idlePercent));

  for (let number = 0; number < options.rounds; number++) {
    progress(`round ${number + 1} of ${options.rounds}`);
    const order = number % 2 === 0 ? sides : sides.toReversed();
    for (const work of works) {
      for (const side of order) {
        const measured = await run(side, of(side, work).load, secondsOf(work, options));
        of(side, work).rounds.push(measured);
        const { perSecond, errors } = measured;
        progress(`${side.system.name} ${work.name}: ${round(perSecond, 0)}/s, ${errors} errors`);
      }
    }
  }
  const runs = sides.map((side) => ({
    ...side,
    memory: proportionalMemory(side.system.processes()),
  }));

  progress('latencies and counts');
  for (const work of works) {
    for (const side of sides) {
      const result = of(side, work);
      if (result.latencies) result.latencyRun = await run(side, result.latencies, EXTRA_SECONDS);
      if (options.counts) result.counts = await count(side.system, result.load, EXTRA_SECONDS);
    }
  }
  // Calls are counted last, because counting deoptimizes the systems' code.
  for (const work of options.callCounts === true ? works : []) {
    for (const side of sides) {
      const result = of(side, work);
      result.callCounts = await countCalls(side.system, result.load, CALL_COUNT_SECONDS);
    }
  }
  await together(({ system }) => checkSample(system, operations));
  return runs;
}

interface Side extends Omit<SystemRun, 'memory'> {
  readonly results: ReadonlyMap<string, WorkLoad & WorkResult>;
}

async function idleSide(
  system: System,
  { works, clientsFactor }: PairsOptions,
  directory: string,
  teardown: Teardown,
): Promise<Side> {
  const results = works.map((work): [string, WorkLoad & WorkResult] => [
    work.name,
    { ...workLoad(work, clientsFactor, system, directory, teardown), rounds: [] },
  ]);
  await sleep(IDLE_MS);
  const { percent } = await useOver(system, IDLE_MS);
  return {
    system,
    idlePercent: percent,
    idleMemory: proportionalMemory(system.processes()),
    results: new Map(results),
  };
}

function of({ results }: Side, { name }: Work): WorkLoad & WorkResult {
  return results.get(name) as WorkLoad & WorkResult;
}

/** Prefixes the process names, so that those of different systems do not collide. */
function prefixed(system: System) {
  return system.processes().map(({ name, pid }) => ({ name: `${system.name} ${name}`, pid }));
}

function secondsOf(work: Work, { seconds }: PairsOptions): number {
  if (work.kind === 'one-client') return Math.min(seconds, ONE_CLIENT_SECONDS_MAX);
  return timeFactorOf(work) * seconds;
}

function timeFactorOf({ kind, operation }: Work): number {
  return kind === 'throughput' && operation === 'put' ? PUT_TIME_FACTOR : 1;
}
