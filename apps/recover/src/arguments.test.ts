import { resolve } from 'node:path';
import { readArguments } from './arguments.ts';

test.each([
  [['--data-dir', ''], '--data-dir needs a folder'],
  [['--from='], '--from needs a folder'],
  [['--from', 'a', '--from', 'b'], '--from is given twice, with different values'],
  [['--force'], "Unknown option '--force'"],
])('%j is refused', (words, wrong) => {
  expect(readArguments(words, {})).toEqual({ wrong });
});

test('an empty variable is unset', () => {
  expect(readArguments([], { KVSTORE_DATA_DIR: '' })).toMatchObject({ dataDir: resolve('data') });
});
