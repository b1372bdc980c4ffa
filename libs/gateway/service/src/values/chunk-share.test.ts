import { crash } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { ChunkShare } from './chunk-share.ts';
import { Slots } from './slots.ts';

const SMALL_MS = 5;

/** A cluster that serves one request at a time, in order of arrival. */
class SerialCluster {
  readonly time = new VirtualTime();
  readonly share = new ChunkShare(4);
  readonly slots = new Slots(4, { share: this.share, clock: this.time, timers: this.time });
  readonly smallMs: number[] = [];
  chunks = 0;
  /** If set, chunks take their time without queueing. */
  isParallel = false;
  #freeMs = 0;

  /** Lets time pass, with a small write every 20 ms if `hasSmall`. */
  async pass(ms: number, hasSmall: boolean): Promise<void> {
    for (const endMs = this.time.nowMs + ms; this.time.nowMs < endMs;) {
      if (hasSmall && this.time.nowMs % 20 === 0) this.#write().catch(crash);
      this.time.after(1, () => undefined);
      this.time.goTo(this.time.nowMs + 1);
      await new Promise(setImmediate);
    }
  }

  /** Lets time pass while small writes take half a second. */
  async passSlowly(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 500) {
      this.share.recordWrite(this.time.nowMs - 500, this.time.nowMs);
      await this.pass(500, false);
    }
  }

  /** Uploads chunks forever. */
  async upload(chunkMs: number): Promise<never> {
    for (;;) {
      await this.slots.run(() => (this.isParallel ? this.#sleep(chunkMs) : this.#take(chunkMs)));
      this.chunks += 1;
    }
  }

  /** The mean latency of the last small writes. */
  meanOf(last: number): number {
    return this.smallMs.slice(-last).reduce((sum, ms) => sum + ms, 0) / last;
  }

  async #write(): Promise<void> {
    const sentMs = this.time.nowMs;
    await this.#take(SMALL_MS);
    this.smallMs.push(this.time.nowMs - sentMs);
    this.share.recordWrite(sentMs, this.time.nowMs);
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

test('small writes take about twice their usual time at most, during any number of uploads', async () => {
  const cluster = new SerialCluster();
  await cluster.pass(2_000, true);
  expect(cluster.meanOf(50)).toBe(SMALL_MS);
  for (let uploads = 0; uploads < 50; uploads++) cluster.upload(20).catch(crash);
  await cluster.pass(5_000, true);
  const before = cluster.chunks;
  await cluster.pass(10_000, true);
  expect(cluster.meanOf(500)).toBeLessThan(2.5 * SMALL_MS);
  expect(cluster.chunks - before).toBeGreaterThan(10_000 / 20 / 4);
});

test('chunks that fit between two small writes delay none of them', async () => {
  const cluster = new SerialCluster();
  await cluster.pass(1_000, true);
  for (let uploads = 0; uploads < 20; uploads++) cluster.upload(12).catch(crash);
  await cluster.passSlowly(4_000);
  await cluster.pass(200, true);
  const before = cluster.chunks;
  await cluster.pass(2_000, true);
  expect(new Set(cluster.smallMs.slice(-90))).toEqual(new Set([SMALL_MS]));
  expect(cluster.chunks - before).toBeGreaterThan(2_000 / 12 / 5);
});

test('a few slow writes narrow the share, although the mean is as usual', () => {
  const share = new ChunkShare(4);
  let nowMs = 0;
  const write = (count: number, msOf: (n: number) => number): number => {
    for (let n = 0; n < count; n++) share.recordWrite(++nowMs - msOf(n), nowMs);
    return share.widthAt(nowMs);
  };
  write(1_000, () => SMALL_MS);
  share.recordChunkStart();
  expect(write(1_000, () => SMALL_MS)).toBe(4);
  expect(write(2_000, (n) => (n % 50 === 0 ? 4 * SMALL_MS : SMALL_MS))).toBe(0.25);
  expect(write(20_000, () => SMALL_MS)).toBe(4);
});

test('an upload has a quarter of the time, however slow small writes are', async () => {
  const cluster = new SerialCluster();
  await cluster.pass(1_000, true);
  for (let uploads = 0; uploads < 3; uploads++) cluster.upload(100).catch(crash);
  await cluster.passSlowly(5_000);
  const before = cluster.chunks;
  await cluster.passSlowly(10_000);
  expect(cluster.chunks - before).toBeGreaterThanOrEqual(23);
  expect(cluster.chunks - before).toBeLessThanOrEqual(26);
});

test('an upload without small writes never pauses, also after there were some', async () => {
  const cluster = new SerialCluster();
  await cluster.pass(1_000, true);
  cluster.upload(10).catch(crash);
  await cluster.passSlowly(5_000);
  await cluster.pass(1_100, false);
  const before = cluster.chunks;
  await cluster.pass(1_000, false);
  expect(cluster.chunks - before).toBeGreaterThanOrEqual(99);
});

test.each([
  ['shorter pauses', 20],
  ['several chunks at a time', 60],
])('many uploads get %s, so each ends within five minutes', async (_name, chunkMs) => {
  const cluster = new SerialCluster();
  cluster.isParallel = true;
  await cluster.pass(1_000, true);
  const uploads = 100;
  for (let i = 0; i < uploads; i++) cluster.upload(chunkMs).catch(crash);
  await cluster.passSlowly(5_000);
  const before = cluster.chunks;
  await cluster.passSlowly(5_000);
  expect(cluster.share.widthAt(cluster.time.nowMs)).toBeLessThan(1);
  const turnMs = (5_000 * uploads) / (cluster.chunks - before);
  expect(64 * turnMs).toBeLessThan(250_000);
});
