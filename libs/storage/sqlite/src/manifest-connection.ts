/**
 * Opens the manifest's database. A database that is damaged or has an unknown format is refused
 * before TypeORM uses it. Failures of SQLite become errors of the engine.
 */
import { chmodSync } from 'node:fs';
import { KeyUnavailableError } from '@kvstore/encryption';
import { ManifestError, SegmentError } from '@kvstore/lsm';
import { DataSource, QueryFailedError } from 'typeorm';
import { assertRecent, driver, type Connection } from './driver.ts';
import {
  AddSegmentLabels1764100000000,
  CreateManifest1764000000000,
  ENTITIES,
  MANIFEST_FORMAT_VERSION,
  MANIFEST_FORMAT_VERSION_MIN,
} from './manifest-schema.ts';
import { diskErrorOf } from './sqlite-failure.ts';

export const MANIFEST_FILE = 'manifest.db';

/** Rejects with `ManifestError`, or with `DiskError` if the file cannot be accessed. */
export async function openManifestSource(path: string): Promise<DataSource> {
  let connection: Connection | undefined;
  const source = new DataSource({
    type: 'better-sqlite3',
    driver,
    database: path,
    timeout: 0,
    entities: [
      ...new Set(Object.values(ENTITIES).flatMap(({ segment, state }) => [segment, state])),
    ],
    migrations: [CreateManifest1764000000000, AddSegmentLabels1764100000000],
    migrationsRun: true,
    logging: false,
    prepareDatabase: (opened: Connection) => {
      connection = opened;
      prepare(opened);
    },
  });
  try {
    await source.initialize();
    // Make the file private, because SQLite creates it according to the umask. The journal inherits
    // the database's mode.
    chmodSync(path, 0o600);
    return source;
  } catch (error) {
    connection?.close();
    throw manifestFailure(error, path);
  }
}

function prepare(connection: Connection): void {
  assertRecent(connection);
  // Check the format version before any other pragma, so that a file from a later release is never
  // modified. A new database has version 0.
  const version = connection.pragma('user_version', { simple: true }) as number;
  if (version !== 0 && !isKnownFormat(version)) {
    const detail = `format version ${version} is not ${MANIFEST_FORMAT_VERSION}`;
    throw new ManifestError('UNKNOWN_FORMAT', MANIFEST_FILE, detail);
  }
  // TRUNCATE syncs the journal after truncating it, so a power failure cannot revert a commit. With
  // DELETE, a commit could be reverted until the directory is synced.
  connection.pragma('journal_mode = TRUNCATE');
  connection.pragma('synchronous = EXTRA');
  // On macOS, a plain fsync leaves the data in the drive's cache. Node.js flushes that cache when
  // it syncs our other files, but SQLite needs this pragma.
  connection.pragma('fullfsync = ON');
  // VACUUM writes a temporary copy. Keeping it in memory avoids the need for a temporary directory.
  connection.pragma('temp_store = MEMORY');
  const verdict = connection.pragma('integrity_check(1)', { simple: true }) as string;
  if (verdict !== 'ok') throw new ManifestError('MANIFEST_CORRUPT', MANIFEST_FILE, verdict);
}

export function isKnownFormat(version: number): boolean {
  return version >= MANIFEST_FORMAT_VERSION_MIN && version <= MANIFEST_FORMAT_VERSION;
}

/**
 * Classifies a SQLite or TypeORM failure on the manifest at the absolute `path`. Errors of the
 * engine, and the error for an unavailable encryption key, are returned unchanged. A file system
 * problem becomes a `DiskError`, and anything else counts as a corrupt manifest.
 */
export function manifestFailure(error: unknown, path: string): unknown {
  if (error instanceof ManifestError || error instanceof SegmentError) return error;
  if (error instanceof KeyUnavailableError) return error;
  const cause: unknown = error instanceof QueryFailedError ? error.driverError : error;
  const failure = diskErrorOf(cause, 'write', path, MANIFEST_FILE);
  if (failure !== undefined) return failure;
  const detail = error instanceof Error ? error.message : String(error);
  return new ManifestError('MANIFEST_CORRUPT', MANIFEST_FILE, detail, error);
}
