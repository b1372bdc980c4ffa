import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import {
  Compression,
  Memtable,
  SegmentPart,
  TOMBSTONE,
  WHOLE_KEYS,
  type MergeTask,
  type SegmentFormat,
  type SegmentMetadata,
  type SegmentOptions,
} from '@kvstore/lsm';
import { assert, DiskError, encodeUtf8, SeededRandom, type Disk } from '@kvstore/std';
import { FaultyDisk, positionAt, succeeds } from '@kvstore/testing';
import { cleanUp, PowerCutDisk, temporaryRoot } from './engine.test-support.ts';
import { SegmentDirectory } from './segment-directory.ts';
import { SegmentThread } from './segment-thread.ts';

const ENTRIES = 600;
const thread = new SegmentThread();

afterAll(async () => {
  await thread.close();
  await cleanUp();
});

function options(id: number, formatVersion: SegmentFormat, level = 0): SegmentOptions {
  const position = positionAt(id);
  const compression = Compression.none;
  return { formatVersion, compression, id, label: '', level, position, blockBytes: 1_024 };
}

/** Every key, or only the even ones, of which each third is deleted. */
function memtable(word: string, isNew: boolean): Memtable {
  const filled = new Memtable((key) => key.length);
  for (let i = 0; i < ENTRIES; i += isNew ? 2 : 1) {
    const value = isNew && i % 3 === 0 ? TOMBSTONE : encodeUtf8(`${word} ${i}.`);
    filled.put(encodeUtf8(`key ${String(i).padStart(5, '0')}`), value);
  }
  return filled;
}

interface Bench {
  readonly root: string;
  readonly directory: SegmentDirectory;
  /** A segment of format 1. */
  readonly old: SegmentMetadata;
  /** A segment of format 2. */
  readonly recent: SegmentMetadata;
  readonly task: MergeTask;
}

async function bench(diskOf = (root: string): Disk => new NodeDisk(root)): Promise<Bench> {
  const root = temporaryRoot();
  mkdirSync(join(root, 'segments'));
  const directory = new SegmentDirectory(diskOf(root), root, 'segments', thread);
  const [old] = await directory.write(memtable('old', false).share(), options(1, 1));
  const [recent] = await directory.write(memtable('recent', true).share(), options(2, 2));
  assert(old !== undefined && recent !== undefined, 'a memtable gives a segment');
  const task: MergeTask = {
    runs: [[recent], [old]],
    from: undefined,
    segmentBytes: 32 * 1024 * 1024,
    valueFileBytes: Infinity,
    worn: [],
    keys: WHOLE_KEYS,
    watermark: 0,
    isLowest: true,
    options: options(3, 2, 1),
  };
  return { root, directory, old, recent, task };
}

async function textOf(directory: SegmentDirectory, segment: SegmentMetadata): Promise<string> {
  const source = await directory.open(segment);
  const blocks = Array.from({ length: segment.blocks }, (_, i) => source.block(i)!.bytes);
  source.close();
  return Buffer.concat(blocks).toString('latin1');
}

/** Asserts that the inputs are intact, and that no other file exists. */
async function expectOldState({ directory, old, recent }: Bench): Promise<void> {
  expect(await directory.listFiles()).toEqual([old.file, recent.file]);
  await directory.verify([old, recent]);
  expect(await textOf(directory, old)).toContain('old 0.');
}

