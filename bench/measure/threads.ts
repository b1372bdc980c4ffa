/**
 * The threads of a system, what the scheduler has counted for each (`/proc/PID/task`), and how such
 * counts are summed up: by the role of the process and the job of the thread.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { System } from '../systems/system.ts';
import { median, sum } from './statistics.ts';

export interface Thread {
  readonly process: string;
  readonly tid: number;
  /** The thread's job: `main`, `consensus`, `V8 helpers`, `thread pool`. */
  readonly name: string;
  /** CPU time since the thread started. */
  readonly cpuMicros: number;
  /** How often the thread has gone to sleep, and so had to be woken, since it started. */
  readonly wakeUps: number;
}

/** A count by thread id. */
export type ByThread = ReadonlyMap<number, number>;

export type StopCounting = () => Promise<ByThread>;

/** The threads that have the same job, in processes that have the same role. */
export interface Share {
  readonly role: string;
  readonly thread: string;
  /** How many processes have the role. */
  readonly processes: number;
  /** The count per request, averaged over the processes with this role. */
  readonly perRequest: number;
}

export type Breakdown = readonly Share[];

/** Maps the thread names of Node.js to jobs. A worker is named after its program. */
const JOBS: Readonly<Record<string, string>> = {
  'node-MainThread': 'main',
  'node-V8Worker': 'V8 helpers',
  DelayedTaskSche: 'V8 helpers',
  SignalInspector: 'V8 helpers',
  'libuv-worker': 'thread pool',
};

export function threadsOf(system: System): readonly Thread[] {
  const programs = system.probes?.programs();
  return system.processes().flatMap(({ name: process, pid }) =>
    readdirSync(`/proc/${pid}/task`).flatMap((task) => {
      const status = readIfAlive(`/proc/${pid}/task/${task}/status`);
      const schedule = readIfAlive(`/proc/${pid}/task/${task}/schedstat`);
      if (status === undefined || schedule === undefined) return [];
      const tid = Number(task);
      const given = /^Name:\t(.*)$/m.exec(status)?.[1] ?? '';
      const name = JOBS[given] ?? workerJob(programs?.get(tid)) ?? given;
      const wakeUps = Number(/^voluntary_ctxt_switches:\t(\d+)$/m.exec(status)?.[1]);
      return [{ process, tid, name, cpuMicros: parseInt(schedule) / 1000, wakeUps }];
    }),
  );
}

/** A node runs its own program a second time for consensus. */
function workerJob(program: string | undefined): string | undefined {
  return program === 'node' ? 'consensus' : program?.replace(/-(thread|worker)$/, '');
}

/** A thread that is new counts from zero; one that has ended is missing. */
export function growth(
  before: readonly Thread[],
  after: readonly Thread[],
  field: 'cpuMicros' | 'wakeUps',
): ByThread {
  const earlier = new Map(before.map((thread) => [thread.tid, thread[field]]));
  return new Map(after.map(({ tid, ...now }) => [tid, now[field] - (earlier.get(tid) ?? 0)]));
}

/** `roles` maps process names to roles. A process without an entry uses its name as its role. */
export function breakDown(
  counts: ByThread,
  threads: readonly Thread[],
  roles: ReadonlyMap<string, string> | undefined,
  requests: number,
): Breakdown {
  const roleOf = ({ process }: Thread): string => roles?.get(process) ?? process;
  return [...Map.groupBy(threads, roleOf)].flatMap(([role, ofRole]) => {
    const processes = new Set(ofRole.map(({ process }) => process)).size;
    const counted = ofRole.filter(({ tid }) => counts.has(tid));
    return [...Map.groupBy(counted, ({ name }) => name)].map(([thread, same]) => {
      const all = sum(same.map(({ tid }) => counts.get(tid) ?? 0));
      return { role, thread, processes, perRequest: all / processes / requests };
    });
  });
}

/** The total for the whole system, per request. */
export function totalOf(breakdown: Breakdown): number {
  return sum(breakdown.map(({ processes, perRequest }) => processes * perRequest));
}

/** The median of each share. */
export function medianBreakdown(rounds: readonly Breakdown[]): Breakdown {
  return [...Map.groupBy(rounds.flat(), labelOf).values()].map((same) => ({
    ...(same[0] as Share),
    perRequest: median(same.map(({ perRequest }) => perRequest)),
  }));
}

export function labelOf({ role, thread }: Share): string {
  return `${role}: ${thread}`;
}

function readIfAlive(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return undefined;
    throw error;
  }
}
