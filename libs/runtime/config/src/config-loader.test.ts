import { FEATURE_OPTIONS, type FeatureConfig } from '@kvstore/features/options';
import { StartError } from '@kvstore/lifecycle';
import { succeeds } from '@kvstore/testing';
import { loadConfig, type ConfigSources } from './config-loader.ts';
import { type Config, type ConfigField, configTable, variableOf } from './config-table.ts';
import { secretFault } from './secret-file.ts';

interface Inputs {
  readonly argv?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
}

function sources({ argv = [], env = {}, files = {} }: Inputs): ConfigSources {
  const readFile = (path: string): Uint8Array | undefined =>
    files[path] === undefined ? undefined : Buffer.from(files[path]);
  return { argv, env, readFile, exists: (path) => path in files };
}

async function load(inputs: Inputs): Promise<Config & FeatureConfig> {
  const outcome = await loadConfig(FEATURE_OPTIONS, sources(inputs));
  if (outcome.kind !== 'config') throw new Error(`expected a configuration, got ${outcome.kind}`);
  return outcome.config;
}

async function failure(inputs: Inputs): Promise<StartError> {
  try {
    await loadConfig(FEATURE_OPTIONS, sources(inputs));
  } catch (error) {
    if (error instanceof StartError) return error;
    throw error;
  }
  throw new Error('expected the configuration to be refused');
}

test('the file takes each option by the flat name that messages use', async () => {
  const files = { 'kvstore.yaml': 'backup_folder: a\nbackup_key_file: k', k: 'k'.repeat(44) };
  expect(await load({ files })).toMatchObject({ backupFolder: 'a', backupKey: files.k });
});

test('defaults apply when nothing is given, and are parsed like given values', async () => {
  expect(await load({})).toMatchObject({
    host: '127.0.0.1',
    httpPort: 8080,
    openAccess: 'false',
    natsUrl: ['nats://127.0.0.1:4222'],
    keepAliveTime: 60_000,
    memtableSize: 64 * 1024 ** 2,
    syncWrites: true,
    failoverWait: 40_000,
    clusterSecret: undefined,
  });
});

const SPECIFIED = `
roles:
  - name: "admin"
    permissions:
      - "kvstore:*"
      - "cluster:*"
users:
  - username: "admin"
    roles: ["admin"]
    auth_method: "certificate"
`;

test('roles and users are lists, in a file or as JSON', async () => {
  const roles = [{ name: 'admin', permissions: ['kvstore:*', 'cluster:*'] }];
  const users = [{ username: 'admin', roles: ['admin'], auth_method: 'certificate' }];
  expect(await load({ files: { 'kvstore.yaml': SPECIFIED } })).toMatchObject({ roles, users });
  const env = { KVSTORE_ROLES: JSON.stringify(roles), KVSTORE_USERS: JSON.stringify(users) };
  expect(await load({ env })).toMatchObject({ roles, users });
  await expect(load({ env: { KVSTORE_ROLES: 'admin' } })).rejects.toThrow('a list of mappings');
});

test('a flag wins over the environment, which wins over the file, which wins over the default', async () => {
  const files = { 'kvstore.yaml': 'http_port: 1\ngrpc_port: 2\nmetrics_port: 3\n' };
  const env = { KVSTORE_HTTP_PORT: '10', KVSTORE_GRPC_PORT: '20' };
  const config = await load({ argv: ['--http-port', '100'], env, files });
  expect([config.httpPort, config.grpcPort, config.metricsPort]).toEqual([100, 20, 3]);
});

test('storage options are read from their section, with units', async () => {
  const file =
    'badger_config:\n  memtable_size: 8MB\n  num_memtables: 2\n  block_cache_size: 1048576\n';
  const config = await load({ files: { 'kvstore.yaml': file } });
  expect([config.memtableSize, config.numMemtables, config.blockCacheSize]).toEqual([
    8_388_608, 2, 1_048_576,
  ]);
});

