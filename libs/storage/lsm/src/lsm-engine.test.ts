import {
  ApplyProgress,
  DiskError,
  type DiskErrorCode,
  encodeUtf8,
  InvariantError,
  LOG_START,
  type LogPosition,
} from '@kvstore/std';
import {
  ManualTimers,
  MemoryManifest,
  MemorySegmentStore,
  openMemoryEngine,
  plain,
  positionAt,
  UNLEVELED_KEYS,
} from '@kvstore/testing';
import { lsmConfig, type LsmConfig } from './lsm-config.ts';
import type { LsmEngine } from './lsm-engine.ts';
import { SegmentError } from './segment/segment-error.ts';
import { ManifestError } from './version/manifest-error.ts';

const bytes = encodeUtf8;
const MINUTE_MS = 60_000;

/** An engine with files in memory. The test controls its time and the steps of a flush. */
class Bench {
  readonly segments = new MemorySegmentStore();
  readonly manifest = new MemoryManifest();
  readonly timers = new ManualTimers();
  readonly fatal: Error[] = [];
  readonly progress = new ApplyProgress();
  garbageReports = 0;
  #release: (() => void) | undefined;

  open(config: Partial<LsmConfig> = {}): Promise<LsmEngine> {
    return openMemoryEngine({
      config,
      segments: this.segments,
      manifest: this.manifest,
      timers: this.timers,
      keys: UNLEVELED_KEYS,
      onGarbage: () => void this.garbageReports++,
      progress: this.progress,
      onFatal: (error) => void this.fatal.push(error),
    });
  }

  /** Delays every segment that is written from now on. */
  holdFlushes(): void {
    const held = new Promise<void>((resolve) => (this.#release = resolve));
    this.segments.hook = (step) => (step === 'write' ? held : undefined);
  }

  releaseFlushes(): void {
    this.#release?.();
  }
}

function writeEntry(engine: LsmEngine, key: string, valueBytes = 1, logBytes = 10): LogPosition {
  const position = positionAt(engine.applied.index + 1);
  engine.put(bytes(key), new Uint8Array(valueBytes));
  engine.endEntry(position, logBytes);
  return position;
}

/** Runs everything that needs no timer. */
async function turns(): Promise<void> {
  for (let i = 0; i < 50; i++) await Promise.resolve();
}

const keysOf = (engine: LsmEngine): string[] =>
  plain(engine.scan({ from: new Uint8Array(0) })).map(({ key }) =>
    Buffer.from(key, 'hex').toString(),
  );

test('writes count as progress, and so do tombstones that a read passes', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  for (const key of ['a1', 'a2', 'a3']) engine.delete(bytes(key));
  writeEntry(engine, 'b');
  expect(bench.progress.steps).toBe(4);
  expect(keysOf(engine)).toEqual(['b']);
  expect(bench.progress.steps).toBe(8);
  expect(engine.first(bytes('a'), 1)).toBeUndefined();
  expect(bench.progress.steps).toBe(11);
});

describe('freezing', () => {
  test('follows a burst of large values, which is reported when they are durable', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    const writeLarge = (from: number, to: number): void => {
      for (let n = from; n < to; n++) writeEntry(engine, `large-${n}`, 256 * 1024, 256 * 1024);
    };
    writeLarge(0, 63);
    expect(bench.timers.pending).toEqual([5 * MINUTE_MS]);
    writeLarge(63, 66);
    const last = writeEntry(engine, 'small');
    expect(bench.timers.pending).toEqual([5 * MINUTE_MS, 3_000]);
    bench.holdFlushes();
    bench.timers.fire(3_000);
    await turns();
    expect([engine.statistics.frozenMemtables, bench.garbageReports]).toEqual([1, 0]);
    bench.releaseFlushes();
    await turns();
    expect([engine.durable, bench.garbageReports]).toEqual([last, 1]);
    writeLarge(66, 67);
    expect(bench.timers.pending).toEqual([5 * MINUTE_MS]);
    writeLarge(67, 130);
    await engine.discard();
    expect(bench.timers.pending).toEqual([]);
  });

  test('leaves garbage, which is reported once when 16 MiB are flushed and no flush follows', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    const flushNineMib = async (): Promise<void> => {
      for (let n = 0; n < 144; n++) writeEntry(engine, 'key', 64 * 1024, 64 * 1024);
      await engine.flush();
    };
    await flushNineMib();
    expect(bench.timers.pending).toEqual([]);
    await flushNineMib();
    await flushNineMib();
    expect([bench.timers.pending, bench.garbageReports]).toEqual([[10_000], 0]);
    bench.timers.fire(10_000);
    await flushNineMib();
    expect([bench.timers.pending, bench.garbageReports]).toEqual([[], 1]);
    await flushNineMib();
    await engine.close();
    expect(bench.timers.pending).toEqual([]);
  });

