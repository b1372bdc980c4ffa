import { FEATURE_LEVEL, type WorkLimit, workLimitFor } from '@kvstore/state-machine';
import { assert, crash } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import type { KvCluster, NodeStatus } from './kv-cluster.ts';
import { WorkLimitTracker } from './work-limit.ts';

const MIB = 1024 ** 2;
const automatic = (mib: number) => ({ bytes: workLimitFor(mib * MIB), isAutomatic: true });

/** `memories` has the MiB of each member, or 0 for one that does not answer. */
async function tracked(before: WorkLimit, memories: readonly number[]) {
  let workLimit = before;
  const timers = new VirtualTime();
  const statusOf = (mib: number) => {
    const storage = { appliedIndex: 1, workLimit, memory: { limitBytes: mib * MIB } };
    return { node: 'node', storage: mib === 0 ? undefined : storage } as NodeStatus;
  };
  const write: KvCluster['write'] = async (request) => {
    assert(request.kind === 'set-work-limit', 'another write');
    workLimit = request.limit;
    return { kind: 'decided', outcome: { kind: 'work-limit', ...workLimit } };
  };
  const client = { featureLevel: FEATURE_LEVEL, write };
  const ask = async () => memories.map(statusOf);
  new WorkLimitTracker({ client, fetchStatuses: ask, timers, onFatal: crash }).recheck();
  await new Promise(setImmediate);
  timers.goTo(1_000);
  await new Promise(setImmediate);
  return { ...workLimit, asksAgain: timers.hasTimers };
}

test.each([512, 4_096])(
  'the limit for %i MiB moves to that of the smallest member',
  async (mib) => {
    const after = await tracked(automatic(mib), [2_048, 1_024, 2_048]);
    expect(after).toEqual({ ...automatic(1_024), asksAgain: false });
  },
);

test('the limit stays at 256 MiB on a large machine', async () => {
  expect(await tracked(automatic(24_000), [24_000])).toMatchObject({ bytes: 256 * MIB });
});

test('while a member is silent, the limit falls and does not rise', async () => {
  const low = { ...automatic(512), asksAgain: true };
  expect(await tracked(automatic(512), [1_024, 0])).toEqual(low);
  expect(await tracked(automatic(1_024), [512, 0])).toEqual(low);
});

test('a limit that an operator has set is kept', async () => {
  const limit = { bytes: 500 * MIB, isAutomatic: false };
  expect(await tracked(limit, [512])).toEqual({ ...limit, asksAgain: false });
});
