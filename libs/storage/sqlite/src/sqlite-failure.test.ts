import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DiskErrorCode } from '@kvstore/std';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { diskErrorOf } from './sqlite-failure.ts';

afterAll(cleanUp);

/** An error like those of the addon. */
function failure(code: string): Error {
  return Object.assign(new Error('of SQLite'), { code });
}

test.each<[string, DiskErrorCode | undefined, DiskErrorCode | undefined]>([
  ['SQLITE_FULL', 'DISK_FULL', 'DISK_FULL'],
  ['SQLITE_NOMEM', 'NO_RESOURCES', 'NO_RESOURCES'],
  ['SQLITE_IOERR_NOMEM', 'NO_RESOURCES', 'NO_RESOURCES'],
  ['SQLITE_IOERR_RDLOCK', 'NO_RESOURCES', 'NO_RESOURCES'],
  ['SQLITE_BUSY', 'NO_RESOURCES', 'NO_RESOURCES'],
  ['SQLITE_IOERR_SHORT_READ', 'IO', 'IO'],
  ['SQLITE_IOERR_READ', 'NO_RESOURCES', 'IO'],
  ['SQLITE_IOERR_FSYNC', 'NO_RESOURCES', 'IO'],
  ['SQLITE_CANTOPEN', 'IO', 'NO_RESOURCES'],
  ['SQLITE_READONLY', 'NOT_WRITABLE', 'NOT_WRITABLE'],
  ['SQLITE_CORRUPT', undefined, undefined],
  ['SQLITE_NOTADB', undefined, undefined],
  ['SQLITE_CONSTRAINT_PRIMARYKEY', undefined, undefined],
])(
  '%s is %s of a read and %s of a write, where the system sees nothing wrong',
  (code, read, write) => {
    const path = join(temporaryRoot(), 'file');
    writeFileSync(path, 'x');
    const error = failure(code);
    expect(diskErrorOf(error, 'read', path, 'file')?.code).toBe(read);
    expect(diskErrorOf(error, 'write', path, 'file')?.code).toBe(write);
  },
);

test('the error of a direct system call decides the code, and appears in the message', () => {
  const path = join(temporaryRoot(), 'nowhere', 'file');
  const error = failure('SQLITE_CANTOPEN');
  for (const access of ['read', 'write'] as const) {
    expect(diskErrorOf(error, access, path, 'manifest.db')).toMatchObject({
      code: 'NOT_FOUND',
      message: expect.stringMatching(/^manifest.db: SQLITE_CANTOPEN, .*ENOENT/),
    });
  }
});
