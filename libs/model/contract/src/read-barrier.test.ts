import { VirtualTime } from '@kvstore/testing';
import { BUSY_MS, HELD_MAX, READ_BARRIER_MS, ReadBarrier } from './read-barrier.ts';

/** Each letter is a gateway, and a capital one is busy. The gateways in `known` have just had a round. */
function barrierAfter(known: string) {
  const time = new VirtualTime();
  const groups: string[] = [];
  const barrier = new ReadBarrier(time, time, (group) => {
    const names = group.map(({ gateway, isBusy }) => (isBusy ? gateway.toUpperCase() : gateway));
    groups.push(names.join(''));
  });
  const ask = (gateways: string): void => {
    for (const name of gateways) {
      const gateway = name.toLowerCase();
      barrier.add({ gateway, isBusy: name !== gateway });
    }
  };
  ask(known);
  barrier.flush();
  groups.length = 0;
  return { time, groups, ask };
}

test.each([
  ['gateways with few reads never wait', 'abcdefg', 'abc', ['a', 'b', 'c']],
  ['no request waits beside two busy gateways', 'AB', 'AAcB', ['A', 'A', 'c', 'B']],
  ['two of three busy gateways do not wait for the third', 'ABC', 'ABBA', ['AB', 'BA']],
  ['five of seven busy gateways share a round', 'ABCDEFG', 'ABCDEFGABC', ['ABCDE', 'FGABC']],
  ['other gateways join a round, and start none', 'ABC', 'xyAzB', ['xyAzB']],
  ['a gateway that asks twice counts once', 'ABC', 'AAB', ['AAB']],
  ['a gateway stays busy through a small round', 'ABC', 'ab', ['ab']],
])('%s', (_, known, asking, expected) => {
  const { time, groups, ask } = barrierAfter(known);
  ask(asking);
  expect(groups).toEqual(expected);
  expect(time.hasTimers).toBe(false);
});

test.each([3, 5, 7, 26])(
  '%i busy gateways that each ask 100 times take at most 170 rounds',
  (count) => {
    const gateways = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'.slice(0, count);
    const { time, groups, ask } = barrierAfter(gateways);
    ask(gateways.repeat(100));
    time.goTo(READ_BARRIER_MS);
    expect(groups.length).toBeLessThanOrEqual(170);
    expect(groups.join('')).toBe(gateways.repeat(100));
  },
);

test('requests wait for absent gateways until a period after the previous group', () => {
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

test('gateways that are no longer busy are not awaited', () => {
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
