/** Runs the model of founding, with the seeded bug that its argument names, and prints the first violation. */
import { FOUNDING_MUTANTS } from '../mutants/founding-mutants.ts';
import { loadMutant } from '../mutants/source-hooks.ts';

const SEEDS = 2_000;

const mutant = FOUNDING_MUTANTS.find(({ id }) => id === process.argv[2]);
if (mutant !== undefined) loadMutant(mutant);
const { runFoundingSeed } = await import('./founding-model.ts');
for (let seed = 1; seed <= SEEDS; seed++) {
  const violation = runFoundingSeed(seed);
  if (violation === undefined) continue;
  process.stdout.write(`seed ${seed}: ${violation}\n`);
  break;
}