test('a complete storage section is accepted, except for settings that could lose writes', async () => {
  const block = (syncWrites: boolean): string => `badger_config:
  # Memory settings
  memtable_size: 64MB
  block_cache_size: 256MB
  index_cache_size: 128MB

  # Compaction settings
  num_memtables: 5
  num_level_zero_tables: 5
  level_size_multiplier: 10

  # Value log settings
  value_threshold: 1024
  value_log_file_size: 1GB

  # Performance settings
  sync_writes: ${syncWrites}
  num_compactors: 4
  compression: snappy
`;
  expect(await load({ files: { 'kvstore.yaml': block(true) } })).toMatchObject({
    indexCacheSize: 128 * 1024 ** 2,
    numLevelZeroTables: 5,
    levelSizeMultiplier: 10,
    valueThreshold: 1024,
    valueLogFileSize: 1024 ** 3,
    syncWrites: true,
    numCompactors: 4,
    compression: 'snappy',
  });
  const error = await failure({ files: { 'kvstore.yaml': block(false) } });
  expect(error.message).toBe(
    'badger_config.sync_writes in kvstore.yaml has the value false: expected true: an acknowledged write is never lost, so it is on disk before it is acknowledged; remove the option, or set it to true',
  );
});

test('connections and batches have sections of their own', async () => {
  const file = `
connection_pool: { max_connections: 50, max_idle_time: 5m, keep_alive_time: 9s, keep_alive_timeout: 2s }
batching: { write_batch_size: 8, write_batch_bytes: 4KB, read_batch_size: 16 }
`;
  expect(await load({ files: { 'kvstore.yaml': file } })).toMatchObject({
    maxConnections: 50,
    maxIdleTime: 300_000,
    keepAliveTime: 9_000,
    keepAliveTimeout: 2_000,
    writeBatchSize: 8,
    writeBatchBytes: 4_096,
    readBatchSize: 16,
  });
});

test.each([
  ['--max-connections=0', 'an integer in 1..1000000'],
  ['--max-idle-time=500ms', 'a duration from 1s to 1d'],
  ['--keep-alive-time=2d', 'a duration from 1s to 1d'],
  ['--write-batch-size=513', 'an integer in 1..512'],
  ['--write-batch-bytes=1MB', 'from 1KB to 256KB'],
  ['--read-batch-size=0', 'an integer in 1..512'],
])('%s is refused with its range', async (flag, range) => {
  expect((await failure({ argv: [flag] })).message).toContain(range);
});

test('several values are a list in the file, or one text with commas', async () => {
  const lists = 'cors_origins:\n  - http://a\n  - "*"\ninitial_cluster: [node-1, node-2]\n';
  const texts = 'cors_origins: http://a, *\ninitial_cluster: node-1,node-2\n';
  for (const file of [lists, texts]) {
    expect(await load({ files: { 'kvstore.yaml': file } })).toMatchObject({
      corsOrigins: ['http://a', '*'],
      initialCluster: ['node-1', 'node-2'],
    });
  }
});

test('the file is found by flag and by variable, the flag first', async () => {
  const files = { 'a.yaml': 'cluster: a', 'b.yaml': 'cluster: b', 'kvstore.yaml': 'cluster: c' };
  const env = { KVSTORE_CONFIG: 'b.yaml' };
  expect((await load({ argv: ['--config=a.yaml'], env, files })).cluster).toBe('a');
  expect((await load({ env, files })).cluster).toBe('b');
  expect((await load({ files })).cluster).toBe('c');
});

test('a secret is read from a file, without its last line break', async () => {
  const files = { '/run/secret': 'correct horse battery\n', 'kvstore.yaml': '' };
  const wanted = 'correct horse battery';
  expect(
    (await load({ env: { KVSTORE_CLUSTER_SECRET_FILE: '/run/secret' }, files })).clusterSecret,
  ).toBe(wanted);
  expect(
    (await load({ argv: ['--cluster-secret-file', '/run/secret'], files })).clusterSecret,
  ).toBe(wanted);
  const yaml = { ...files, 'kvstore.yaml': 'cluster_secret_file: /run/secret' };
  expect((await load({ files: yaml })).clusterSecret).toBe(wanted);
  expect((await load({ env: { KVSTORE_CLUSTER_SECRET: wanted } })).clusterSecret).toBe(wanted);
});

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');

