import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { configure } from '../configure.ts';

let to: string;

beforeEach(() => {
  to = mkdtempSync(join(tmpdir(), 'kvstore-configure-'));
});
afterEach(() => rmSync(to, { recursive: true }));

const SECURE = '--secure --backup-folder /mnt/backups';
const run = (line: string): string => configure(['--to', to, ...line.split(' ')]);
const read = (...path: readonly string[]): string => readFileSync(join(to, ...path), 'utf8');

test('machines get private files without the secrets of the administrator, and later runs keep the keys', async () => {
  expect(run(`${SECURE} 10.0.0.1`)).toMatch(/A restore needs:\n.*secrets\/backup-key/);
  for (const name of readdirSync(join(to, '10.0.0.1'))) {
    expect(statSync(join(to, '10.0.0.1', name)).mode & 0o077).toBe(0);
    expect(read('10.0.0.1', name)).not.toContain(read('secrets/admin-password'));
    expect(read('10.0.0.1', name)).not.toContain(read('secrets/tls/ca.key'));
  }
  run('kv.example fd00::1 --without 10.0.0.1 --backup-bucket 2027 --backup-region eu-west-1');
  const { config } = (await loadConfig(FEATURE_OPTIONS, {
    argv: ['--config', 'kvstore.yaml'],
    env: {},
    readFile: (path) => readFileSync(join(to, 'kv.example', path)),
    exists: () => false,
  })) as { config?: object };
  expect(config).toMatchObject({
    linkAddress: 'kv.example',
    join: ['https://kv.example:8080', 'https://[fd00::1]:8080'],
    backupFolder: undefined,
    backupBucket: '2027',
    backupKey: read('10.0.0.1/backup-key'),
  });
  rmSync(join(to, 'secrets/backup-key'));
  expect(() => run('--secure')).toThrow('backup-key is missing or empty');
});

test('--secure refuses a folder that has the files of a cluster on NATS', () => {
  run('node-1=10.0.0.1');
  expect(() => run(SECURE)).toThrow('has the files of a cluster on NATS');
});

test.each([
  [SECURE, 'name the addresses'],
  [`${SECURE} a b`, 'not 2'],
  [`${SECURE} a b A`, 'a is named twice'],
  [`${SECURE} a b 127.0.0.1`, 'cannot reach 127.0.0.1'],
  [`${SECURE} node-1=10.0.0.1`, 'write only the address'],
  [`${SECURE} 10.0.0.256`, 'is not the IP address'],
  [`${SECURE} 0.0.0.0`, 'is not the IP address'],
  [`${SECURE} a:8080`, 'without a port'],
  [`${SECURE} secrets`, 'is taken'],
  [`${SECURE} a --without b`, 'there is no machine b'],
  [`${SECURE} a --layout nodes`, '--layout is for a cluster on NATS'],
  [`${SECURE} a --backup-bucket b`, '--backup-bucket is for S3'],
  ['--secure a', 'say where backups go'],
  ['--secure a --backup-folder backups', 'must be an absolute path'],
  ['--secure a --backup-bucket b --backup-endpoint s3:9000', 'is not a URL'],
  ['node-1=10.0.0.1 --backup-folder /b', '--backup-folder needs --secure'],
])('%s is refused, and writes nothing', (line, message) => {
  expect(() => run(line)).toThrow(message);
  expect(readdirSync(to)).toEqual([]);
});
