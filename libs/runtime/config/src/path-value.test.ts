import { join } from 'node:path';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { loadConfig } from './config-loader.ts';
import { oddFolderNotice, pathValue } from './path-value.ts';

const HOME = '/home/ada';

function valueOf(
  value: string,
  env: Readonly<Record<string, string>> = { HOME },
  there = '',
): string {
  const path = pathValue(value, 'data_dir', { env, exists: (each) => each === there });
  return typeof path === 'string' ? path : path.message;
}

test.each([
  ['~', HOME],
  ['~/', HOME],
  ['~/data', '/home/ada/data'],
  ['~/my data/é', '/home/ada/my data/é'],
  ['./~/data', './~/data'],
  ['/srv/~x', '/srv/~x'],
  ['data', 'data'],
  ['$', '$'],
])('%s is %s', (value, expected) => {
  expect(valueOf(value)).toBe(expected);
});

test.each(['~bob/data', '~+/data', '$HOME/data', '${HOME}/data', '%USERPROFILE%\\data'])(
  '%s is refused, unless there is a folder of that name',
  (value) => {
    expect(valueOf(value)).toBe(
      `data_dir has the value ${JSON.stringify(value)}, which only a shell understands`,
    );
    expect(valueOf(value, { HOME }, value)).toBe(value);
  },
);

test('without a home folder there is an error that says so', () => {
  for (const env of [{}, { HOME: '' }]) {
    expect(valueOf('~/data', env)).toContain('HOME, which names the home folder, is not set');
  }
  expect(valueOf('~/data', { USERPROFILE: '/users/ada' })).toBe('/users/ada/data');
});

test('a folder called ~ of an earlier version is still the data directory, and the start says so', () => {
  expect(valueOf('~/data', { HOME }, '~/data')).toBe('~/data');
  expect(oddFolderNotice('~/data')).toContain(`the data is in ${join(process.cwd(), '~/data')}`);
  expect(oddFolderNotice('./data')).toBeUndefined();
});

describe('~ expands to the home folder', () => {
  const secret = 'correct horse battery';
  const files: Readonly<Record<string, string>> = {
    [join(HOME, 'kvstore.yaml')]: 'data_dir: ~/data\ncluster_secret_file: ~/secret',
    [join(HOME, 'secret')]: secret,
  };
  const load = (argv: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    loadConfig(FEATURE_OPTIONS, {
      argv,
      env: { HOME, ...env },
      readFile: (path) => (files[path] === undefined ? undefined : Buffer.from(files[path])),
      exists: () => false,
    });
  const expected = { config: { dataDir: '/home/ada/data', clusterSecret: secret } };

  test.each([
    ['the file', ['--config=~/kvstore.yaml'], {}],
    ['flags', ['--data-dir=~/data', '--cluster-secret-file=~/secret'], {}],
    ['variables', [], { KVSTORE_DATA_DIR: '~/data', KVSTORE_CLUSTER_SECRET_FILE: '~/secret' }],
    ['the file of a variable', [], { KVSTORE_CONFIG: '~/kvstore.yaml' }],
  ])('in %s', async (_where, argv, env) => {
    expect(await load(argv, env)).toMatchObject(expected);
  });
});
