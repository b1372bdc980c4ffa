/**
 * How long an idempotency key is remembered. The key may specify its lifetime in a suffix:
 *
 *   8f2c;ttl=10m     a number of s, m or h without leading zeros; 1 minute to 24 hours
 *
 * A suffix of any other form has no special meaning. The suffix is part of the key, so keys with
 * different lifetimes are different keys. All replicas must compute the same lifetime, so these
 * rules must never change without a new feature level.
 */
export interface IdempotencyLife {
  /** The suffix as written in the key, including the `;`. Empty if the key has none. */
  readonly parameter: string;
  readonly ms: number;
}

const PARAMETER = /;ttl=([1-9]\d{0,4})([smh])$/;
const UNIT_MS = { s: 1_000, m: 60_000, h: 3_600_000 } as const;
const LIFE_MS_MIN = 60_000;
const LIFE_MS_MAX = 24 * 60 * 60 * 1000;

/** The lifetime of a key without a `ttl` parameter, and of every key below feature level 4. */
export const DEFAULT_LIFE: IdempotencyLife = { parameter: '', ms: LIFE_MS_MAX };

export function idempotencyLife(key: string): IdempotencyLife {
  const [parameter, count, unit] = PARAMETER.exec(key) ?? [];
  if (parameter === undefined) return DEFAULT_LIFE;
  const ms = Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  return ms < LIFE_MS_MIN || ms > LIFE_MS_MAX ? DEFAULT_LIFE : { parameter, ms };
}