test('the file is read as editors and PowerShell save it', async () => {
  const text = 'data_dir: /tmp/café\r\nbadger_config:\r\n  num_memtables: 2\r\n';
  const forms = [text, text.replaceAll('\n', ''), `\uFEFF${text}`];
  for (const file of [...forms, utf16(text), utf16(text).swap16()]) {
    const config = await load({ files: { 'kvstore.yaml': file } });
    expect([config.dataDir, config.numMemtables]).toEqual(['/tmp/café', 2]);
  }
});

test('a file in a code page is refused with the line, and never read as something else', async () => {
  const latin = Buffer.from('host: 127.0.0.1\r\ndata_dir: /tmp/caf\xe9\r\n', 'latin1');
  const error = await failure({ files: { 'kvstore.yaml': latin } });
  expect(error.message).toBe('kvstore.yaml: line 2 is not UTF-8: save the file as UTF-8');
});

test('a secret is the same however its file was saved', async () => {
  const wanted = 'correct horse bättery';
  for (const file of [wanted, `\uFEFF${wanted}\r\n`, utf16(`${wanted}\r\n`)]) {
    const env = { KVSTORE_CLUSTER_SECRET_FILE: 's', KVSTORE_NATS_PASSWORD_FILE: 's' };
    const config = await load({ env, files: { s: file } });
    expect([config.clusterSecret, config.natsPassword]).toEqual([wanted, wanted]);
  }
});

test('the file of the second secret may be empty, which means no second secret', async () => {
  const also = async (file: string) =>
    (await load({ env: { KVSTORE_CLUSTER_SECRET_ALSO_FILE: 's' }, files: { s: file } }))
      .clusterSecretAlso;
  expect([await also(''), await also('\n')]).toEqual(['', '']);
  expect(await also('correct horse battery\n')).toBe('correct horse battery');
  await expect(also('too short')).rejects.toThrow('at least 16 characters, or none');
});

test('for every secret option, a changed file has a fault if a start refuses it', async () => {
  const key = Buffer.alloc(32).toString('base64');
  for (const [field, option] of Object.entries(configTable(FEATURE_OPTIONS))) {
    if (!option.secret) continue;
    for (const secret of ['', ' ', 'short', key]) {
      const inputs = { env: { [`${variableOf(option)}_FILE`]: 's' }, files: { s: secret } };
      const starts = await succeeds(load(inputs));
      const isValid = secretFault(field as ConfigField, secret) === undefined;
      expect([field, secret, isValid]).toEqual([field, secret, starts]);
    }
  }
  for (const field of ['backupKey', 'backupKeyAlso'] as const)
    expect(secretFault(field, key.slice(0, 20))).toBe('expected 32 bytes in base64');
});

test('a key of random bytes is accepted, and a password of such bytes is not', async () => {
  const files = { s: Buffer.from('\xff\x00a\xe9 sixteen and more\n', 'latin1') };
  const key = await load({ env: { KVSTORE_CLUSTER_SECRET_FILE: 's' }, files });
  expect(key.clusterSecret).toBe('\uFFFD\x00a\uFFFD sixteen and more');
  const refused = await failure({ env: { KVSTORE_NATS_PASSWORD_FILE: 's' }, files });
  expect(refused.message).toBe('s: line 1 is not UTF-8: save the file as UTF-8');
});

test('an empty variable counts as unset', async () => {
  expect((await load({ env: { KVSTORE_HTTP_PORT: '' } })).httpPort).toBe(8080);
});

test('variables meant for other programs cause no error', async () => {
  const env = { KVSTORE_NATS_BIN: '/usr/sbin/nats-server', KVSTORE_LEFT: 'true', PATH: '/bin' };
  expect((await load({ env })).httpPort).toBe(8080);
});

