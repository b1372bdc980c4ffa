/**
 * The seeded bugs of one test run: ten in a row, chosen by the seed of the run. CI always has the
 * same ten, and each nightly run takes the next ten. Each is searched from the seed that last
 * caught it, which catches it again as long as the order of events is unchanged; after that the
 * search is a matter of chance.
 *
 * The search must not fail by chance. A bug that was first caught at seed n by a search from 1 is
 * missed by W further seeds with probability n(n+1) / ((n+W)(n+W+1)), assuming a uniform prior on
 * the catch rate. With W = 30 n that is about 1 in 1,000. Where W would take minutes, only the gate
 * runs the bug (`mutation-gate.ts`).
 */
import { MUTANTS } from './catalogue.ts';
import type { Mutant } from './mutant.ts';
import { caughtAt } from './mutation-gate.ts';

const PER_RUN = 10;
const CAUGHT_AT_MAX = 50;
const SEEDS_PER_SEED = 30;
const SEEDS_MIN = 500;

interface Turn {
  readonly mutant: Mutant;
  readonly firstSeed: number;
  readonly seeds: number;
}

export function turnOf(runSeed: number): readonly Turn[] {
  const caught = caughtAt();
  const turns = MUTANTS.map((mutant): Turn => {
    const firstSeed = caught[mutant.id] ?? 1;
    return { mutant, firstSeed, seeds: Math.max(SEEDS_MIN, SEEDS_PER_SEED * firstSeed) };
  }).filter(({ firstSeed }) => firstSeed <= CAUGHT_AT_MAX);
  const first = ((runSeed - 1) * PER_RUN) % turns.length;
  return [...turns.slice(first), ...turns.slice(0, first)].slice(0, PER_RUN);
}
