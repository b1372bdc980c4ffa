/** The loads of `bench light`. The stores take turns, so a drift of the machine affects all alike. */
import { setTimeout as sleep } from 'node:timers/promises';
import { progress } from '../report/table.ts';
import type { Contender } from './contenders.ts';
import type { IdleCost, Rounds, Sample } from './figures.ts';
import type { Sizes } from './options.ts';
import type { Work } from './works.ts';

export async function warmUp(
  contenders: readonly Contender[],
  works: readonly Work[],
  { warmUpSeconds, callers }: Sizes,
): Promise<void> {
  if (warmUpSeconds === 0) return;
  progress('warming up');
  const burstMs = (1_000 * warmUpSeconds) / works.length;
  for (const work of works) {
    for (const contender of contenders) await burst(contender, work, { burstMs, callers });
  }
}

/** The order of the stores is reversed in every second round, so that none always follows the same. */
export function runSingleCalls(
  contenders: readonly Contender[],
  works: readonly Work[],
  sizes: Sizes,
): Promise<Rounds[]> {
  return runRounds('single calls', works, sizes.rounds, (work, round) =>
    singleCalls(round % 2 === 1 ? contenders : contenders.toReversed(), work, sizes),
  );
}

/** Measures the cost of a second without calls. */
export async function measureIdle(
  contenders: readonly Contender[],
  { idleMs }: Sizes,
): Promise<IdleCost[]> {
  const counters = contenders.map((each) => ({ store: each.name, stop: each.countCost() }));
  await sleep(idleMs);
  return Promise.all(
    counters.map(async ({ store, stop }) => ({ store, byThread: await stop(idleMs / 1_000) })),
  );
}

/** The order of the stores is fixed, so that each is idle for the same time. */
export async function runBursts(
  contenders: readonly Contender[],
  works: readonly Work[],
  sizes: Sizes,
): Promise<Rounds[]> {
  if (works.length > 0) await sleep(sizes.idleMs);
  return runRounds('bursts', works, sizes.burstRounds, async (work) => {
    const samples = [];
    for (const contender of contenders) {
      await sleep(burstGapMs(contenders.length, sizes));
      samples.push(await burst(contender, work, sizes));
    }
    return samples;
  });
}

/** A store's idle time consists of the bursts of the others, and of one such gap for each store. */
export function burstGapMs(
  stores: number,
  { idleMs, burstMs }: Pick<Sizes, 'idleMs' | 'burstMs'>,
): number {
  return Math.max(0, (idleMs - (stores - 1) * burstMs) / stores);
}

async function runRounds(
  title: string,
  works: readonly Work[],
  count: number,
  measure: (work: Work, round: number) => Promise<readonly Sample[]>,
): Promise<Rounds[]> {
  if (works.length === 0) return [];
  const all = works.map((work) => ({ work, samples: [] as Sample[] }));
  for (let round = 1; round <= count; round++) {
    progress(`${title}: round ${round} of ${count}`);
    for (const { work, samples } of all) samples.push(...(await measure(work, round)));
  }
  return all;
}

async function singleCalls(
  contenders: readonly Contender[],
  work: Work,
  { calls, pauseMs }: Sizes,
): Promise<Sample[]> {
  const turns = contenders.map((contender) => ({
    contender,
    latenciesMs: [] as number[],
    stop: contender.countCost(),
  }));
  for (let call = 0; call < calls; call++) {
    for (const { contender, latenciesMs } of turns) {
      latenciesMs.push(await contender.call(work));
      await sleep(pauseMs);
    }
  }
  return Promise.all(
    turns.map(async ({ contender, latenciesMs, stop }) => ({
      store: contender.name,
      latenciesMs,
      cost: await stop(calls),
    })),
  );
}

async function burst(
  contender: Contender,
  work: Work,
  { burstMs, callers }: Pick<Sizes, 'burstMs' | 'callers'>,
): Promise<Sample> {
  const latenciesMs: number[] = [];
  const stop = contender.countCost();
  const startMs = performance.now();
  const runCaller = async (): Promise<void> => {
    do latenciesMs.push(await contender.call(work));
    while (performance.now() - startMs < burstMs);
  };
  await Promise.all(Array.from({ length: callers }, runCaller));
  const perSecond = (1_000 * latenciesMs.length) / (performance.now() - startMs);
  return { store: contender.name, latenciesMs, perSecond, cost: await stop(latenciesMs.length) };
}
