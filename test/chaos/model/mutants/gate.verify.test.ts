/** The gate of the model: ordinary seeds catch each seeded bug. `RUN_SEED` chooses other seeds. */
import { join } from 'node:path';
import { runSeed, someInCi } from '@kvstore/testing';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { circumstancesOf } from '../circumstances.ts';
import { describeSeed } from '../report.ts';
import { runModel } from '../seed-run.ts';
import { MUTANTS, type ProductMutant } from './catalogue.ts';
import { mutatedProduct } from './mutated-product.ts';

const SEEDS_MAX = 5;
const BUG_MS_MAX = 1_800_000;

function seedsFor({ age }: ProductMutant): readonly number[] {
  const seeds: number[] = [];
  for (let seed = SEEDS_MAX * (runSeed() - 1) + 1; seeds.length < SEEDS_MAX; seed++)
    if (age === undefined || circumstancesOf(seed).age === age) seeds.push(seed);
  return seeds;
}

test.each(someInCi(MUTANTS, 1))(
  '$id: the model notices that $title',
  async (mutant) => {
    const folder = temporaryDirectory();
    using cleanup = new DisposableStack();
    cleanup.defer(folder.remove);
    const product = await mutatedProduct(mutant, folder.path);
    const survived: string[] = [];
    for (const seed of seedsFor(mutant)) {
      const report = await runModel(seed, product, join(folder.path, 'evidence'));
      const caught = report.violations.filter(({ rule }) => mutant.breaks.includes(rule));
      if (caught.length > 0) {
        const [{ rule, reason }] = caught as [(typeof caught)[number]];
        const where = `seed ${survived.length + 1} of ${SEEDS_MAX}`;
        process.stderr.write(
          `${mutant.id}: ${where}, ${caught.length}× [${rule}] ${reason.slice(0, 100)}\n`,
        );
        return;
      }
      survived.push(describeSeed(report));
    }
    throw new Error(`the bug has survived:\n${survived.join('\n')}`);
  },
  BUG_MS_MAX,
);
