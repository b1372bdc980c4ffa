/** `npm run cluster -- --tls`, as its users start and use it. */
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Authority } from '@kvstore/tls/authority';
import { eventually, longTest } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const run = promisify(execFile);
const DAY_MS = 86_400_000;

const folder = directoryForEachTest();

/** Runs the `curl` command that the cluster suggests at startup, which puts a greeting. */
async function tryAsPrinted(cluster: Cluster): Promise<void> {
  const [, command = ''] = /try +(curl .*)/.exec(cluster.output) ?? [];
  await run('sh', ['-c', command]);
}

async function read(cluster: Cluster): Promise<string> {
  const caFile = join(folder.path, 'tls/ca.crt');
  const url = `${cluster.http[0]}/api/v1/keys/greeting`;
  return (await run('curl', ['-sS', '--cacert', caFile, url])).stdout;
}

async function launch(...args: readonly string[]): Promise<Cluster> {
  const cluster = Cluster.launch({ dataDir: folder.path, args });
  await eventually('it is ready', () => cluster.output.includes('is ready after'), 90_000);
  return cluster;
}

longTest()(
  'all processes speak TLS, what it prints can be pasted, and later starts keep it',
  async () => {
    const tls = join(folder.path, 'tls');
    const cluster = await launch('--tls', '--nodes', '1', '--nats', '3');
    await tryAsPrinted(cluster);
    expect(await read(cluster)).toBe('hello');
    expect((await cluster.command('add', 'gateway')).output).toMatch(/is ready +REST https:/);
    expect((await cluster.command('members')).output).toContain('node-1');
    expect((await cluster.command('wait', 'node-1', 'nats-1')).code).toBe(0);
    cluster.expectNothingForbidden();

    // A process that knows the password, and has no certificate or that of another authority.
    const env = { KVSTORE_DATA_DIR: join(folder.path, 'stranger') };
    const plain = await cluster.launchBeside('storage', 'node-1', env).refusal();
    expect(plain).toMatch(/NATS_TLS.*nats_tls\.ca_file/);
    const foreign = Authority.open(join(folder.path, 'foreign'), 'foreign');
    const { certFile, keyFile } = foreign.ensureCertificate('storage-1', {
      name: 'storage-1',
      hosts: [],
    });
    const stranger = {
      ...env,
      KVSTORE_NATS_TLS_CA_FILE: join(tls, 'ca.crt'),
      KVSTORE_NATS_TLS_CERT_FILE: certFile,
      KVSTORE_NATS_TLS_KEY_FILE: keyFile,
    };
    expect(await cluster.launchBeside('storage', 'node-1', stranger).refusal()).toContain(
      'refuses the certificate of this process',
    );
    expect(await cluster.stop()).toBe(0);

    // As if that start had been eleven months ago.
    for (const file of ['gateway-1.crt', 'gateway-1.key']) rmSync(join(tls, file));
    const then = Authority.open(tls, 'not used', Date.now() - 340 * DAY_MS);
    then.ensureCertificate('gateway-1', {
      name: 'gateway-1',
      hosts: ['localhost', '127.0.0.1', '::1'],
    });
    const again = await launch();
    expect(again.output).toContain('uses TLS because it was once started with --tls');
    expect(await read(again)).toBe('hello');
    const renewed = new X509Certificate(readFileSync(join(tls, 'gateway-1.crt')));
    expect(Date.parse(renewed.validTo)).toBeGreaterThan(Date.now() + 360 * DAY_MS);
    expect(await again.stop()).toBe(0);
  },
);

test('a cluster of one process for each node uses TLS, too', async () => {
  const cluster = await launch('--tls', '--layout', 'nodes');
  await tryAsPrinted(cluster);
  expect(await read(cluster)).toBe('hello');
  expect((await cluster.command('members')).output).toMatch(/node-3 .*yes/);
  cluster.expectNothingForbidden();
  expect(await cluster.stop()).toBe(0);
});
