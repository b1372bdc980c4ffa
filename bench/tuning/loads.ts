/** The loads of `bench tuning`. Each writes, then reads, then writes again. */
import type { SeededRandom } from '@kvstore/std';

export interface Load {
  /** The percentage of writes in a write phase. A read phase has 100 minus this. */
  readonly writePercent: number;
  /** Whether each write inserts a new key. */
  readonly inserts: boolean;
  readonly popularity: 'zipf' | 'uniform';
}

export const LOADS = {
  updates: { writePercent: 100, inserts: false, popularity: 'zipf' },
  inserts: { writePercent: 100, inserts: true, popularity: 'zipf' },
  mixed: { writePercent: 90, inserts: false, popularity: 'zipf' },
  uniform: { writePercent: 100, inserts: false, popularity: 'uniform' },
} as const satisfies Readonly<Record<string, Load>>;

export const PHASES = ['write', 'read', 'write again'] as const;

/** Picks a key number below `keys`. Zipf has the exponent 1: the logarithm of the rank is uniform. */
export function pickKey({ popularity }: Load, keys: number, random: SeededRandom): number {
  if (popularity === 'uniform') return random.below(keys);
  return Math.floor((keys + 1) ** (random.below(2 ** 30) / 2 ** 30)) - 1;
}

/** Keys are scattered, so that popular keys are not neighbours, and new keys are not ascending. */
export function keyOf(n: number): Uint8Array {
  return Buffer.from(`user/${(Math.imul(n, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}`);
}
