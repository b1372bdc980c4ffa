import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { directoryForEachTest } from '../../../../../test/support/test-directory.ts';
import { configure } from '../configure.ts';

const to = directoryForEachTest();

const SECURE = '--secure --backup-folder /mnt/backups';
const run = (line: string): string => configure(['--to', to.path, ...line.split(' ')]);
const read = (...path: readonly string[]): string => readFileSync(join(to.path, ...path), 'utf8');

test('machines get private files without the secrets of the administrator, and later runs keep the keys', async () => {
  expect(run(`${SECURE} 10.0.0.1`)).toMatch(/A restore needs:\n.*secrets\/backup-key/);
  for (const name of readdirSync(join(to.path, '10.0.0.1'))) {
    expect(statSync(join(to.path, '10.0.0.1', name)).mode & 0o077).toBe(0);
    expect(read('10.0.0.1', name)).not.toContain(read('secrets/admin-password'));
    expect(read('10.0.0.1', name)).not.toContain(read('secrets/tls/ca.key'));
  }
  run('kv.example fd00::1 --without 10.0.0.1 --backup-bucket 2027 --backup-region eu-west-1');
  const { config } = (await loadConfig(FEATURE_OPTIONS, {
    argv: ['--config', 'kvstore.yaml'],
    env: {},
    readFile: (path) => readFileSync(join(to.path, 'kv.example', path)),
    exists: () => false,
  })) as { config?: object };
  expect(config).toMatchObject({
    linkAddress: 'kv.example',
    join: ['https://kv.example:8080', 'https://[fd00::1]:8080'],
    backupFolder: undefined,
    backupBucket: '2027',
    backupKey: read('10.0.0.1/backup-key'),
  });
  rmSync(join(to.path, 'secrets/backup-key'));
  expect(() => run('--secure')).toThrow('backup-key is missing or empty');
});

function edit(host: string, from: string, replacement: string): void {
  writeFileSync(
    join(to.path, host, 'kvstore.yaml'),
    read(host, 'kvstore.yaml').replace(from, replacement),
  );
}

test('edits of kvstore.yaml survive later runs, and reach a new machine', () => {
  run(`${SECURE} 10.0.0.1`);
  const vault = 'vault: { key: kvstore } # ours';
  edit('10.0.0.1', 'key_file: encryption-key', vault);
  expect(run('10.0.0.2 --backup-folder /mnt/new')).not.toContain('warning');
  for (const host of ['10.0.0.1', '10.0.0.2']) {
    const text = read(host, 'kvstore.yaml');
    for (const part of [vault, `host: ${host}`, '10.0.0.2:8080', '/mnt/new'])
      expect(text).toContain(part);
    expect(text).not.toContain('encryption-key');
  }
});

test.each([8443, 443])('the changed port %d stays when the machines change', (port) => {
  run(`${SECURE} 10.0.0.1`);
  edit('10.0.0.1', ':8080', `:${port}`);
  expect(run('10.0.0.2 --without 10.0.0.1')).not.toContain('warning');
  for (const text of [read('10.0.0.2/kvstore.yaml'), read('admin.env')]) {
    expect(text).toContain(`https://10.0.0.2:${port}`);
    expect(text).not.toContain('10.0.0.1');
  }
});

test('an edit that conflicts with a change is kept and named, and an invalid file is refused', () => {
  run(`${SECURE} 10.0.0.1`);
  edit('10.0.0.1', '10.0.0.1:8080', 'kv.example:8443');
  expect(run('10.0.0.2')).toMatch(/keeps your edit of join, which would now be .*10.0.0.2:8443/);
  expect(read('admin.env')).toContain('kv.example:8443');
  const certificate = read('10.0.0.1/tls.crt');
  edit('10.0.0.2', 'join:', 'join: [');
  expect(() => run('--secure')).toThrow('10.0.0.2/kvstore.yaml is invalid');
  expect(read('10.0.0.1/tls.crt')).toBe(certificate);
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
  expect(readdirSync(to.path)).toEqual([]);
});
