import { randomInt } from 'node:crypto';
import { SeededRandom } from '@kvstore/std';

/** Seeded once per process. Not for values that must be secret. */
export function systemRandom(): SeededRandom {
  return new SeededRandom(randomInt(2 ** 47));
}
