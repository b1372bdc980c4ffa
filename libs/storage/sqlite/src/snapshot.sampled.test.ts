/**
 * Snapshots, and data that is set aside, on real files: crashes at every operation, names, damage,
 * old formats.
 */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import type { LsmStore } from '@kvstore/lsm';
import { DiskError, SeededRandom } from '@kvstore/std';
import { FaultyDisk, Gate, ManualTimers, some, succeeds } from '@kvstore/testing';
import { openConnection } from './driver.ts';
import {
  contents,
  DIRECTORY,
  expectedAfter,
  LABEL,
  openEngine,
  PowerCutDisk,
  cleanUp,
  temporaryRoot,
  writeEntry,
} from './engine.test-support.ts';
import { copySnapshot } from './leveled-store.test-support.ts';
import { manifestChecksum } from './manifest-rows.ts';
import { SegmentThread } from './segment-thread.ts';
import { SqliteManifest } from './sqlite-manifest.ts';

const PARALLEL = 4;
const SOURCE_AT = 6;
const TARGET_AT = 2;

let source: LsmStore;

beforeAll(async () => {
  source = await openEngine(temporaryRoot(), { label: 'cluster/g0/n2' });
  await writeTo(source, 3);
  await writeTo(source, SOURCE_AT);
});
afterAll(async () => {
  await source.close();
  await cleanUp();
});

async function writeTo(store: LsmStore, index: number): Promise<void> {
  while (store.applied.index < index) writeEntry(store);
  await store.flush();
}

const installInto = (target: LsmStore, from = source) => copySnapshot(from, target, 4_096);

