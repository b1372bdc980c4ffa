/**
 * Merges random runs and compares the result with a model: a sorted map per run, from which the
 * newest entries are taken, and history is dropped version by version.
 */
import { compareBytes, crc32c, LOG_START, SeededRandom } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import { filterPrefixLengthOf, type KeyRules } from '../key-rules.ts';
import { Memtable } from '../memtable/memtable.ts';
import type { Block } from '../segment/block.ts';
import { ByteBoundedCache } from '../segment/byte-bounded-cache.ts';
import {
  Compression,
  SegmentPart,
  segmentChecksum,
  type SegmentMetadata,
  type SegmentProperties,
} from '../segment/segment-metadata.ts';
import { SegmentReader, type SegmentCaches } from '../segment/segment-reader.ts';
import type { ChecksummedBytes, SegmentSource } from '../segment/segment-store.ts';
import type { SegmentOptions, SegmentSink, ValueOptions } from '../segment/segment-writer.ts';
import { ValueFiles } from '../segment/value-files.ts';
import type { SegmentSinks } from '../segment/value-separator.ts';
import { writeSegment } from '../segment/write-segment.ts';
import { TOMBSTONE, type Stored } from '../stored.ts';
import { Levels } from '../version/levels.ts';
import { SuperVersion } from '../version/super-version.ts';
import type { MergeTask } from './merge-task.ts';
import { mergeRuns } from './merge.ts';

const SYSTEM = 0;
const VERSIONS = 1;
const CHANGES = 2;
const REMOVED = 7;
const REVISION_BYTES = 8;
const FIRST_KEY = new Uint8Array(0);

const keys: KeyRules = {
  filters: [
    { begins: [VERSIONS], leavesOut: REVISION_BYTES },
    { begins: [CHANGES], leavesOut: 'all' },
  ],
  history: {
    versions: { begins: VERSIONS, removed: [REMOVED, REMOVED + 1] },
    changes: { begins: CHANGES },
    state: { key: [SYSTEM], watermarkAt: 0, levelAt: 0, levelOfFormat2: 0 },
  },
};

interface Entry {
  readonly key: Uint8Array;
  readonly value: Stored;
}

/** A segment in memory. */
class File implements SegmentSource {
  readonly parts = new Map<number, ChecksummedBytes>();
  readonly sink: SegmentSink;
  metadata: SegmentMetadata | undefined;
  values: File | undefined;

  constructor() {
    const keep = (number: number, bytes: Uint8Array, checksum: number): void => {
      this.parts.set(number, { bytes: bytes.slice(), checksum });
    };
    this.sink = { addBlock: keep, addPart: keep };
  }

  block(number: number): ChecksummedBytes | undefined {
    return this.parts.get(number);
  }

  part(part: SegmentPart): ChecksummedBytes | undefined {
    return this.parts.get(part);
  }

  close(): void {}

  /** Call it when everything was written. */
  finish([properties, ofValues]: readonly SegmentProperties[]): this {
    const file = `${properties!.id}.segment`;
    this.metadata = { ...properties!, file, bytes: 0, sha256: '' };
    if (ofValues !== undefined) this.values!.finish([ofValues]).reader();
    return this;
  }

  /** Where a segment and its values go. */
  get sinks(): SegmentSinks {
    return { segment: this.sink, createValueWriter: () => (this.values = new File()).sink };
  }

  reader(): SegmentReader {
    return new SegmentReader(this.metadata!, this, caches());
  }
}

/** The value files of the current test case. */
const valueFiles = new ValueFiles();

function caches(): SegmentCaches {
  return {
    blocks: new ByteBoundedCache<Block>(0),
    indexes: new ByteBoundedCache(1 << 20),
    values: valueFiles,
  };
}

function segmentOf(entries: readonly Entry[], options: SegmentOptions): File {
  const memtable = new Memtable(filterPrefixLengthOf(keys));
  for (const { key, value } of entries) memtable.put(key, value);
  const file = new File();
  return file.finish(writeSegment(memtable, { ...options, history: keys.history }, file.sinks));
}

function entriesOf(files: readonly File[]): Entry[] {
  return files.flatMap((file) => {
    const entries: Entry[] = [];
    const cursor = file.reader().ascend(FIRST_KEY);
    for (; !cursor.done; cursor.next())
      entries.push({ key: cursor.entry.copyKey(), value: cursor.entry.loadedValue() });
    return entries;
  });
}

