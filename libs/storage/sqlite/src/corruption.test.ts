import {
  copyFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import {
  ManifestError,
  SegmentError,
  type LsmStore,
  type SegmentFormat,
  type SegmentMetadata,
} from '@kvstore/lsm';
import { SeededRandom } from '@kvstore/std';
import {
  contents,
  DIRECTORY,
  expectedAfter,
  LABEL,
  openEngine,
  cleanUp,
  temporaryRoot,
  ThreadOfFormat,
  writeEntry,
} from './engine.test-support.ts';
import { SqliteManifest } from './sqlite-manifest.ts';

/** By segment format: a directory with a manifest and two segments. Every test damages a copy. */
const directories = new Map<SegmentFormat, string>();
let intact: string;
const manifestPath = (root: string): string => join(root, DIRECTORY, 'manifest.db');
const segmentNames = (root: string): string[] =>
  readdirSync(join(root, DIRECTORY, 'segments')).sort();
const segmentPath = (root: string, at: number): string =>
  join(root, DIRECTORY, 'segments', segmentNames(root)[at] as string);

beforeAll(async () => {
  for (const format of [1, 2] as const) {
    intact = temporaryRoot();
    directories.set(format, intact);
    const thread = new ThreadOfFormat(format);
    const engine = await openEngine(intact, { config: { blockBytes: 64 }, thread });
    for (const flushAt of [8, 16]) {
      while (engine.applied.index < flushAt) writeEntry(engine);
      await engine.flush();
    }
    await engine.close();
    await thread.close();
  }
});
afterAll(cleanUp);

function damagedCopy(damage: (root: string) => void): string {
  const root = temporaryRoot();
  cpSync(join(intact, 'g0'), join(root, 'g0'), { recursive: true });
  damage(root);
  return root;
}

function flipBit(path: string, bit: number): void {
  const bytes = readFileSync(path);
  bytes[bit >>> 3] = (bytes[bit >>> 3] as number) ^ (1 << (bit & 7));
  writeFileSync(path, bytes);
}

/**
 * Opens the store, reads everything in both directions, and waits for the background check of whole
 * files.
 */
async function readAll(root: string): Promise<{ lines: string[]; verdict: Error | undefined }> {
  let verdict: Error | undefined;
  const engine: LsmStore = await openEngine(root, { onFatal: (error) => (verdict = error) });
  try {
    const lines = contents(engine);
    const deadline = Date.now() + 30_000;
    while (verdict === undefined && Date.now() < deadline) {
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    return { lines, verdict };
  } finally {
    await engine.close();
  }
}

/**
 * The damage must be found at open, at a read or by the background check, and the error must name
 * the file.
 */
async function expectNoticed(root: string, file: string): Promise<void> {
  try {
    const { lines, verdict } = await readAll(root);
    expect(lines).toEqual(expectedAfter(16));
    expect(verdict).toMatchObject({ code: 'SEGMENT_CORRUPT', file });
  } catch (error) {
    if (!(error instanceof SegmentError)) throw error;
    expect(error).toMatchObject({ code: 'SEGMENT_CORRUPT', file });
  }
}

async function inBatches(count: number, step: (i: number) => Promise<void>): Promise<void> {
  for (let first = 0; first < count; first += 8) {
    const batch = Array.from({ length: Math.min(8, count - first) }, (_, i) => step(first + i));
    await Promise.all(batch);
  }
}

describe.each([
  [1, 4_096],
  [2, 65_536],
] as const)('a segment file of format %i', (format, pageBytes) => {
  beforeAll(() => void (intact = directories.get(format) as string));

  test('that is whole reads as it was written', async () => {
    const engine = await openEngine(damagedCopy(() => undefined));
    expect(contents(engine)).toEqual(expectedAfter(16));
    expect(engine.statistics.segments).toBe(2);
    await engine.close();
  });

  test('with any bit flipped is noticed, and never gives a wrong value', async () => {
    const random = new SeededRandom(1);
    // Why: most of a small file of format 2 is zeros, which nothing reads.
    const used = [...readFileSync(segmentPath(intact, 0)).entries()].filter(([, byte]) => byte > 0);
    await inBatches(48, async (i) => {
      const [at] = used[random.below(used.length)] as [number, number];
      const bit = i < 16 ? i * 49 : 8 * at + random.below(8);
      const file = segmentNames(intact)[i % 2] as string;
      await expectNoticed(
        damagedCopy((root) => flipBit(segmentPath(root, i % 2), bit)),
        file,
      );
    });
  });

  test('with a page of zeros is noticed', async () => {
    const [file] = segmentNames(intact) as [string];
    const pages = statSync(segmentPath(intact, 0)).size / pageBytes;
    await inBatches(pages, async (page) => {
      const root = damagedCopy((copy) => {
        const bytes = readFileSync(segmentPath(copy, 0));
        writeFileSync(
          segmentPath(copy, 0),
          bytes.fill(0, page * pageBytes, (page + 1) * pageBytes),
        );
      });
      await expectNoticed(root, file);
    });
  });

  test('cut short, or longer than it was, is named at open', async () => {
    const file = segmentNames(intact)[1] as string;
    const size = statSync(segmentPath(intact, 1)).size;
    for (const length of [0, 1, 99, 4_096, size - 1, size + 1]) {
      const root = damagedCopy((copy) => truncateSync(segmentPath(copy, 1), length));
      await expect(openEngine(root)).rejects.toMatchObject({ code: 'SEGMENT_CORRUPT', file });
    }
  });

  test('that is missing is named at open', async () => {
    const root = damagedCopy((copy) => rmSync(segmentPath(copy, 0)));
    await expect(openEngine(root)).rejects.toMatchObject({
      code: 'SEGMENT_MISSING',
      file: segmentNames(intact)[0],
    });
  });

  test('that replaces another is noticed', async () => {
    const root = damagedCopy((copy) => copyFileSync(segmentPath(copy, 0), segmentPath(copy, 1)));
    await expect(openEngine(root)).rejects.toMatchObject({
      code: 'SEGMENT_CORRUPT',
      file: segmentNames(intact)[1],
    });
  });

  test('that no manifest lists, and half a file, are removed at open', async () => {
    const root = damagedCopy((copy) => {
      const directory = join(copy, DIRECTORY, 'segments');
      writeFileSync(join(directory, '000000000003.segment'), 'whole');
      writeFileSync(join(directory, '000000000004.segment.partial'), 'ha');
    });
    const engine = await openEngine(root);
    expect(segmentNames(root)).toEqual(segmentNames(intact));
    await engine.close();
  });
});

describe('the manifest', () => {
  test('with any bit flipped is refused, or reads the same', async () => {
    const random = new SeededRandom(2);
    const bits = statSync(manifestPath(intact)).size * 8;
    let refused = 0;
    await inBatches(72, async (i) => {
      const bit = i < 24 ? i * 33 : random.below(bits);
      const root = damagedCopy((copy) => flipBit(manifestPath(copy), bit));
      try {
        const engine = await openEngine(root);
        expect(engine.applied.index).toBe(16);
        expect(contents(engine)).toEqual(expectedAfter(16));
        await engine.close();
      } catch (error) {
        if (!(error instanceof ManifestError)) throw error;
        expect(error.file).toBe('manifest.db');
        refused += 1;
      }
    });
    expect(refused).toBeGreaterThan(10);
  });

  test('with a changed row is refused', async () => {
    const { openConnection } = await import('./driver.ts');
    for (const change of [
      'UPDATE state SET applied_index = applied_index - 1',
      'UPDATE segment SET bytes = bytes + 1 WHERE id = 1',
      'DELETE FROM segment WHERE id = 1',
      "UPDATE segment SET first_key = x'00' WHERE id = 2",
    ]) {
      const root = damagedCopy((copy) => {
        const connection = openConnection(manifestPath(copy));
        connection.exec(change);
        connection.close();
      });
      await expect(openEngine(root)).rejects.toMatchObject({ code: 'MANIFEST_CORRUPT' });
    }
  });

  test('that is missing or empty although segments exist is refused, and the segments are kept', async () => {
    for (const damage of [
      (root: string): void => rmSync(manifestPath(root)),
      (root: string): void => truncateSync(manifestPath(root), 0),
    ]) {
      const root = damagedCopy(damage);
      await expect(openEngine(root)).rejects.toMatchObject({ code: 'MANIFEST_MISSING' });
      await expect(openEngine(root)).rejects.toMatchObject({ code: 'MANIFEST_MISSING' });
      expect(segmentNames(root)).toEqual(segmentNames(intact));
    }
  });

  test('cut short is refused', async () => {
    const size = statSync(manifestPath(intact)).size;
    for (const length of [1, 100, 4_096, size - 4_096, size - 1]) {
      const root = damagedCopy((copy) => truncateSync(manifestPath(copy), length));
      // SQLite treats a file that is shorter than its header as an empty database.
      const code = length < 100 ? 'MANIFEST_MISSING' : 'MANIFEST_CORRUPT';
      await expect(openEngine(root)).rejects.toMatchObject({ code });
    }
  });

  test('of another cluster, or of another format, is refused', async () => {
    await expect(
      openEngine(
        damagedCopy(() => undefined),
        { label: 'other/g0/n1' },
      ),
    ).rejects.toMatchObject({
      code: 'WRONG_LABEL',
    });
    const { openConnection } = await import('./driver.ts');
    for (const [version, code] of [
      [3, 'MANIFEST_CORRUPT'],
      [4, 'MANIFEST_CORRUPT'],
      [5, 'UNKNOWN_FORMAT'],
    ] as const) {
      const root = damagedCopy((copy) => {
        const connection = openConnection(manifestPath(copy));
        connection.pragma(`user_version = ${version}`);
        connection.close();
      });
      await expect(openEngine(root)).rejects.toMatchObject({ code });
    }
  });
});

describe('a store that cannot be opened', () => {
  const ORPHAN = '000000000009.segment';

  /**
   * A copy with a file that the manifest does not list. Opening removes such a file only when that
   * is known to be safe.
   */
  const copyWithOrphan = (damage: (root: string) => void): string =>
    damagedCopy((root) => {
      damage(root);
      writeFileSync(join(root, DIRECTORY, 'segments', ORPHAN), 'newer');
    });

  test('keeps every file when a segment is missing, or the manifest belongs to another store', async () => {
    const missing = copyWithOrphan((root) => rmSync(segmentPath(root, 1)));
    const file = segmentNames(intact)[1];
    await expect(openEngine(missing)).rejects.toMatchObject({ code: 'SEGMENT_MISSING', file });
    expect(segmentNames(missing)).toEqual([segmentNames(intact)[0], ORPHAN]);
    const foreign = copyWithOrphan(() => undefined);
    await expect(openEngine(foreign, { label: 'other/g0/n1' })).rejects.toMatchObject({
      code: 'WRONG_LABEL',
      file: 'manifest.db',
    });
    expect(segmentNames(foreign)).toContain(ORPHAN);
  });

  test('keeps what a later version has written as it is, also when others have the data', async () => {
    const { openConnection } = await import('./driver.ts');
    const later = copyWithOrphan((root) => {
      const connection = openConnection(manifestPath(root));
      connection.exec('PRAGMA journal_mode = WAL; PRAGMA user_version = 5');
      connection.close();
    });
    const before = readFileSync(manifestPath(later));
    await expect(openEngine(later, { setsAside: true })).rejects.toMatchObject({
      code: 'UNKNOWN_FORMAT',
      message: 'manifest.db: format version 5 is not 4',
    });
    expect(readFileSync(manifestPath(later)).equals(before)).toBe(true);
    expect(segmentNames(later)).toContain(ORPHAN);
  });

  test('names a segment that a later version has written', async () => {
    const root = copyWithOrphan(() => undefined);
    const manifest = await SqliteManifest.open({
      path: manifestPath(root),
      label: LABEL,
      hasSegments: true,
    });
    const [first] = manifest.state.segments as readonly [SegmentMetadata];
    const later = { ...first, formatVersion: 3, compression: 9 as never };
    await manifest.commit({ removed: [first.id], added: [later], format: 3 });
    await manifest.close();
    await expect(openEngine(root, { setsAside: true })).rejects.toMatchObject({
      name: 'SegmentError',
      code: 'UNKNOWN_FORMAT',
      message: `${first.file}: format version 3 is newer than 2`,
    });
    expect(segmentNames(root)).toContain(ORPHAN);
  });
});
