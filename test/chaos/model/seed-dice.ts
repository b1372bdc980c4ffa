/** Each subject of a seed has its own dice. Dice with the same seed would tie their first draws to each other. */
import { Dice } from '@kvstore/testing';

const SUBJECTS = ['callers', 'outage', 'run', 'fields'] as const;

export function diceOf(seed: number, subject: (typeof SUBJECTS)[number]): Dice {
  return new Dice(SUBJECTS.indexOf(subject) * 2 ** 32 + seed);
}
