/** Large values in value files, which compactions leave alone until most of a file is not needed. */
import { encodeUtf8 } from '@kvstore/std';
import { MemoryManifest, MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import { WHOLE_KEYS } from '../key-rules.ts';
import type { LsmConfig } from '../lsm-config.ts';
import type { LsmEngine } from '../lsm-engine.ts';
import { VALUE_LEVEL, type SegmentMetadata } from '../segment/segment-metadata.ts';

const KEYS = 40;
const VALUE_BYTES = 200;
const FROM_START = { from: new Uint8Array(0) };

class Bench {
  readonly segments = new MemorySegmentStore();
  readonly manifest = new MemoryManifest();
  readonly fatal: Error[] = [];

  open(config: Partial<LsmConfig> = {}): Promise<LsmEngine> {
    return openMemoryEngine({
      config: {
        levelZeroSegments: 3,
        segmentBytes: 500,
        blockBytes: 100,
        blockCacheBytes: 0,
        valueThreshold: 100,
        valueFileBytes: 2_000,
        ...config,
      },
      segments: this.segments,
      manifest: this.manifest,
      keys: WHOLE_KEYS,
      onFatal: (error) => void this.fatal.push(error),
    });
  }

  get valueFiles(): readonly SegmentMetadata[] {
    return this.manifest.state.segments.filter(({ level }) => level === VALUE_LEVEL);
  }
}

const keyOf = (n: number): Uint8Array => encodeUtf8(`k/${String(n).padStart(4, '0')}`);
const valueOf = (n: number, round: number): Uint8Array => {
  const bytes = new Uint8Array(VALUE_BYTES).fill(round);
  bytes[0] = n;
  return bytes;
};

async function write(engine: LsmEngine, round: number, keys: Iterable<number>): Promise<void> {
  for (const n of keys) engine.put(keyOf(n), valueOf(n, round));
  engine.endEntry(positionAt(engine.applied.index + 1), 10);
  await engine.flush();
  await settle();
}

async function settle(): Promise<void> {
  for (let i = 0; i < 300; i++) await new Promise((resolve) => setImmediate(resolve));
}

const all = Array.from({ length: KEYS }, (_, n) => n);

test('a value file takes a few bytes of the index cache for each block, also with long keys', async () => {
  const engine = await new Bench().open({ blockBytes: 16_000, segmentBytes: 1e6 });
  const keys = Array.from({ length: 200 }, (_, n) => encodeUtf8(`documents/${n}/`.padEnd(60, 'x')));
  for (const key of keys) engine.put(key, new Uint8Array(16_000));
  await write(engine, 1, []);
  for (const key of keys) expect(engine.get(key)).toHaveLength(16_000);
  expect(engine.statistics.indexCache.bytes / keys.length).toBeLessThan(15);
  await engine.close();
});

test('values are read back from value files, and merges do not write them again', async () => {
  const bench = new Bench();
  let engine = await bench.open();
  await write(engine, 1, all);
  const [first] = bench.valueFiles;
  expect(first?.values[0]?.bytes).toBe(KEYS * VALUE_BYTES);
  for (let round = 2; round < 6; round++) await write(engine, round, [0, round]);
  expect(engine.statistics.compaction.count).toBeGreaterThan(0);
  expect(bench.valueFiles).toContainEqual(first);
  await engine.close();
  engine = await bench.open();
  for (const n of all) {
    const round = n === 0 ? 5 : n > 1 && n < 6 ? n : 1;
    expect(engine.get(keyOf(n))).toEqual(valueOf(n, round));
  }
  const scanned = Array.from(engine.scan({ ...FROM_START, reverse: true }), ({ value }) => value);
  expect(scanned.toReversed()).toEqual(all.map((n) => engine.get(keyOf(n))));
  await engine.close();
  expect(bench.segments.openSources).toBe(0);
  expect(bench.fatal).toEqual([]);
});

test('value files stay below twice what is needed, and are deleted with their last value', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  for (let round = 1; round < 60; round++) {
    await write(
      engine,
      round,
      all.filter((n) => (n * 7 + round) % 3 === 0),
    );
    const { valueBytes, neededBytes } = engine.statistics.valueFiles;
    const unmerged = engine.statistics.levels[0]?.segments ?? 0;
    expect(valueBytes).toBeLessThanOrEqual(2 * neededBytes + unmerged * KEYS * VALUE_BYTES);
    expect(neededBytes).toBeLessThanOrEqual((1 + unmerged) * KEYS * VALUE_BYTES);
  }
  expect(bench.valueFiles.length).toBeGreaterThan(1);
  for (const n of all) engine.delete(keyOf(n));
  engine.endEntry(positionAt(engine.applied.index + 1), 10);
  await engine.flush();
  await settle();
  expect(Array.from(engine.scan(FROM_START))).toEqual([]);
  expect(bench.valueFiles).toEqual([]);
  expect(bench.segments.files.length).toBe(bench.manifest.state.segments.length);
  await engine.close();
});

