/** Values of older versions move to value files, so that the newest versions are stored close together. */
import { ByteWriter } from '@kvstore/std';
import { MemoryManifest, MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import type { KeyRules } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';
import { VALUE_LEVEL, type SegmentMetadata } from '../segment/segment-metadata.ts';

const VERSIONS = 1;
const STATE_KEY = Uint8Array.of(0);
const KEYS: KeyRules = {
  filters: [{ begins: [VERSIONS], leavesOut: 8 }],
  history: {
    versions: { begins: VERSIONS, removed: [9] },
    changes: { begins: 2 },
    state: { key: [...STATE_KEY], watermarkAt: 0, levelAt: 8, levelOfFormat2: 1 },
  },
};
const USER_KEYS = 20;
const VALUE_BYTES = 100;

class Bench {
  readonly segments = new MemorySegmentStore();
  readonly manifest = new MemoryManifest();
  engine!: LsmEngine;
  revision = 0;

  async open(): Promise<void> {
    this.engine = await openMemoryEngine({
      config: {
        levelZeroSegments: 3,
        segmentBytes: 4_000,
        blockBytes: 500,
        memtableBytes: 40_000,
        valueFileBytes: 40_000,
      },
      segments: this.segments,
      manifest: this.manifest,
      keys: KEYS,
    });
  }

  /** Writes every key `times` times, and says that nothing below `watermark` is read any more. */
  async write(times: number, watermark: number): Promise<void> {
    const { engine } = this;
    for (let n = 0; n < times * USER_KEYS; n++) {
      this.revision += 1;
      engine.put(versionKey(n % USER_KEYS, this.revision), valueOf(this.revision));
    }
    engine.put(STATE_KEY, new ByteWriter(10).u64(watermark).u16(1).finish());
    engine.endEntry(positionAt(engine.applied.index + 1), 10);
    await engine.flush();
    for (let i = 0; i < 300; i++) await new Promise((resolve) => setImmediate(resolve));
  }

  files(isValueFile: boolean): readonly SegmentMetadata[] {
    const { segments } = this.manifest.state;
    return segments.filter(({ level }) => (level === VALUE_LEVEL) === isValueFile);
  }
}

function versionKey(userKey: number, revision: number): Uint8Array {
  const key = new Uint8Array(10);
  key[0] = VERSIONS;
  key[1] = userKey;
  new DataView(key.buffer).setBigUint64(2, ~BigInt(revision));
  return key;
}

function valueOf(revision: number): Uint8Array {
  return new Uint8Array(VALUE_BYTES).fill(revision % 256).fill(0, 0, 1);
}

const sumOf = (files: readonly SegmentMetadata[]): number =>
  files.reduce((sum, { rawBytes }) => sum + rawBytes, 0);

test('a flush keeps the newest versions inline, and references to the older ones', async () => {
  const bench = new Bench();
  await bench.open();
  await bench.write(30, 0);
  const [values] = bench.files(true);
  expect(values?.values).toEqual([{ file: values!.id, bytes: 29 * USER_KEYS * VALUE_BYTES }]);
  expect(sumOf(bench.files(false))).toBeLessThan(sumOf(bench.files(true)) / 3);
  for (let revision = 1; revision <= bench.revision; revision++) {
    const key = versionKey((revision - 1) % USER_KEYS, revision);
    expect(bench.engine.get(key)).toEqual(valueOf(revision));
  }
  await bench.engine.close();
});

test('a small amount of history gets no value file', async () => {
  const bench = new Bench();
  await bench.open();
  await bench.write(2, 0);
  expect(bench.files(true)).toEqual([]);
  await bench.engine.close();
});

test('value files are deleted with their history', async () => {
  const bench = new Bench();
  await bench.open();
  const kept = 40 * USER_KEYS;
  for (let round = 0; round < 60; round++) {
    await bench.write(4, Math.max(0, bench.revision - kept));
  }
  const needed = (kept + 12 * USER_KEYS) * VALUE_BYTES;
  expect(sumOf(bench.files(true))).toBeLessThan(3 * needed);
  for (let revision = bench.revision - kept; revision <= bench.revision; revision++) {
    const key = versionKey((revision - 1) % USER_KEYS, revision);
    expect(bench.engine.get(key)).toEqual(valueOf(revision));
  }
  await bench.engine.close();
});
