/** The model of two regions and an edge. `SEED=N` repeats the steps of a seed, and `SEEDS=N` runs so many. */
import { amount } from '@kvstore/testing';
import { Operations } from './operations.test-support.ts';
import { Region } from './pair.test-support.ts';

afterEach(() => Region.closeAll());

const { SEED, SEEDS = SEED === undefined ? amount(2, 48) : 1 } = process.env;
const STEPS = SEED === undefined ? amount(8, 20) : 20;
/** A run mostly waits for the polls of its gateways. */
const AT_ONCE = 12;
const seeds = Array.from({ length: Number(SEEDS) }, (_, n) => Number(SEED ?? 1) + n);
const groups = [...Map.groupBy(seeds, (_, n) => Math.floor(n / AT_ONCE)).values()];

async function violationsOf(seed: number): Promise<string[]> {
  const model = await Operations.start(seed);
  try {
    for (let step = 0; step < STEPS; step++) await model.step();
    await model.end();
    return [];
  } catch (error) {
    return [`SEED=${seed}: ${model.trace.join(', ')}\n${(error as Error).stack}`];
  }
}

for (const group of groups) {
  test(`regions keep their invariants under any operations, seeds ${group[0]} to ${group.at(-1)}`, async () => {
    expect((await Promise.all(group.map(violationsOf))).flat()).toEqual([]);
  }, 300_000);
}
