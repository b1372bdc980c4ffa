import { VirtualTime } from '@kvstore/testing';
import { ChunkShare } from './chunk-share.ts';
import { Slots } from './slots.ts';

const SMALL_MS = 5;

/** A cluster that does one thing at a time, in the order in which it came. */
class Way {
  readonly time = new VirtualTime();
  readonly share = new ChunkShare(4);
  readonly slots = new Slots(4, { share: this.share, clock: this.time, timers: this.time });
  readonly smallMs: number[] = [];
  chunks = 0;
  /** If set, chunks only take time, and wait for nothing. */
  isWide = false;
  #freeMs = 0;

  /** Lets time pass, with a small write every 20 ms if there are any. */
  async pass(ms: number, hasSmall: boolean): Promise<void> {
    for (const endMs = this.time.nowMs + ms; this.time.nowMs < endMs;) {
      if (hasSmall && this.time.nowMs % 20 === 0) void this.#write();
      this.time.after(1, () => undefined);
      this.time.goTo(this.time.nowMs + 1);
      await new Promise(setImmediate);
    }
  }

  /** Lets time pass while small writes take half a second. */
  async passSlowly(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 500) {
      this.share.wrote(this.time.nowMs - 500, this.time.nowMs);
      await this.pass(500, false);
    }
  }

  /** Chunk after chunk, without an end. */
  async upload(chunkMs: number): Promise<never> {
    for (;;) {
      await this.slots.run(() => (this.isWide ? this.#sleep(chunkMs) : this.#take(chunkMs)));
      this.chunks += 1;
    }
  }

  /** What the last small writes took on average. */
  meanOf(last: number): number {
    return this.smallMs.slice(-last).reduce((sum, ms) => sum + ms, 0) / last;
  }

  async #write(): Promise<void> {
    const sentMs = this.time.nowMs;
    await this.#take(SMALL_MS);
    this.smallMs.push(this.time.nowMs - sentMs);
    this.share.wrote(sentMs, this.time.nowMs);
  }

  #take(ms: number): Promise<void> {
    const { nowMs } = this.time;
    this.#freeMs = Math.max(nowMs, this.#freeMs) + ms;
    return this.#sleep(this.#freeMs - nowMs);
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((done) => void this.time.after(ms, done));
  }
}

test('small writes take about twice their usual time at most, beside any number of uploads', async () => {
  const way = new Way();
  await way.pass(2_000, true);
  expect(way.meanOf(50)).toBe(SMALL_MS);
  for (let uploads = 0; uploads < 50; uploads++) void way.upload(20);
  await way.pass(5_000, true);
  const before = way.chunks;
  await way.pass(10_000, true);
  expect(way.meanOf(500)).toBeLessThan(2.5 * SMALL_MS);
  expect(way.chunks - before).toBeGreaterThan(10_000 / 20 / 4);
});

test('chunks that fit between two small writes delay none of them', async () => {
  const way = new Way();
  await way.pass(1_000, true);
  for (let uploads = 0; uploads < 20; uploads++) void way.upload(12);
  await way.passSlowly(4_000);
  await way.pass(200, true);
  const before = way.chunks;
  await way.pass(2_000, true);
  expect(new Set(way.smallMs.slice(-90))).toEqual(new Set([SMALL_MS]));
  expect(way.chunks - before).toBeGreaterThan(2_000 / 12 / 5);
});

test('a few slow writes narrow the share, although the mean is as usual', () => {
  const share = new ChunkShare(4);
  let nowMs = 0;
  const write = (count: number, msOf: (n: number) => number): number => {
    for (let n = 0; n < count; n++) share.wrote(++nowMs - msOf(n), nowMs);
    return share.widthAt(nowMs);
  };
  write(1_000, () => SMALL_MS);
  share.began();
  expect(write(1_000, () => SMALL_MS)).toBe(4);
  expect(write(2_000, (n) => (n % 50 === 0 ? 4 * SMALL_MS : SMALL_MS))).toBe(0.25);
  expect(write(20_000, () => SMALL_MS)).toBe(4);
});

test('an upload has a quarter of the time, however slow small writes are', async () => {
  const way = new Way();
  await way.pass(1_000, true);
  for (let uploads = 0; uploads < 3; uploads++) void way.upload(100);
  await way.passSlowly(5_000);
  const before = way.chunks;
  await way.passSlowly(10_000);
  expect(way.chunks - before).toBeGreaterThanOrEqual(23);
  expect(way.chunks - before).toBeLessThanOrEqual(26);
});

test('an upload without small writes never pauses, also after there were some', async () => {
  const way = new Way();
  await way.pass(1_000, true);
  void way.upload(10);
  await way.passSlowly(5_000);
  await way.pass(1_100, false);
  const before = way.chunks;
  await way.pass(1_000, false);
  expect(way.chunks - before).toBeGreaterThanOrEqual(99);
});

test.each([
  ['shorter pauses', 20],
  ['several chunks at a time', 60],
])('many uploads get %s, so each ends within five minutes', async (_name, chunkMs) => {
  const way = new Way();
  way.isWide = true;
  await way.pass(1_000, true);
  const uploads = 100;
  for (let i = 0; i < uploads; i++) void way.upload(chunkMs);
  await way.passSlowly(5_000);
  const before = way.chunks;
  await way.passSlowly(5_000);
  expect(way.share.widthAt(way.time.nowMs)).toBeLessThan(1);
  const turnMs = (5_000 * uploads) / (way.chunks - before);
  expect(64 * turnMs).toBeLessThan(250_000);
});
