/**
 * Random histories on several keys. Correct ones must be accepted, and for small ones the
 * brute-force checker must agree.
 */
import * as fc from 'fast-check';
import { amount } from '../evidence.ts';
import { checkSerializability, describeSerialCheck } from './serializability.ts';
import { isSerializableByBruteForce } from './several-keys-brute-force.test-support.ts';
import {
  makeHistory,
  type Shape,
  withSomethingWrong,
} from './several-keys-histories.test-support.ts';

function shapes(
  operationsMax: number,
  keysMax: number,
  unknownPercent: number,
): fc.Arbitrary<Shape> {
  return fc.record({
    seed: fc.nat(),
    operations: fc.integer({ min: 1, max: operationsMax }),
    keys: fc.integer({ min: 1, max: keysMax }),
    overlap: fc.integer({ min: 1, max: 4 }),
    unknownPercent: fc.constantFrom(0, unknownPercent),
  });
}

test('what a correct store answers is accepted', async () => {
  await fc.assert(
    fc.property(shapes(200, 6, 10), (shape) => {
      const result = checkSerializability(makeHistory(shape));
      if (result.kind !== 'ok') throw new Error(describeSerialCheck(result));
    }),
    { numRuns: amount(200, 2_000) },
  );
});

test('of a few operations, brute force says the same', async () => {
  const verdicts = { ok: 0, violation: 0, 'gave-up': 0 };
  await fc.assert(
    fc.property(shapes(6, 3, 40), fc.nat(), (shape, seed) => {
      const history = withSomethingWrong(makeHistory(shape), seed);
      const result = checkSerializability(history);
      verdicts[result.kind] += 1;
      if ((result.kind === 'ok') === isSerializableByBruteForce(history)) return;
      throw new Error(`${JSON.stringify(history, undefined, 1)}\n${describeSerialCheck(result)}`);
    }),
    { numRuns: amount(1_000, 20_000) },
  );
  expect(verdicts['gave-up']).toBe(0);
  // Both verdicts must be frequent, otherwise the agreement proves little.
  const runs = verdicts.ok + verdicts.violation;
  expect(Math.min(verdicts.ok, verdicts.violation)).toBeGreaterThan(runs / 10);
});
