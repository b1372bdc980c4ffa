/**
 * Allows one process per data directory: an exclusive lock of the operating system on the file
 * `lock`. It is held through a SQLite connection that stays in a transaction. The kernel releases
 * it when the process exits, in whatever way. So there are no stale locks and no process ids to
 * check. Nothing else in the process may open that file, because closing it would release the lock
 * (POSIX).
 */
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DiskError } from '@kvstore/std';
import { openConnection, sqliteCode, type Connection } from './driver.ts';
import { diskErrorOf } from './sqlite-failure.ts';

export class DirectoryInUseError extends Error {
  override readonly name = 'DirectoryInUseError';
  readonly code = 'DIRECTORY_IN_USE';
  readonly retryable = false;

  constructor(path: string, cause: unknown) {
    super(`${path} is in use by another process`, { cause });
  }
}

/**
 * Keeps the locking connections referenced. Otherwise the garbage collector would close them, and
 * the locks would be lost.
 */
const held = new Set<Connection>();

export interface DirectoryLock {
  /** Releases the directory for other processes. Calling it again has no effect. */
  release(): void;
}

/**
 * Locks the directory at an absolute path, and creates it if it does not exist. Throws
 * `DirectoryInUseError`, or `DiskError` if nothing can be written there.
 */
export function acquireDirectoryLock(path: string): DirectoryLock {
  let connection: Connection | undefined;
  try {
    makeDirectory(path);
    connection = openConnection(join(path, 'lock'));
    chmodSync(join(path, 'lock'), 0o600);
    // Keep the journal in memory: a file would need space, and a node must start on a full disk,
    // too. Nothing is ever written.
    connection.pragma('journal_mode = MEMORY');
    connection.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    connection?.close();
    const code = sqliteCode(error) ?? '';
    if (code.startsWith('SQLITE_BUSY')) throw new DirectoryInUseError(path, error);
    const what = `${path} cannot be locked`;
    throw diskErrorOf(error, 'write', join(path, 'lock'), what) ?? new DiskError('IO', what, error);
  }
  return hold(connection);
}

/**
 * Creates the directory and its parents one at a time. On a read-only file system, a recursive
 * `mkdir` in Node misleadingly reports "no such directory".
 */
function makeDirectory(path: string): void {
  if (existsSync(path)) return;
  makeDirectory(dirname(path));
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Another process may have created it meanwhile.
    if (!existsSync(path)) throw error;
  }
}

function hold(connection: Connection): DirectoryLock {
  held.add(connection);
  return {
    release: () => {
      held.delete(connection);
      connection.close();
    },
  };
}
