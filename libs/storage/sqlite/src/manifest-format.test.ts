/** Formats 2 and 3 of the manifest on real files, and a crash at every statement between them. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  applyEdit,
  Compression,
  EMPTY_MANIFEST,
  type ManifestEdit,
  type ManifestState,
  type SegmentMetadata,
  VALUE_LEVEL,
} from '@kvstore/lsm';
import { positionAt, segmentWith } from '@kvstore/testing';
import { DataSource } from 'typeorm';
import { openConnection } from './driver.ts';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { SqliteManifest } from './sqlite-manifest.ts';

afterAll(cleanUp);

const { createQueryRunner } = DataSource.prototype;
afterEach(() => {
  DataSource.prototype.createQueryRunner = createQueryRunner;
});

function segment(id: number, over: Partial<SegmentMetadata> = {}): SegmentMetadata {
  return segmentWith(id, { sha256: 'ab'.repeat(32), ...over });
}

const compacted = (id: number, key: number): SegmentMetadata =>
  segment(id, {
    level: 1,
    formatVersion: 2,
    compression: Compression.zstd,
    position: positionAt(20),
    historyBytes: 2 ** 40,
    rawBytes: 2 ** 40,
    newestRevision: 2 ** 50,
    firstKey: Uint8Array.of(key),
    lastKey: Uint8Array.of(key, 255),
  });

const flush = (id: number): ManifestEdit => ({
  removed: [],
  added: [segment(id)],
  position: positionAt(id * 10),
});

const FLUSHED = [flush(1), flush(2), flush(3)].reduce(applyEdit, EMPTY_MANIFEST);
/** Raises the format, and does not move the position. */
const COMPACTION: ManifestEdit = {
  removed: [1, 2],
  added: [
    { ...compacted(4, 9), values: [{ file: 7, bytes: 2 ** 40 }] },
    compacted(5, 1),
    { ...compacted(7, 1), level: VALUE_LEVEL, values: [{ file: 7, bytes: 2 ** 41 }] },
  ],
  format: 3,
  historyFrom: 77,
};
const COMPACTED = applyEdit(FLUSHED, COMPACTION);

const open = (path: string): Promise<SqliteManifest> =>
  SqliteManifest.open({ path, label: 'label', hasSegments: true });

/** A manifest of format 2 with three segments. */
async function flushed(): Promise<{ path: string; manifest: SqliteManifest }> {
  const path = join(temporaryRoot(), 'manifest.db');
  const manifest = await SqliteManifest.open({ path, label: 'label', hasSegments: false });
  for (const id of [1, 2, 3]) await manifest.commit(flush(id));
  return { path, manifest };
}

async function reopened(path: string): Promise<ManifestState> {
  const manifest = await open(path);
  await manifest.close();
  return manifest.state;
}

function describeFile(path: string): unknown {
  const connection = openConnection(path);
  const columns = ['segment', 'state'].map((table) =>
    connection.prepare(`SELECT count(*) FROM pragma_table_info('${table}')`).pluck().get(),
  );
  const migrations = connection.prepare('SELECT count(*) FROM migrations').pluck().get();
  const version = connection.pragma('user_version', { simple: true });
  connection.close();
  return { version, columns, migrations };
}

const AS_RELEASED = { version: 2, columns: [16, 7], migrations: 2 };
const WITH_LEVELS = { version: 3, columns: [20, 8], migrations: 3 };

/** Calls `before` ahead of every statement that the manifest runs. */
function beforeStatements(before: () => void): void {
  DataSource.prototype.createQueryRunner = function (this: DataSource, ...mode) {
    const runner = createQueryRunner.apply(this, mode);
    const { query } = runner;
    runner.query = ((...all: Parameters<typeof query>) => {
      before();
      return query.apply(runner, all);
    }) as typeof query;
    return runner;
  };
}

test('the manifest keeps the released format until an edit raises it', async () => {
  const { path, manifest } = await flushed();
  await manifest.close();
  expect(describeFile(path)).toEqual(AS_RELEASED);
  const again = await open(path);
  expect(again.state).toEqual(FLUSHED);
  await again.commit(COMPACTION);
  expect(again.state).toEqual(COMPACTED);
  await again.close();
  expect(describeFile(path)).toEqual(WITH_LEVELS);
  expect(COMPACTED.segments.map(({ id }) => id)).toEqual([3, 5, 4, 7]);
  expect(await reopened(path)).toEqual(COMPACTED);
});

