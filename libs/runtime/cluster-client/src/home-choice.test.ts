import { type NodeId, nodeId } from '@kvstore/std';
import { HomeChoice } from './home-choice.ts';

const nodes = (...numbers: readonly number[]): NodeId[] => numbers.map((n) => nodeId(`node-${n}`));
const [n1, n2, n3] = nodes(1, 2, 3) as [NodeId, NodeId, NodeId];
const ALL = [n1, n2, n3];

let nowMs = 0;
const clock = { monotonicMs: () => nowMs, wallMs: () => 0 };

/** How many of twelve gateways end up at each healthy storage, if all discovered `good[0]` first. */
function shares(members: readonly NodeId[], good: readonly NodeId[]): readonly number[] {
  const homes = Array.from({ length: 12 }, (_, number) => {
    const choice = new HomeChoice(number, clock);
    choice.choose(members, good.slice(0, 1));
    for (const node of good) choice.recordBeacon(node, members, good);
    nowMs += 2_000;
    return choice.choose(members, good);
  });
  return good.map((node) => homes.filter((home) => home === node).length);
}

test('gateways without a storage spread evenly over the current members', () => {
  expect(shares(ALL, ALL)).toEqual([4, 4, 4]);
  expect(shares(nodes(10, 2, 4, 3), nodes(3, 4, 2, 10))).toEqual([3, 3, 3, 3]);
});

test('the gateways of a storage that is down spread evenly over the others', () => {
  expect(shares(ALL, [n3, n1])).toEqual([6, 6]);
  expect(shares(nodes(1, 2, 3, 4), nodes(4, 2, 3))).toEqual([4, 4, 4]);
});

test('a gateway does not return to a storage that has been silent since it failed', () => {
  const choice = new HomeChoice(n2, clock);
  choice.choose(ALL, [n1, n3]);
  choice.recordBeacon(n1, ALL, ALL);
  nowMs += 5_000;
  expect(choice.choose(ALL, ALL)).toBe(n3);
  choice.recordBeacon(n2, ALL, ALL);
  expect(choice.choose(ALL, ALL)).toBe(n2);
});

test('a storage that fails after each return is waited for twice as long, up to a minute', () => {
  const choice = new HomeChoice(n2, clock);
  const waits = Array.from({ length: 7 }, () => {
    expect(choice.choose(ALL, [n1, n3])).toBe(n3);
    const sinceMs = nowMs;
    choice.recordBeacon(n2, ALL, ALL);
    while (choice.choose(ALL, ALL) !== n2) nowMs += 1_000;
    return (nowMs - sinceMs) / 1_000;
  });
  expect(waits).toEqual([2, 4, 8, 16, 32, 60, 60]);
  nowMs += 60_000;
  choice.choose(ALL, [n1, n3]);
  choice.recordBeacon(n2, ALL, ALL);
  nowMs += 2_000;
  expect(choice.choose(ALL, ALL)).toBe(n2);
});
