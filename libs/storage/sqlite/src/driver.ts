/**
 * Opens every SQLite connection. Releases before 3.51.3 can corrupt a database (WAL reset race), so
 * an older library is refused when the first connection is opened, before that connection is used.
 */
import Database from 'better-sqlite3';
import { assert } from '@kvstore/std';

const VERSION_MIN = [3, 51, 3] as const;

/**
 * The SQLite driver, passed to TypeORM explicitly. TypeORM would otherwise try to load the
 * `better-sqlite3` package itself.
 */
export const driver: unknown = Database;

export type Connection = Database.Database;
export type Statement = Database.Statement;

export function openConnection(path: string, options: Database.Options = {}): Connection {
  // With `timeout: 0`, a locked database fails at once instead of blocking the thread.
  const connection = new Database(path, { timeout: 0, ...options });
  assertRecent(connection);
  return connection;
}

let isVersionChecked = false;

/** Throws `InvariantError` if the library is too old. */
export function assertRecent(connection: Connection): void {
  if (isVersionChecked) return;
  const version = connection.prepare('SELECT sqlite_version()').pluck().get() as string;
  assert(isRecent(version), `SQLite ${version} is older than ${VERSION_MIN.join('.')}`);
  isVersionChecked = true;
}

/** The result code of a SQLite failure, e.g. `SQLITE_BUSY`. Undefined for any other error. */
export function sqliteCode(error: unknown): string | undefined {
  // Check `code` instead of using `instanceof`. If `better-sqlite3` is loaded twice, its native
  // addon throws the error class of the first copy.
  const isObject = typeof error === 'object' && error !== null;
  const code: unknown = isObject && 'code' in error ? error.code : undefined;
  return typeof code === 'string' && code.startsWith('SQLITE_') ? code : undefined;
}

export function isRecent(version: string): boolean {
  const parts = version.split('.').map(Number);
  for (let i = 0; i < VERSION_MIN.length; i++) {
    const difference = (parts[i] ?? 0) - (VERSION_MIN[i] as number);
    if (difference !== 0) return difference > 0;
  }
  return true;
}
