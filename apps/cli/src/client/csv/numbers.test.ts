import { equalsMissingValue } from './numbers.ts';

test.each([
  ['9223372036854775806', false],
  ['9223372036854775807.0', true],
])('a 64-bit marker is compared with all digits of %s', (cell, isMarked) => {
  expect(equalsMissingValue(cell, 'point', ['9223372036854775807'])).toBe(isMarked);
});