test('the manifest of a data directory of the release opens, and gets levels', async () => {
  const root = temporaryRoot();
  const archive = join(
    import.meta.dirname,
    '../../../../test/releases/testdata/release-66b2b92/one-node.tar.gz',
  );
  execFileSync('tar', ['-xzf', archive, '-C', root]);
  const found = readdirSync(root, { recursive: true, encoding: 'utf8' });
  const path = join(root, found.find((name) => name.endsWith('manifest.db')) ?? '');
  const connection = openConnection(path);
  const label = connection.prepare('SELECT label FROM state').pluck().get() as string;
  connection.close();
  expect(describeFile(path)).toEqual(AS_RELEASED);
  const manifest = await SqliteManifest.open({ path, label, hasSegments: true });
  const { segments, position } = manifest.state;
  expect(segments.length).toBeGreaterThan(0);
  await manifest.commit({ removed: [], added: [], format: 3 });
  await manifest.close();
  const again = await SqliteManifest.open({ path, label, hasSegments: true });
  expect(again.state).toEqual({ segments, position, format: 3, historyFrom: 0 });
  await again.close();
  expect(describeFile(path)).toEqual(WITH_LEVELS);
});

test('a segment moves to another level, and flush and compaction commit concurrently', async () => {
  const { path, manifest } = await flushed();
  const moved = { ...compacted(5, 1), level: 2 };
  await Promise.all([
    manifest.commit(COMPACTION),
    manifest.commit(flush(6)),
    manifest.commit({ removed: [5], added: [moved] }),
    manifest.commit({ removed: [4, 7], added: [], historyFrom: 70 }),
  ]);
  await manifest.close();
  const state = await reopened(path);
  expect(state.segments).toEqual([segment(3), segment(6), moved]);
  expect(state).toMatchObject({ position: positionAt(60), format: 3, historyFrom: 77 });
});

test('a crash before any statement of the migration leaves the old state in the old format', async () => {
  const { path, manifest } = await flushed();
  const copies: string[] = [];
  let journals = 0;
  beforeStatements(() => {
    const copy = join(temporaryRoot(), 'manifest.db');
    copyFileSync(path, copy);
    const journal = `${path}-journal`;
    if (existsSync(journal)) {
      copyFileSync(journal, `${copy}-journal`);
      if (statSync(journal).size > 0) journals += 1;
    }
    copies.push(copy);
  });
  await manifest.commit(COMPACTION);
  DataSource.prototype.createQueryRunner = createQueryRunner;
  await manifest.close();
  expect(copies.length).toBeGreaterThan(10);
  expect(journals).toBeGreaterThan(0);
  for (const copy of copies) {
    expect(describeFile(copy)).toEqual(AS_RELEASED);
    const recovered = await open(copy);
    expect(recovered.state).toEqual(FLUSHED);
    await recovered.commit(COMPACTION);
    await recovered.close();
    expect(await reopened(copy)).toEqual(COMPACTED);
  }
});

test('a failure at any statement of the migration leaves a state on which the edit is repeated', async () => {
  for (let failing = 0, isOver = false; !isOver; failing++) {
    const { path, manifest } = await flushed();
    let left = failing;
    beforeStatements(() => {
      if (left-- === 0) throw Object.assign(new Error('of SQLite'), { code: 'SQLITE_FULL' });
    });
    const outcome = await manifest.commit(COMPACTION).catch((error: unknown) => error);
    DataSource.prototype.createQueryRunner = createQueryRunner;
    isOver = outcome === undefined;
    if (!isOver) {
      expect(outcome).toMatchObject({ code: 'DISK_FULL' });
      await manifest.commit(COMPACTION);
    }
    expect(manifest.state).toEqual(COMPACTED);
    await manifest.close();
    expect(await reopened(path)).toEqual(COMPACTED);
    if (isOver) expect(failing).toBeGreaterThan(10);
  }
});

test('a state that replaces another brings its format, in both directions', async () => {
  const { path, manifest } = await flushed();
  await manifest.replace(COMPACTED);
  expect(describeFile(path)).toEqual(WITH_LEVELS);
  await manifest.replace(FLUSHED);
  expect(describeFile(path)).toEqual(AS_RELEASED);
  expect(manifest.state).toEqual(FLUSHED);
  await manifest.commit(COMPACTION);
  await manifest.close();
  expect(await reopened(path)).toEqual(COMPACTED);
});