/** Hashes no file while its gate is closed, and reports when it has hashed the first one. */
class WatchedThread extends SegmentThread {
  hashes = 0;
  readonly gate = new Gate();
  #tell: () => void = () => undefined;
  readonly hashed = new Promise<void>((resolve) => (this.#tell = resolve));

  override async hash(path: string): Promise<string> {
    this.hashes += 1;
    await this.gate.pass();
    const sha256 = await super.hash(path);
    this.#tell();
    return sha256;
  }
}

const asides = (root: string): string[] =>
  readdirSync(join(root, 'g0')).filter((name) => name.startsWith('storage.aside-'));
const segmentFiles = (root: string): string[] => readdirSync(join(root, DIRECTORY, 'segments'));

/**
 * Changes a field of SQLite's header that is never read, so only the SHA-256 of the file shows it.
 */
function flipBit(root: string): void {
  const path = join(root, DIRECTORY, 'segments', segmentFiles(root)[0] as string);
  const bytes = readFileSync(path);
  bytes[80]! ^= 1;
  writeFileSync(path, bytes);
}

test('each file of a snapshot is hashed once, and not again after the installation', async () => {
  const thread = new WatchedThread();
  const target = await openEngine(temporaryRoot(), { thread });
  const { length: files } = source.files;
  await installInto(target);
  expect(thread.hashes).toBe(files);
  await target.close();
  await thread.close();
});

test('a snapshot is installed although the machine lacks file descriptors for a moment', async () => {
  const root = temporaryRoot();
  const disk = new FaultyDisk(new NodeDisk(root));
  const timers = new ManualTimers();
  const patience = setInterval(() => timers.fire(), 1);
  const target = await openEngine(root, { disk, timers });
  await writeTo(target, TARGET_AT);
  let refusals = 0;
  disk.setHook(({ kind, path }) => {
    if (kind !== 'makeDirectory' || path !== DIRECTORY || refusals === 2) return;
    refusals += 1;
    throw new DiskError('NO_RESOURCES', 'EMFILE');
  });
  await installInto(target);
  expect(refusals).toBe(2);
  expect(contents(target)).toEqual(expectedAfter(SOURCE_AT));
  await target.close();
  clearInterval(patience);
});

test("a failure next to the storage's directory is reported as a disk error", async () => {
  const root = temporaryRoot();
  const store = await openEngine(root);
  renameSync(join(root, 'g0'), join(root, 'away'));
  await expect(store.fence(new Error('a reason'))).rejects.toMatchObject({
    name: 'DiskError',
    code: 'NOT_FOUND',
  });
  renameSync(join(root, 'away'), join(root, 'g0'));
  await store.close();
});

describe('a crash while a snapshot is received and installed', () => {
  /** Resolves with whether the snapshot was installed. */
  async function work(root: string, power: PowerCutDisk): Promise<boolean> {
    const target = await openEngine(root, { disk: power.disk });
    const installed = await succeeds(installInto(target));
    await target.close().catch(() => undefined);
    return installed;
  }

  let made: string;

  beforeAll(async () => {
    made = temporaryRoot();
    const target = await openEngine(made);
    await writeTo(target, TARGET_AT);
    await target.close();
  });

  function targetRoot(): string {
    const root = temporaryRoot();
    cpSync(made, root, { recursive: true });
    return root;
  }

  async function cutAt(operations: number): Promise<boolean> {
    const root = targetRoot();
    const power = new PowerCutDisk(root);
    power.cutAfter(operations);
    const installed = await work(root, power).catch(() => false);
    await power.cut(new SeededRandom(operations));

    const recovered = await openEngine(root);
    const { index } = recovered.applied;
    expect(installed ? [SOURCE_AT] : [SOURCE_AT, TARGET_AT]).toContain(index);
    expect(contents(recovered)).toEqual(expectedAfter(index));
    expect(segmentFiles(root)).toHaveLength(recovered.statistics.segments);
    if (operations % PARALLEL === 0) {
      await installInto(recovered);
      expect(contents(recovered)).toEqual(expectedAfter(SOURCE_AT));
    }
    writeEntry(recovered);
    await recovered.close();
    return index === SOURCE_AT;
  }

  test('at any disk operation leaves the old state or the new one, and it can be done again', async () => {
    const root = targetRoot();
    const opening = new PowerCutDisk(root);
    await (await openEngine(root, { disk: opening.disk })).close();
    const whole = new PowerCutDisk(root);
    expect(await work(root, whole)).toBe(true);
    const { operations } = whole.disk;
    expect(operations).toBeGreaterThan(opening.disk.operations + 20);
    const seen: boolean[] = [];
    const count = operations - opening.disk.operations;
    // Counts down from the last operation, so that a sample has both ends.
    const all = Array.from({ length: count }, (_, i) => operations - 1 - i);
    for (const cuts = [...some(all, PARALLEL)]; cuts.length > 0;) {
      seen.push(...(await Promise.all(cuts.splice(0, PARALLEL).map(cutAt))));
    }
    expect(new Set(seen)).toEqual(new Set([true, false]));
  });
});

describe('a directory that is set aside', () => {
  test('gets a timestamped name, replaces the previous copy, and loses its incoming files', async () => {
    const root = temporaryRoot();
    const store = await openEngine(root);
    await writeTo(store, 2);
    await store.setAside(new Error('a reason'));
    expect(asides(root)).toEqual(['storage.aside-20260102T030405Z']);
    const files = readdirSync(join(root, 'g0', asides(root)[0] as string, 'segments'));
    expect(files).toEqual(['000000000001.segment']);
    expect(segmentFiles(root)).toEqual([]);
    await writeTo(store, 1);
    await store.setAside(new Error('a reason'));
    // The first copy is kept, because the data written after it is incomplete.
    expect(asides(root)).toEqual(['storage.aside-20260102T030405Z']);
    await store.unfence();
    await writeTo(store, 1);
    await store.setAside(new Error('a reason'));
    expect(asides(root)).toHaveLength(2);
    await store.unfence();
    expect(asides(root)).toEqual(['storage.aside-20260102T030405Z-1']);
    await store.close();
  });

  test('is kept intact when a snapshot replaces it', async () => {
    const root = temporaryRoot();
    const store = await openEngine(root);
    await writeTo(store, 2);
    const before = contents(store);
    await store.fence(new Error('a reason'));
    await installInto(store);
    expect(contents(store)).toEqual(expectedAfter(SOURCE_AT));
    await store.unfence();
    await store.close();
    expect(asides(root)).toEqual(['storage.aside-20260102T030405Z']);
    const aside = asides(root)[0] as string;
    rmSync(join(root, DIRECTORY), { recursive: true });
    renameSync(join(root, 'g0', aside), join(root, DIRECTORY));
    const again = await openEngine(root);
    expect(contents(again)).toEqual(before);
    await again.close();
  });

  test('is set aside at open when it is damaged, if others have the data', async () => {
    const root = temporaryRoot();
    const whole = await openEngine(root);
    await writeTo(whole, 2);
    await whole.close();
    writeFileSync(
      join(root, DIRECTORY, 'manifest.db'),
      'no database, but long enough to be one'.repeat(9),
    );
    await expect(openEngine(root)).rejects.toMatchObject({ code: 'MANIFEST_CORRUPT' });
    expect(asides(root)).toEqual([]);

    const store = await openEngine(root, { setsAside: true });
    expect(store.damage).toMatchObject({ code: 'MANIFEST_CORRUPT' });
    expect(store.applied.index).toBe(0);
    expect(asides(root)).toHaveLength(1);
    await installInto(store);
    expect(contents(store)).toEqual(expectedAfter(SOURCE_AT));
    await store.close();
  });

  test('never holds the data of another member, or of a later release', async () => {
    const root = temporaryRoot();
    await (await openEngine(root, { label: 'other/g0/n1' })).close();
    await expect(openEngine(root, { setsAside: true })).rejects.toMatchObject({
      code: 'WRONG_LABEL',
    });
    const connection = openConnection(join(root, DIRECTORY, 'manifest.db'));
    connection.pragma('user_version = 77');
    connection.close();
    await expect(openEngine(root, { setsAside: true, label: 'other/g0/n1' })).rejects.toMatchObject(
      { code: 'UNKNOWN_FORMAT' },
    );
    expect(asides(root)).toEqual([]);
  });
});

describe('a flipped bit that only the SHA-256 of the file reveals', () => {
  const damaged = async (): Promise<string> => {
    const root = temporaryRoot();
    const whole = await openEngine(root);
    await writeTo(whole, 2);
    await whole.close();
    flipBit(root);
    return root;
  };

  test('is reported as damage when it is found in a store that is open', async () => {
    const root = await damaged();
    const thread = new WatchedThread();
    thread.gate.close();
    let told: (error: Error) => void = () => undefined;
    const damage = new Promise<Error>((resolve) => (told = resolve));
    const store = await openEngine(root, { thread, onFatal: (error) => told(error) });
    thread.gate.open();
    expect(store.isDamage(await damage)).toBe(true);
    expect(store.isDamage(new Error('another'))).toBe(false);
    await store.setAside(new Error('a reason'));
    expect(contents(store)).toEqual([]);
    await store.close();
    await thread.close();
  });

  test('fails the open if it is found before the open completes', async () => {
    const root = await damaged();
    const thread = new WatchedThread();
    const disk = new FaultyDisk(new NodeDisk(root), async ({ kind, path }) => {
      if (kind === 'open' && path.endsWith('.segment')) await thread.hashed;
    });
    const told: Error[] = [];
    const opening = openEngine(root, { disk, thread, onFatal: (error) => void told.push(error) });
    await expect(opening).rejects.toMatchObject({ code: 'SEGMENT_CORRUPT' });
    expect(told).toEqual([]);
    await thread.close();
  });
});

test('segments of another storage keep its label, and are checked by it', async () => {
  const root = temporaryRoot();
  const target = await openEngine(root);
  await installInto(target);
  writeEntry(target);
  await target.close();
  const connection = openConnection(join(root, DIRECTORY, 'manifest.db'));
  const labels = connection.prepare('SELECT label FROM segment ORDER BY id').pluck().all();
  expect(labels).toEqual(['cluster/g0/n2', 'cluster/g0/n2', '']);
  connection.exec("UPDATE segment SET label = 'cluster/g0/n3' WHERE id = 1");
  connection.close();
  await expect(openEngine(root)).rejects.toMatchObject({ code: 'MANIFEST_CORRUPT' });
});

/** A store with two entries whose manifest has this format. */
async function storeOfFormat(format: 2 | 3, label: string): Promise<[string, LsmStore]> {
  const root = temporaryRoot();
  const store = await openEngine(root, { label });
  await writeTo(store, 2);
  if (format === 2) return [root, store];
  await store.close();
  const path = join(root, DIRECTORY, 'manifest.db');
  const manifest = await SqliteManifest.open({ path, label, hasSegments: true });
  await manifest.commit({ removed: [], added: [], format });
  await manifest.close();
  return [root, await openEngine(root, { label })];
}

test.each([
  [2, 3],
  [3, 2],
  [3, 3],
] as const)(
  'a snapshot of format %i replaces a state of format %i, and its format',
  async (from, to) => {
    const [, sender] = await storeOfFormat(from, 'cluster/g0/n2');
    await writeTo(sender, 4);
    const [root, target] = await storeOfFormat(to, LABEL);
    await installInto(target, sender);
    await sender.close();
    expect(contents(target)).toEqual(expectedAfter(4));
    await writeTo(target, 5);
    await target.close();
    const path = join(root, DIRECTORY, 'manifest.db');
    const manifest = await SqliteManifest.open({ path, label: LABEL, hasSegments: true });
    expect(manifest.state).toMatchObject({ format: from });
    await manifest.close();
    const again = await openEngine(root);
    expect(contents(again)).toEqual(expectedAfter(5));
    await again.close();
  },
);

test('a manifest of format 1 opens, and is one of format 2 with the next commit', async () => {
  const root = temporaryRoot();
  const before = await openEngine(root);
  await writeTo(before, 2);
  await before.close();
  const path = join(root, DIRECTORY, 'manifest.db');
  const connection = openConnection(path);
  const segments = connection
    .prepare(
      `SELECT id, file, level, format_version formatVersion, compression, position_index positionIndex,
        position_term positionTerm, position_chain positionChain, entries, tombstones, blocks,
        first_key firstKey, last_key lastKey, bytes, sha256 FROM segment`,
    )
    .all()
    .map((row) => ({ ...(row as object), label: '' }));
  const state = connection
    .prepare(
      `SELECT id, label, applied_index appliedIndex, applied_term appliedTerm,
        applied_chain appliedChain FROM state`,
    )
    .get() as object;
  const old = manifestChecksum({ ...state, formatVersion: 1 } as never, segments as never);
  connection.exec(`ALTER TABLE segment DROP COLUMN label;
    UPDATE state SET format_version = 1, checksum = '${old}';
    DELETE FROM migrations WHERE name LIKE 'AddSegmentLabels%'`);
  connection.pragma('user_version = 1');
  connection.close();

  const store = await openEngine(root);
  expect(contents(store)).toEqual(expectedAfter(2));
  await writeTo(store, 3);
  await store.close();
  const after = openConnection(path);
  expect(after.pragma('user_version', { simple: true })).toBe(2);
  expect(after.prepare('SELECT format_version, label FROM state').raw().get()).toEqual([2, LABEL]);
  after.close();
});
