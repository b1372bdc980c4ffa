import { pausedSinkWarnings } from './restore-definitions.ts';

test('a restore advises no resync for the hold of a standby', () => {
  const hold = { name: 'mirror-0cf9aef97a0da' };
  expect(pausedSinkWarnings([hold])).toEqual([]);
  expect(pausedSinkWarnings([hold, { name: 'out' }])).toEqual([
    expect.stringContaining('paused: out.'),
  ]);
});
