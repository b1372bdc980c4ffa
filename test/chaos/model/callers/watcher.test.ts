import { Readable } from 'node:stream';
import { wholeReplies } from './watcher.ts';

test('a snapshot keeps its pages across a progress message, and drops those of an abandoned one', async () => {
  const replies = Readable.from([
    { revision: 0, snapshot: { first: true }, events: [{ key: 'abandoned' }] },
    { revision: 0, snapshot: { first: true }, events: [{ key: 'a' }] },
    { revision: 0 },
    { revision: 7, snapshot: { last: true }, events: [{ key: 'b' }] },
    { revision: 8, events: [{ key: 'c' }] },
  ]);

  expect(await Array.fromAsync(wholeReplies(replies))).toEqual([
    { revision: 7, snapshot: { last: true }, events: [{ key: 'a' }, { key: 'b' }] },
    { revision: 8, events: [{ key: 'c' }] },
  ]);
});
