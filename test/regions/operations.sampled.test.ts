/**
 * The models of two regions. `SEED=N` repeats the steps of a seed, and `SEEDS=N` runs N seeds
 * starting at that one.
 */
import { amount } from '@kvstore/testing';
import { MemoryRegion } from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { ActiveModel } from './active-model.ts';
import { StandbyModel } from './standby-model.ts';
import type { Model } from './steps.ts';

afterEach(() => MemoryRegion.closeAll());

const { SEED, SEEDS } = process.env;
const FIRST = Number(SEED ?? 1);
const COUNT = Number(SEEDS ?? (SEED === undefined ? amount(3, 48, 16) : 1));
const STEPS = (SEED ?? SEEDS) === undefined ? amount(6, 20) : 20;
/** Seeds run concurrently, because a run mostly waits for the polls of its gateways. */
const AT_ONCE = Number(process.env['AT_ONCE'] ?? 16);

/** Of four seeds, one has a witness and one is active-active. */
function modelOf(seed: number): Promise<Model> {
  return seed % 4 === 3 ? ActiveModel.start(seed) : StandbyModel.start(seed, seed % 4 === 2);
}

/** Returns whether the invariants have held. A violation is printed at once, because many seeds take long. */
async function run(seed: number): Promise<boolean> {
  let model: Model | undefined;
  try {
    model = await modelOf(seed);
    for (let step = 0; step < STEPS; step++) await model.step();
    await model.end();
    return true;
  } catch (error) {
    process.stderr.write(`SEED=${seed}: ${model?.trace.join(', ')}\n${(error as Error).stack}\n`);
    return false;
  } finally {
    await model?.close();
  }
}

test(
  `regions keep their invariants under any operations, seeds ${FIRST} to ${FIRST + COUNT - 1}`,
  async () => {
    const seeds = Array.from({ length: COUNT }, (_, n) => FIRST + n).values();
    const failed: number[] = [];
    const work = async (): Promise<void> => {
      for (const seed of seeds) if (!(await run(seed))) failed.push(seed);
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    expect(failed).toEqual([]);
  },
  Math.ceil(COUNT / AT_ONCE) * 900_000,
);
