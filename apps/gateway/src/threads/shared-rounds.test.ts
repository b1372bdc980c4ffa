import {
  encodeReadIndexRequest,
  FrameKind,
  type Payload,
  TERM_QUERY,
  type TermQuery,
} from '@kvstore/contract';
import { term } from '@kvstore/std';
import { framesOf, VirtualTime } from '@kvstore/testing';
import * as fc from 'fast-check';
import { READ_BARRIER_MS } from './read-barrier.ts';
import { ReadIndexMerger } from './shared-rounds.ts';

const frames = framesOf('gateway', 'gateway-1');

/** Each reply is the position of its request in `sent`. */
function recordingRounds() {
  const time = new VirtualTime();
  const sent: string[] = [];
  const request = async (subject: string): Promise<Payload> =>
    Uint8Array.of(sent.push(subject) - 1);
  const rounds = new ReadIndexMerger({ request }, frames, { clock: time, timers: time });
  const ask = async (thread: number, leader = 'a', isBusy = true): Promise<number> => {
    const frame = frames.seal(FrameKind.readIndex, term(1), encodeReadIndexRequest({ isBusy }));
    const reply = await rounds.requesterFor(thread)(leader, frame, 1_000);
    return (reply as Uint8Array)[0] as number;
  };
  return { time, sent, rounds, ask };
}

test('a thread gets its reply from the leader that it asked, for a request sent after its call', async () => {
  const step = fc.record({
    thread: fc.integer({ min: 1, max: 5 }),
    leader: fc.constantFrom('a', 'b'),
    isBusy: fc.boolean(),
    pauseMs: fc.nat(3),
  });
  const property = fc.property(fc.array(step, { minLength: 20 }), async (steps) => {
    const { time, sent, ask } = recordingRounds();
    const asked = [];
    for (const { thread, leader, isBusy, pauseMs } of steps) {
      asked.push({ leader, sentBefore: sent.length, reply: ask(thread, leader, isBusy) });
      time.goTo(time.monotonicMs() + pauseMs);
    }
    time.goTo(time.monotonicMs() + READ_BARRIER_MS);
    for (const { leader, sentBefore, reply } of asked) {
      expect(await reply).toBeGreaterThanOrEqual(sentBefore);
      expect(sent[await reply]).toBe(leader);
    }
  });
  await fc.assert(property, { numRuns: 20 });
});

test('three of four busy threads share a request, and other requests do not wait', async () => {
  const { time, sent, rounds, ask } = recordingRounds();
  const first = [1, 2, 3, 4].map((thread) => ask(thread));
  time.goTo(time.monotonicMs() + READ_BARRIER_MS);
  await Promise.all(first);
  sent.length = 0;

  const held = [ask(1), ask(2)];
  const query = frames.seal(FrameKind.query, term(1), Uint8Array.of(1));
  await rounds.requesterFor(1)('storage', query, 1_000);
  expect(await Promise.all([...held, ask(3)])).toEqual([1, 1, 1]);
  expect(sent).toEqual(['storage', 'a']);
});

test('busy threads share a term query to the leader, but not with a read-index request', async () => {
  const { time, sent, rounds, ask } = recordingRounds();
  const query = async (thread: number, to: TermQuery['to'], subject = 'a'): Promise<number> => {
    const frame = frames.wrap(TERM_QUERY, term(1), { to });
    const reply = await rounds.requesterFor(thread)(subject, frame, 1_000);
    return (reply as Uint8Array)[0] as number;
  };
  const first = [1, 2, 3, 4].map((thread) => query(thread, 'leader-of-busy-gateway'));
  time.goTo(time.monotonicMs() + READ_BARRIER_MS);
  await Promise.all(first);
  sent.length = 0;

  const held = [1, 2].map((thread) => query(thread, 'leader-of-busy-gateway'));
  await query(1, 'voter', 'b');
  expect(await Promise.all([...held, ask(3)])).toEqual([1, 1, 2]);
  expect(sent).toEqual(['b', 'a', 'a']);
});
