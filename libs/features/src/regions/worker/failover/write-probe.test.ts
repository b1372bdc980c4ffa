import type { NodeStatus, WriteResult } from '@kvstore/cluster-client';
import { failure, SpaceLevel } from '@kvstore/contract';
import { WriteProbe } from './write-probe.ts';

const REJECTED = { outcome: { kind: 'rejected' } } as WriteResult;
const SHED = failure('OVERLOADED', 'too many writes are waiting');
const LATE = failure('COMMIT_UNKNOWN', 'no outcome in time');
const REFUSED = failure('UNAVAILABLE', 'refused');
const LOW = { space: { admission: SpaceLevel.low } };
const FULL = { spaceError: 'ENOSPC' };

test.each([
  { title: 'a rejected write', written: REJECTED },
  { title: 'a shed write among applied ones', written: SHED, entries: 9 },
  { title: 'a late write among applied ones', written: LATE, entries: 1 },
  { title: 'a full follower', written: REJECTED, member: { ...FULL, role: 'follower' } },
  { title: 'a shed write alone', written: SHED, problem: 'does not advance' },
  { title: 'a late write alone', written: LATE, problem: 'does not advance' },
  { title: 'a refusal while keys expire', written: REFUSED, entries: 1, problem: 'refused' },
  { title: 'a write that fits a full leader', written: REJECTED, member: FULL, problem: 'is full' },
  {
    title: 'a store that admits only deletes',
    written: REJECTED,
    member: LOW,
    problem: 'is full',
  },
])('the probe judges $title', async ({ written, entries = 0, member, problem }) => {
  let appliedIndex = 1;
  const status = async () => {
    appliedIndex += entries;
    return [{ consensus: { role: 'leader', ...member }, storage: { appliedIndex } } as NodeStatus];
  };
  const probe = new WriteProbe({ write: async () => written, admin: { status } }, 1_000);
  await probe.run();
  await probe.run();
  expect(probe.problem).toEqual(problem && expect.stringContaining(problem));
});
