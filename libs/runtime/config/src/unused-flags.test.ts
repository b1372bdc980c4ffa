import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { loadConfig } from './config-loader.ts';
import { describeConfig } from './config-table.ts';
import { refuseClusterFlags, standaloneFlagWarning, unusedFlagWarnings } from './unused-flags.ts';

async function load(argv: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv,
    env,
    readFile: () => undefined,
    exists: () => false,
  });
  if (outcome.kind !== 'config') throw new Error(`expected a configuration, got ${outcome.kind}`);
  return outcome.config;
}

test('no flag is empty, or takes the next flag for its value', async () => {
  for (const flag of [
    '--config',
    ...describeConfig(FEATURE_OPTIONS).map((option) => option.flag),
  ]) {
    await expect(load([flag, ''])).rejects.toThrow(`${flag} is empty`);
    await expect(load([flag, '--cluster=a'])).rejects.toThrow(`${flag} needs a value`);
  }
});

test.each([
  ['--config a --config b', '--config is given twice'],
  ['--tracing-sample-rate 1', 'has no effect without --tracing-endpoint'],
  ['--request-log-slow 1s', 'has no effect without --request-log'],
  ['--jwt-user-claim email', 'has no effect without --jwt-issuer'],
  ['--trusted-proxy-headers x-forwarded-for', 'has no effect without --trusted-proxies'],
  ['--backup-daily 3', 'has no effect without --backup-folder or --backup-bucket'],
  ['--backup-folder b --backup-copy-daily 3', 'has no effect without --backup-copy-folder'],
  ['--ldap-ca-file ca.crt', 'has no effect without --ldap-url'],
])('%s is refused', async (line, message) => {
  await expect(load(line.split(' '))).rejects.toThrow(message);
});

test('a variable may be unused, and may provide what a flag needs', async () => {
  const env = { KVSTORE_TRACING_SAMPLE_RATE: '1', KVSTORE_REQUEST_LOG: 'all' };
  expect(await load(['--request-log-slow', '1s'], env)).toMatchObject({ requestLogSlow: 1_000 });
});

test('a standalone node refuses the flags of a cluster', () => {
  expect(() => refuseClusterFlags(['--peers=a=b:1'])).toThrow('flag --peers has no effect');
  expect(() => refuseClusterFlags(['--nats-url', 'nats://a'])).toThrow('flag --nats-url has no');
  expect(() => refuseClusterFlags(['--link-port', '4300'])).not.toThrow();
});

test('a standalone node warns of --backup-node', () => {
  expect(standaloneFlagWarning(['--backup-node=a'])).toContain('flag --backup-node has no effect');
  expect(standaloneFlagWarning(['--backup-name', 'a'])).toBeUndefined();
});

async function warningsOf(line: string, env = {}) {
  const argv = line.split(' ');
  return unusedFlagWarnings(await load(argv, env), argv);
}

test.each([
  ['--backup-folder b --backup-prefix p', '--backup-prefix has no effect without backups in S3'],
  ['--backup-type s3 --backup-bucket b --backup-folder=b', '--backup-folder has no effect'],
  ['--backup-folder b --backup-verify false --backup-sample-rate 1', 'without --backup-verify'],
  ['--tls-ca-file ca.crt', 'clients are not asked for a certificate'],
])('%s starts with a warning', async (line, warning) => {
  expect(await warningsOf(line)).toEqual([expect.stringContaining(warning)]);
});

test.each([
  '--backup-daily 3 --backup-folder b --backup-sample-rate 1',
  '--backup-name b',
  '--backup-bucket b --backup-prefix p',
  '--tls-ca-file ca.crt --tls-client-auth verify_client_cert_if_given',
  '--tls-ca-file ca.crt --join https://a:8080',
])('%s starts without a warning', async (line) => {
  expect(await warningsOf(line)).toEqual([]);
});

test('unused variables cause no warning', async () => {
  const env = { KVSTORE_TLS_CA_FILE: 'ca.crt', KVSTORE_BACKUP_PREFIX: 'p' };
  expect(await warningsOf('--backup-folder b', env)).toEqual([]);
});

test('a standalone node accepts the certificates of its links, which it needs as a member', () => {
  expect(() => refuseClusterFlags(['--nats-tls-ca-file', 'ca.crt'])).not.toThrow();
});
