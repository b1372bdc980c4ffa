/** How much code a request runs in each JavaScript thread: the number of distinct functions, and of calls. */
import type { Load } from '../load/load.ts';
import type { System } from '../systems/system.ts';
import { sum } from './statistics.ts';
import { type Breakdown, breakDown, threadsOf } from './threads.ts';

export interface CallCounts {
  /** A function counts at most once for a request, and as a fraction if it runs less often. */
  readonly functions: Breakdown;
  readonly calls: Breakdown;
}

/** Undefined for a system without probes. The system is slow afterwards, until it has warmed up again. */
export async function countCalls(
  system: System,
  load: Load,
  seconds: number,
): Promise<CallCounts | undefined> {
  if (system.probes === undefined) return undefined;
  const threads = threadsOf(system);
  const stop = await system.probes.countCalls(new Set(threads.map(({ tid }) => tid)));
  const { succeeded } = await load(seconds);
  const byThread = [...(await stop())];
  const roles = await system.roles?.();
  const perRequest = (weigh: (calls: number) => number): Breakdown => {
    const totals = new Map(byThread.map(([tid, calls]) => [tid, sum(calls.map(weigh))]));
    return breakDown(totals, threads, roles, succeeded);
  };
  return {
    functions: perRequest((calls) => Math.min(calls, succeeded)),
    calls: perRequest((calls) => calls),
  };
}
