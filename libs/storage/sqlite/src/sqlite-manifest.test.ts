import { statSync } from 'node:fs';
import { join } from 'node:path';
import { EMPTY_MANIFEST, type ManifestEdit, type SegmentMetadata } from '@kvstore/lsm';
import { LOG_START } from '@kvstore/std';
import { positionAt, segmentWith } from '@kvstore/testing';
import { DataSource } from 'typeorm';
import { openConnection } from './driver.ts';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { SqliteManifest } from './sqlite-manifest.ts';

afterAll(cleanUp);

function segment(id: number): SegmentMetadata {
  return segmentWith(id, {
    position: positionAt(id * 10, 3),
    firstKey: Uint8Array.of(0, 255, id),
    lastKey: Uint8Array.of(255, id),
    bytes: 2 ** 40,
    sha256: 'ab'.repeat(32),
  });
}

const flushed = (id: number, index: number): ManifestEdit => ({
  removed: [],
  added: [segment(id)],
  position: positionAt(index, 3),
});

const open = (path: string): Promise<SqliteManifest> =>
  SqliteManifest.open({ path, label: 'label', hasSegments: false });

describe('the manifest', () => {
  test('gives back every field it was given, after a reopen', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    expect(manifest.state).toEqual(EMPTY_MANIFEST);
    await manifest.commit(flushed(1, 10));
    await manifest.commit(flushed(2, 20));
    const large = positionAt(2 ** 53 - 1_000_001 - 1_000_000, 2 ** 50);
    await manifest.commit({ removed: [], added: [], position: large });
    await manifest.close();
    const reopened = await open(path);
    expect(reopened.state).toEqual({
      ...EMPTY_MANIFEST,
      segments: [segment(1), segment(2)],
      position: large,
    });
    await reopened.close();
  });

  test('commits that overlap take turns', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    const ids = Array.from({ length: 20 }, (_, i) => i + 1);
    await Promise.all(ids.map((id) => manifest.commit(flushed(id, id * 10))));
    await manifest.close();
    const reopened = await open(path);
    expect(reopened.state.segments.map(({ id }) => id)).toEqual(ids);
    expect(reopened.state.position).toEqual(positionAt(200, 3));
    await reopened.close();
  });

  test('a commit that meets a busy database leaves nothing, and can be repeated', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    const other = openConnection(path);
    other.exec('BEGIN IMMEDIATE');
    await expect(manifest.commit(flushed(1, 10))).rejects.toMatchObject({
      code: 'NO_RESOURCES',
      retryable: true,
    });
    expect(manifest.state.position).toEqual(LOG_START);
    other.exec('ROLLBACK');
    other.close();
    await manifest.commit(flushed(1, 10));
    await manifest.commit(flushed(1, 10));
    expect(manifest.state.segments).toHaveLength(1);
    await manifest.close();
  });

  test('a commit that was reported as failed, but is visible, is written again before it counts', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    const { transaction } = DataSource.prototype;
    // The last fsync of a commit fails. The data is in the page cache, but perhaps not on the disk.
    DataSource.prototype.transaction = async function (this: DataSource, ...work: unknown[]) {
      DataSource.prototype.transaction = transaction;
      await (transaction as (...all: unknown[]) => Promise<unknown>).apply(this, work);
      throw Object.assign(new Error('of SQLite'), { code: 'SQLITE_FULL' });
    };
    const committing = manifest.commit(flushed(1, 10));
    await expect(committing).rejects.toMatchObject({ code: 'DISK_FULL' });
    const queries = jest.spyOn(DataSource.prototype, 'query');
    await manifest.commit(flushed(1, 10));
    expect(queries).toHaveBeenCalledWith('VACUUM');
    queries.mockClear();
    expect(manifest.state).toEqual({
      ...EMPTY_MANIFEST,
      segments: [segment(1)],
      position: positionAt(10, 3),
    });
    await manifest.commit(flushed(2, 20));
    expect(queries).not.toHaveBeenCalledWith('VACUUM');
    queries.mockRestore();
    await manifest.close();
  });

  test('a commit that fails for good says that the process must stop, and can be opened again', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    await manifest.commit(flushed(1, 10));
    const sameFile = { ...segment(2), file: segment(1).file };
    const contradiction = { removed: [], added: [sameFile], position: positionAt(20, 3) };
    await expect(manifest.commit(contradiction)).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
    await manifest.close();
    const reopened = await open(path);
    expect(reopened.state.position).toEqual(positionAt(10, 3));
    await reopened.close();
  });

  test('leaves no journal that a power cut could roll back, and nothing that others may read', async () => {
    const path = join(temporaryRoot(), 'manifest.db');
    const manifest = await open(path);
    await manifest.commit(flushed(1, 10));
    expect(statSync(`${path}-journal`).size).toBe(0);
    for (const file of [path, `${path}-journal`]) expect(statSync(file).mode & 0o777).toBe(0o600);
    await manifest.close();
  });
});
