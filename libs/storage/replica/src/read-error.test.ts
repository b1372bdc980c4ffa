import { DecodeError, InvariantError } from '@kvstore/std';
import { concernsOneRead } from './read-error.ts';

test('a JavaScript error fails only one read, whereas a violated invariant or damaged data does not', () => {
  const errors = [
    new RangeError('too long'),
    new InvariantError('wrong'),
    new DecodeError('truncated'),
  ];
  expect(errors.map(concernsOneRead)).toEqual([true, false, false]);
});
