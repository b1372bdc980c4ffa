import { linkedThreads } from '@kvstore/testing';
import { createDuplicateLineFilter } from './log-once.ts';

test('a line that several threads log within a minute is written only once', () => {
  let seconds = 5;
  const threads = linkedThreads(2).map((thread) =>
    createDuplicateLineFilter(thread, () => seconds),
  );
  const dropped = (fields = {}) => threads.map((isDuplicate) => isDuplicate('changed', fields));
  expect(dropped()).toEqual([false, true, true]);
  expect(dropped()).toEqual([false, true, true]);
  expect(dropped({ request_id: 'a' })).toEqual([false, false, false]);
  threads.reverse();
  expect(dropped({ path: 'other' })).toEqual([false, true, true]);
  seconds += 60;
  expect(dropped()).toEqual([false, true, true]);
});
