import { SteadyTime } from './steady-time.ts';

test('steady time does not advance while the thread is blocked, and timers keep their spacing', async () => {
  const time = new SteadyTime();
  const seen: string[] = [];
  time.after(2, () => time.endOfTurn(() => seen.push(`the answer at ${time.monotonicMs()}`)));
  time.after(5, () => seen.push(`the timeout at ${time.monotonicMs()}`));
  const wallMs = time.wallMs();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  await time.pass(10);
  expect(seen).toEqual(['the answer at 2', 'the timeout at 5']);
  expect(time.wallMs()).toBe(wallMs + 10);
});
