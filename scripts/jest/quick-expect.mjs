/**
 * Jest's `expect` builds all its matchers and captures a stack trace at each call, and models call it millions of times.
 * This wrapper returns at once from a common assertion that holds. Every other call goes to Jest, for its verdict and
 * its message.
 */

/** @param {typeof expect} whole */
export function quickExpect(whole) {
  const equals = equalityOf(whole);
  const ofNumbers = (holds) => (a, b) =>
    typeof a === 'number' && typeof b === 'number' && holds(a, b);
  const shortcuts = new Map(
    Object.entries({
      toBe: Object.is,
      toBeUndefined: (actual) => actual === undefined,
      toEqual: equals,
      toBeLessThan: ofNumbers((a, b) => a < b),
      toBeLessThanOrEqual: ofNumbers((a, b) => a <= b),
      toBeGreaterThan: ofNumbers((a, b) => a > b),
      toBeGreaterThanOrEqual: ofNumbers((a, b) => a >= b),
    }),
  );
  const matchers = {
    get({ actual }, name) {
      const holds = shortcuts.get(name);
      if (holds === undefined) return whole(actual)[name];
      return (...expected) =>
        holds(actual, expected[0]) ? undefined : whole(actual)[name](...expected);
    },
  };
  return new Proxy(whole, { apply: (_whole, _this, [actual]) => new Proxy({ actual }, matchers) });
}

/** The comparison of `toEqual`, whose parts Jest gives only to a custom matcher. */
function equalityOf(whole) {
  let context;
  whole.extend({
    toLendItsContext() {
      context = this;
      return { pass: true };
    },
  });
  whole().toLendItsContext();
  const testers = [...context.customTesters, context.utils.iterableEquality];
  return (actual, expected) => context.equals(actual, expected, testers);
}
