import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import { Compression, Memtable, type SegmentOptions, WHOLE_KEYS } from '@kvstore/lsm';
import { DiskError, encodeUtf8 } from '@kvstore/std';
import { failNext, FaultyDisk, positionAt, type DiskOperationKind } from '@kvstore/testing';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { SegmentDirectory } from './segment-directory.ts';
import { SegmentThread } from './segment-thread.ts';

const thread = new SegmentThread();

afterAll(async () => {
  await thread.close();
  await cleanUp();
});

const options: SegmentOptions = {
  formatVersion: 1,
  compression: Compression.none,
  id: 1,
  label: 'label',
  level: 0,
  position: positionAt(1),
  blockBytes: 4_096,
};

function memtable(): Memtable {
  const filled = new Memtable(() => 0);
  for (let i = 0; i < 100; i++) filled.put(encodeUtf8(`key ${i}`), new Uint8Array(100).fill(i));
  return filled;
}

function open(): { readonly directory: SegmentDirectory; readonly disk: FaultyDisk } {
  const root = temporaryRoot();
  mkdirSync(join(root, 'segments'));
  const disk = new FaultyDisk(new NodeDisk(root));
  return { directory: new SegmentDirectory(disk, root, 'segments', thread), disk };
}

test.each([
  ['IO', 'SEGMENT_CORRUPT'],
  ['NOT_FOUND', 'SEGMENT_CORRUPT'],
  ['NOT_WRITABLE', 'NOT_WRITABLE'],
  ['OTHER', 'OTHER'],
] as const)('a file whose check fails with %s is reported as %s', async (code, told) => {
  const { directory } = open();
  const [segment] = await directory.write(memtable().share(), options);
  const hash = jest.spyOn(thread, 'hash').mockRejectedValueOnce(new DiskError(code, 'refused'));
  await expect(directory.verify([segment!])).rejects.toMatchObject({ code: told });
  hash.mockRestore();
  await directory.verify([segment!]);
  await directory.close();
});

test('a segment that cannot be removed is removed before the next one is written', async () => {
  const { directory, disk } = open();
  const segments = [
    ...(await directory.write(memtable().share(), options)),
    ...(await directory.write(memtable().share(), { ...options, id: 2 })),
  ];
  disk.setHook(failNext('unlink', 'NO_RESOURCES'));
  await expect(directory.remove(segments)).rejects.toMatchObject({ code: 'NO_RESOURCES' });
  expect(await directory.listFiles()).toEqual(['000000000001.segment']);
  await directory.write(memtable().share(), { ...options, id: 3 });
  expect(await directory.listFiles()).toEqual(['000000000003.segment']);
});

describe('writing a segment', () => {
  test('leaves no file if its name cannot be made durable', async () => {
    const { directory, disk } = open();
    disk.setHook(failNext('syncDirectory', 'DISK_FULL'));
    const written = directory.write(memtable().share(), options);
    await expect(written).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect(await directory.listFiles()).toEqual([]);
  });

  test('syncs the file before its name, and its name before it returns', async () => {
    const { directory, disk } = open();
    const steps: string[] = [];
    disk.setHook(({ kind, path }) => void steps.push(`${kind} ${path}`));
    await directory.write(memtable().share(), options);
    expect(steps.slice(1)).toEqual([
      'create segments/000000000001.segment.partial',
      'write segments/000000000001.segment.partial',
      'sync segments/000000000001.segment.partial',
      'close segments/000000000001.segment.partial',
      'rename segments/000000000001.segment.partial',
      'syncDirectory segments',
    ]);
    await directory.close();
  });

  test.each<[DiskOperationKind]>([['create'], ['write'], ['rename']])(
    'whose %s fails leaves no file, and succeeds when tried again',
    async (failing) => {
      const { directory, disk } = open();
      disk.setHook(({ kind }) => {
        if (kind === failing) throw new DiskError('DISK_FULL', 'no space');
      });
      await expect(directory.write(memtable().share(), options)).rejects.toMatchObject({
        code: 'DISK_FULL',
      });
      expect(await directory.listFiles()).toEqual([]);
      disk.setHook(undefined);
      const [metadata] = await directory.write(memtable().share(), options);
      expect(await directory.listFiles()).toEqual(['000000000001.segment']);
      await directory.verify([metadata!]);
      (await directory.open(metadata!)).close();
      await directory.close();
    },
  );

  test.each<[DiskOperationKind]>([['sync'], ['syncDirectory']])(
    'whose %s fails must end the process',
    async (failing) => {
      const { directory, disk } = open();
      disk.setHook(({ kind }) => {
        if (kind === failing) throw new DiskError('IO', 'fsync');
      });
      await expect(directory.write(memtable().share(), options)).rejects.toMatchObject({
        code: 'SYNC_FAILED',
      });
      await directory.close();
    },
  );
});

test('all parts of a merge that is abandoned fail, and those of the next one do not', async () => {
  const { directory } = open();
  const filled = new Memtable(() => 0);
  for (let i = 0; i < 50_000; i++) filled.put(encodeUtf8(`key ${i}`), new Uint8Array(100));
  const whole = { ...options, formatVersion: 2 as const };
  const [segment] = await directory.write(filled.share(), whole);
  const task = {
    runs: [[segment!]],
    from: undefined,
    worn: [],
    keys: WHOLE_KEYS,
    watermark: 0,
    segmentBytes: Infinity,
    valueFileBytes: Infinity,
    isLowest: true,
    options: { ...whole, id: 2, level: 6 },
  };
  const until = encodeUtf8('key 5');
  const parts = [
    { ...task, until },
    { ...task, from: until, part: 1, options: { ...task.options, id: 3 } },
  ];
  const abandoned = parts.map((part) => directory.merge(part).catch(String));
  directory.abandonMerge();
  for (const error of await Promise.all(abandoned)) expect(error).toContain('cancelled');
  const merged = await Promise.all(parts.map((part) => directory.merge(part)));
  expect(merged.flatMap(({ segments }) => segments)).toMatchObject([
    { entries: 44_445 },
    { entries: 5_555, firstKey: until },
  ]);
  await directory.close();
});

describe('the segment thread', () => {
  test('runs tasks in turn, and a failing task does not affect others', async () => {
    const thread = new SegmentThread();
    const empty = new Memtable(() => 0).share();
    const results = await Promise.allSettled([
      thread.build(memtable().share(), options),
      thread.build(empty, options),
      thread.hash('/nowhere/at/all'),
      thread.build(memtable().share(), options),
    ]);
    expect(results.map(({ status }) => status)).toEqual([
      'fulfilled',
      'rejected',
      'rejected',
      'fulfilled',
    ]);
    await thread.close();
    await thread.close();
    await expect(thread.hash(import.meta.filename)).rejects.toMatchObject({
      code: 'SEGMENT_THREAD_FAILED',
    });
  });

  test('can be closed during a task, which then fails', async () => {
    const thread = new SegmentThread();
    const running = expect(thread.build(memtable().share(), options)).rejects.toMatchObject({
      code: 'SEGMENT_THREAD_FAILED',
    });
    await new Promise((resolve) => setTimeout(resolve, 20));
    await thread.close();
    await running;
  });
});
