/**
 * The data source for Spark, in local mode on real nodes. `PYSPARK_PYTHON` names a Python with
 * pyspark, which needs Java. `SPARK_KEYS=1000000` reads that many keys while they change.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { blocksOf } from '../support/quick-start.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const TIMEOUT_MS = 900_000;
const TOKEN = 'a-token-for-the-tests-of-spark-0123456789';
const SETTINGS = [
  // Two tasks at a time, and two attempts for each.
  'spark.master=local[2,2]',
  'spark.driver.bindAddress=127.0.0.1',
  'spark.driver.host=127.0.0.1',
  'spark.driver.extraJavaOptions=-XX:TieredStopAtLevel=1',
  'spark.ui.enabled=false',
  'spark.ui.showConsoleProgress=false',
  'spark.log.level=OFF',
  'spark.sql.shuffle.partitions=2',
];
/**
 * Spark gives its workers a zip of the sources of PySpark, which each of them compiles again. On a busy machine they then miss
 * Spark's fixed time limit for connecting. Without the zip they import the installed package, which is compiled.
 */
const SITE_CUSTOMIZE = `import sys
sys.path[:] = [path for path in sys.path if not path.endswith('pyspark.zip')]
`;

const python =
  process.env['PYSPARK_PYTHON'] ?? pythonWith('pyspark.sql.datasource', 'pyarrow') ?? '';
const withSpark = python === '' ? test.skip : withOpenssl;
const sources = join(root, 'clients/python');
const directory = directoryForEachTest();

function runSpark(words: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  writeFileSync(join(directory.path, 'sitecustomize.py'), SITE_CUSTOMIZE);
  const env = {
    ...process.env,
    ...variables,
    PYTHONPATH: [sources, directory.path].join(delimiter),
    PYTHONDONTWRITEBYTECODE: '1',
    PYSPARK_PYTHON: python,
    PYSPARK_SUBMIT_ARGS: `${SETTINGS.map((each) => `--conf ${each}`).join(' ')} pyspark-shell`,
    SPARK_LOCAL_IP: '127.0.0.1',
    SPARK_LOCAL_HOSTNAME: 'localhost',
    TMPDIR: directory.path,
  };
  // The process times out before the test does, so that the error shows how far it got.
  const timeout = TIMEOUT_MS - 60_000;
  return promisify(execFile)(python, words, { cwd: directory.path, env, timeout });
}

/** Starts a secured node, and returns the data source options for it, without credentials. */
async function startSecureNode(): Promise<Readonly<Record<string, string>>> {
  const dataDir = join(directory.path, 'secure');
  mkdirSync(dataDir);
  const tokenFile = join(dataDir, 'token');
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 });
  const authority = new Authority(dataDir, 'ca');
  const server = authority.issue('server', { name: 'localhost', names: 'IP:127.0.0.1' });
  const client = authority.issue('client', { name: 'spark', use: 'clientAuth' });
  const plain = await Member.start({ dataDir, env: { KVSTORE_AUTH_TOKEN_FILE: tokenFile } });
  const kv = new KvClient(plain.rest, { token: TOKEN, timeout: '60s' });
  await kv.call('RoleSet', { role: 'jobs', permissions: ['kvstore:write'] });
  await kv.call('UserSet', { username: 'ann', roles: ['jobs'], password: 'correct horse battery' });
  await plain.stop();
  const env = {
    KVSTORE_AUTH_TOKEN_FILE: tokenFile,
    KVSTORE_TLS_CERT_FILE: server.certFile,
    KVSTORE_TLS_KEY_FILE: server.keyFile,
    KVSTORE_TLS_CA_FILE: authority.caFile,
    KVSTORE_TLS_CLIENT_AUTH: 'require_and_verify_client_cert',
  };
  const { rest } = await Member.start({ dataDir, env });
  return {
    endpoints: rest,
    ca_file: authority.caFile,
    cert_file: client.certFile,
    key_file: client.keyFile,
  };
}

withSpark(
  'Spark reads one revision, writes, and streams over restarts (needs pyspark, Java and openssl)',
  async () => {
    const node = await Member.start({
      dataDir: directory.path,
      env: { KVSTORE_ETCD_PORT: '0' },
    });
    const { stdout, stderr } = await runSpark([join(sources, 'test_spark.py')], {
      KVSTORE_REST: node.rest,
      KVSTORE_ETCD: node.etcd,
      KVSTORE_SECURE: JSON.stringify(await startSecureNode()),
      KVSTORE_SECURE_TOKEN: TOKEN,
    });
    process.stdout.write(stdout);
    expect(stderr).toMatch(/^OK$/m);
  },
  TIMEOUT_MS,
);

withSpark(
  'the programs of the manual print what it says (needs pyspark and Java)',
  async () => {
    const node = await Member.start({ dataDir: directory.path });
    const read = (page: string) => blocksOf(readFileSync(join(root, page), 'utf8'));
    const blocks = [
      ...read('docs/build/analytics.md').filter(({ heading }) => heading === 'Spark'),
      ...read('docs/reference/spark.md'),
    ];
    const all = (wanted: string): string =>
      blocks.flatMap(({ language, code }) => (language === wanted ? code : [])).join('');
    const program = all('python').replace('http://127.0.0.1:8080', node.rest);
    expect((await runSpark(['-c', program])).stdout).toBe(all('text'));
  },
  TIMEOUT_MS,
);
