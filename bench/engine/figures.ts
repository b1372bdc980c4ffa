/** The figures measured for each store, their targets relative to LevelDB, and their formatting. */
import { median } from '../measure/statistics.ts';
import { cell } from '../report/table.ts';

/** Times are µs per entry. */
export interface EngineFigures {
  readonly putRandom: number;
  readonly putAscending: number;
  readonly overwrite: number;
  /** Repeated reads of the same 1,000 keys. */
  readonly getCached: number;
  /** Reads of random keys, whose blocks may have to come from the page cache. */
  readonly getAny: number;
  readonly getCold: number;
  readonly getMissing: number;
  readonly scan100: number;
  readonly scanAll: number;
  /** The p99.9 event loop delay during writes, in ms. */
  readonly loopDelay: number;
  /** Bytes written per byte of overwritten keys and values. */
  readonly writeAmplification: number;
  /** Bytes read from disk per byte of keys and values that cold gets returned. */
  readonly readAmplification: number;
  /** The peak size of the files between passes, per byte of live keys and values. */
  readonly spaceAmplification: number;
  readonly peakMB: number;
  /** Memory use before the store is opened. */
  readonly baseMB: number;
  /** Whether the files had stopped growing when the store was read. */
  readonly isSettled: boolean;
  /** The total file size after each pass over all keys. */
  readonly sizes: readonly number[];
  /** How the page cache was emptied. */
  readonly cold: string;
  /** The store's own statistics, unchanged. */
  readonly statistics: unknown;
}

export interface Measure {
  readonly name: string;
  readonly of: (figures: EngineFigures) => number;
  readonly decimals: number;
  readonly target?: Target;
}

export type Target =
  /** The required speedup over LevelDB. */
  | { readonly times: number }
  /** An upper bound on our own figure. */
  | { readonly max: number };

export const MEASURES: readonly Measure[] = [
  { name: 'put, 100 a batch, random', of: (f) => f.putRandom, decimals: 2, target: { times: 1.5 } },
  {
    name: 'put, 100 a batch, ascending',
    of: (f) => f.putAscending,
    decimals: 2,
    target: { times: 1.5 },
  },
  { name: 'overwrite, 100 a batch, random', of: (f) => f.overwrite, decimals: 2 },
  { name: 'get, cached', of: (f) => f.getCached, decimals: 2, target: { times: 1.5 } },
  { name: 'get, from the page cache', of: (f) => f.getAny, decimals: 2 },
  { name: 'get, cold', of: (f) => f.getCold, decimals: 1, target: { times: 1 } },
  { name: 'get, missing key', of: (f) => f.getMissing, decimals: 2, target: { times: 2 } },
  { name: 'scan of 100, per entry', of: (f) => f.scan100, decimals: 2, target: { times: 1 } },
  { name: 'whole scan, per entry', of: (f) => f.scanAll, decimals: 2, target: { times: 1 } },
  { name: 'event loop p99.9 ms', of: (f) => f.loopDelay, decimals: 1, target: { max: 20 } },
  { name: 'written per user byte', of: (f) => f.writeAmplification, decimals: 2 },
  { name: 'read per user byte, cold', of: (f) => f.readAmplification, decimals: 1 },
  { name: 'files per live byte', of: (f) => f.spaceAmplification, decimals: 2 },
  { name: 'peak memory MB', of: (f) => f.peakMB, decimals: 0 },
];

/** LevelDB / ours: the median over the rounds, in each of which both ran. */
export function ratioOf(
  { of }: Measure,
  ours: readonly EngineFigures[],
  leveldb: readonly EngineFigures[],
): number {
  const rounds = Math.min(ours.length, leveldb.length);
  return median(
    Array.from({ length: rounds }, (_, at) => {
      return of(leveldb[at] as EngineFigures) / of(ours[at] as EngineFigures);
    }),
  );
}

/** Returns text such as `≥ 1.5: met`, or an empty string if the target or its figure is missing. */
export function verdict({ target }: Measure, ours: number, ratio: number): string {
  if (target === undefined) return '';
  const [bound, figure, isMet] =
    'max' in target
      ? [`≤ ${target.max}`, ours, ours <= target.max]
      : [`≥ ${cell(target.times, 1)}`, ratio, ratio >= target.times];
  return Number.isNaN(figure) ? '' : `${bound}: ${isMet ? 'met' : 'missed'}`;
}

const GROWTH_MAX = 0.05;

/** Whether the last pass over all keys left no more bytes in files than an earlier one, give or take 5 %. */
export function hasSettled(sizes: readonly number[]): boolean {
  // Two passes are not enough to compare, because the first pass overwrites nothing.
  if (sizes.length < 3) return false;
  return (sizes.at(-1) as number) <= (1 + GROWTH_MAX) * Math.max(...sizes.slice(1, -1));
}
