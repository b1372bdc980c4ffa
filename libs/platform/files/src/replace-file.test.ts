import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { replaceFile, replaceFileSync } from './replace-file.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'replace-file-'));
  path = join(folder, 'file');
  writeFileSync(path, 'old');
});
afterEach(() => rmSync(folder, { recursive: true }));

describe.each<[string, typeof replaceFile | typeof replaceFileSync]>([
  ['replaceFile', replaceFile],
  ['replaceFileSync', replaceFileSync],
])('%s', (_name, replace) => {
  test('keeps neither the content nor the mode of a leftover temporary file', async () => {
    writeFileSync(`${path}.new`, 'left by a crash', { mode: 0o644 });
    await replace(path, 'new', { mode: 0o600 });
    expect(readFileSync(path, 'utf8')).toBe('new');
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder)).toEqual(['file']);
  });

  test('keeps the old content when the write fails', async () => {
    mkdirSync(`${path}.new`);
    await expect(async () => replace(path, 'new')).rejects.toMatchObject({ code: 'EISDIR' });
    expect(readFileSync(path, 'utf8')).toBe('old');
  });
});
