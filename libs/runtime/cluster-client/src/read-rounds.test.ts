import {
  type Bus,
  encodeReadIndexReply,
  FrameCodec,
  FrameKind,
  LEVEL_FLOOR,
  OPEN_ROUNDS_MAX,
  type SenderRole,
  Subjects,
} from '@kvstore/contract';
import { logIndex, nodeId, term } from '@kvstore/std';
import { rethrow, VirtualTime } from '@kvstore/testing';
import { ReadRounds } from './read-rounds.ts';
import type { Routing } from './routing.ts';
import type { WaitingRead } from './waiting-read.ts';

const LEADER = nodeId('node-1');

function codecOf(role: SenderRole): FrameCodec {
  const sender = { role, name: LEADER, incarnation: 1 };
  return new FrameCodec({ cluster: 'c', group: 'g0', secret: new Uint8Array(16), sender });
}

/** A gateway whose leader grants each request the time of its arrival as the index. */
function gatewayAt(link: { roundTripMs: number }) {
  const time = new VirtualTime();
  const leader = codecOf('consensus');
  const arrivedAtMs = new Map<WaitingRead, number>();
  const waitedMs: number[] = [];
  let requests = 0;
  const request = (): Promise<Uint8Array> => {
    requests += 1;
    const reply = encodeReadIndexReply({ kind: 'granted', index: logIndex(time.nowMs) });
    const frame = leader.seal(FrameKind.readIndexReply, term(1), reply);
    return new Promise((resolve) => void time.after(link.roundTripMs, () => resolve(frame)));
  };
  const rounds = new ReadRounds(
    {
      bus: { request } as unknown as Bus,
      frames: codecOf('gateway'),
      subjects: new Subjects('c', 'g0'),
      routing: { leader: LEADER, home: LEADER, term: term(1) } as Routing,
      featureLevel: () => LEVEL_FLOOR - 1,
      clock: time,
      timers: time,
      onFatal: rethrow,
    },
    {
      wouldQueue: () => false,
      sendEarly: () => undefined,
      send: (reads, index) => {
        for (const read of reads) {
          expect(index).toBeGreaterThanOrEqual(arrivedAtMs.get(read)!);
          waitedMs.push(time.nowMs - arrivedAtMs.get(read)!);
        }
      },
    },
  );
  /** Adds one read each millisecond. */
  const readFor = async (ms: number) => {
    requests = 0;
    waitedMs.length = 0;
    for (const endMs = time.nowMs + ms; time.nowMs < endMs;) {
      const read = { isLinearizable: true } as WaitingRead;
      arrivedAtMs.set(read, time.nowMs);
      rounds.add(read);
      // The end of a turn comes only after a timer.
      time.after(1, () => undefined);
      time.goTo(time.nowMs + 1);
      await new Promise(setImmediate);
    }
    return { requests, waitedMsMax: Math.max(...waitedMs) };
  };
  return { readFor };
}

test('with a distant leader, a read takes little more than one round trip', async () => {
  const { readFor } = gatewayAt({ roundTripMs: 80 });
  await readFor(200);
  const { requests, waitedMsMax } = await readFor(240);
  expect(waitedMsMax).toBeLessThanOrEqual(80 * 1.1);
  expect(requests).toBeLessThanOrEqual(3 * OPEN_ROUNDS_MAX);
});

test('with a nearby leader, the reads of one round trip share the next round', async () => {
  const { readFor } = gatewayAt({ roundTripMs: 6 });
  expect((await readFor(60)).requests).toBeLessThanOrEqual(11);
});

test('the rounds that are open at once are bounded', async () => {
  const link = { roundTripMs: 40 };
  const { readFor } = gatewayAt(link);
  await readFor(100);
  link.roundTripMs = 10_000;
  expect((await readFor(400)).requests).toBe(OPEN_ROUNDS_MAX);
});
