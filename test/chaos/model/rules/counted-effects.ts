/** The rules `once` and `definite-error` for the effects of transactions and jobs. */
import type { CountedEffect, History, Violation } from '../history.ts';
import { isUnknown } from '../wires/wire.ts';

export function countViolations(
  effects: readonly CountedEffect[],
  counts: ReadonlyMap<string, number>,
): Violation[] {
  return effects.flatMap(({ keys, calls, mayOutliveErrors = false }): Violation[] => {
    const must = calls.some(({ code }) => code === 'OK');
    const may = must || mayOutliveErrors || calls.some(({ code }) => isUnknown(code));
    const found = keys.map((key) => counts.get(key) ?? 0);
    const areAll = (count: number) => found.every((each) => each === count);
    if ((may && areAll(1)) || (!must && areAll(0))) return [];
    const reason = `an effect is lost or repeated: ${keys.join()} happened ${found.join()} times`;
    return [{ rule: may ? 'once' : 'definite-error', reason, calls }];
  });
}

export function removalViolations(
  { removals, runs }: Pick<History, 'removals' | 'runs'>,
  counts: ReadonlyMap<string, number>,
): Violation[] {
  return removals.flatMap(({ effect, claims, calls }): Violation[] => {
    if (counts.has(effect))
      return [{ rule: 'once', reason: `a removed job was completed: ${effect}`, calls }];
    if ((runs.get(effect) ?? 0) <= claims) return [];
    return [{ rule: 'once', reason: `a removed job was claimed: ${effect}`, calls }];
  });
}
