/**
 * Merges in several parts against a model of versions and removals. The parts end in a random order,
 * some of them fail, and the files are opened as a crash between two of them would leave them.
 */
import { ByteWriter, SeededRandom } from '@kvstore/std';
import {
  ManualTimers,
  MemoryManifest,
  MemorySegmentStore,
  openMemoryEngine,
  positionAt,
  some,
} from '@kvstore/testing';
import type { KeyRules } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import { mergeParts } from './merge-parts.ts';

const VERSIONS = 1;
const CHANGES = 2;
const REMOVED = 0;
const STATE_KEY = Uint8Array.of(0);
const KEYS: KeyRules = {
  filters: [{ begins: [VERSIONS], leavesOut: 8 }],
  history: {
    versions: { begins: VERSIONS, removed: [REMOVED] },
    changes: { begins: CHANGES },
    state: { key: [...STATE_KEY], watermarkAt: 0, levelAt: 8, levelOfFormat2: 1 },
  },
};
/** Few keys, so that the versions of a key are spread over several segments. */
const USER_KEYS = 24;
const WRITES_PER_ENTRY = 60;
const ENTRIES = 14;
const KEPT_REVISIONS = 4 * WRITES_PER_ENTRY;

interface Write {
  readonly key: number;
  readonly revision: number;
  /** The first byte of the value. */
  readonly value: number;
}

function open(
  segments: MemorySegmentStore,
  manifest: MemoryManifest,
  timers: ManualTimers,
  compactors: number,
): Promise<LsmEngine> {
  const sizes = { levelZeroSegments: 2, segmentBytes: 300, blockBytes: 100, valueThreshold: 20 };
  return openMemoryEngine({
    config: { ...sizes, compactors },
    segments,
    manifest,
    timers,
    keys: KEYS,
  });
}

function apply(engine: LsmEngine, writes: readonly Write[]): void {
  for (const { key, revision, value } of writes) {
    const version = new ByteWriter(10)
      .u8(VERSIONS)
      .u8(key)
      .u32(0xffff_ffff)
      .u32(~revision >>> 0);
    engine.put(version.finish(), new Uint8Array(1 + (value % 30)).fill(value));
    engine.put(new ByteWriter(9).u8(CHANGES).u64(revision).finish(), Uint8Array.of(key));
  }
  const index = engine.applied.index + 1;
  engine.put(STATE_KEY, new ByteWriter(10).u64(watermarkAt(index)).u16(1).finish());
  engine.endEntry(positionAt(index), 10);
}

function watermarkAt(index: number): number {
  return Math.max(0, index * WRITES_PER_ENTRY - KEPT_REVISIONS);
}

/** What reads at the watermark and later can see: the values at the watermark, and all later writes. */
function readable(writes: readonly Write[], watermark: number): readonly Write[] {
  const sorted = writes.toSorted((one, other) => one.revision - other.revision);
  const passed = sorted.filter(({ revision }) => revision <= watermark);
  const newest = new Set(new Map(passed.map((write) => [write.key, write])).values());
  return sorted.filter(
    (write) => write.revision > watermark || (newest.has(write) && write.value !== REMOVED),
  );
}

function expectModel(engine: LsmEngine, model: readonly Write[]): void {
  const { index } = engine.applied;
  const watermark = watermarkAt(index);
  const versions: Write[] = [];
  const changes: number[] = [];
  for (const { key, value } of engine.scan({ from: Uint8Array.of(VERSIONS) })) {
    const end = Buffer.from(key).readUInt32BE(key.length - 4);
    if (key[0] === VERSIONS) versions.push({ key: key[1]!, revision: ~end, value: value[0]! });
    else if (end > watermark) changes.push(value[0]!);
  }
  const applied = model.slice(0, index * WRITES_PER_ENTRY);
  expect(readable(versions, watermark)).toEqual(readable(applied, watermark));
  expect(changes).toEqual(applied.slice(watermark).map(({ key }) => key));
}

test('a part begins before all versions of a key, also where segments begin among them', () => {
  const run = [1, 1, 4, 4, 4, 4, 7, 8].map((key, older) => {
    const firstKey = new ByteWriter(10).u8(VERSIONS).u8(key).u64(older).finish();
    return { firstKey } as SegmentMetadata;
  });
  const bounds = (parts: number) =>
    mergeParts([run.slice(0, 1), run], KEYS, parts).map(({ from, until }) =>
      [from, until].map((key) => key && [...key]),
    );
  expect(bounds(1)).toEqual([[undefined, undefined]]);
  expect(bounds(16)).toEqual([
    [undefined, [VERSIONS, 4]],
    [
      [VERSIONS, 4],
      [VERSIONS, 7],
    ],
    [[VERSIONS, 7], undefined],
  ]);
});

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test.each(some([3, 2, 4, 6], 1))(
  'with %i compactors, reads see what the model has',
  async (compactors) => {
    const random = new SeededRandom(compactors);
    const segments = new MemorySegmentStore();
    const manifest = new MemoryManifest();
    const timers = new ManualTimers();
    const crashes: (readonly [MemorySegmentStore, MemoryManifest])[] = [];
    let [running, runningMax, failures] = [0, 0, 0];
    segments.hook = async (step) => {
      if (step !== 'merge') return;
      runningMax = Math.max(runningMax, ++running);
      for (let turns = random.below(3); turns >= 0; turns--) await turn();
      if (--running === 0 || random.below(25) > 0) return;
      const crash = [new MemorySegmentStore(), new MemoryManifest()] as const;
      crash[0].putBack(segments.copy());
      crash[1].state = manifest.state;
      crashes.push(crash);
      if (random.below(2) === 0) throw new Error(`failure ${++failures}`);
    };
    const engine = await open(segments, manifest, timers, compactors);
    const model: Write[] = [];
    for (let entry = 0; entry < ENTRIES; entry++) {
      const writes = Array.from({ length: WRITES_PER_ENTRY }, (_, n) => ({
        key: random.below(USER_KEYS),
        revision: model.length + n + 1,
        value: random.below(3) === 0 ? REMOVED : 1 + random.below(255),
      }));
      model.push(...writes);
      apply(engine, writes);
      await engine.flush();
      while (engine.statistics.compaction.isRunning) {
        if (engine.statistics.compactionError !== undefined) timers.fire();
        await turn();
      }
      expectModel(engine, model);
    }
    await engine.close();
    expect(segments.files.toSorted()).toEqual(
      manifest.state.segments.map(({ file }) => file).sort(),
    );
    expect(segments.openSources).toBe(0);
    expect(runningMax).toBe(compactors);
    expect(failures).toBeGreaterThan(0);

    for (const crash of crashes) {
      const recovered = await open(...crash, new ManualTimers(), compactors);
      expectModel(recovered, model);
      await recovered.close();
    }
  },
);
