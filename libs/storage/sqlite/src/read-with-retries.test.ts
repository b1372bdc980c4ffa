import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { OpenSegments } from './open-segments.ts';
import { readWithRetries } from './read-with-retries.ts';
import { SegmentFile } from './segment-file.ts';

afterAll(cleanUp);

/** Reads an existing file. SQLite or the system fails with these codes first. */
function read(...codes: string[]): string {
  const path = join(temporaryRoot(), 'one.segment');
  writeFileSync(path, 'x');
  return readWithRetries(path, 'one.segment', 'block 0', () => {
    const code = codes.shift();
    if (code !== undefined) throw Object.assign(new Error('refused'), { code });
    return 'what is there';
  });
}

test('a read is repeated when the machine had no memory', () => {
  expect(read('SQLITE_NOMEM', 'SQLITE_IOERR_NOMEM', 'SQLITE_IOERR_READ')).toBe('what is there');
});

test('a lack of system resources is not damage, but a disk error is', () => {
  expect(read('EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN')).toBe('what is there');
  expect(() => read('EIO', 'EIO')).toThrow(expect.objectContaining({ code: 'SEGMENT_CORRUPT' }));
});

test('a file is damaged when it fails twice, not once', () => {
  expect(read('SQLITE_CORRUPT')).toBe('what is there');
  expect(() => read('SQLITE_CORRUPT', 'SQLITE_CORRUPT')).toThrow(
    expect.objectContaining({
      code: 'SEGMENT_CORRUPT',
      message: 'one.segment: block 0 cannot be read (SQLITE_CORRUPT)',
    }),
  );
});

test('a lasting lack of memory gives a retryable error, and is not reported as damage', () => {
  const shortage = Array.from({ length: 5 }, () => 'SQLITE_NOMEM');
  expect(() => read(...shortage)).toThrow(
    expect.objectContaining({ code: 'NO_RESOURCES', retryable: true }),
  );
});

test('a file that was replaced by a directory is not called damaged', () => {
  const path = join(temporaryRoot(), 'one.segment');
  mkdirSync(path);
  expect(() => new SegmentFile({ path, file: 'one.segment' }, new OpenSegments(1))).toThrow(
    expect.objectContaining({ code: 'OTHER', message: expect.stringContaining('EISDIR') }),
  );
});