test('small value files are joined', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  for (let n = 1; n < 100; n++) {
    engine.put(keyOf(0), new Uint8Array(0));
    await write(engine, 1, [n]);
  }
  expect(bench.valueFiles.length).toBeLessThan(30);
  for (let n = 1; n < 100; n++) expect(engine.get(keyOf(n))).toEqual(valueOf(n, 1));
  await engine.close();
});

test('a scan finds its values though a compaction has replaced their files', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  let begin: () => void = () => undefined;
  const merging = new Promise<void>((resolve) => (begin = resolve));
  bench.segments.hook = (step) => (step === 'merge' ? merging : undefined);
  for (let round = 1; round < 4; round++) await write(engine, round, all);
  const before = bench.valueFiles;
  const found: Uint8Array[] = [];
  for (const { value } of engine.scan(FROM_START)) {
    found.push(value);
    if (found.length !== 1) continue;
    begin();
    await settle();
    expect(bench.valueFiles.length).toBeLessThan(before.length);
  }
  expect(found).toEqual(all.map((n) => valueOf(n, 3)));
  await settle();
  expect(bench.segments.files.length).toBe(bench.manifest.state.segments.length);
  await engine.close();
});

test('a damaged value file is named, and so is one that does not have the value', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  await write(engine, 1, all);
  const [file] = bench.valueFiles;
  const rows = bench.segments.rows(file!.file);
  const block = rows.get(3)!;
  rows.set(3, { ...block, bytes: block.bytes.map((byte) => byte ^ 1) });
  const damaged = expect.objectContaining({ code: 'SEGMENT_CORRUPT', file: file!.file });
  expect(() => all.map((n) => engine.get(keyOf(n)))).toThrow(damaged);
  expect(() => Array.from(engine.scan(FROM_START), ({ value }) => value)).toThrow(damaged);
  await engine.close();
});

test('short of space, thinly spread garbage is freed, and then rewriting stops', async () => {
  const bench = new Bench();
  const engine = await bench.open({ levelZeroSegments: 1, segmentBytes: 5_000 });
  await write(engine, 1, all);
  await write(
    engine,
    2,
    all.filter((n) => n % 5 === 0),
  );
  const liveBytes = KEYS * VALUE_BYTES;
  expect(engine.statistics.valueFiles.valueBytes).toBeGreaterThan(liveBytes);
  engine.setShortOfSpace(true);
  await settle();
  expect(engine.statistics.valueFiles.valueBytes).toBe(liveBytes);
  const { count } = engine.statistics.compaction;
  await settle();
  expect(engine.statistics.compaction.count).toBe(count);
  for (const n of all) expect(engine.get(keyOf(n))).toEqual(valueOf(n, n % 5 === 0 ? 2 : 1));
  await engine.close();
});
