/** Tests the result of a membership request for every possible reply of the leader, and for no reply. */
import { MemoryBus } from '@kvstore/bus';
import {
  conditionFailed,
  decodeControl,
  encodeControl,
  failure,
  type Failure,
  FrameKind,
  type MemberList,
  type MemberQuestion,
  type MemberReply,
  SenderRole,
  STORAGES_BEHIND,
} from '@kvstore/contract';
import { type NodeId, nodeId, term } from '@kvstore/std';
import { eventually, framesOf, realClock, realTimers, testSubjects } from '@kvstore/testing';
import { MemberClient } from './member-client.ts';
import type { Routing } from './routing.ts';

const [n1, n2] = ['node-1', 'node-2'].map(nodeId) as [NodeId, NodeId];

const list = (leader: NodeId): MemberList => ({
  kind: 'members',
  index: 0,
  term: 1,
  leader,
  members: [],
});
const remove = { kind: 'remove', node: nodeId('node-9') } as const;

let bus: MemoryBus;
let leader: NodeId | undefined;
let hints: unknown[];
let client: MemberClient;

beforeEach(() => {
  bus = new MemoryBus();
  leader = n1;
  hints = [];
  const routing = {
    get leader() {
      return leader;
    },
    recordLeaderHint: (refusedBy: NodeId, told: NodeId | undefined) => {
      hints.push([refusedBy, told]);
      leader = told;
    },
  } as unknown as Routing;
  client = new MemberClient({
    bus,
    frames: framesOf(SenderRole.gateway, 'gateway-1'),
    subjects: testSubjects,
    routing,
    clock: realClock,
    timers: realTimers,
  });
});
afterEach(() => bus.close());

/**
 * A fake consensus process that gives `answers` in turn, and then repeats the last. 'silence' means
 * no answer.
 */
function consensus(
  node: NodeId,
  ...answers: readonly (MemberReply | 'silence')[]
): MemberQuestion[] {
  const asked: MemberQuestion[] = [];
  const frames = framesOf(SenderRole.consensus, node);
  bus.subscribe(testSubjects.control('consensus', node, 'members'), (message) => {
    const request = frames.receive(message.payload, FrameKind.controlRequest, decodeControl);
    const answer = answers[Math.min(asked.length, answers.length - 1)] as MemberReply | 'silence';
    asked.push(request?.body as MemberQuestion);
    if (answer === 'silence') return;
    message.respond(frames.seal(FrameKind.controlReply, term(0), encodeControl(answer)));
  });
  return asked;
}

test('the node that is named as leader is asked next', async () => {
  consensus(n1, { kind: 'not-leader', leader: n2 });
  const asked = consensus(n2, list(n2));
  expect(await client.request(remove, 1_000)).toEqual(list(n2));
  expect(asked).toEqual([{ request: remove, waitMs: expect.any(Number) as number }]);
  expect(asked[0]?.waitMs).toBeLessThan(1_000);
});

test('a reply without a leader does not clear the known leader', async () => {
  consensus(n1, { kind: 'not-leader', leader: undefined }, list(n1));
  expect(await client.request(remove, 1_000)).toEqual(list(n1));
  expect(hints).toEqual([]);
});

test('after a transfer, the member list comes from the new leader', async () => {
  consensus(n1, list(n2));
  const asked = consensus(n2, { ...list(n2), term: 2 });
  const transfer = { kind: 'transfer', node: n2 } as const;
  expect(await client.request(transfer, 1_000)).toMatchObject({ term: 2, leader: n2 });
  expect(asked.map(({ request }) => request)).toEqual([{ kind: 'list' }]);
});

test('an impossible change fails at once, and a busy reply is retried', async () => {
  const refusal = failure('INVALID_ARGUMENT', 'no member');
  const asked = consensus(n1, failure('OVERLOADED', 'busy'), refusal);
  expect(await client.request(remove, 1_000)).toEqual(refusal);
  expect(asked).toHaveLength(2);
});

test('a change that waits for storages to flush is retried, and the reason is reported at the timeout', async () => {
  const behind: Failure = conditionFailed(STORAGES_BEHIND, 'too few storages');
  const asked = consensus(n1, behind, behind, list(n1));
  expect(await client.request(remove, 1_000)).toEqual(list(n1));
  expect(asked).toHaveLength(3);
  consensus(n2, behind);
  leader = n2;
  expect(await client.request(remove, 60)).toEqual(behind);
});

test('without a leader or any listener, the change is reported as certainly not applied', async () => {
  expect(await client.request(remove, 60)).toMatchObject({ code: 'NO_LEADER' });
  leader = undefined;
  expect(await client.request(remove, 60)).toMatchObject({ code: 'NO_LEADER' });
});

test('a leader that is busy until the timeout gives OVERLOADED', async () => {
  consensus(n1, failure('OVERLOADED', 'busy'));
  expect(await client.request(remove, 60)).toMatchObject({ code: 'OVERLOADED' });
});

test('the outcome is unknown if the change has started, or an attempt got no answer', async () => {
  consensus(n1, { kind: 'unsettled' });
  expect(await client.request(remove, 60)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
  leader = n2;
  consensus(n2, 'silence');
  expect(await client.request(remove, 60)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
  expect(await client.request({ kind: 'list' }, 60)).toMatchObject({ code: 'NO_LEADER' });
});

test('an unanswered attempt may still be applied, so a later refusal is not conclusive', async () => {
  consensus(n1, 'silence', conditionFailed('member-behind', 'not caught up'));
  expect(await client.request(remove, 4_000)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
});

test('a refusal after the change has started is not conclusive', async () => {
  consensus(n1, { kind: 'unsettled' }, conditionFailed('member-behind', 'not caught up'));
  expect(await client.request(remove, 60_000)).toMatchObject({
    code: 'COMMIT_UNKNOWN',
    detail: expect.stringContaining('not caught up'),
  });
});

test('after a leader has removed itself, the list is that of its successor', async () => {
  const asked = consensus(n1, { ...list(n1), leader: undefined });
  consensus(n2, list(n2));
  const answer = client.request(remove, 60_000);
  await eventually('the former leader has answered', () => asked.length > 0);
  leader = n2;
  expect(await answer).toEqual(list(n2));
});
