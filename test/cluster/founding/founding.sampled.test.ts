/**
 * Lost disks under every way of starting a cluster, checked against the model of
 * `cluster-model.ts`.
 *
 * `SEED=N` chooses other lives. A failure prints its steps in the form of the fixed lives below.
 */
import { SeededRandom } from '@kvstore/std';
import { amount, longTest, someInCi } from '@kvstore/testing';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { ClusterModel, type Place } from './cluster-model.ts';
import { Machine } from './machine.ts';
import { type StepName, STEPS } from './steps.ts';
import { type WayName, WAYS } from './ways.ts';

type Move = readonly [StepName, Place];
/** Returns the next step, or undefined at the end of the life. */
type Chooser = (model: ClusterModel, done: number) => Move | undefined;

const SEED = Number(process.env['SEED'] ?? 1);
const LIFE_MS = 600_000;
const RANDOM_STEPS = 16;
/**
 * The steps to draw from, repeated by weight. Starts are frequent, because they reveal the effects
 * of earlier steps.
 */
const DECK: readonly StepName[] = [
  ...(Object.keys(STEPS) as StepName[]),
  ...Array.from({ length: 3 }, () => 'start' as const),
];

const directory = directoryForEachTest();

async function live(way: WayName, random: SeededRandom, choose: Chooser): Promise<void> {
  const model = new ClusterModel(WAYS[way], await Machine.three(directory.path));
  const done: string[] = [];
  const carryOut = async ([step, place]: Move): Promise<void> => {
    done.push(`${step} ${place.machine.number}`);
    await STEPS[step].run(place, model);
    await model.check();
  };
  try {
    const first = random.below(3);
    await model.setUp([...model.places.slice(first), ...model.places.slice(0, first)]);
    await model.check();
    for (let move = choose(model, 0); move !== undefined; move = choose(model, done.length)) {
      await carryOut(move);
    }
    for (const step of ['putDiskBack', 'start'] as const) {
      for (const place of model.places) {
        const isNeeded = !place.isRemoved && STEPS[step].isPossible(place, model);
        if (isNeeded) await carryOut([step, place]);
      }
    }
    await model.checkWrites();
  } catch (error) {
    const logs = model.places.map(({ machine }) => machine.output.slice(-3_000)).join('\n\n');
    throw new Error(`SEED=${SEED}, ${way}: ${done.join(', ')}\n${logs}`, { cause: error });
  }
}

function fixed(life: string): Chooser {
  const moves = life.split(', ').map((move) => move.split(' '));
  return (model, done) => {
    const [step, number] = moves[done] ?? [];
    if (step === undefined) return undefined;
    return [step as StepName, model.places[Number(number) - 1]!];
  };
}

function seeded(random: SeededRandom): Chooser {
  return (model, done) => {
    if (done >= RANDOM_STEPS) return undefined;
    const moves = DECK.flatMap((step) =>
      model.places
        .filter((place) => STEPS[step].isPossible(place, model))
        .map((place): Move => [step, place]),
    );
    return moves[random.below(moves.length)];
  };
}

const ALL_DOWN = 'kill 2, kill 3, loseDisk 1, start 1';

test.each<[WayName, string]>([
  ['start and join', 'loseDisk 1, start 1, kill 2, kill 3, kill 1, start 1'],
  ['start with init', `${ALL_DOWN}, init 1, start 2, init 1, start 3`],
])('%s: %s', (way, life) => live(way, new SeededRandom(SEED), fixed(life)), LIFE_MS);

// `members/second-store` has the fixed lives of a node with one founder.
longTest().each<[WayName, string]>([
  ['start and join', 'loseDisk 1, start 1, rejoin 1, loseDisk 2, start 2, loseDisk 3, start 3'],
  ['start and join', `${ALL_DOWN}, start 2, start 3, kill 1, start 1`],
  ['node with init', `${ALL_DOWN}, init 1, start 2, init 1`],
])('%s: %s', (way, life) => live(way, new SeededRandom(SEED), fixed(life)), LIFE_MS);

const lives = (Object.keys(WAYS) as WayName[]).flatMap((way, i) =>
  Array.from(
    { length: amount(0, 2, 1) },
    (_, round) => [way, 100 * SEED + 10 * i + round] as const,
  ),
);

longTest().each(someInCi(lives, 2))(
  '%s: random life %d',
  (way, seed) => {
    const random = new SeededRandom(seed);
    return live(way, random, seeded(random));
  },
  LIFE_MS,
);