  test('happens between entries only, however much one entry writes', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1_000 });
    for (let i = 0; i < 10; i++) engine.put(bytes(`k${i}`), new Uint8Array(1_000));
    expect(engine.statistics.frozenMemtables).toBe(0);
    engine.endEntry(positionAt(1), 10);
    expect(engine.statistics.frozenMemtables).toBe(1);
    await turns();
    expect(engine.durable).toEqual(positionAt(1));
    expect(bench.manifest.state.segments).toMatchObject([{ id: 1, entries: 10 }]);
    const { firstKey, lastKey } = bench.manifest.state.segments[0] ?? {};
    expect(firstKey).toEqual(bytes('k0'));
    expect(lastKey).toEqual(bytes('k9'));
    // A view would keep the memtable's memory in use.
    expect(firstKey?.buffer.byteLength).toBe(2);
    expect(lastKey?.buffer.byteLength).toBe(2);
    await engine.close();
  });

  test('happens after the configured number of log bytes, even if the memtable is small', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableLogBytes: 100 });
    writeEntry(engine, 'a', 1, 60);
    expect(engine.statistics.frozenMemtables).toBe(0);
    writeEntry(engine, 'a', 1, 40);
    expect(engine.statistics.frozenMemtables).toBe(1);
    await turns();
    writeEntry(engine, 'a', 1, 60);
    expect(engine.statistics.frozenMemtables).toBe(0);
    await engine.close();
  });

  test('happens five minutes after the first entry, also when nothing follows it', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    expect(bench.timers.pending).toEqual([]);
    writeEntry(engine, 'a');
    writeEntry(engine, 'b');
    expect(bench.timers.pending).toEqual([5 * MINUTE_MS]);
    bench.timers.fire();
    await turns();
    expect(engine.durable).toEqual(positionAt(2));
    expect(bench.timers.pending).toEqual([]);
    await engine.close();
  });

  test('waits for the end of an entry that is being applied', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    writeEntry(engine, 'a');
    engine.put(bytes('b'), bytes('1'));
    bench.timers.fire();
    const flushed = engine.flush();
    expect(engine.statistics.frozenMemtables).toBe(0);
    engine.endEntry(positionAt(2), 10);
    expect(engine.statistics.frozenMemtables).toBe(1);
    await flushed;
    expect(engine.durable).toEqual(positionAt(2));
    await engine.close();
  });

  test('of entries without writes moves the position and makes no segment', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    engine.endEntry(positionAt(1), 10);
    await engine.flush();
    expect(engine.durable).toEqual(positionAt(1));
    expect(bench.manifest.state.segments).toEqual([]);
    await engine.close();
  });
});