const isRemoval = (value: Uint8Array): boolean => value[0] === REMOVED || value[0] === REMOVED + 1;
const isVersion = (key: Uint8Array): boolean => key[0] === VERSIONS;
const isHistory = (key: Uint8Array): boolean => isVersion(key) || key[0] === CHANGES;
const userKeyOf = (key: Uint8Array): string =>
  Buffer.from(key.subarray(0, -REVISION_BYTES)).toString('hex');
function revisionOf(key: Uint8Array): number {
  const at = isVersion(key) ? key.length - REVISION_BYTES : 1;
  const value = Buffer.from(key).readBigUInt64BE(at);
  return Number(isVersion(key) ? BigInt.asUintN(64, ~value) : value);
}

function versionKey(userKey: readonly number[], revision: number): Uint8Array {
  const end = Buffer.alloc(REVISION_BYTES);
  end.writeBigUInt64BE(BigInt.asUintN(64, ~BigInt(revision)));
  return Uint8Array.of(VERSIONS, ...userKey, 0, 1, ...end);
}

function changeKey(revision: number, n: number): Uint8Array {
  const key = Buffer.alloc(13);
  key[0] = CHANGES;
  key.writeBigUInt64BE(BigInt(revision), 1);
  key[12] = n;
  return Uint8Array.from(key);
}

/** The expected result of merging `runs`, which are ordered newest first. */
function model(runs: readonly (readonly Entry[])[], task: MergeTask): Entry[] {
  const newest = new Map<string, Entry>();
  for (const run of runs.toReversed()) {
    for (const entry of run) newest.set(Buffer.from(entry.key).toString('hex'), entry);
  }
  const sorted = [...newest.values()].sort((a, b) => compareBytes(a.key, b.key));
  /** The newest version of each key that is not after the watermark. */
  const readable = new Map<string, number>();
  for (const { key } of sorted) {
    if (!isVersion(key) || revisionOf(key) > task.watermark) continue;
    const userKey = userKeyOf(key);
    readable.set(userKey, Math.max(revisionOf(key), readable.get(userKey) ?? 0));
  }
  return sorted.filter(({ key, value }) => {
    if (key[0] === CHANGES && revisionOf(key) <= task.watermark) return false;
    if (value === TOMBSTONE) return !task.isLowest;
    if (!isVersion(key) || revisionOf(key) > task.watermark) return true;
    if (readable.get(userKeyOf(key)) !== revisionOf(key)) return false;
    return !(task.isLowest && isRemoval(value));
  });
}

