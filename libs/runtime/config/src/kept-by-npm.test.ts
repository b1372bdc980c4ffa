import { keptByNpm } from './kept-by-npm.ts';

const FLAGS = ['--data-dir', '--http-port', '--host', '--prefix'];

test('options that npm consumed are reported, with a hint where to put them', () => {
  const env = {
    npm_package_name: 'kvstore',
    npm_config_data_dir: '/x',
    npm_config_http_port: '',
    npm_config_cache: '/c',
  };
  expect(keptByNpm(env, 'npm start', FLAGS)).toMatch(
    /^npm kept --data-dir, --http-port for itself.* npm start -- --data-dir …$/,
  );
});

test.each([
  { npm_package_name: 'kvstore', npm_config_cache: '/c', npm_config_prefix: '/usr' },
  { npm_package_name: 'shop', npm_config_host: 'a' },
  {},
])('no warning is given for %p', (env) => {
  expect(keptByNpm(env, 'npm start', FLAGS)).toBeUndefined();
});

test('a timeout in .npmrc does not stop the start', () => {
  const env = { npm_package_name: 'kvstore', npm_config_timeout: '60000' };
  expect(keptByNpm(env, 'npm run cluster', ['--timeout'])).toBeUndefined();
});