test('help and version are answered before anything is read', async () => {
  const env = { KVSTORE_NONSENSE: '1' };
  expect(await loadConfig(FEATURE_OPTIONS, sources({ argv: ['--help'], env }))).toEqual({
    kind: 'help',
  });
  expect(await loadConfig(FEATURE_OPTIONS, sources({ argv: ['--version'], env }))).toEqual({
    kind: 'version',
  });
});

test.each<[string, Inputs, RegExp]>([
  [
    'a mistyped variable',
    { env: { KVSTORE_HTP_PORT: '1' } },
    /KVSTORE_HTP_PORT.*nearest is KVSTORE_HTTP_PORT/,
  ],
  ['a removed flag', { argv: ['--strict-rate-limits=true'] }, /--strict-rate-limits was removed/],
  ['a removed variable', { env: { KVSTORE_STRICT_RATE_LIMITS: 'true' } }, /LIMITS was removed/],
  [
    'a removed key',
    { files: { 'kvstore.yaml': 'strict_rate_limits: false' } },
    /strict_rate_limits in kvstore.yaml was removed/,
  ],
  ['a mistyped flag', { argv: ['--data-dri', 'x'] }, /--data-dri.*nearest is --data-dir/],
  ['the end of a flag', { argv: ['--port', '1'] }, /--port; the nearest is --http-port/],
  ['the end of a variable', { env: { KVSTORE_PORT: '1' } }, /nearest is KVSTORE_HTTP_PORT/],
  ['the end of a key', { files: { 'kvstore.yaml': 'port: 1' } }, /nearest is http_port/],
  [
    'both names of a key',
    { files: { 'kvstore.yaml': 'backup_folder: a\nbackup: { storage: { folder: b } }' } },
    /has both backup_folder and backup.storage.folder/,
  ],
  [
    'a secret in the file',
    { files: { 'kvstore.yaml': 'backup_key: abc' } },
    /backup_key in kvstore.yaml is a secret: .* backup_key_file/,
  ],
  ['the end of two flags', { argv: ['--cert-file', 'a'] }, /nearest is --tls-cert-file/],
  [
    'a mistyped key',
    { files: { 'kvstore.yaml': 'log_levle: info' } },
    /log_levle.*nearest is log_level/,
  ],
  [
    'a mistyped key of a section',
    { files: { 'kvstore.yaml': 'badger_config: {memtable_sise: 1MB}' } },
    /nearest is badger_config.memtable_size/,
  ],
  [
    'an option that nothing uses',
    { files: { 'kvstore.yaml': 'badger_config: {bloom_size: 1}' } },
    /unknown key/,
  ],
  [
    'a port above 65535',
    { env: { KVSTORE_HTTP_PORT: '65536' } },
    /KVSTORE_HTTP_PORT.*"65536".*0\.\.65535/,
  ],
  ['a port that is no number', { argv: ['--grpc-port', 'nine'] }, /--grpc-port.*"nine"/],
  [
    'a size without sense',
    { files: { 'kvstore.yaml': 'badger_config: {memtable_size: big}' } },
    /badger_config.memtable_size in kvstore.yaml/,
  ],
  ['a size out of range', { env: { KVSTORE_MEMTABLE_SIZE: '1KB' } }, /from 1MB to 1GB/],
  ['an unknown log level', { env: { KVSTORE_LOG_LEVEL: 'loud' } }, /one of fatal, error/],
  [
    'a cluster name that cannot be a subject',
    { env: { KVSTORE_CLUSTER: 'My.Cluster' } },
    /\[a-z0-9\]/,
  ],
  ['a list for a value', { files: { 'kvstore.yaml': 'host: [a, b]' } }, /host in kvstore.yaml/],
  ['a file that is no mapping', { files: { 'kvstore.yaml': '- a' } }, /must be a mapping/],
  [
    'a no-break space after a key',
    { files: { 'kvstore.yaml': 'host: a\ncluster:\u00a0b' } },
    /kvstore\.yaml: .*line 2 has a no-break/,
  ],
  [
    'a no-break space before a key',
    { files: { 'kvstore.yaml': 'badger_config:\n\u00a0\u00a0num_memtables: 2' } },
    /kvstore\.yaml: .*line 2 has a no-break/,
  ],
  ['a key without a value', { files: { 'kvstore.yaml': 'host:' } }, /null: it is empty: YAML/],
  ['a list within a list', { files: { 'kvstore.yaml': 'nats_url: [[a]]' } }, /expected one value/],
  [
    'a star without quotes',
    { files: { 'kvstore.yaml': 'host: a\ncors_origins: *\n' } },
    /at line 2, column 15 \(write "\*" in quotes\)$/,
  ],
  ['an alias', { files: { 'kvstore.yaml': 'host: &a b\ncluster: *a' } }, /line 2 has a YAML alias/],
  [
    'a wildcard without quotes, whose text is not shown',
    { files: { 'kvstore.yaml': 'cors_origins: *.example.com' } },
    /^(?!.*example).*line 1 .* in quotes/,
  ],
  ['broken YAML', { files: { 'kvstore.yaml': 'a: [1' } }, /kvstore\.yaml: /],
  [
    'a duplicated key',
    { files: { 'kvstore.yaml': 'host: a\nhost: b' } },
    /kvstore\.yaml: .*unique/,
  ],
  [
    'a named file that is missing',
    { argv: ['--config', 'gone.yaml'] },
    /no configuration file gone\.yaml/,
  ],
  ['a flag without a value', { argv: ['--host'] }, /--host needs a value/],
  ['a flag given twice', { argv: ['--host', 'a', '--host', 'b'] }, /twice/],
  ['a stray argument', { argv: ['serve'] }, /unexpected argument "serve"/],
  [
    'a secret given twice',
    { env: { KVSTORE_CLUSTER_SECRET: 'x'.repeat(20), KVSTORE_CLUSTER_SECRET_FILE: 'f' } },
    /both/,
  ],
  [
    'a secret file that is missing',
    { env: { KVSTORE_CLUSTER_SECRET_FILE: 'f' } },
    /does not exist/,
  ],
  [
    'a secret on the command line',
    { argv: ['--cluster-secret', 'x'.repeat(20)] },
    /nearest is --cluster-secret-file/,
  ],
])('%s is refused and named', async (_what, inputs, expected) => {
  const error = await failure(inputs);
  expect(error.code).toBe('CONFIGURATION');
  expect(error.message).toMatch(expected);
});

