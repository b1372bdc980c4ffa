import { randomInt } from 'node:crypto';
import { SeededRandom } from '@kvstore/std';

/** Seeded once per process; what it decides needs no secrecy. */
export function systemRandom(): SeededRandom {
  return new SeededRandom(randomInt(2 ** 47));
}