class Case {
  readonly random: SeededRandom;
  readonly runs: Entry[][];
  readonly files: File[][];
  readonly task: MergeTask;
  readonly userKeys: readonly number[][];
  readonly revisions: number;
  /** Value files whose values are written again. */
  readonly worn: readonly File[];
  readonly #threshold: number | undefined;
  /** Runs are made from the newest to the oldest. */
  #id = 1_000_000;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    const { random } = this;
    this.userKeys = Array.from({ length: 1 + random.below(20) }, () => this.#userKey());
    this.revisions = 1 + random.below(60);
    const blockBytes = [1, 60, 300, 4_096][random.below(4)]!;
    this.#threshold = [undefined, 1, 50, 1_000][random.below(4)];
    this.runs = this.#randomRuns();
    this.files = this.runs.map((run) => this.#write(run, blockBytes));
    const share = random.below(3);
    this.worn = this.files
      .flat()
      .flatMap(({ values }) => values ?? [])
      .filter(() => random.below(2) < share);
    this.task = {
      runs: this.files.map((files) => files.map(({ metadata }) => metadata!)),
      from: undefined,
      segmentBytes: Infinity,
      valueFileBytes: Infinity,
      worn: this.worn.map(({ metadata }) => metadata!),
      keys,
      watermark: random.below(this.revisions + 2),
      isLowest: random.below(2) === 0,
      options: this.#options(2, blockBytes),
    };
  }

  #options(formatVersion: 1 | 2, blockBytes: number): SegmentOptions {
    const compression = Compression.none;
    const place = { id: this.#id--, label: 'test', level: 0, position: LOG_START };
    return { formatVersion, compression, blockBytes, ...place, values: this.#valueOptions() };
  }

  #valueOptions(): ValueOptions | undefined {
    const threshold = this.#threshold;
    if (threshold === undefined) return undefined;
    const historyThreshold = Math.min(threshold, 50);
    return { id: this.#id--, threshold, historyThreshold, compression: Compression.none };
  }

  /** Whether no merged segment refers to a value file of the inputs. */
  get hasValuesOfItsOwn(): boolean {
    const all = this.files.flat().filter(({ values }) => values !== undefined);
    return this.worn.length === all.length;
  }

  /** A random key without zero bytes, so that no key with its terminator is a prefix of another. */
  #userKey(): number[] {
    const { random } = this;
    const length = random.below(100) === 0 ? 40_000 : random.below(random.below(3) === 0 ? 200 : 6);
    return Array.from({ length }, () => 1 + random.below(2) * 254);
  }

  /** Entries of later revisions are in newer runs, and only keys of the system are overwritten. */
  #randomRuns(): Entry[][] {
    const { random } = this;
    const runs: Entry[][] = Array.from({ length: 1 + random.below(9) }, () => []);
    for (let revision = 1; revision <= this.revisions; revision++) {
      const run =
        runs[runs.length - 1 - Math.floor(((revision - 1) * runs.length) / this.revisions)]!;
      for (let n = 0; n < 1 + random.below(4); n++) {
        const userKey = this.userKeys[random.below(this.userKeys.length)]!;
        run.push({ key: versionKey(userKey, revision), value: this.#value() });
        run.push({ key: changeKey(revision, n), value: Uint8Array.from(userKey) });
      }
    }
    for (const run of runs) {
      for (let n = random.below(20); n > 0; n--) {
        const length = random.below(5);
        const rest = Array.from({ length }, () => random.below(3));
        const key = random.below(20) === 0 ? FIRST_KEY : Uint8Array.of(SYSTEM, ...rest);
        run.push({ key, value: random.below(3) === 0 ? TOMBSTONE : this.#value() });
      }
    }
    return runs.map((run) => model([run.toReversed()], { watermark: 0 } as MergeTask));
  }

  #value(): Uint8Array {
    const { random } = this;
    const kinds = [0, 1, 60, 200, 5_000];
    const length = random.below(200) === 0 ? 300_000 : random.below(1 + kinds[random.below(5)]!);
    const value = new Uint8Array(length).fill(random.below(256));
    if (length > 0) value[0] = random.below(REMOVED + 3);
    return value;
  }

  /** Divides a run into segments. */
  #write(run: readonly Entry[], blockBytes: number): File[] {
    const files: File[] = [];
    const most = this.random.below(2) === 0 ? Infinity : 1 + this.random.below(30);
    for (let at = 0; at < run.length;) {
      const end = Math.min(
        run.length,
        at + Math.max(1, this.random.below(Math.min(most, 1e6)) + 1),
      );
      const format = this.random.below(2) === 0 ? 1 : 2;
      files.push(segmentOf(run.slice(at, end), this.#options(format, blockBytes)));
      at = end;
    }
    return files;
  }

  /** Merges everything, one task after the other. */
  merge(segmentBytes: number, valueFileBytes = Infinity, indexBytes = Infinity): File[] {
    const merged: File[] = [];
    let from: Uint8Array | undefined;
    do {
      const file = new File();
      const options = { ...this.task.options, id: this.#id--, values: this.#valueOptions() };
      const result = mergeRuns(
        { ...this.task, from, segmentBytes, valueFileBytes, indexBytes, options },
        { runs: this.files, worn: this.worn },
        file.sinks,
      );
      if (result.properties.length === 0)
        expect([file.parts.size, result.next]).toEqual([0, undefined]);
      else merged.push(file.finish(result.properties));
      if (result.next !== undefined) {
        expect(compareBytes(from ?? FIRST_KEY, result.next)).toBeLessThan(0);
      }
      from = result.next;
    } while (from !== undefined);
    return merged;
  }
}

/** Entries are compared as lines of text, because comparing long arrays is slow in jest. */
function lines(entries: readonly Entry[]): string[] {
  return entries.map(({ key, value }) => {
    const stored = value === TOMBSTONE ? 'tombstone' : `${value.length} ${crc32c(value)}`;
    return `${Buffer.from(key).toString('hex')} ${stored}`;
  });
}

const seeds = Array.from({ length: amount(10, 300) }, (_, i) => i + 1);

test('a merge gives the entries of the model, and the segment that a flush of them gives', () => {
  for (const seed of seeds) {
    const each = new Case(seed);
    const merged = each.merge(Infinity);
    const expected = model(each.runs, each.task);
    expect({ seed, entries: lines(entriesOf(merged)) }).toEqual({ seed, entries: lines(expected) });
    // Changes have a segment of their own.
    const parted = [false, true]
      .map((isChange) => expected.filter(({ key }) => (key[0] === CHANGES) === isChange))
      .filter((entries) => entries.length > 0);
    expect(merged.length).toBe(parted.length);
    for (const [n, { metadata, parts, values }] of merged.entries()) {
      const entries = parted[n]!;
      const revisions = entries.map(({ key }) => (isHistory(key) ? revisionOf(key) : 0));
      expect(metadata!.newestRevision).toBe(Math.max(...revisions));
      if (!each.hasValuesOfItsOwn) continue;
      const { options } = each.task;
      const id = values?.metadata!.id ?? 0;
      const flushed = segmentOf(entries, {
        ...options,
        id: metadata!.id,
        values: options.values && { ...options.values, id },
      });
      expect(flushed.metadata).toEqual(metadata);
      expect(checksums(flushed.parts)).toEqual(checksums(parts));
      expect(flushed.values?.metadata).toEqual(values?.metadata);
      expect(checksums(flushed.values?.parts)).toEqual(checksums(values?.parts));
    }
  }
});

function checksums(parts: ReadonlyMap<number, ChecksummedBytes> = new Map()): [number, number][] {
  return Array.from(parts, ([number, { checksum }]) => [number, checksum]);
}

test('size-limited segments hold the same entries, each starting where the previous one ended', () => {
  for (const seed of seeds) {
    const each = new Case(seed);
    const segmentBytes = [0, 500, 20_000][seed % 3]!;
    const merged = each.merge(segmentBytes);
    expect({ seed, entries: lines(entriesOf(merged)) }).toEqual({
      seed,
      entries: lines(model(each.runs, each.task)),
    });
    for (const [n, { parts, metadata }] of merged.slice(0, -1).entries()) {
      const sizes = Array.from({ length: metadata!.blocks }, (_, i) => parts.get(i)!.bytes.length);
      const size = sizes.reduce((sum, bytes) => sum + bytes, 0);
      const endsBeforeChanges =
        metadata!.lastKey[0] !== CHANGES && merged[n + 1]!.metadata!.firstKey[0] === CHANGES;
      if (!endsBeforeChanges) expect(size).toBeGreaterThanOrEqual(segmentBytes);
      expect(size - sizes.at(-1)!).toBeLessThan(Math.max(1, segmentBytes));
    }
  }
});

test('a segment ends when its block index is full', () => {
  const merged = seeds.flatMap((seed) => new Case(seed).merge(Infinity, Infinity, 1));
  expect(new Set(merged.map(({ metadata }) => metadata!.blocks))).toEqual(new Set([1]));
});

test('a segment ends when its value file is full', () => {
  let ended = 0;
  for (const seed of seeds) {
    const each = new Case(seed);
    const merged = each.merge(Infinity, 400);
    expect({ seed, entries: lines(entriesOf(merged)) }).toEqual({
      seed,
      entries: lines(model(each.runs, each.task)),
    });
    for (const { values } of merged) {
      const sizes = [...(values?.parts ?? [])]
        .filter(([number]) => number < (values?.metadata!.blocks ?? 0))
        .map(([, { bytes }]) => bytes.length);
      const size = sizes.reduce((sum, bytes) => sum + bytes, 0);
      // The last block was not closed when the limit was reached.
      expect(size - sizes.slice(-2).reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(400);
      if (size >= 400) ended += 1;
    }
  }
  expect(ended).toBeGreaterThan(seeds.length / 5);
});

test('a read at the watermark or later finds the same version before and after', () => {
  for (const seed of seeds) {
    const each = new Case(seed);
    const before = readsOf(each.files.flat());
    const after = readsOf(each.merge(seed % 2 === 0 ? Infinity : 1_000));
    for (const userKey of each.userKeys) {
      for (let revision = each.task.watermark; revision <= each.revisions + 1; revision++) {
        const found = after(userKey, revision);
        expect({ seed, userKey, revision, found }).toEqual({
          seed,
          userKey,
          revision,
          found: before(userKey, revision),
        });
      }
    }
  }
});

/** Reads as the engine does. A removed key and one that never existed are the same to a reader. */
function readsOf(files: readonly File[]): (userKey: number[], revision: number) => string {
  const segments = files.map((file) => file.reader());
  const version = new SuperVersion(
    new Memtable(filterPrefixLengthOf(keys)),
    [],
    new Levels(segments),
  );
  return (userKey, revision) => {
    const from = versionKey(userKey, revision);
    const prefix = from.length - REVISION_BYTES;
    const stored = version.newest(from, prefix, prefix) as Stored | undefined;
    if (stored === undefined || stored === TOMBSTONE || isRemoval(stored)) return 'nothing';
    return `${stored.length} ${crc32c(stored)}`;
  };
}

const SMALL: SegmentOptions = {
  formatVersion: 2,
  compression: Compression.none,
  id: 1,
  label: 'test',
  level: 0,
  position: LOG_START,
  blockBytes: 500,
};

function taskOf(files: readonly File[]): MergeTask {
  return {
    runs: files.map(({ metadata }) => [metadata!]),
    from: undefined,
    segmentBytes: Infinity,
    valueFileBytes: Infinity,
    worn: [],
    keys,
    watermark: 0,
    isLowest: false,
    options: { ...SMALL, id: 3 },
  };
}

test('changes up to the watermark are not read', () => {
  const changes = Array.from({ length: 900 }, (_, i) => ({
    key: changeKey(i + 1, 0),
    value: FIRST_KEY,
  }));
  const system = { key: Uint8Array.of(SYSTEM), value: FIRST_KEY };
  const file = segmentOf([system, ...changes], SMALL);
  const { block } = file;
  let read = 0;
  file.block = (number) => {
    read += 1;
    return block.call(file, number);
  };
  const merged = new File();
  const task = { ...taskOf([file]), watermark: 800, from: changeKey(0, 0) };
  const { properties } = mergeRuns(task, { runs: [[file]], worn: [] }, merged.sinks);
  expect(properties[0]?.entries).toBe(100);
  expect(file.metadata!.blocks).toBeGreaterThan(9);
  expect(read).toBeLessThan(file.metadata!.blocks / 4);
});

test('history is every change, and every version with a newer one in the segment', () => {
  const value = new Uint8Array(100);
  const versions = (count: number): Entry[] =>
    Array.from({ length: count }, (_, i) => ({ key: versionKey([5], 9 - i), value }));
  const historyBytes = (entries: readonly Entry[]): number =>
    segmentOf(entries, SMALL).metadata!.historyBytes;
  const other = { key: versionKey([6], 1), value };
  const RESTART_BYTES = 4;
  expect(historyBytes([...versions(1), other])).toBe(0);
  // Three lengths, the last byte of the key, and the value.
  expect(historyBytes([...versions(2), other])).toBe(3 + 1 + 100);
  expect(historyBytes([...versions(3), other])).toBe(2 * (3 + 1 + 100));
  expect(
    historyBytes([
      { key: changeKey(1, 0), value },
      { key: changeKey(1, 1), value },
    ]),
  ).toBe(3 + 13 + 100 + RESTART_BYTES + 3 + 1 + 100);
  expect(segmentOf(versions(3), { ...SMALL, formatVersion: 1 }).metadata).toMatchObject({
    historyBytes: 0,
    newestRevision: 0,
  });
});

describe('a damaged input', () => {
  const value = new Uint8Array(20).fill(9);
  const entry = (revision: number): Entry => ({
    key: versionKey([5, revision >> 3], revision),
    value,
  });
  const sorted = (entries: readonly Entry[]): Entry[] =>
    model([entries], { watermark: 0 } as MergeTask);
  const all = Array.from({ length: 60 }, (_, i) => entry(i + 1));
  const files = [0, 1].map((odd) =>
    segmentOf(sorted(all.filter((_, i) => i % 2 === odd)), { ...SMALL, id: odd + 1 }),
  );
  const [damaged] = files as [File, File];
  const corrupt = expect.objectContaining({ code: 'SEGMENT_CORRUPT', file: '1.segment' });

  function merge(from?: Uint8Array): File | undefined {
    const output = new File();
    const task = { ...taskOf(files), from };
    const runs = files.map((file) => [file]);
    const { properties } = mergeRuns(task, { runs, worn: [] }, output.sinks);
    return properties.length === 0 ? undefined : output.finish(properties);
  }

  /** Replaces a part while `use` runs. */
  function withPart(number: number, part: ChecksummedBytes | undefined, use: () => void): void {
    const original = damaged.parts.get(number)!;
    if (part === undefined) damaged.parts.delete(number);
    else damaged.parts.set(number, part);
    use();
    damaged.parts.set(number, original);
  }

  function flipped(bytes: Uint8Array, at: number, mask: number): Uint8Array {
    const copy = bytes.slice();
    copy[at] = copy[at]! ^ mask;
    return copy;
  }

  test('undamaged, it is merged from anywhere', () => {
    expect(lines(entriesOf([merge()!]))).toEqual(lines(sorted(all)));
    for (const { key } of all) {
      const expected = sorted(all).filter((each) => compareBytes(each.key, key) >= 0);
      expect(lines(entriesOf([merge(key)!]))).toEqual(lines(expected));
    }
    expect(merge(Uint8Array.of(VERSIONS + 1))).toBeUndefined();
  });

  test('any byte that was changed is noticed', () => {
    const middle = entry(30).key;
    for (let number = 0; number < damaged.metadata!.blocks; number++) {
      const { bytes, checksum } = damaged.parts.get(number)!;
      for (let at = 0; at < bytes.length; at++) {
        withPart(number, { bytes: flipped(bytes, at, 1 << (at & 7)), checksum }, () => {
          expect(() => merge()).toThrow(corrupt);
        });
      }
      withPart(number, undefined, () => expect(() => merge()).toThrow(corrupt));
    }
    const { bytes, checksum } = damaged.parts.get(SegmentPart.index)!;
    for (let at = 0; at < bytes.length; at++) {
      withPart(SegmentPart.index, { bytes: flipped(bytes, at, 1), checksum }, () => {
        expect(() => merge(middle)).toThrow(corrupt);
      });
    }
  });

  test('damage with a valid checksum is detected, or changes the output', () => {
    const { bytes } = damaged.parts.get(0)!;
    let accepted = 0;
    for (let at = 0; at < bytes.length; at++) {
      for (const mask of [0x01, 0x7f, 0x80]) {
        const hostile = flipped(bytes, at, mask);
        withPart(0, { bytes: hostile, checksum: segmentChecksum(1, 0, hostile) }, () => {
          let merged: File | undefined;
          try {
            merged = merge();
          } catch (error) {
            expect(error).toEqual(corrupt);
            return;
          }
          accepted += 1;
          // The entry count is unchanged, unless the damaged key collides with a key in the other
          // half.
          expect([all.length, all.length - 1]).toContain(entriesOf([merged!]).length);
        });
      }
    }
    expect(accepted).toBeGreaterThan(0);
  });

  test('invalid lengths and restart offsets are detected', () => {
    const key = entry(30).key.length;
    const ending = (...restarts: number[]): number[] => {
      const end = Buffer.alloc(4 * restarts.length + 4);
      for (const [i, restart] of [...restarts, restarts.length].entries())
        end.writeUInt32BE(restart, 4 * i);
      return [...end];
    };
    const huge = [0xff, 0xff, 0xff, 0xff];
    for (const block of [
      [],
      [0, 0, 0, 0],
      ending(),
      ending(0),
      [0, 1, ...ending(0)],
      [0, key, 0, ...ending(0)],
      [0, 1, 1, VERSIONS, ...ending(0, 4)],
      [0, 1, 1, VERSIONS, ...ending(1)],
      [0, 1, 1, VERSIONS, 0, 0, 1, ...ending(0)],
      [0, 1, 1, VERSIONS, 1, 0, 1, ...ending(0)],
      [0, 1, 1, VERSIONS, 2, 1, 1, 5, ...ending(0)],
      [1, 1, 1, VERSIONS, ...ending(0)],
      [...huge, 0x0f, 1, 1, VERSIONS, ...ending(0)],
      [0, ...huge, 0x0f, 1, VERSIONS, ...ending(0)],
      [0, ...huge, 0x07, 1, VERSIONS, ...ending(0)],
      [0, 1, ...huge, 0x7f, VERSIONS, ...ending(0)],
      [0, 1, ...huge, ...huge, VERSIONS, ...ending(0)],
      [0, 0xff, 0xff, 0x07, 1, ...new Uint8Array(0x1_ffff), ...ending(0)],
      [0, 1, 1, VERSIONS, ...huge, ...huge],
    ]) {
      const bytes = Uint8Array.from(block);
      withPart(0, { bytes, checksum: segmentChecksum(1, 0, bytes) }, () => {
        expect(() => merge()).toThrow(corrupt);
      });
    }
  });
});
