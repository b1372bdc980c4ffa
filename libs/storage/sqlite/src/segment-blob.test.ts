import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import {
  Compression,
  PART_PAGE_BYTES,
  Memtable,
  SegmentPart,
  type SegmentFormat,
  type SegmentMetadata,
  type SegmentOptions,
  type SegmentSource,
} from '@kvstore/lsm';
import { encodeUtf8, SeededRandom } from '@kvstore/std';
import { FaultyDisk, MemoryKeyring, positionAt } from '@kvstore/testing';
import { DataKeys } from './data-keys.ts';
import { openConnection } from './driver.ts';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { recordHeader } from './segment-blob-writer.ts';
import { SegmentDirectory } from './segment-directory.ts';
import {
  decodeHeader,
  encodeHeader,
  HEADER_AT,
  HEADER_BYTES,
  LEADING_PAGES_BYTES,
  PAGE_BYTES,
} from './segment-layout.ts';
import { SegmentThread } from './segment-thread.ts';

const thread = new SegmentThread();
const root = temporaryRoot();
mkdirSync(join(root, 'segments'));
const disk = new FaultyDisk(new NodeDisk(root));
const directory = new SegmentDirectory(disk, root, 'segments', thread, 2);

afterAll(async () => {
  await directory.close();
  await thread.close();
  await cleanUp();
});

let lastId = 0;

async function write(
  formatVersion: SegmentFormat,
  memtable: Memtable,
  blockBytes = 4_096,
  compression: Compression = Compression.none,
): Promise<SegmentMetadata> {
  const options: SegmentOptions = {
    formatVersion,
    compression,
    id: ++lastId,
    label: 'label',
    level: 0,
    position: positionAt(1),
    blockBytes,
  };
  const [segment] = await directory.write(memtable.share(), options);
  return segment!;
}

/** Values of random sizes up to `valueBytes`. */
function memtableOf(entries: number, valueBytes: number): Memtable {
  const random = new SeededRandom(entries);
  const filled = new Memtable((key) => key.length);
  for (let i = 0; i < entries; i++) {
    const value = new Uint8Array(random.below(valueBytes + 1)).fill(random.below(256));
    filled.put(encodeUtf8(`key ${String(i).padStart(8, '0')}`), value);
  }
  return filled;
}

/** All blocks, concatenated. */
function blocksOf(source: SegmentSource, blocks: number): Buffer {
  expect(source.block(blocks)).toBeUndefined();
  return Buffer.concat(Array.from({ length: blocks }, (_, number) => source.block(number)!.bytes));
}

test.each([
  ['a few bytes', memtableOf(1, 10), 4_096],
  ['many pages', memtableOf(20_000, 400), 16_384],
  ['blocks of several pages', memtableOf(30, 400_000), 300_000],
])('%s read back the same from both formats', async (_what, memtable, blockBytes) => {
  const [first, second] = [
    await write(1, memtable, blockBytes),
    await write(2, memtable, blockBytes),
  ];
  const [rows, blob] = [await directory.open(first), await directory.open(second)];
  // `toEqual` would take minutes for this many bytes.
  expect(blocksOf(blob, first.blocks).equals(blocksOf(rows, first.blocks))).toBe(true);
  for (const part of [SegmentPart.index, SegmentPart.filter]) {
    expect(Buffer.compare(blob.part(part)!.bytes, rows.part(part)!.bytes)).toBe(0);
  }
  rows.close();
  blob.close();
});

test.each([1, 900, 20_000])('a file of %i entries is a sound database', async (entries) => {
  const segment = await write(2, memtableOf(entries, 300));
  const source = await directory.open(segment);
  const blocks = blocksOf(source, segment.blocks);
  source.close();
  const connection = openConnection(join(root, 'segments', segment.file), { readonly: true });
  expect(connection.pragma('integrity_check')).toEqual([{ integrity_check: 'ok' }]);
  expect(connection.pragma('page_count', { simple: true })).toBe(segment.bytes / PAGE_BYTES);
  const rows = connection.prepare('SELECT id, bytes FROM segment').all();
  expect(rows).toHaveLength(1);
  const { id, bytes } = rows[0] as { readonly id: number; readonly bytes: Buffer };
  expect(id).toBe(1);
  expect(bytes.indexOf(blocks)).toBeGreaterThan(0);
  connection.close();
});

test('a row of any number of pages has a header', () => {
  const payloads = Array.from({ length: 69_999 }, (_, i) => 8_199 + (i + 1) * (PAGE_BYTES - 4));
  expect(payloads.filter((payload) => recordHeader(payload).length >= 9)).toEqual([]);
});