test('a refused secret is not repeated in the message', async () => {
  const error = await failure({ env: { KVSTORE_CLUSTER_SECRET: 'hunter2' } });
  expect(error.message).toMatch(/at least 16 characters/);
  expect(error.message).not.toContain('hunter2');
});

test.each([
  ['KVSTORE_INITIAL_CLUSTER', 'node-1,node-1'],
  ['KVSTORE_INITIAL_CLUSTER', 'node-1,*'],
  ['KVSTORE_NATS_URL', 'nats://user:secret@127.0.0.1:4222'],
  ['KVSTORE_NATS_URL', 'http://127.0.0.1:4222'],
  ['KVSTORE_NATS_URL', 'nats://::1:4222'],
  ['KVSTORE_HOST', '[::1]:8080'],
  ['KVSTORE_ALLOWED_HOSTS', 'http://kv.example.com'],
  ['KVSTORE_ALLOWED_HOSTS', 'kv.example.com:8080'],
  ['KVSTORE_ALLOWED_HOSTS', '*.com'],
  ['KVSTORE_ALLOWED_HOSTS', '*'],
  ['KVSTORE_CORS_ORIGINS', '127.0.0.1:3000'],
  ['KVSTORE_CORS_ORIGINS', 'localhost:3000'],
  ['KVSTORE_CORS_ORIGINS', 'http://127.0.0.1:3000/app'],
  ['KVSTORE_CORS_ORIGINS', 'http://*.com'],
  ['KVSTORE_CORS_ORIGINS', 'http://*example.com'],
  ['KVSTORE_CORS_ORIGINS', 'http://a.*.example.com'],
  ['KVSTORE_CORS_ORIGINS', 'http://a http://b'],
  ['KVSTORE_CORS_ORIGINS', 'http://a,'],
  ['KVSTORE_CORS_ORIGINS', 'null'],
  ['KVSTORE_HOST', '127.0.0.1:8080'],
  ['KVSTORE_HOST', 'http://localhost'],
])('%s=%s is refused', async (variable, value) => {
  const env = { [variable]: value };
  const sources = { argv: [], env, readFile: () => undefined, exists: () => false };
  await expect(loadConfig(FEATURE_OPTIONS, sources)).rejects.toMatchObject({
    code: 'CONFIGURATION',
  });
});

