import { globSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { keepOutOfGit } from './git-ignore.ts';

const directory = directoryForEachTest();

beforeEach(() => mkdirSync(join(directory.path, 'own')));
afterEach(() => jest.restoreAllMocks());

function ignoreFiles(): readonly string[] {
  keepOutOfGit(directory.path, (name) => name === 'own');
  return globSync(['.gitignore', '*/.gitignore'], { cwd: directory.path }).toSorted();
}

test('a folder that has only our entries is ignored as a whole, and stays so', () => {
  expect(ignoreFiles()).toEqual(['.gitignore']);
  mkdirSync(join(directory.path, 'later'));
  expect(ignoreFiles()).toEqual(['.gitignore']);
});

test.each(['.git', 'src'])('beside %s, only our subfolder is ignored', (name) => {
  mkdirSync(join(directory.path, name));
  expect(ignoreFiles()).toEqual(['own/.gitignore']);
});

test('the working directory belongs to the user, even if it has no other entries', () => {
  jest.spyOn(process, 'cwd').mockReturnValue(realpathSync(directory.path));
  expect(ignoreFiles()).toEqual(['own/.gitignore']);
});

test("the user's .gitignore is not changed", () => {
  const path = join(directory.path, '.gitignore');
  writeFileSync(path, '*.tmp\n');
  expect(ignoreFiles()).toEqual(['.gitignore', 'own/.gitignore']);
  expect(readFileSync(path, 'utf8')).toBe('*.tmp\n');
});

test('a folder that cannot be listed is no error', () => {
  expect(() => keepOutOfGit(join(directory.path, 'missing'), () => true)).not.toThrow();
});
