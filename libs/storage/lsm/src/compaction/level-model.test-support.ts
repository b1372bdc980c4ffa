/**
 * Lets `pickCompaction` work on abstract segments, and measures what that costs. A segment has
 * numbers instead of entries, each of which stands for several kilobytes. Time passes as data is
 * written; a merge takes as long as it would with a share of one core.
 */
import { ByteWriter, chain, compareBytes, logIndex, term, type Random } from '@kvstore/std';
import type { KeyRules } from '../key-rules.ts';
import { lsmConfig, type LsmConfig } from '../lsm-config.ts';
import { Compression, type SegmentMetadata } from '../segment/segment-metadata.ts';
import { pickCompaction, writeLimit, type Compaction, type WriteLimit } from './picker.ts';

const MB = 1024 * 1024;
const MERGED_PER_CORE_SECOND = 170 * MB;
/** The fraction of the written bytes that are changes. */
const CHANGES_SHARE = 0.15;
/** A stored version is `key × REVISIONS - revision`, so that numbers sort like keys. */
const REVISIONS = 2 ** 30;

const keys: KeyRules = {
  filters: [],
  history: {
    versions: { begins: 1, removed: [2] },
    changes: { begins: 2 },
    state: { key: [0], watermarkAt: 0, levelAt: 8, levelOfFormat2: 5 },
  },
};

export interface Workload {
  readonly liveMb: number;
  readonly mbPerSecond: number;
  /** How long history can be read. */
  readonly keptSeconds: number;
  /** 80 % of the writes go to the first 20 % of the keys. */
  readonly isSkewed: boolean;
  /** How many times the full data size is written again after the initial load. */
  readonly rounds: number;
  readonly entryBytes: number;
  /** The interval, in revisions, between deletions. */
  readonly removedEvery?: number;
  /** How many of these rounds were written by an earlier release, which did not compact. */
  readonly releasedRounds?: number;
}

export interface Measured {
  /** Bytes written to files per byte flushed. */
  writeAmplification: number;
  /** Size of the files per byte that can be read, history included: on average, and at most. */
  disk: number;
  diskMax: number;
  /** Segments that a read must check: all of level 0, and one per other level. */
  runs: number;
  runsMax: number;
  longestMergeMb: number;
  /** CPU use, as a fraction of one core. */
  core: number;
  /** How often writers had to be slowed or stopped, as a fraction of the flushes. */
  slowed: number;
  stopped: number;
  segments: number;
}

interface Content {
  /** The stored versions, sorted. */
  readonly versions: Float64Array;
  /** Revisions of the first and last change. */
  readonly changes: readonly [number, number] | undefined;
}

interface Running {
  readonly compaction: Compaction;
  readonly output: readonly SegmentMetadata[];
  readonly endsAt: number;
}

export class LevelModel {
  readonly #workload: Workload;
  readonly #config: LsmConfig;
  readonly #random: Random;
  readonly #contents = new Map<number, Content>();
  readonly #versionBytes: number;
  readonly #changeBytes: number;
  readonly #keyCount: number;
  #levels: SegmentMetadata[][] = Array.from({ length: 7 }, () => []);
  /** The key that was written at each revision. */
  readonly written: number[] = [-1];
  readonly #cursors: (Uint8Array | undefined)[] = [];
  #running: Running | undefined;
  #nextId = 1;
  #revision = 0;
  #watermark = 0;
  #now = 0;
  #flushed = 0;
  #written = 0;
  #merged = 0;
  #isReleased = false;

  constructor(workload: Workload, random: Random, config: Partial<LsmConfig> = {}) {
    this.#workload = workload;
    this.#config = lsmConfig(config);
    this.#random = random;
    this.#changeBytes = workload.entryBytes * CHANGES_SHARE;
    this.#versionBytes = workload.entryBytes - this.#changeBytes;
    this.#keyCount = Math.round((workload.liveMb * MB) / this.#versionBytes);
  }

