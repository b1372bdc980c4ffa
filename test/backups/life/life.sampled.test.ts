/**
 * Checks a store's life against a model: writes, users, rules, backups and their damage, restores,
 * recoveries, copied directories and changes of members and keys in a random order. A restore gives
 * an earlier state, with its access protection. A refusal has changed nothing, what is reported as
 * restorable restores, and no id or revision comes twice.
 *
 * `SEED=N` chooses another life, and `STEPS=a,b` names its steps.
 */
import { SeededRandom } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Life } from './life.ts';
import { BackupSite } from './site.ts';
import { STEPS } from './steps.ts';

type Step = keyof typeof STEPS;

const { SEED: given, STEPS: named } = process.env;
const SEED = Number(given ?? 2);
/** A step takes seconds, and a long life has every step. */
const LIFE_MS_MAX = 30 * 60_000;
const ALL = Object.keys(STEPS) as Step[];

const directory = directoryForEachTest();

/** Each step at most once, so that a long life has them all. Users come early: most steps differ with them. */
function stepsOf(random: SeededRandom): readonly Step[] {
  if (named) return named.split(',') as Step[];
  const deck = [...ALL];
  const drawn = Array.from({ length: amount(1, ALL.length) }, () =>
    deck.splice(random.below(deck.length), 1),
  ).flat();
  return [...drawn.toSpliced(random.below(3), 0, 'changeUsers'), 'restoreElsewhere'];
}

test(
  `seed ${SEED}: every restore gives a state that was acknowledged`,
  async () => {
    const random = new SeededRandom(SEED);
    const site = new BackupSite(directory.path);
    const life = new Life(site, random, await site.start(site.newFolder()));
    const done: Step[] = [];
    try {
      await life.settle();
      for (const step of stepsOf(random)) {
        done.push(step);
        await STEPS[step](life);
        await life.settle();
      }
    } catch (error) {
      const logs = life.nodes.map(({ process }) => process.output.slice(-3_000)).join('\n');
      throw new Error(`SEED=${SEED}, after ${done.join(',')}\n${logs}`, { cause: error });
    }
  },
  LIFE_MS_MAX,
);
