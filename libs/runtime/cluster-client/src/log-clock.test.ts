import { crash } from '@kvstore/std';
import { realTimers } from '@kvstore/testing';
import { LogClock, type LogClockOptions } from './log-clock.ts';

const NOW = Date.UTC(2027, 0);
const DAY_MS = 86_400_000;

class Scene {
  monotonicMs = 0;
  wallMs = NOW + 30 * DAY_MS;
  answer: Awaited<ReturnType<LogClockOptions['askLeader']>>;
  readonly clock = new LogClock({
    askLeader: async () => this.answer,
    clock: { monotonicMs: () => this.monotonicMs, wallMs: () => this.wallMs },
    timers: realTimers,
    onFatal: crash,
  });

  async hear(logTimeMs: number, aheadMs = 0): Promise<number> {
    this.answer = { role: 'leader', time: { logTimeMs, aheadMs } };
    await this.clock.sync();
    return this.clock.wallMs();
  }
}

test('log time is unknown until a leader answers, and then runs on without one', async () => {
  const scene = new Scene();
  scene.answer = { role: 'follower' };
  expect([await scene.clock.sync(), scene.clock.isKnown]).toEqual([false, false]);
  await scene.hear(NOW);
  Object.assign(scene, { answer: undefined, monotonicMs: 500, wallMs: 0 });
  expect([await scene.clock.sync(), scene.clock.wallMs()]).toEqual([false, NOW + 500]);
});

test('a late answer does not set the clock back, and another cluster does', async () => {
  const scene = new Scene();
  await scene.hear(NOW);
  expect(await scene.hear(NOW - 1_000)).toBe(NOW);
  expect(await scene.hear(NOW - DAY_MS)).toBe(NOW - DAY_MS);
});

test('log time that is ahead of all clocks is converted to their time', async () => {
  const scene = new Scene();
  expect(scene.clock.toUnixMs(await scene.hear(NOW, 3))).toBe(NOW);
  expect(scene.clock.toUnixMs(await scene.hear(NOW + DAY_MS, DAY_MS))).toBe(NOW);
});
