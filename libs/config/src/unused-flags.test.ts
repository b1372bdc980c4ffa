import { loadConfig } from './config-loader.ts';
import { describeConfig } from './config-table.ts';
import { refuseClusterFlags, unusedBackupFlags } from './unused-flags.ts';

async function load(argv: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const outcome = await loadConfig({ argv, env, readFile: () => undefined, exists: () => false });
  if (outcome.kind !== 'config') throw new Error(`expected a configuration, got ${outcome.kind}`);
  return outcome.config;
}

test('no flag is empty, or takes the next flag for its value', async () => {
  for (const flag of ['--config', ...describeConfig().map((option) => option.flag)]) {
    await expect(load([flag, ''])).rejects.toThrow(`flag ${flag} is empty`);
    await expect(load([flag, '--cluster=a'])).rejects.toThrow(`flag ${flag} needs a value`);
  }
});

test.each([
  ['--config a --config b', 'flag --config is given twice'],
  ['--tracing-sample-rate 1', 'has no effect without --tracing-endpoint'],
  ['--request-log-slow 1s', 'has no effect without --request-log'],
  ['--jwt-user-claim email', 'has no effect without --jwt-issuer'],
  ['--ldap-ca-file ca.crt', 'has no effect without --ldap-url'],
])('%s is refused', async (line, message) => {
  await expect(load(line.split(' '))).rejects.toThrow(message);
});

test('a variable may be unused, and may provide what a flag needs', async () => {
  const env = { KVSTORE_TRACING_SAMPLE_RATE: '1', KVSTORE_REQUEST_LOG: 'all' };
  expect(await load(['--request-log-slow', '1s'], env)).toMatchObject({ requestLogSlow: 1_000 });
});

test('a node alone refuses the flags of a cluster', () => {
  expect(() => refuseClusterFlags(['--peers=a=b:1'])).toThrow('flag --peers has no effect');
  expect(() => refuseClusterFlags(['--nats-url', 'nats://a'])).toThrow('flag --nats-url has no');
  expect(() => refuseClusterFlags(['--link-port', '4300'])).not.toThrow();
});

test('flags of backups without a place for them are a warning', async () => {
  const warningOf = async (...argv: string[]) => unusedBackupFlags(await load(argv), argv);
  expect(await warningOf('--backup-daily', '3')).toContain('flag --backup-daily has no effect');
  expect(await warningOf('--backup-daily', '3', '--backup-folder', 'b')).toBeUndefined();
  expect(await warningOf('--backup-name', 'b')).toBeUndefined();
});
