import { nodeId } from '@kvstore/std';
import { freezeShare } from './freeze-share.ts';

const nodes = [3, 1, 2].map((number) => nodeId(`node-${number}`));

test('each member freezes at a different fraction of the limits, regardless of the order of the member list', () => {
  const shares = nodes.map((node) => freezeShare(node, nodes));
  expect(shares).toEqual(nodes.map((node) => freezeShare(node, nodes.toReversed())));
  expect(new Set(shares).size).toBe(3);
  expect(Math.min(...shares)).toBeGreaterThan(0.6);
  expect(Math.max(...shares)).toBe(1);
});

test('a single member, or one that is not on the list, uses the limits unchanged', () => {
  const [one] = nodes as [(typeof nodes)[number]];
  expect(freezeShare(one, [one])).toBe(1);
  expect(freezeShare(nodeId('node-9'), nodes)).toBe(1);
});
