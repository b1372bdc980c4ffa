import type { NodeStatus } from '@kvstore/cluster-client';
import { FEATURE_LEVEL, type GatewayClaim, LEVEL_FLOOR } from '@kvstore/contract';
import { levelHold } from './level-hold.ts';

const HELD = {
  name: 'gateway-2',
  session: 1,
  knows: LEVEL_FLOOR,
  isHeld: true,
  formerSessions: [],
};

function nodesAt(featureLevel: number, ...gateways: readonly GatewayClaim[]): NodeStatus[] {
  const sessions = gateways.map(({ session }) => ({ id: session }));
  const node = { node: 'node-1', consensus: { gateways }, storage: { featureLevel, sessions } };
  return [node as unknown as NodeStatus];
}

test('a held level lists the features of each higher level', () => {
  const { limit, waiting } = levelHold(LEVEL_FLOOR, nodesAt(LEVEL_FLOOR));
  expect(limit).toBe(LEVEL_FLOOR);
  expect(waiting).toHaveLength(FEATURE_LEVEL - LEVEL_FLOOR);
  expect(waiting.at(-1)).toMatch(new RegExp(`^\\w.* \\(level ${FEATURE_LEVEL}\\)$`));
});

test('nothing waits for a limit at the newest level', () => {
  const hold = levelHold(FEATURE_LEVEL, nodesAt(FEATURE_LEVEL));
  expect(hold).toEqual({ limit: FEATURE_LEVEL, waiting: [] });
});

test('a gateway without a limit shows that of another one', () => {
  expect(levelHold(undefined, nodesAt(LEVEL_FLOOR, HELD)).limit).toBe(LEVEL_FLOOR);
});

test('the former session of a gateway that has restarted without its limit is no hold', () => {
  const restarted = { name: HELD.name, session: 2, knows: FEATURE_LEVEL, formerSessions: [] };
  expect(levelHold(undefined, nodesAt(LEVEL_FLOOR, HELD, restarted)).limit).toBeNull();
});

test('nothing waits for a limit that was set too late', () => {
  expect(levelHold(LEVEL_FLOOR, nodesAt(FEATURE_LEVEL)).waiting).toEqual([]);
});
