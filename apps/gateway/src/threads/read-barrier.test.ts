import { VirtualTime } from '@kvstore/testing';
import { BUSY_MS, HELD_MAX, READ_BARRIER_MS, ReadBarrier } from './read-barrier.ts';

/** Each letter is a thread, and a capital one is busy. The threads in `known` have just had a round. */
function barrierAfter(known: string) {
  const time = new VirtualTime();
  const groups: string[] = [];
  const barrier = new ReadBarrier(time, time, (group) => {
    const names = group.map(({ thread, isBusy }) => {
      const name = String.fromCharCode(thread);
      return isBusy ? name.toUpperCase() : name;
    });
    groups.push(names.join(''));
  });
  const ask = (threads: string): void => {
    for (const name of threads) {
      const small = name.toLowerCase();
      barrier.add({ thread: small.charCodeAt(0), isBusy: name !== small });
    }
  };
  ask(known);
  barrier.flush();
  groups.length = 0;
  return { time, groups, ask };
}

test.each([
  ['threads with few reads never wait', 'abcdefg', 'abc', ['a', 'b', 'c']],
  ['no request waits beside two busy threads', 'AB', 'AAcB', ['A', 'A', 'c', 'B']],
  ['two of three busy threads do not wait for the third', 'ABC', 'ABBA', ['AB', 'BA']],
  ['five of seven busy threads share a round', 'ABCDEFG', 'ABCDEFGABC', ['ABCDE', 'FGABC']],
  ['other threads join a round, and start none', 'ABC', 'xyAzB', ['xyAzB']],
  ['a thread that asks twice counts once', 'ABC', 'AAB', ['AAB']],
  ['a thread stays busy through a small round', 'ABC', 'ab', ['ab']],
])('%s', (_, known, asking, expected) => {
  const { time, groups, ask } = barrierAfter(known);
  ask(asking);
  expect(groups).toEqual(expected);
  expect(time.hasTimers).toBe(false);
});

test.each([3, 5, 7, 26])(
  '%i busy threads that each ask 100 times take at most 170 rounds',
  (count) => {
    const threads = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'.slice(0, count);
    const { time, groups, ask } = barrierAfter(threads);
    ask(threads.repeat(100));
    time.goTo(READ_BARRIER_MS);
    expect(groups.length).toBeLessThanOrEqual(170);
    expect(groups.join('')).toBe(threads.repeat(100));
  },
);

test('requests wait for absent threads until a period after the previous group', () => {
  const { time, groups, ask } = barrierAfter('ABCDE');
  ask('A');
  time.goTo(READ_BARRIER_MS - 1);
  ask('B');
  expect(groups).toEqual([]);
  time.goTo(READ_BARRIER_MS);
  expect(groups).toEqual(['AB']);
});

test('a request that follows a pause does not wait', () => {
  const { time, groups, ask } = barrierAfter('ABC');
  time.goTo(READ_BARRIER_MS);
  ask('A');
  expect(groups).toEqual(['A']);
});

test('threads that are no longer busy are not awaited', () => {
  const { time, groups, ask } = barrierAfter('ABC');
  time.goTo(BUSY_MS);
  ask('AA');
  expect(groups).toEqual(['A', 'A']);
});

test('a full group is released at once', () => {
  const { groups, ask } = barrierAfter('ABC');
  ask('x'.repeat(HELD_MAX));
  expect(groups).toEqual(['x'.repeat(HELD_MAX)]);
});
