import { configurationOf, type Configuration } from '@kvstore/raft';
import { logIndex, nodeId, type NodeId } from '@kvstore/std';
import { Members } from './members.ts';

const [n1, n2, n3, n4, n5] = [1, 2, 3, 4, 5].map((i) => nodeId(`node-${i}`)) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
  NodeId,
];
const three = configurationOf([n1, n2, n3]);
const joint: Configuration = { ...three, voters: [n3, n4, n5], outgoing: [n1, n2, n3] };
const at = (index: number, configuration: Configuration) => ({
  index: logIndex(index),
  configuration,
});
const values =
  (...of: [NodeId, number][]) =>
  (node: NodeId) =>
    new Map(of).get(node);

test('during a joint change, a majority of both configurations is needed', () => {
  const members = new Members(at(0, joint));
  expect(members.reachedByMajority(values([n3, 9], [n4, 9], [n5, 9]))).toBeUndefined();
  expect(members.reachedByMajority(values([n1, 4], [n3, 7], [n4, 6], [n5, 1]))).toBe(4);
  expect(members.reachedByMajority(values([n1, 9], [n2, 9], [n4, 5], [n5, 3]))).toBe(3);
});

test('a member that does not vote is not counted', () => {
  const members = new Members(at(0, { ...three, joining: [n4] }));
  expect(members.reachedByMajority(values([n1, 5], [n4, 9]))).toBeUndefined();
  expect(members.all).toEqual([n1, n2, n3, n4]);
});

test('a configuration is settled when it is committed, simple and in force', () => {
  const members = new Members(at(0, three));
  expect(members.settled).toBeUndefined();
  members.update(undefined, logIndex(1));
  expect(members.settled?.configuration).toBe(three);
  members.update(at(5, joint), logIndex(4));
  expect(members.settled).toBeUndefined();
  expect(members.committed?.configuration).toBe(three);
  members.update(undefined, logIndex(5));
  expect(members.settled).toBeUndefined();
  expect(members.committed?.configuration).toBe(joint);
  members.update(at(6, configurationOf([n3, n4, n5])), logIndex(6));
  expect(members.settled?.index).toBe(6);
});

test('a single voter cannot hand leadership over, with or without a learner beside it', () => {
  const alone = { ...configurationOf([n1]), joining: [n2] };
  expect(new Members(at(0, alone)).hasOtherVoters(n1)).toBe(false);
  expect(new Members(at(0, { ...alone, outgoing: [n1, n3] })).hasOtherVoters(n1)).toBe(true);
});
