/** The rounds of `bench light`, reduced to medians and to ratios within each round. */
import { median, percentiles, round } from '../measure/statistics.ts';
import { type Breakdown, medianBreakdown, totalOf } from '../measure/threads.ts';
import type { Machine } from '../report/machine.ts';
import { type Ratio, ratioOf } from '../report/pair-summary.ts';
import type { Sizes } from './options.ts';
import type { Work } from './works.ts';

/** What the servers of a store use, by the role of the process and the job of the thread. */
export interface Cost {
  readonly cpuMicros: Breakdown;
  readonly wakeUps: Breakdown;
}

/** One round of one work on one store. */
export interface Sample {
  readonly store: string;
  readonly latenciesMs: readonly number[];
  /** Only a burst has a rate. */
  readonly perSecond?: number;
  /** For each call. */
  readonly cost: Cost;
}

export interface Rounds {
  readonly work: Work;
  /** Round by round. In the first round, etcd is last. */
  readonly samples: readonly Sample[];
}

export interface StoreFigures {
  readonly store: string;
  /** As a multiple of etcd's: by the rate of a burst, and by the p50 of single calls. */
  readonly speed: Ratio;
  readonly perSecond: number | undefined;
  readonly p50Ms: number;
  /** Of the calls of all rounds, because one round has too few. */
  readonly p99Ms: number;
  readonly cpuMicros: number;
  readonly wakeUps: number;
  readonly byThread: Cost;
}

export interface WorkFigures extends Work {
  /** etcd is last. */
  readonly stores: readonly StoreFigures[];
}

/** The cost of a second without calls. */
export interface IdleCost {
  readonly store: string;
  readonly byThread: Cost;
}

export interface LightResult {
  readonly commit: string;
  readonly machine: Machine;
  /** The title of etcd, with its version. */
  readonly peer: string;
  readonly sizes: Sizes;
  readonly works: readonly WorkFigures[];
  readonly idle: readonly IdleCost[];
  readonly warnings: readonly string[];
}

export function figuresOf({ work, samples }: Rounds): WorkFigures {
  const byStore = [...Map.groupBy(samples, ({ store }) => store)];
  const peerSpeeds = byStore.at(-1)?.[1].map(speedOf) ?? [];
  const stores = byStore.map(([store, rounds]) => {
    const middle = (of: (sample: Sample) => number) => round(median(rounds.map(of)));
    const rates = rounds.flatMap(({ perSecond }) => perSecond ?? []);
    return {
      store,
      speed: ratioOf(rounds.map(speedOf), peerSpeeds),
      perSecond: rates.length === 0 ? undefined : round(median(rates)),
      p50Ms: middle(p50Of),
      p99Ms: round(percentiles(rounds.flatMap(({ latenciesMs }) => latenciesMs)).p99),
      cpuMicros: middle(({ cost }) => totalOf(cost.cpuMicros)),
      wakeUps: middle(({ cost }) => totalOf(cost.wakeUps)),
      byThread: {
        cpuMicros: medianBreakdown(rounds.map(({ cost }) => cost.cpuMicros)),
        wakeUps: medianBreakdown(rounds.map(({ cost }) => cost.wakeUps)),
      },
    };
  });
  return { ...work, stores };
}

function speedOf(sample: Sample): number {
  return sample.perSecond ?? 1 / p50Of(sample);
}

function p50Of({ latenciesMs }: Sample): number {
  return percentiles(latenciesMs).p50;
}
