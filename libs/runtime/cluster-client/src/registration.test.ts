import { MemoryBus } from '@kvstore/bus';
import { decodeBatch, decodePropose, FrameKind, OutcomeStatus } from '@kvstore/contract';
import { nodeId, revision, SeededRandom, term } from '@kvstore/std';
import { type Batch, encodeOutcomes, type Outcome, RejectCode } from '@kvstore/state-machine';
import { eventually, framesOf, testSubjects, VirtualTime } from '@kvstore/testing';
import { Registration } from './registration.ts';
import type { Routing } from './routing.ts';

const node = nodeId('node-1');

function start(featureLevel: () => number) {
  const bus = new MemoryBus();
  const subjects = testSubjects;
  const proposed: Batch[] = [];
  const consensus = framesOf('consensus', node);
  bus.subscribe(subjects.consensus(node, 'propose'), ({ payload }) => {
    const body = consensus.receive(payload, FrameKind.propose, decodePropose)?.body;
    proposed.push(decodeBatch(body!.batch));
  });
  const time = new VirtualTime();
  const failures: unknown[] = [];
  const registration = new Registration({
    gateway: 'gateway-1',
    bus,
    subjects,
    clock: time,
    random: new SeededRandom(1),
    frames: framesOf('gateway', 'gateway-1'),
    routing: { leader: node, home: node, term: term(1) } as unknown as Routing,
    sessionTtlMs: 60_000,
    knows: 3,
    featureLevel,
    onLevel: () => undefined,
    onFatal: (error) => failures.push(error),
  });
  const take = (attempt: number, outcome: Outcome) => {
    const bytes = encodeOutcomes({ kind: 'applied', outcomes: [outcome] });
    const { batchNo } = proposed[attempt]!;
    return registration.receiveOutcomes([{ batchNo, status: OutcomeStatus.decided, bytes }]);
  };
  return { bus, time, proposed, failures, registration, take };
}

test('every session that a repeated registration has begun is remembered', async () => {
  const { bus, time, proposed, failures, registration, take } = start(() => 1);
  registration.send();
  time.nowMs += 300;
  registration.retryIfDue();
  await eventually('both have arrived', () => proposed.length === 2);
  expect(take(0, { kind: 'session-registered', session: 1_024 })).toBe(1_024);
  expect(take(0, { kind: 'session-registered', session: 2_048 })).toBeUndefined();
  expect(registration.sessions).toEqual([2_048, 1_024]);
  expect(failures).toEqual([]);
  await bus.close();
});

test('a refusal of the first form is not final, also when the level was learned meanwhile', async () => {
  let level = 1;
  const { bus, proposed, registration, take } = start(() => level);
  const refusal: Outcome = {
    kind: 'rejected',
    code: RejectCode.featureLevel,
    detail: 'upgrade this gateway',
    revision: revision(0),
    actualModRevision: revision(0),
    actualVersion: 0,
  };
  registration.send();
  await eventually('the first has arrived', () => proposed.length === 1);
  level = 3;
  take(0, refusal);
  expect(registration.refusal).toBeUndefined();
  await eventually('the next has arrived', () => proposed.length === 2);
  expect(proposed.map(({ commands }) => commands[0])).toMatchObject([{}, { knows: 3 }]);
  take(1, refusal);
  expect(registration.refusal).toBe('upgrade this gateway');
  await bus.close();
});