test.each([
  ['[::1]', '::1'],
  ['::', '::'],
  ['fe80::1%eth0', 'fe80::1%eth0'],
  ['localhost', 'localhost'],
])('the host %s is %s', async (given, host) => {
  const natsUrl = ['nats://[::1]:4222'];
  const env = { KVSTORE_NATS_URL: natsUrl.join(',') };
  expect(await load({ argv: ['--host', given], env })).toMatchObject({ host, natsUrl });
  expect(await load({ files: { 'kvstore.yaml': `host: '${given}'` } })).toMatchObject({ host });
});

test.each([
  ['http://127.0.0.1:3000', ['http://127.0.0.1:3000']],
  ['HTTPS://Example.com:443/, http://[::1]:80', ['https://example.com', 'http://[::1]']],
  ['*', ['*']],
  ['https://*.Example.com:443', ['https://*.example.com']],
  ['*, tauri://localhost', ['*', 'tauri://localhost']],
])('the origins %s are %p', async (given, corsOrigins) => {
  expect(await load({ env: { KVSTORE_CORS_ORIGINS: given } })).toMatchObject({ corsOrigins });
});

test('trusted proxies are addresses or ranges, and their headers are known ones', async () => {
  const env = {
    KVSTORE_TRUSTED_PROXIES: '10.0.0.0/8, ::1, fd00::/64',
    KVSTORE_TRUSTED_PROXY_HEADERS: 'X-Forwarded-Client-Cert',
  };
  expect(await load({ env })).toMatchObject({
    trustedProxies: ['10.0.0.0/8', '::1', 'fd00::/64'],
    trustedProxyHeaders: ['x-forwarded-client-cert'],
  });
  for (const wrong of ['proxy.example.org', '0.0.0.0/0', '10.0.0.0/33', '10.0.0.0/', '10.0.0.1,']) {
    const { message } = await failure({ env: { KVSTORE_TRUSTED_PROXIES: wrong } });
    expect(message).toContain('expected IP addresses or ranges');
  }
  const { message } = await failure({ env: { KVSTORE_TRUSTED_PROXY_HEADERS: 'forwarded' } });
  expect(message).toContain('expected one or more of x-forwarded-for');
});

test('a file of two documents is refused with the line of the second', async () => {
  const { message } = await failure({ files: { 'kvstore.yaml': 'cluster: a\n---\nhost: b\n' } });
  expect(message).toContain('kvstore.yaml: line 2 begins a second YAML document');
});

test("the image's default host is overridden by a host in the file", async () => {
  const env = { KV_DEFAULT_HOST: '0.0.0.0' };
  expect((await load({ env })).host).toBe('0.0.0.0');
  const files = { 'kvstore.yaml': 'host: 127.0.0.1' };
  expect((await load({ env, files })).host).toBe('127.0.0.1');
});

test('a master key overrides one of another kind in a source of lower precedence', async () => {
  const files = { 'kvstore.yaml': 'encryption: { key_file: key }' };
  const env = { KVSTORE_ENCRYPTION_VAULT_KEY: 'vault' };
  expect(await load({ files, env })).toMatchObject({
    encryptionKeyFile: undefined,
    encryptionVaultKey: 'vault',
  });
  expect(await load({ files, env, argv: ['--encryption-kms-key=kms'] })).toMatchObject({
    encryptionKeyFile: undefined,
    encryptionVaultKey: undefined,
    encryptionKmsKey: 'kms',
  });
});
