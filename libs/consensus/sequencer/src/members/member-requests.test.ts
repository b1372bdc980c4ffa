import { STORAGES_BEHIND } from '@kvstore/contract';
import { ManualTimers } from '@kvstore/testing';
import { configurationOf, type RaftNode, type TransferResult } from '@kvstore/raft';
import { logIndex, nodeId, type NodeId, term } from '@kvstore/std';
import { MemberRequests } from './member-requests.ts';
import { Members } from './members.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map((name) => nodeId(name)) as [NodeId, NodeId, NodeId];
const ADVANCES_MAX = 100;

/** A fake leader of three voters, which is transferring leadership to `to`. */
function leading(to: NodeId | undefined, changeMembers?: RaftNode['changeMembers']) {
  const at = { index: logIndex(0), configuration: configurationOf([n1, n2, n3]) };
  const members = new Members(at);
  members.update(at, logIndex(7));
  const timers = new ManualTimers();
  const status = {
    changePoint: logIndex(7),
    role: 'leader',
    term: term(1),
    leader: n1,
    transferringTo: to,
    configuration: at,
    progress: [n1, n2, n3].map((node) => ({ node, recentlyActive: true, matchIndex: 0 })),
  };
  const transferLeadership = (asked: NodeId): TransferResult =>
    asked === to ? 'started' : 'transferring';
  let advances = 0;
  let nowMs = 0;
  const requests: MemberRequests = new MemberRequests({
    timers,
    config: { yieldTicks: 300, tickMs: 100 },
    node: n1,
    raft: { status: () => status, transferLeadership, changeMembers } as unknown as RaftNode,
    members,
    clock: { monotonicMs: () => nowMs, wallMs: () => 0 },
    canStore: () => true,
    confirmLeadership: () => Promise.resolve(true),
    requestHello: () => Promise.resolve(undefined),
    advance: () => {
      advances += 1;
      // Throws here, because an endless loop of microtasks would hang the test instead of failing
      // it.
      if (advances > ADVANCES_MAX) throw new Error('requests wake each other for ever');
      requests.wake();
    },
  });
  const pass = (ms: number): void => {
    nowMs += ms;
    timers.fire();
  };
  return { requests, pass, status };
}

test('a change that waits for storages times out with that reason, and is retryable', async () => {
  const { requests, pass } = leading(undefined, () => ({
    kind: 'refused',
    reason: 'storages-behind',
  }));
  const answer = requests.answer({ request: { kind: 'remove', node: n3 }, waitMs: 50 });
  await new Promise((resolve) => setImmediate(resolve));
  expect(requests.isAwaitingStorages).toBe(true);
  pass(60);
  expect(await answer).toMatchObject({
    code: 'CONDITION_FAILED',
    extra: { reason: STORAGES_BEHIND },
    retryAfterMs: 1_000,
  });
  expect(requests.isAwaitingStorages).toBe(false);
});

describe('a transfer that the leader has given up', () => {
  async function givenUp() {
    const { requests, status, pass } = leading(n2);
    const answer = requests.answer({ request: { kind: 'transfer', node: n2 }, waitMs: 5_000 });
    await new Promise((resolve) => setImmediate(resolve));
    status.transferringTo = undefined;
    requests.wake();
    await new Promise((resolve) => setImmediate(resolve));
    return { requests, status, pass, answer };
  }

  test('succeeds if the target takes over a little later', async () => {
    const { requests, status, answer } = await givenUp();
    Object.assign(status, { role: 'follower', leader: n2 });
    requests.wake();
    expect(await answer).toMatchObject({ leader: n2 });
  });

  test('otherwise has an unknown outcome', async () => {
    const { pass, answer } = await givenUp();
    pass(1_000);
    expect(await answer).toMatchObject({ code: 'COMMIT_UNKNOWN' });
  });
});

describe('a transfer request during a transfer to another node', () => {
  test('waits, even if other requests are waiting too', async () => {
    const { requests, pass } = leading(n2);
    const question = { request: { kind: 'transfer', node: n3 } as const, waitMs: 50 };
    const answers = [requests.answer(question), requests.answer(question)];
    requests.wake();
    await new Promise((resolve) => setImmediate(resolve));
    pass(60);
    for (const answer of answers) {
      expect(await answer).toMatchObject({ kind: 'failure', code: 'OVERLOADED' });
    }
  });
});