test('a large file is synced in parts, so that others can sync in between', async () => {
  const steps: string[] = [];
  disk.setHook(({ kind }) => void steps.push(kind));
  const { bytes } = await write(2, memtableOf(30, 1_000_000));
  disk.setHook(undefined);
  const MIB = 1024 * 1024;
  expect(bytes).toBeGreaterThan(8 * MIB);
  const longest = Math.max(
    ...steps
      .join(' ')
      .split('sync')
      .map((part) => part.split('write').length - 1),
  );
  expect(longest).toBe(4);
  expect(steps.filter((step) => step === 'write')).toHaveLength(Math.ceil(bytes / MIB));
});

test.each<SegmentFormat>([1, 2])(
  'format %i: a read after closing is not reported as damage',
  async (format) => {
    const segment = await write(format, memtableOf(10, 10));
    const source = await directory.open(segment);
    source.close();
    const closed = expect.objectContaining({ code: 'SEGMENT_CLOSED', file: segment.file });
    expect(() => source.block(0)).toThrow(closed);
    expect(() => source.part(SegmentPart.index)).toThrow(closed);
  },
);

test('a file that was cut short while it is open is damaged', async () => {
  const segment = await write(2, memtableOf(1_000, 400));
  const source = await directory.open(segment);
  truncateSync(join(root, 'segments', segment.file), 3 * PAGE_BYTES);
  expect(source.block(0)).toBeDefined();
  expect(() => source.block(segment.blocks - 1)).toThrow(
    expect.objectContaining({
      code: 'SEGMENT_CORRUPT',
      message: `${segment.file}: block ${segment.blocks - 1} cannot be read (the file is truncated)`,
    }),
  );
  source.close();
});

test.each([
  ['more blocks than it can have', { blocks: 0xffff_ffff }],
  ['a directory behind its end', { directoryAt: 2 ** 52 }],
])('a header that claims %s is refused', async (_what, claim) => {
  const segment = await write(2, memtableOf(10, 10));
  const path = join(root, 'segments', segment.file);
  const bytes = readFileSync(path);
  const header = decodeHeader(bytes.subarray(HEADER_AT, HEADER_AT + HEADER_BYTES));
  bytes.set(encodeHeader({ ...header, ...claim }), HEADER_AT);
  writeFileSync(path, bytes);
  await expect(directory.open(segment)).rejects.toMatchObject({
    code: 'SEGMENT_CORRUPT',
    message: `${segment.file}: the file cannot be read (beyond the end of the file)`,
  });
});

test.each(Object.entries(Compression))(
  'blocks are read back from %s',
  async (_name, compression) => {
    const memtable = memtableOf(5_000, 400);
    const [raw, compressed] = [
      await write(2, memtable),
      await write(2, memtable, 4_096, compression),
    ];
    const [first, second] = [await directory.open(raw), await directory.open(compressed)];
    expect(blocksOf(second, raw.blocks).equals(blocksOf(first, raw.blocks))).toBe(true);
    if (compression !== Compression.none) expect(compressed.bytes).toBeLessThan(raw.bytes / 2);
    first.close();
    second.close();
  },
);

test('a file of a later format is not reported as damaged', async () => {
  const segment = await write(2, memtableOf(1, 1));
  await expect(directory.open({ ...segment, formatVersion: 3 })).rejects.toMatchObject({
    code: 'UNKNOWN_FORMAT',
    file: segment.file,
  });
});

test.each([false, true])(
  'index and filter can be read by pages (encrypted: %s)',
  async (mayEncrypt) => {
    const keys = new DataKeys(new MemoryKeyring('a'));
    const files = new SegmentDirectory(disk, root, 'segments', thread, Infinity, keys);
    const [segment] = await files.write(memtableOf(60_000, 0).share(), {
      formatVersion: 2,
      compression: Compression.zstd,
      id: ++lastId,
      label: 'label',
      level: 0,
      position: positionAt(1),
      blockBytes: 512,
      mayEncrypt,
    });
    const source = await files.open(segment!);
    const parts = [SegmentPart.index, SegmentPart.filter];
    for (const part of parts) {
      const whole = source.part(part)!.bytes;
      const length = Math.ceil(whole.length / PART_PAGE_BYTES);
      const pages = Array.from({ length }, (_, number) => source.partPage!(part, number)!);
      expect(Buffer.compare(Buffer.concat(pages), whole)).toBe(0);
    }
    // The engine verifies the pages too, but its checksum would not stop a deliberate change.
    const path = join(root, 'segments', segment!.file);
    writeFileSync(path, readFileSync(path).fill(0, LEADING_PAGES_BYTES));
    for (const part of parts) expect(source.partPage!(part, 1) === undefined).toBe(mayEncrypt);
    source.close();
    await files.close();
  },
);
