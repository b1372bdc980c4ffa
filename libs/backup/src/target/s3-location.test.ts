import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { s3Location } from './s3-location.ts';

const directory = directoryForAllTests();
const files = {
  AWS_CONFIG_FILE: join(directory.path, 'config'),
  AWS_SHARED_CREDENTIALS_FILE: join(directory.path, 'none'),
};
writeFileSync(
  files.AWS_CONFIG_FILE,
  `[default]
region = home
endpoint_url = http://default.test

[profile store]
region = there
endpoint_url = http://all.test
services = own

[services own]
s3 =
  endpoint_url = http://s3.test
`,
);

const EMPTY = { AWS_REGION: '', AWS_PROFILE: '', AWS_ENDPOINT_URL: '', AWS_ENDPOINT_URL_S3: '' };

test.each([
  [{}, {}, 'http://default.test', 'home'],
  [{}, EMPTY, 'http://default.test', 'home'],
  [{}, { AWS_PROFILE: 'store' }, 'http://s3.test', 'there'],
  [{}, { AWS_PROFILE: 'other', AWS_REGION: '' }, undefined, undefined],
  [{}, { AWS_ENDPOINT_URL: 'http://env.test', AWS_DEFAULT_REGION: 'b' }, 'http://env.test', 'b'],
  [{}, { AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'true' }, undefined, 'home'],
  [{ endpoint: 'http://own.test' }, {}, 'http://own.test', 'home'],
  [{ region: 'own' }, { AWS_REGION: 'a' }, 'http://default.test', 'own'],
])('settings %j with the variables %j are %s in %s', async (settings, env, endpoint, region) => {
  expect(await s3Location(settings, { ...files, ...env })).toEqual({ endpoint, region });
});
