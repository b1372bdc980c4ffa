import type { NodeStatus } from '@kvstore/cluster-client';
import { wrongClocks } from './wrong-clocks.ts';

const warningsOf = (role: string, aheadMs: number): readonly string[] =>
  wrongClocks([{ consensus: { role, time: { aheadMs } } } as NodeStatus]);

test('the status warns if log time is more than a minute ahead at the leader', () => {
  expect(warningsOf('leader', 60_001)).toEqual([expect.stringMatching(/^log time, .* ahead/)]);
  expect(warningsOf('leader', 60_000)).toEqual([]);
  expect(warningsOf('follower', 60_001)).toEqual([]);
});
