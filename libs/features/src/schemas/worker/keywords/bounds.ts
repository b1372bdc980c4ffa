/** Exact checks of the numeric bound keywords, for schemas with integers that ajv would round. */
import type { JsonNumber } from '../json.ts';
import { toComparableNumber } from '../large-integers.ts';
import type { Check } from './replace-keyword.ts';

type Numeric = number | bigint;

interface Bound {
  readonly sign: string;
  readonly holds: (value: Numeric, limit: Numeric) => boolean;
}

export const BOUNDS = new Map<string, Bound>([
  ['maximum', { sign: '<=', holds: (value, limit) => value <= limit }],
  ['minimum', { sign: '>=', holds: (value, limit) => value >= limit }],
  ['exclusiveMaximum', { sign: '<', holds: (value, limit) => value < limit }],
  ['exclusiveMinimum', { sign: '>', holds: (value, limit) => value > limit }],
]);

export function boundCheck({ sign, holds }: Bound, written: JsonNumber): Check {
  const limit = toComparableNumber(written);
  const fault = { message: `must be ${sign} ${JSON.stringify(written)}` };
  return (value) => (holds(toComparableNumber(value as JsonNumber), limit) ? undefined : fault);
}