describe('back-pressure', () => {
  test.each([
    ['on a full disk', new DiskError('DISK_FULL', 'no space left')],
    ['without descriptors', new DiskError('NO_RESOURCES', 'EMFILE')],
    ['after another failed flush', new Error('no worker')],
  ])('%s starts only when a reserve is used up', async (_, error) => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1, numMemtables: 1 });
    bench.segments.hook = () => {
      throw error;
    };
    writeEntry(engine, 'a');
    await engine.whenWritable();
    writeEntry(engine, 'b');
    expect([engine.cannotFlush, engine.isStalled]).toEqual([true, false]);
    engine.put(Uint8Array.of(1), new Uint8Array(8 * 1024 * 1024));
    writeEntry(engine, 'c');
    expect([engine.isStalled, engine.statistics.frozenMemtables]).toEqual([true, 1]);
    await expect(engine.close()).rejects.toThrow(error);
  });

  test('after an aborted entry lasts until the next attempt is due', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    writeEntry(engine, 'a');
    for (const key of ['a', 'b']) engine.put(bytes(key), Uint8Array.of(7));
    engine.abortEntry(new DiskError('NO_RESOURCES', 'EMFILE'));
    expect([engine.get(bytes('a'))?.[0], engine.get(bytes('b'))]).toEqual([0, undefined]);
    expect([engine.isStalled, engine.cannotFlush]).toEqual([true, true]);
    bench.timers.fire();
    await engine.whenWritable();
    writeEntry(engine, 'b');
    expect(engine.cannotFlush).toBe(false);
    await engine.close();
  });

  test('starts at the limit of frozen memtables, and ends when one is flushed', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1, numMemtables: 2 });
    bench.holdFlushes();
    writeEntry(engine, 'a');
    expect(engine.isStalled).toBe(false);
    writeEntry(engine, 'b');
    expect(engine.isStalled).toBe(true);
    writeEntry(engine, 'c');
    writeEntry(engine, 'd');
    expect(engine.statistics.frozenMemtables).toBe(2);
    let writable = false;
    const waited = engine.whenWritable().then(() => (writable = true));
    await turns();
    expect(writable).toBe(false);
    expect(keysOf(engine)).toEqual(['a', 'b', 'c', 'd']);
    bench.releaseFlushes();
    await waited;
    await engine.flush();
    expect(engine.durable).toEqual(positionAt(4));
    expect(keysOf(engine)).toEqual(['a', 'b', 'c', 'd']);
    await engine.close();
  });
});

