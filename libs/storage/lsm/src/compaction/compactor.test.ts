/** The engine with its compactions, over files in memory. */
import { encodeUtf8, type Timers } from '@kvstore/std';
import {
  ManualTimers,
  MemoryManifest,
  MemorySegmentStore,
  openMemoryEngine,
  positionAt,
} from '@kvstore/testing';
import { WHOLE_KEYS } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';

const bytes = encodeUtf8;
const text = (value: Uint8Array | undefined): string | undefined =>
  value && Buffer.from(value).toString();

class Bench {
  readonly segments = new MemorySegmentStore();
  readonly manifest = new MemoryManifest();
  readonly timers = new ManualTimers();
  readonly fatal: Error[] = [];

  open(timers: Timers = this.timers): Promise<LsmEngine> {
    return openMemoryEngine({
      config: { levelZeroSegments: 3, segmentBytes: 500, blockBytes: 100 },
      segments: this.segments,
      manifest: this.manifest,
      timers,
      keys: WHOLE_KEYS,
      onFatal: (error) => void this.fatal.push(error),
    });
  }
}

/** Writes `count` keys of a round, so that each round overwrites half of those of the one before. */
async function round(engine: LsmEngine, n: number, count = 40): Promise<void> {
  for (let i = 0; i < count; i++) {
    const key = `k/${String(i + (n % 2) * (count / 2)).padStart(4, '0')}`;
    if (i % 7 === n % 7) engine.delete(bytes(key));
    else engine.put(bytes(key), bytes(`${n}`));
  }
  engine.endEntry(positionAt(engine.applied.index + 1), 10);
  await engine.flush();
}

/** Runs everything that needs no timer. */
async function settle(): Promise<void> {
  for (let i = 0; i < 200; i++) await new Promise((resolve) => setImmediate(resolve));
}

const contents = (engine: LsmEngine): string[] =>
  Array.from(
    engine.scan({ from: new Uint8Array(0) }),
    ({ key, value }) => `${text(key)}=${text(value)}`,
  );

test('segments are merged into levels, and the content stays the same', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  const model = new Map<string, string>();
  for (let n = 0; n < 12; n++) {
    await round(engine, n);
    for (let i = 0; i < 40; i++) {
      const key = `k/${String(i + (n % 2) * 20).padStart(4, '0')}`;
      if (i % 7 === n % 7) model.delete(key);
      else model.set(key, `${n}`);
    }
    await settle();
    const expected = [...model].map(([key, value]) => `${key}=${value}`).sort();
    expect(contents(engine)).toEqual(expected);
    for (const [key, value] of model) expect(text(engine.get(bytes(key)))).toBe(value);
    expect(engine.statistics.levels[0]?.segments).toBeLessThan(3);
  }
  expect(engine.statistics.compaction.count).toBeGreaterThan(0);
  expect(bench.manifest.state.format).toBe(3);
  const listed = bench.manifest.state.segments.map(({ file }) => file).sort();
  expect([...bench.segments.files].sort()).toEqual(listed);
  const before = contents(engine);
  await engine.close();
  const again = await bench.open();
  expect(contents(again)).toEqual(before);
  await again.close();
  expect(bench.segments.openSources).toBe(0);
  expect(bench.fatal).toEqual([]);
});

test('a scan continues across a compaction that replaces its segments', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  let begin: () => void = () => undefined;
  const merging = new Promise<void>((resolve) => (begin = resolve));
  bench.segments.hook = (step) => (step === 'merge' ? merging : undefined);
  for (const n of [0, 1, 2]) await round(engine, n);
  const whole = contents(engine);
  const before = bench.manifest.state.segments.map(({ file }) => file);
  const seen: string[] = [];
  for (const { key, value } of engine.scan({ from: new Uint8Array(0) })) {
    seen.push(`${text(key)}=${text(value)}`);
    if (seen.length !== 1) continue;
    begin();
    await settle();
    expect(bench.manifest.state.segments.map(({ file }) => file)).not.toEqual(before);
    expect([...bench.segments.files]).toEqual(expect.arrayContaining(before));
  }
  expect(seen).toEqual(whole);
  await settle();
  const listed = bench.manifest.state.segments.map(({ file }) => file).sort();
  expect([...bench.segments.files].sort()).toEqual(listed);
  await engine.close();
  expect(bench.segments.openSources).toBe(0);
});

test('a merged segment that cannot be opened leaves no file', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  let merged = 0;
  let hasFailed = false;
  bench.segments.hook = (step, id) => {
    if (step === 'merge') merged = id;
    if (step !== 'open' || id !== merged || hasFailed) return;
    hasFailed = true;
    throw new Error('no file descriptors');
  };
  for (const n of [0, 1, 2]) await round(engine, n);
  await settle();
  expect(engine.statistics.compactionError).toBe('no file descriptors');
  const listed = (): string[] => bench.manifest.state.segments.map(({ file }) => file).sort();
  expect([...bench.segments.files].sort()).toEqual(listed());
  bench.timers.fire();
  await settle();
  expect(engine.statistics.compaction.count).toBeGreaterThan(0);
  expect([...bench.segments.files].sort()).toEqual(listed());
  await engine.close();
});

test('a failed merge leaves the old segments, and is repeated', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  let failures = 0;
  bench.segments.hook = (step) => {
    if (step !== 'merge' || failures === 2) return;
    failures += 1;
    throw new Error('no room');
  };
  for (const n of [0, 1, 2]) await round(engine, n);
  await settle();
  const whole = contents(engine);
  expect(engine.statistics.compactionError).toBe('no room');
  const before = bench.manifest.state.segments;
  for (let tries = 0; tries < 2; tries++) {
    bench.timers.fire();
    await settle();
  }
  expect(failures).toBe(2);
  expect(bench.manifest.state.segments).not.toEqual(before);
  expect(engine.statistics.compactionError).toBeUndefined();
  expect(engine.statistics.levels[0]?.segments).toBe(0);
  expect(contents(engine)).toEqual(whole);
  await engine.close();
});