describe('a merge', () => {
  test('of both formats keeps the newest entries, and is durable', async () => {
    const { directory, task } = await bench();
    const {
      segments: [segment],
      next,
    } = await directory.merge(task);
    expect(next).toBeUndefined();
    expect(segment).toMatchObject({ id: 3, level: 1, formatVersion: 2, tombstones: 0 });
    expect(segment!.entries).toBe(ENTRIES - ENTRIES / 6);
    await directory.verify([segment!]);
    const text = await textOf(directory, segment!);
    for (const there of ['old 1.', 'recent 2.', 'old 3.', 'recent 598.']) {
      expect(text).toContain(there);
    }
    for (const gone of ['old 0.', 'old 2.', 'old 6.']) expect(text).not.toContain(gone);
    await directory.close();
  });

  test('continues where the previous merge ended', async () => {
    const { directory, task } = await bench();
    let entries = 0;
    let from: Uint8Array | undefined;
    let id = 3;
    do {
      const options = { ...task.options, id: id++ };
      const { segments, next } = await directory.merge({
        ...task,
        from,
        segmentBytes: 4_096,
        options,
      });
      entries += segments[0]?.entries ?? 0;
      from = next;
    } while (from !== undefined);
    expect(id).toBeGreaterThan(4);
    expect(entries).toBe(ENTRIES - ENTRIES / 6);
    await directory.close();
  });

  test('that leaves nothing writes no file', async () => {
    const { directory, task, recent } = await bench();
    const deleted = new Memtable(() => 0);
    deleted.put(encodeUtf8('key'), TOMBSTONE);
    const [tombstone] = await directory.write(deleted.share(), options(4, 2));
    expect(await directory.merge({ ...task, runs: [[tombstone!]] })).toEqual({
      segments: [],
      next: undefined,
    });
    expect(await directory.listFiles()).toHaveLength(3);
    expect(recent.file).toBeDefined();
    await directory.close();
  });

  test.each(['old', 'recent'] as const)('names the damaged file: the %s one', async (which) => {
    const made = await bench();
    const { file } = made[which];
    const path = join(made.root, 'segments', file);
    // Every occurrence is damaged, because SQLite leaves copies behind when it splits a page.
    const text = readFileSync(path, 'latin1');
    writeFileSync(path, text.replaceAll(`${which} 20.`, `${which} 30.`), 'latin1');
    await expect(made.directory.merge(made.task)).rejects.toMatchObject({
      name: 'SegmentError',
      code: 'SEGMENT_CORRUPT',
      file,
    });
    await made.directory.close();
  });

  test('that ends after its directory was closed is not published', async () => {
    const { directory, task } = await bench();
    const merging = directory.merge(task);
    const refused = expect(merging).rejects.toMatchObject({ retryable: true });
    await directory.close();
    await refused;
    expect(await directory.listFiles()).toHaveLength(2);
  });

  test('on a full disk, at any step, leaves the old state, and succeeds later', async () => {
    let disk!: FaultyDisk;
    const made = await bench((root) => (disk = new FaultyDisk(new NodeDisk(root))));
    const steps: string[] = [];
    disk.setHook(({ kind }) => void steps.push(kind));
    const { segments } = await made.directory.merge(made.task);
    await made.directory.remove(segments);
    for (let failing = 0; failing < steps.indexOf('syncDirectory'); failing++) {
      let step = 0;
      disk.setHook(() => {
        if (step++ === failing) throw new DiskError('DISK_FULL', 'no space');
      });
      await expect(made.directory.merge(made.task)).rejects.toMatchObject({ code: 'DISK_FULL' });
      disk.setHook(undefined);
      await expectOldState(made);
    }
    expect((await made.directory.merge(made.task)).segments).toEqual(segments);
    await made.directory.close();
  });

  test('that a power cut ends, at any step, leaves the old state', async () => {
    for (let steps = 0, isWhole = false; !isWhole; steps++) {
      let power!: PowerCutDisk;
      const made = await bench((root) => (power = new PowerCutDisk(root)).disk);
      power.cutAfter(steps);
      isWhole = await succeeds(made.directory.merge(made.task));
      await made.directory.close();
      await power.cut(new SeededRandom(steps));
      const directory = new SegmentDirectory(
        new NodeDisk(made.root),
        made.root,
        'segments',
        thread,
      );
      await directory.createAndRemoveOrphans([made.old, made.recent]);
      await expectOldState({ ...made, directory });
      await directory.close();
    }
  });
});

describe('removing segments', () => {
  test('deletes their files, and a missing one is not an error', async () => {
    const { directory, old, recent } = await bench();
    await directory.remove([old]);
    await directory.remove([old, recent]);
    expect(await directory.listFiles()).toEqual([]);
    await directory.close();
  });

  test('closes their readers without reporting damage', async () => {
    const { directory, old, recent } = await bench();
    const sources = [await directory.open(old), await directory.open(recent)];
    await directory.remove([old, recent]);
    for (const source of sources) {
      expect(() => source.part(SegmentPart.index)).toThrow(
        expect.objectContaining({ code: 'SEGMENT_CLOSED' }),
      );
      source.close();
    }
    await directory.close();
  });

  test('leaves them out of a check that runs', async () => {
    const { directory, old, recent } = await bench();
    const verifying = directory.verify([old, recent]);
    await directory.remove([old, recent]);
    await verifying;
    await directory.close();
  });
});

test('flushes run before merges, and merges before hashes', async () => {
  const { root, directory, old, task } = await bench();
  const path = join(root, 'segments', old.file);
  const order: string[] = [];
  const noted = (name: string, done: Promise<unknown>): Promise<unknown> =>
    done.then(() => order.push(name));
  await Promise.all([
    noted('first', thread.hash(path)),
    noted('hash', thread.hash(path)),
    noted('merge', thread.merge(task, join(root, 'segments'))),
    noted('flush', thread.build(memtable('late', true).share(), options(5, 2))),
  ]);
  expect(order).toEqual(['first', 'flush', 'merge', 'hash']);
  await directory.close();
});