describe('flushing', () => {
  test('goes live in the order of freezing, and durable is the newest live position', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1 });
    const seen: number[] = [];
    bench.manifest.hook = (_step, id) => {
      seen.push(id, engine.durable.index);
    };
    for (const key of ['a', 'b', 'c']) writeEntry(engine, key);
    await engine.flush();
    expect(seen).toEqual([1, 0, 2, 1, 3, 2]);
    const { segments } = bench.manifest.state;
    expect(segments.map(({ id, position }) => [id, position.index])).toEqual([
      [1, 1],
      [2, 2],
      [3, 3],
    ]);
    await engine.close();
  });

  test('does not pause while writes wait for room', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1, numMemtables: 1 });
    bench.holdFlushes();
    writeEntry(engine, 'a');
    expect(engine.isStalled).toBe(true);
    expect(bench.segments.hurries).toBeGreaterThan(0);
    bench.releaseFlushes();
    await engine.close();
  });

  test('pauses until a caller or the next memtable waits', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1 });
    bench.holdFlushes();
    writeEntry(engine, 'a');
    await turns();
    expect(bench.segments.hurries).toBe(0);
    const flushed = engine.flush();
    expect(bench.segments.hurries).toBe(1);
    bench.releaseFlushes();
    await flushed;
    await turns();

    bench.segments.hurries = 0;
    bench.holdFlushes();
    writeEntry(engine, 'b');
    await turns();
    expect(bench.segments.hurries).toBe(0);
    writeEntry(engine, 'c');
    expect(bench.segments.hurries).toBe(1);
    bench.releaseFlushes();
    await engine.flush();
    // The caller also waited for the second memtable, so its flush was hurried too.
    expect(bench.segments.hurries).toBeGreaterThan(1);
    await engine.close();
  });

  test('reads see every layer: newest wins, tombstones hide older values', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    for (const key of ['a', 'b', 'c', 'd']) engine.put(bytes(key), bytes('segment'));
    engine.endEntry(positionAt(1), 10);
    await engine.flush();
    bench.holdFlushes();
    engine.put(bytes('b'), bytes('frozen'));
    engine.delete(bytes('c'));
    engine.delete(bytes('d'));
    engine.endEntry(positionAt(2), 10);
    const flushed = engine.flush();
    engine.put(bytes('a'), bytes('active'));
    engine.put(bytes('c'), bytes('active'));
    expect(engine.statistics).toMatchObject({ segments: 1, frozenMemtables: 1 });
    const pairs = Array.from(engine.scan({ from: new Uint8Array(0) }), ({ key, value }) =>
      [key, value].map((part) => Buffer.from(part).toString()).join('='),
    );
    expect(pairs).toEqual(['a=active', 'b=frozen', 'c=active']);
    expect(engine.get(bytes('d'))).toBeUndefined();
    expect(engine.first(bytes('d'), 1)).toBeUndefined();
    bench.releaseFlushes();
    engine.endEntry(positionAt(3), 10);
    await flushed;
    await engine.close();
  });

  test.each<[DiskErrorCode]>([['DISK_FULL'], ['IO'], ['NOT_WRITABLE']])(
    'that fails with %s keeps the memtable and tries again, 0.5 to 5 s apart',
    async (code) => {
      const bench = new Bench();
      const engine = await bench.open();
      writeEntry(engine, 'a');
      bench.segments.hook = (step) => {
        if (step === 'write') throw new DiskError(code, 'no space left');
      };
      const flushed = engine.flush();
      const delays: (number | undefined)[] = [];
      for (let attempt = 0; attempt < 6; attempt++) {
        await turns();
        expect(engine.statistics.flushError).toBe('no space left');
        expect(engine.get(bytes('a'))).toBeDefined();
        expect(engine.durable).toEqual(LOG_START);
        delays.push(bench.timers.pending[0]);
        bench.timers.fire();
      }
      expect(delays).toEqual([500, 1_000, 2_000, 4_000, 5_000, 5_000]);
      bench.segments.hook = () => undefined;
      await turns();
      bench.timers.fire();
      await flushed;
      expect(engine.statistics.flushError).toBeUndefined();
      expect(bench.manifest.state.segments).toHaveLength(1);
      expect(bench.fatal).toEqual([]);

      bench.segments.hook = (step) => {
        if (step === 'write') throw new DiskError(code, 'no space left');
      };
      writeEntry(engine, 'b');
      const again = engine.flush();
      await turns();
      expect(bench.timers.pending).toEqual([500]);
      bench.segments.hook = () => undefined;
      bench.timers.fire();
      await again;
      await engine.close();
    },
  );

  test('whose commit fails retries the commit, and adds the same segment only once', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    const steps: string[] = [];
    bench.segments.hook = (step) => void steps.push(step);
    bench.manifest.hook = (step) => {
      steps.push(step);
      if (steps.length === 3) throw new DiskError('DISK_FULL', 'no space for the manifest');
    };
    writeEntry(engine, 'a');
    const flushed = engine.flush();
    await turns();
    bench.timers.fire();
    await flushed;
    expect(steps).toEqual(['write', 'open', 'commit', 'commit']);
    expect(bench.manifest.state.segments).toHaveLength(1);
    await engine.close();
    expect(bench.segments.openSources).toBe(0);
  });

  test.each([
    ['a failed fsync', new SegmentError('SYNC_FAILED', 'f', 'fsync')],
    ['a failed commit', new ManifestError('COMMIT_FAILED', 'm', 'commit')],
    ['a broken invariant', new InvariantError('bug')],
  ])('that ends with %s is reported once and never tried again', async (_name, error) => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1 });
    bench.segments.hook = () => {
      throw error;
    };
    writeEntry(engine, 'a');
    await expect(engine.flush()).rejects.toBe(error);
    expect(bench.fatal).toEqual([error]);
    bench.segments.hook = () => undefined;
    writeEntry(engine, 'b');
    bench.timers.fire();
    await turns();
    expect(bench.fatal).toEqual([error]);
    expect(bench.manifest.state.position).toEqual(LOG_START);
    expect(keysOf(engine)).toEqual(['a', 'b']);
    await expect(engine.flush()).rejects.toBe(error);
    await expect(engine.close()).rejects.toBe(error);
  });
});

