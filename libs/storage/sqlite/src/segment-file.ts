/**
 * A segment file of format 1, opened for reading: its rows are read through SQLite. An unreadable
 * row means that the file is damaged. The engine verifies the checksums of the returned bytes.
 */
import type { ChecksummedBytes, SegmentPart, SegmentSource } from '@kvstore/lsm';
import { openConnection, type Connection, type Statement } from './driver.ts';
import type { OpenSegments } from './open-segments.ts';
import { corrupt } from './read-with-retries.ts';
import { SegmentHandle, type SegmentPath } from './segment-handle.ts';

/**
 * SQLite's page cache is kept small, because the engine caches blocks itself, and every open
 * segment has a connection with its own cache.
 */
const PAGE_CACHE_KIB = 64;

interface Opened {
  readonly connection: Connection;
  readonly block: Statement;
  readonly part: Statement;
}

/** The memory of an SQLite connection. */
const CONNECTION_BYTES = 300 * 1024;

export class SegmentFile implements SegmentSource {
  readonly #handle: SegmentHandle<Opened>;

  constructor(path: SegmentPath, openSegments: OpenSegments) {
    this.#handle = new SegmentHandle(
      path,
      CONNECTION_BYTES,
      openSegments,
      () => open(path.path),
      ({ connection }) => connection.close(),
    );
  }

  block(number: number): ChecksummedBytes | undefined {
    return this.#row(this.#handle.ensureOpen().block, number, 'block');
  }

  /** Reads the segment's index, filter or properties. */
  part(part: SegmentPart): ChecksummedBytes | undefined {
    return this.#row(this.#handle.ensureOpen().part, part, 'part');
  }

  close(): void {
    this.#handle.close();
  }

  #row(statement: Statement, id: number, table: string): ChecksummedBytes | undefined {
    const row = this.#handle.runRead(`${table} ${id}`, () => statement.get(id));
    if (row === undefined) return undefined;
    const [bytes, checksum] = row as [unknown, unknown];
    if (!(bytes instanceof Uint8Array) || typeof checksum !== 'number') {
      throw corrupt(this.#handle.file, `${table} ${id}`, undefined);
    }
    return { bytes, checksum };
  }
}

function open(path: string): Opened {
  const connection = openConnection(path, { readonly: true });
  try {
    // SQLite reads a negative size as KiB instead of pages.
    connection.pragma(`cache_size = -${PAGE_CACHE_KIB}`);
    const rows = (table: 'block' | 'part'): Statement =>
      connection.prepare(`SELECT bytes, checksum FROM ${table} WHERE id = ?`).raw();
    return { connection, block: rows('block'), part: rows('part') };
  } catch (error) {
    connection.close();
    throw error;
  }
}
