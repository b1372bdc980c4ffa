/** What the models of regions have in common. */
import type { SeededRandom } from '@kvstore/std';

export interface Model {
  /** The steps so far, for the report of a violation. */
  readonly trace: readonly string[];
  /** Both methods reject if an invariant is violated. */
  step(): Promise<void>;
  end(): Promise<void>;
  close(): Promise<void>;
}

export type Step = readonly [weight: number, name: string, take: () => unknown];

export function pickStep(random: SeededRandom, steps: readonly Step[]): Step {
  const weighted = steps.flatMap((step) => Array<Step>(step[0]).fill(step));
  return weighted[random.below(weighted.length)] as Step;
}
