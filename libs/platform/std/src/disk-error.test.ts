import { asDiskError, DiskError, type DiskErrorCode, systemCodeOf } from './disk-error.ts';

/** An error like those of Node. */
function systemError(code: string, errno = -1): Error {
  return Object.assign(new Error(`${code}: of the system, write`), { code, errno });
}

test.each<[string, DiskErrorCode]>([
  ['ENOSPC', 'DISK_FULL'],
  ['EDQUOT', 'DISK_FULL'],
  ['EACCES', 'NOT_WRITABLE'],
  ['EROFS', 'NOT_WRITABLE'],
  ['EPERM', 'NOT_WRITABLE'],
  ['ENOENT', 'NOT_FOUND'],
  ['EEXIST', 'EXISTS'],
  ['ENOMEM', 'NO_RESOURCES'],
  ['EMFILE', 'NO_RESOURCES'],
  ['ENFILE', 'NO_RESOURCES'],
  ['EAGAIN', 'NO_RESOURCES'],
  ['EINTR', 'NO_RESOURCES'],
  ['ENOBUFS', 'NO_RESOURCES'],
  ['EIO', 'IO'],
  ['ENOTDIR', 'OTHER'],
  ['ENAMETOOLONG', 'OTHER'],
])('%s is %s', (code, expected) => {
  const cause = systemError(code);
  expect(asDiskError(cause, 'write log')).toMatchObject({
    code: expected,
    cause,
    message: `write log: ${code}: of the system, write`,
  });
});

test.each<[number, string, DiskErrorCode]>([
  [-122, 'EDQUOT', 'DISK_FULL'],
  [-117, 'EUCLEAN', 'IO'],
  [-37, 'ENOLCK', 'NO_RESOURCES'],
])('error %i, for which Node has no name, is %s', (errno, name, expected) => {
  const cause = systemError(`Unknown system error ${errno}`, errno);
  expect(systemCodeOf(new Error('a later one', { cause }))).toBe(name);
  expect(asDiskError(cause, 'write log')).toMatchObject({
    code: expected,
    message: expect.stringContaining(`write log: ${name}: `),
  });
});

test('an error that is not a system error is unchanged', () => {
  const known = new DiskError('IO', 'known');
  const nodes = Object.assign(new TypeError('not of the system'), { code: 'ERR_INVALID_ARG_TYPE' });
  for (const error of [known, nodes, new Error('a bug'), 'text', undefined]) {
    expect(asDiskError(error, 'read')).toBe(error);
  }
});

test('transient errors are retryable, and damage is not', () => {
  const codes: readonly DiskErrorCode[] = ['DISK_FULL', 'NO_RESOURCES', 'IO', 'NOT_WRITABLE'];
  expect(codes.map((code) => new DiskError(code, '').retryable)).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
