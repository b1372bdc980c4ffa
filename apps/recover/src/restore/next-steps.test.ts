import { nextSteps, withDestination } from './next-steps.ts';

test.each([
  [{}, /start --data-dir=new\nA backup has no token.*other machines empty/s, 'init'],
  [{ authTokenFile: 'token' }, /start --data-dir=new\n/, 'has no token'],
  [{ join: ['http://a'], waitForInit: 'true' }, /new\n.*Do not restore on the other/s, 'adopt'],
  [{ join: ['http://a'] }, /new --wait-for-init=true\n/, 'adopt'],
  [{ peers: ['node-1=a:4300'] }, /adopt --data-dir new.*Do not restore/s, 'kvstore start'],
] as const)('the steps after a restore fit the options %j', (config, expected, unexpected) => {
  const text = nextSteps({ dataDir: 'new', ...config }, ['--data-dir=new']).join('\n');
  expect(text).toMatch(expected);
  expect(text).not.toContain(unexpected);
});

test('the start command names the whole destination, also if variables have given it', () => {
  const target = { bucket: 'backups', endpoint: 'http://s3.test' };
  expect(withDestination(['--backup-bucket=backups'], { target })).toEqual([
    '--backup-bucket=backups',
    '--backup-endpoint=http://s3.test',
  ]);
});
