import { VirtualTime } from '@kvstore/testing';
import { runOpenLoop } from './open-loop.ts';

/** Lets all pending promise callbacks run. */
const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function pass(time: VirtualTime, ms: number): Promise<void> {
  for (const endMs = time.nowMs + ms; time.nowMs < endMs;) {
    time.goTo(time.nowMs + 1);
    await settle();
  }
}

test('a server stall shows in the latency of every request that was due meanwhile', async () => {
  const time = new VirtualTime();
  const answersAtMs: number[] = [];
  const run = runOpenLoop({
    rate: 100,
    seconds: 0.1,
    clock: time,
    timers: time,
    send: () => {
      answersAtMs.push(time.nowMs);
      const isStill = time.nowMs >= 20 && time.nowMs < 70;
      const ms = isStill ? 70 - time.nowMs : 1;
      return new Promise<void>((resolve) => void time.after(ms, resolve));
    },
  });
  await pass(time, 200);
  const { latencyMs, failures } = await run;
  expect(answersAtMs).toEqual([0, 10, 20, 30, 40, 50, 60, 70, 80, 90]);
  expect(latencyMs.toSorted((a, b) => a - b)).toEqual([1, 1, 1, 1, 1, 10, 20, 30, 40, 50]);
  expect(failures).toEqual([]);
});

test('a stall of the generator counts as latency, except for normal timer delay', async () => {
  const time = new VirtualTime();
  const run = runOpenLoop({
    rate: 100,
    seconds: 0.05,
    clock: time,
    timers: time,
    send: () => Promise.resolve(),
  });
  await settle();
  time.nowMs = 32;
  await pass(time, 20);
  expect((await run).latencyMs).toEqual([0, 22, 12, 2, 0]);
});

test('failed requests are reported and have no latency', async () => {
  const time = new VirtualTime();
  const run = runOpenLoop({
    rate: 100,
    seconds: 0.02,
    clock: time,
    timers: time,
    send: () => (time.nowMs === 0 ? Promise.reject(new Error('refused')) : Promise.resolve()),
  });
  await pass(time, 20);
  expect(await run).toEqual({ latencyMs: [0], failures: [new Error('refused')] });
});
