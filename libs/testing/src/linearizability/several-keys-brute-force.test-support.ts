/**
 * A slow and simple checker for a few operations. It tries every order, and every possible outcome
 * of writes without an answer.
 */
import { isDeepStrictEqual } from 'node:util';
import { answer, type State } from './plain-store.test-support.ts';
import type { AnyOperation } from './several-keys.ts';

export function isSerializableByBruteForce(history: readonly AnyOperation[]): boolean {
  const operations = history.filter(({ result }) => result.kind !== 'not-applied');
  const told = operations.map(({ result }) => ('revision' in result ? result.revision : 0));
  return hasOrder(operations, new Map(), 0, Math.max(0, ...told) + operations.length);
}

/** `revision` is a lower bound for the revision of the store. */
function hasOrder(
  left: readonly AnyOperation[],
  state: State,
  revision: number,
  revisionMax: number,
): boolean {
  const answered = left.filter(({ result }) => 'revision' in result);
  if (answered.length === 0) return true;
  return left.some((next) => {
    if (answered.some((other) => other.return < next.call)) return false;
    const rest = left.filter((other) => other !== next);
    if ('revision' in next.result) {
      const at = next.result.revision;
      const { after, result } = answer(state, next, at);
      if (after === state ? at < revision : at <= revision) return false;
      return agrees(next.result, result) && hasOrder(rest, after, at, revisionMax);
    }
    for (let at = revision + 1; at <= revisionMax; at++) {
      const { after } = answer(state, next, at);
      if (after !== state && hasOrder(rest, after, at, revisionMax)) return true;
    }
    return false;
  });
}

/** Whether everything that was answered is right. Undefined fields were not answered. */
function agrees(told: unknown, actual: unknown): boolean {
  if (Array.isArray(told) && Array.isArray(actual)) {
    return told.length === actual.length && told.every((each, at) => agrees(each, actual[at]));
  }
  if (typeof told !== 'object' || told === null) return isDeepStrictEqual(told, actual);
  return Object.entries(told).every(([name, value]) => {
    return value === undefined || agrees(value, (actual as Record<string, unknown>)[name]);
  });
}
