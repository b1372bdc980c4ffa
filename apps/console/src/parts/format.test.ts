import { splitAtCommands } from './format.ts';

test('only commands and options lose their backticks', () => {
  expect(splitAtCommands('Run `kvstore du`, or add `--force`. The key a`b`c stays.')).toEqual([
    'Run ',
    'kvstore du',
    ', or add ',
    '--force',
    '. The key a`b`c stays.',
  ]);
});
