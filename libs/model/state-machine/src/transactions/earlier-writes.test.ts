import * as fc from 'fast-check';
import { earlierWrites } from './earlier-writes.ts';

test('short and long lists name the first earlier write of each key', async () => {
  const operation = fc.record({
    kind: fc.constantFrom('put', 'get', 'get', 'delete', 'add'),
    key: fc.uint8Array({ minLength: 1, maxLength: 3, max: 2 }),
  });
  await fc.assert(
    fc.property(fc.array(operation, { maxLength: 60, size: 'max' }), (operations) => {
      const expected = operations.map(({ key }, place) =>
        operations
          .slice(0, place)
          .findIndex((other) => other.kind !== 'get' && other.key.join() === key.join()),
      );
      expect(earlierWrites(operations)).toEqual(expected);
    }),
  );
});