  run(): Measured {
    const { rounds, mbPerSecond, entryBytes, releasedRounds = 0 } = this.#workload;
    const perFlush = Math.min(this.#config.memtableLogBytes, mbPerSecond * MB * 300) / entryBytes;
    const seconds = (perFlush * entryBytes) / (mbPerSecond * MB);
    this.#isReleased = releasedRounds > 0;
    while (this.#revision < this.#keyCount) this.#flush(perFlush, seconds, () => this.#revision);
    const released = this.#keyCount * (1 + releasedRounds);
    while (this.#revision < released) this.#flush(perFlush, seconds, () => this.#anyKey());
    this.#isReleased = false;
    const end = released + this.#keyCount * rounds;
    const middle = releasedRounds > 0 ? released : released + (this.#keyCount * rounds) / 2;
    while (this.#revision < middle) this.#flush(perFlush, seconds, () => this.#anyKey());

    const before = { flushed: this.#flushed, written: this.#written, merged: this.#merged };
    const begun = this.#now;
    const measured = {
      disk: 0,
      diskMax: 0,
      runs: 0,
      runsMax: 0,
      longestMergeMb: 0,
      slowed: 0,
      stopped: 0,
    };
    let flushes = 0;
    while (this.#revision < end) {
      this.#flush(perFlush, seconds, () => this.#anyKey());
      flushes += 1;
      const disk = this.#diskBytes() / this.#neededBytes();
      const runs = this.#runs();
      measured.disk += disk;
      measured.runs += runs;
      measured.diskMax = Math.max(measured.diskMax, disk);
      measured.runsMax = Math.max(measured.runsMax, runs);
      measured.longestMergeMb = Math.max(measured.longestMergeMb, this.#runningMb());
      const limit = this.#limit();
      if (limit !== 'free') measured.slowed += 1;
      if (limit === 'stopped') measured.stopped += 1;
    }
    const flushed = this.#flushed - before.flushed;
    const core = (this.#merged - before.merged) / MERGED_PER_CORE_SECOND / (this.#now - begun);
    const segments = this.#levels.flat().length;
    return {
      ...measured,
      writeAmplification: (this.#written - before.written) / flushed,
      disk: measured.disk / flushes,
      runs: measured.runs / flushes,
      slowed: measured.slowed / flushes,
      stopped: measured.stopped / flushes,
      core,
      segments,
    };
  }

  /**
   * Nothing is written until the watermark has passed all history. Returns the size of the files per byte
   * that is left.
   */
  idle(): number {
    this.#watermark = this.#revision;
    for (let turns = 0; turns < 10_000; turns++) {
      if (this.#running === undefined) this.#compact();
      if (this.#running === undefined) return this.#diskBytes() / this.#neededBytes();
      this.#advance(this.#running.endsAt - this.#now);
    }
    throw new Error('compactions do not end');
  }

  get keyCount(): number {
    return this.#keyCount;
  }

  get watermark(): number {
    return this.#watermark;
  }

  /**
   * The revision at which the key had its value of revision `at`, as the engine finds it: in the
   * first level that has a version of it. Returns undefined if the key did not exist.
   */
  read(key: number, at: number): number | undefined {
    const [levelZero = [], ...others] = this.#levels;
    for (const run of [...levelZero.map((segment) => [segment]), ...others]) {
      for (const { id } of run) {
        const versions = this.#contents.get(id)?.versions ?? new Float64Array(0);
        const found = versions.find((version) => version >= (key + 1) * REVISIONS - at);
        if (found === undefined || found >= (key + 1) * REVISIONS) continue;
        const revision = (key + 1) * REVISIONS - found;
        return this.#isRemoval(revision) ? undefined : revision;
      }
    }
    return undefined;
  }

  /** Bytes per level, for debugging. */
  shape(): string {
    return this.#levels
      .map((segments) => `${segments.length}:${Math.round(this.#bytesOf(segments) / MB)}`)
      .join(' ');
  }

  #anyKey(): number {
    if (!this.#workload.isSkewed) return this.#random.below(this.#keyCount);
    const hot = Math.floor(this.#keyCount / 5);
    return this.#random.below(5) > 0
      ? this.#random.below(hot)
      : hot + this.#random.below(this.#keyCount - hot);
  }

  #flush(entries: number, seconds: number, nextKey: () => number): void {
    const first = this.#revision + 1;
    const versions = new Float64Array(Math.floor(entries));
    for (let n = 0; n < versions.length; n++) {
      const key = nextKey() % this.#keyCount;
      this.#revision += 1;
      if (this.#workload.removedEvery !== undefined) this.written.push(key);
      versions[n] = (key + 1) * REVISIONS - this.#revision;
    }
    this.#write(seconds);
    const changes = [first, this.#revision] as const;
    const segment = this.#segment({ versions: versions.sort(), changes }, 0);
    this.#flushed += segment.bytes;
    this.#levels[0]?.unshift(segment);
    this.#compact();
  }

  /** Slowed writers take twice as long. */
  #write(seconds: number): void {
    for (let tenth = 0; tenth < 10; tenth++) {
      while (this.#limit() === 'stopped') this.#advance(1);
      this.#advance(this.#limit() === 'slowed' ? seconds / 5 : seconds / 10);
    }
  }

  #limit(): WriteLimit {
    return this.#isReleased ? 'free' : writeLimit(this.#levels[0] ?? [], this.#config);
  }

  /** Advances time: completes the merges that are due, and starts new ones. */
  #advance(seconds: number): void {
    const until = this.#now + seconds;
    while (this.#running !== undefined && this.#running.endsAt <= until) {
      this.#now = this.#running.endsAt;
      this.#apply(this.#running);
      this.#running = undefined;
      this.#compact();
    }
    this.#now = until;
    const { keptSeconds, mbPerSecond, entryBytes } = this.#workload;
    const kept = Math.floor((keptSeconds * mbPerSecond * MB) / entryBytes);
    this.#watermark = Math.max(this.#watermark, this.#revision - kept);
  }

  #compact(): void {
    if (this.#running !== undefined || this.#isReleased) return;
    const state = {
      levels: this.#levels,
      watermark: this.#watermark,
      valueFiles: [],
      keys,
      cursors: this.#cursors,
    };
    for (;;) {
      const compaction = pickCompaction({ ...state, levels: this.#levels }, this.#config);
      if (compaction === undefined) return;
      const input = [...compaction.upper, ...compaction.lower];
      if (compaction.kind === 'merge') {
        const output = this.#merge(input, compaction);
        const bytes = this.#bytesOf(input);
        const share = compaction.urgency >= 2 ? 0.4 : 0.3;
        const endsAt = this.#now + bytes / (share * MERGED_PER_CORE_SECOND);
        this.#merged += bytes;
        this.#written += this.#bytesOf(output);
        this.#running = { compaction, output, endsAt };
        return;
      }
      const output =
        compaction.kind === 'move'
          ? input.map((segment) => ({ ...segment, level: compaction.to }))
          : [];
      this.#apply({ compaction, output, endsAt: this.#now });
    }
  }

  #apply({ compaction, output }: Running): void {
    const { from, to, upper, lower } = compaction;
    const gone = new Set([...upper, ...lower].map(({ id }) => id));
    this.#levels = this.#levels.map((segments) => segments.filter(({ id }) => !gone.has(id)));
    this.#cursors[from] = upper.at(-1)?.lastKey;
    const level = [...(this.#levels[to] ?? []), ...output];
    this.#levels[to] = level.sort((a, b) => compareBytes(a.firstKey, b.firstKey));
    for (const [n, segment] of level.entries()) {
      const next = level[n + 1];
      if (next !== undefined && compareBytes(segment.lastKey, next.firstKey) >= 0) {
        throw new Error(`segments ${segment.id} and ${next.id} of level ${to} overlap`);
      }
    }
    for (const id of gone) {
      if (!output.some((segment) => segment.id === id)) this.#contents.delete(id);
    }
  }

  #merge(
    input: readonly SegmentMetadata[],
    { to: level, isLowest }: Compaction,
  ): SegmentMetadata[] {
    const contents = input.map(({ id }) => this.#contents.get(id) as Content);
    const all = new Float64Array(contents.reduce((sum, { versions }) => sum + versions.length, 0));
    let length = 0;
    for (const { versions } of contents) {
      all.set(versions, length);
      length += versions.length;
    }
    const versions = this.#needed(all.sort(), isLowest);
    const output: SegmentMetadata[] = [];
    const perSegment = Math.ceil(this.#config.segmentBytes / this.#versionBytes);
    for (let at = 0; at < versions.length; at += perSegment) {
      const content = { versions: versions.slice(at, at + perSegment), changes: undefined };
      output.push(this.#segment(content, level));
    }
    const changes = contents.flatMap((content) => content.changes ?? []);
    const perChanges = Math.ceil(this.#config.segmentBytes / this.#changeBytes);
    const last = Math.max(0, ...changes);
    for (
      let first = Math.max(this.#watermark + 1, Math.min(...changes));
      first <= last;
      first += perChanges
    ) {
      const range = [first, Math.min(last, first + perChanges - 1)] as const;
      output.push(this.#segment({ versions: new Float64Array(0), changes: range }, level));
    }
    return output;
  }

  /** Among the versions up to the watermark, keeps only the newest of each key, unless that is a deletion. */
  #needed(versions: Float64Array, isLowest: boolean): Float64Array {
    let kept = 0;
    let passedKey = -1;
    for (const version of versions) {
      const key = Math.floor(version / REVISIONS);
      const revision = (key + 1) * REVISIONS - version;
      const isPassed = revision <= this.#watermark;
      if (isPassed && key === passedKey) continue;
      if (isPassed) passedKey = key;
      if (isPassed && isLowest && this.#isRemoval(revision)) continue;
      versions[kept++] = version;
    }
    return versions.slice(0, kept);
  }

  #segment(content: Content, level: number): SegmentMetadata {
    const { versions, changes } = content;
    const id = this.#nextId++;
    this.#contents.set(id, content);
    const changeCount = changes === undefined ? 0 : changes[1] - changes[0] + 1;
    let older = 0;
    let removals = 0;
    let newestRevision = changes?.[1] ?? 0;
    let previous = -1;
    for (const version of versions) {
      const key = Math.floor(version / REVISIONS);
      if (key === previous) older += 1;
      previous = key;
      const revision = (key + 1) * REVISIONS - version;
      newestRevision = Math.max(newestRevision, revision);
      if (this.#isRemoval(revision)) removals += 1;
    }
    const changeBytes = changeCount * this.#changeBytes;
    const firstChange = changeKey(changes?.[0] ?? 0);
    return {
      id,
      file: `${id}`,
      bytes: Math.round(versions.length * this.#versionBytes + changeBytes),
      sha256: '',
      formatVersion: this.#isReleased ? 1 : 2,
      compression: Compression.none,
      label: '',
      level,
      position: { index: logIndex(id), term: term(1), chain: chain(0) },
      entries: versions.length + changeCount,
      tombstones: removals,
      blocks: 1,
      firstKey:
        level === 0
          ? Uint8Array.of(0, 1)
          : versions.length === 0
            ? firstChange
            : versionKey(versions[0] ?? 0),
      lastKey: changes === undefined ? versionKey(versions.at(-1) ?? 0) : changeKey(changes[1]),
      historyBytes: this.#isReleased ? 0 : Math.round(older * this.#versionBytes + changeBytes),
      newestRevision: this.#isReleased ? 0 : newestRevision,
      rawBytes: 0,
      values: [],
    };
  }

  #isRemoval(revision: number): boolean {
    const { removedEvery } = this.#workload;
    return removedEvery !== undefined && revision % removedEvery === 0;
  }

  #bytesOf(segments: readonly SegmentMetadata[]): number {
    return segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  #diskBytes(): number {
    return this.#bytesOf(this.#levels.flat());
  }

  #neededBytes(): number {
    const history = (this.#revision - this.#watermark) * this.#workload.entryBytes;
    return this.#keyCount * this.#versionBytes + history;
  }

  #runningMb(): number {
    const { upper, lower } = this.#running?.compaction ?? { upper: [], lower: [] };
    return this.#bytesOf([...upper, ...lower]) / MB;
  }

  #runs(): number {
    const [levelZero = [], ...others] = this.#levels;
    return levelZero.length + others.filter((segments) => segments.length > 0).length;
  }
}

function versionKey(version: number): Uint8Array {
  const key = Math.floor(version / REVISIONS);
  const revision = (key + 1) * REVISIONS - version;
  return new ByteWriter(13)
    .u8(1)
    .u32(key)
    .u64(2 ** 52 - revision)
    .finish();
}

function changeKey(revision: number): Uint8Array {
  return new ByteWriter(13).u8(2).u64(revision).u32(0).finish();
}
