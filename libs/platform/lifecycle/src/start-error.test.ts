import { spawnSync } from 'node:child_process';
import { createServer } from 'node:net';
import { asDiskError, DiskError, InvariantError } from '@kvstore/std';
import { listenLocally } from '@kvstore/testing';
import { asStartError, listenError, StartError, startErrorLine } from './start-error.ts';

test('a start error is one line, with its code and what to do', () => {
  const error = new StartError('CONFIGURATION', 'first\n  second', 'Do this.');
  expect(startErrorLine(error)).toBe('kvstore: first second (CONFIGURATION). Do this.');
});

test('a port in use is named with its address', async () => {
  const first = createServer();
  const port = await listenLocally(first);
  const second = createServer();
  const raised = await new Promise<unknown>((resolve) =>
    second.once('error', resolve).listen(port, '127.0.0.1'),
  );
  await new Promise((resolve) => first.close(resolve));
  const error = listenError(raised, 'http', '127.0.0.1', port);
  expect(error.code).toBe('PORT_IN_USE');
  expect(error.message).toContain(`127.0.0.1:${port}`);
});

test('code that was deleted while the process ran is not reported as a bug', async () => {
  const path = './replaced-chunk.js';
  const cause: unknown = await import(path).catch((error: unknown) => error);
  for (const error of [cause, new Error('the worker failed', { cause })]) {
    expect(asStartError(error)?.message).toMatch(/was replaced .*replaced-chunk\.js/);
  }
});

test('failures of the disk become start errors and bugs do not', () => {
  expect(asStartError(new DiskError('NOT_WRITABLE', 'data is not writable'))?.code).toBe(
    'DATA_DIR_NOT_WRITABLE',
  );
  expect(asStartError(new DiskError('DISK_FULL', 'no space'))?.code).toBe('DISK_FULL');
  expect(asStartError(new InvariantError('broken'))).toBeUndefined();
  expect(asStartError(new TypeError('x is not a function'))).toBeUndefined();
});

test.each([
  ['ENOSPC', 'DISK_FULL', 'Free space'],
  ['EDQUOT', 'DISK_FULL', 'quota'],
  ['EACCES', 'DATA_DIR_NOT_WRITABLE', 'permission'],
  ['EPERM', 'DATA_DIR_NOT_WRITABLE', 'owner'],
  ['EROFS', 'DATA_DIR_NOT_WRITABLE', 'Mount'],
  ['ENOTDIR', 'DATA_DIR_NOT_WRITABLE', 'the file that is in place of'],
  ['ENAMETOOLONG', 'DATA_DIR_NOT_WRITABLE', 'shorter'],
  ['EMFILE', 'CANNOT_START', 'ulimit -n'],
  ['EIO', 'CANNOT_START', 'Check the disk'],
])('a disk that fails with %s has a remedy of its own', (code, expected, remedy) => {
  const cause = Object.assign(new Error(`${code}: of the system`), { code });
  const error = asStartError(asDiskError(cause, 'open log'));
  expect(error).toMatchObject({ code: expected, message: `open log: ${code}: of the system` });
  expect(error?.remedy).toContain(remedy);
});

test('a process whose start is refused prints one line and exits with 1', () => {
  const script = `
    import { runMain, StartError } from ${JSON.stringify(new URL('./start-error.ts', `file://${import.meta.filename}`).href)};
    await runMain(async () => { throw new StartError('PORT_IN_USE', 'http cannot listen', 'Stop it.'); });
  `;
  const child = spawnSync(
    process.execPath,
    ['--conditions=kvstore-source', '--input-type=module', '-e', script],
    {
      encoding: 'utf8',
      cwd: import.meta.dirname,
    },
  );
  expect(child.stderr).toBe('kvstore: http cannot listen (PORT_IN_USE). Stop it.\n');
  expect(child.status).toBe(1);
});
