import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { replaceFile, replaceFileSync } from './replace-file.ts';

const folder = directoryForEachTest();
let path: string;
beforeEach(() => {
  path = join(folder.path, 'file');
  writeFileSync(path, 'old');
});

describe.each<[string, typeof replaceFile | typeof replaceFileSync]>([
  ['replaceFile', replaceFile],
  ['replaceFileSync', replaceFileSync],
])('%s', (_name, replace) => {
  test('keeps neither the content nor the mode of a leftover temporary file', async () => {
    writeFileSync(`${path}.new`, 'left by a crash', { mode: 0o644 });
    await replace(path, 'new', { mode: 0o600 });
    expect(readFileSync(path, 'utf8')).toBe('new');
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder.path)).toEqual(['file']);
  });

  test('keeps the old content when the write fails', async () => {
    mkdirSync(`${path}.new`);
    await expect(async () => replace(path, 'new')).rejects.toMatchObject({ code: 'EISDIR' });
    expect(readFileSync(path, 'utf8')).toBe('old');
  });
});
