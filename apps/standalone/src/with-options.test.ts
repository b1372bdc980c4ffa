import { withOptions } from './with-options.ts';

const others = { 'http-port': '1', 'node-id': undefined };

test.each([
  [[], []],
  [
    ['--http-port', '0', '--data-dir', 'd'],
    ['--data-dir', 'd'],
  ],
  [['--node-id=node-7', '--http-port=8080', '--cluster=c'], ['--cluster=c']],
  [
    ['--node-id', 'node-7', '--join', 'url'],
    ['--join', 'url'],
  ],
])('withOptions replaces or removes the given options in %j', (words, kept) => {
  expect(withOptions(words, others)).toEqual([...kept, '--http-port', '1']);
});