describe('closing', () => {
  test('flushes all completed entries', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    writeEntry(engine, 'a');
    await engine.close();
    expect(bench.manifest.state.position).toEqual(positionAt(1));
    expect(bench.segments.openSources).toBe(0);
    const reopened = await bench.open();
    expect(keysOf(reopened)).toEqual(['a']);
    await reopened.close();
    await reopened.close();
  });

  test('gives up after one attempt on a full disk, still closes, and reports the failure', async () => {
    const bench = new Bench();
    const engine = await bench.open();
    writeEntry(engine, 'a');
    await engine.flush();
    writeEntry(engine, 'b');
    bench.segments.hook = () => {
      throw new DiskError('DISK_FULL', 'no space left');
    };
    const flushed = engine.flush();
    await turns();
    const outcome = expect(flushed).rejects.toThrow('no space left');
    await expect(engine.close()).rejects.toThrow('no space left');
    await outcome;
    expect(bench.segments.openSources).toBe(0);
    expect(bench.manifest.state.position).toEqual(positionAt(1));
  });

  test('rejects callers that wait for room', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1, numMemtables: 1 });
    bench.segments.hook = () => {
      throw new DiskError('NO_RESOURCES', 'no file descriptor left');
    };
    writeEntry(engine, 'a');
    const waiting = expect(engine.whenWritable()).rejects.toThrow('no file descriptor left');
    await expect(engine.close()).rejects.toThrow('no file descriptor left');
    await waiting;
  });
});

describe('opening', () => {
  test('a segment that is missing is named, and no other stays open', async () => {
    const bench = new Bench();
    const engine = await bench.open({ memtableBytes: 1 });
    writeEntry(engine, 'a');
    writeEntry(engine, 'b');
    await engine.close();
    bench.segments.lose('2.segment');
    await expect(bench.open()).rejects.toMatchObject({
      code: 'SEGMENT_MISSING',
      file: '2.segment',
    });
    expect(bench.segments.openSources).toBe(0);
  });

  test('continues with positions and segment ids where the manifest ends', async () => {
    const bench = new Bench();
    let engine = await bench.open();
    writeEntry(engine, 'a');
    await engine.close();
    engine = await bench.open();
    expect(() => engine.endEntry(positionAt(1), 0)).toThrow('in log order');
    writeEntry(engine, 'b');
    await engine.close();
    expect(bench.manifest.state.segments.map(({ id }) => id)).toEqual([1, 2]);
  });

  test.each([
    ['memtableBytes', 0],
    ['numMemtables', 0],
    ['blockBytes', 1.5],
    ['blockCacheBytes', -1],
  ])('a configuration with %s = %p is refused', (name, value) => {
    expect(() => lsmConfig({ [name]: value })).toThrow(InvariantError);
  });
});

test('a memtable that one entry has made several times too large stalls writes until it is flushed', async () => {
  const bench = new Bench();
  const engine = await bench.open({ memtableBytes: 1024 ** 2, numMemtables: 2 });
  bench.holdFlushes();
  writeEntry(engine, 'heavy', 3 * 1024 ** 2);
  expect([engine.statistics.frozenMemtables, engine.isStalled]).toEqual([1, true]);
  bench.releaseFlushes();
  await engine.whenWritable();
  await engine.close();
});

test('a flushed memtable that small entries have filled is reported as garbage at once', async () => {
  const bench = new Bench();
  const engine = await bench.open();
  for (let n = 0; n < 256; n++) writeEntry(engine, 'key', 64 * 1024, 1_024);
  await engine.flush();
  expect(bench.garbageReports).toBe(1);
  await engine.close();
});

test('blocks grow with long keys, so that the block index stays small', async () => {
  const engine = await new Bench().open();
  for (let n = 0; n < 640; n++) writeEntry(engine, String(n).padEnd(2_048));
  await engine.flush();
  expect(engine.files.map(({ blocks }) => blocks)).toEqual([10]);
  await engine.close();
});
