/**
 * Capacity: the requests that a cluster answers for each CPU second of its busiest thread. This
 * module does no I/O.
 */
import type { LoadResult } from '../load/load.ts';
import { median, sum } from '../measure/statistics.ts';
import type { ByThread, Thread } from '../measure/threads.ts';
import { cell, markdownTable } from './table.ts';

export interface Capacity {
  readonly nodes: number;
  readonly capacity: number;
  /** The busiest thread, such as `leader: main`. */
  readonly limit: string;
  /** CPU of the busiest main thread, for each request to the cluster. */
  readonly mainMicros: number;
  /** CPU of the busiest other thread, per request. */
  readonly otherMicros: number;
  /** CPU of all threads together, per request. */
  readonly totalMicros: number;
  readonly perSecond: number;
  /** The median latency at the slowest node. */
  readonly p50Ms: number;
  readonly errors: number;
}

/**
 * `loads` has one result for each node, and `roles` the role of each process. Throws when a node has
 * answered nothing.
 */
export function capacityOf(
  loads: readonly LoadResult[],
  threads: readonly Pick<Thread, 'tid' | 'name' | 'process'>[],
  cpuMicros: ByThread,
  roles?: ReadonlyMap<string, string>,
): Capacity {
  if (loads.some(({ succeeded }) => succeeded === 0)) throw new Error('a node answered no request');
  const requests = sum(loads.map(({ succeeded }) => succeeded));
  const microsOf = ({ tid }: Pick<Thread, 'tid'>): number => cpuMicros.get(tid) ?? 0;
  const busiest = (among: typeof threads): number => Math.max(...among.map(microsOf)) / requests;
  const limiting = threads.reduce((a, b) => (microsOf(b) > microsOf(a) ? b : a));
  return {
    nodes: loads.length,
    capacity: 1e6 / busiest(threads),
    limit: `${roles?.get(limiting.process) ?? limiting.process}: ${limiting.name}`,
    mainMicros: busiest(threads.filter(({ name }) => name === 'main')),
    otherMicros: busiest(threads.filter(({ name }) => name !== 'main')),
    totalMicros: sum(cpuMicros.values()) / requests,
    perSecond: sum(loads.map(({ perSecond }) => perSecond)),
    p50Ms: Math.max(...loads.map(({ latencyMs }) => latencyMs?.p50 ?? Number.NaN)),
    errors: sum(loads.map(({ errors }) => errors)),
  };
}

/** The median of each figure, the limit of the median round, and the errors of all rounds. */
export function medianCapacity(rounds: readonly Capacity[]): Capacity {
  const of = (figure: Exclude<keyof Capacity, 'limit'>) => rounds.map((round) => round[figure]);
  const middle = rounds.toSorted((a, b) => a.capacity - b.capacity)[rounds.length >> 1] as Capacity;
  return {
    nodes: median(of('nodes')),
    capacity: median(of('capacity')),
    limit: middle.limit,
    mainMicros: median(of('mainMicros')),
    otherMicros: median(of('otherMicros')),
    totalMicros: median(of('totalMicros')),
    perSecond: median(of('perSecond')),
    p50Ms: median(of('p50Ms')),
    errors: sum(of('errors')),
  };
}

/** A row for each kind of request and each cluster. */
export function capacityTable(works: Readonly<Record<string, readonly Capacity[]>>): string {
  const rows = Object.entries(works).flatMap(([work, clusters]) =>
    clusters.map(({ nodes, perSecond, p50Ms, errors, capacity, limit }) => [
      work,
      cell(nodes),
      rate(perSecond),
      cell(p50Ms),
      cell(errors),
      rate(capacity),
      limit,
    ]),
  );
  return markdownTable(
    ['work', 'nodes', 'measured, a second', 'p50 ms', 'errors', 'capacity', 'busiest thread'],
    rows,
  );
}

function rate(perSecond: number): string {
  return perSecond.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}
