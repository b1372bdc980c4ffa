/** A store with TLS, as its users start and use it. Requires openssl on PATH. */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '@kvstore/testing';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { Cluster, killLeftoverClusters } from '../support/cluster.ts';
import { runCli } from '../support/command-line.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const run = promisify(execFile);
const folder = temporaryDirectory();
const authority = new Authority(folder.path, 'ca');
const names = 'DNS:localhost,IP:127.0.0.1,DNS:kv.example';
const server = authority.issue('server', { name: 'localhost', names });
const client = authority.issue('client', { name: 'admin', use: 'clientAuth' });

afterAll(async () => {
  await killLeftovers();
  await killLeftoverClusters();
  folder.remove();
});

withOpenssl('with mutual TLS, curl and the command line present a certificate', async () => {
  const dataDir = join(folder.path, 'mutual');
  mkdirSync(dataDir);
  writeFileSync(
    join(dataDir, 'kvstore.yaml'),
    `tls:
  enabled: true
  cert_file: ${server.certFile}
  key_file: ${server.keyFile}
  ca_file: ${authority.caFile}
  client_auth: "require_and_verify_client_cert"
  min_version: "1.3"
  cipher_suites:
    - "TLS_AES_256_GCM_SHA384"
    - "TLS_CHACHA20_POLY1305_SHA256"
`,
  );
  const node = await Member.start({ dataDir });
  expect(node.rest).toMatch(/^https:/);
  const probe = await fetch(node.metrics.replace('/metrics', '/readyz'));
  expect([probe.status, await probe.text()]).toEqual([200, 'ok\n']);
  const own = ['--cert', client.certFile, '--key', client.keyFile];
  const url = node.url('a');
  const curl = (...words: readonly string[]) =>
    run('curl', ['-s', '--cacert', authority.caFile, ...words, url]);
  await curl(...own, '-T', client.certFile);
  expect((await curl(...own)).stdout).toBe(client.cert.toString());
  expect(JSON.parse((await curl()).stdout)).toMatchObject({
    code: 'UNAUTHENTICATED',
    detail: 'TLS: the client has sent no certificate.',
  });

  const env = {
    PATH: process.env['PATH'],
    KVSTORE_ENDPOINTS: node.rest,
    KVSTORE_CA_FILE: authority.caFile,
  };
  const kvstore = (...words: readonly string[]) => runCli(words, { env });
  const shown = ['--cert-file', client.certFile, '--key-file', client.keyFile];
  await kvstore('put', 'b', 'v', ...shown);
  expect((await kvstore('get', 'b', ...shown)).stdout.trim()).toBe('v');
  const { stdout } = await kvstore('watch', 'b', '--from', '1', '--count', '1', ...shown);
  expect(stdout).toMatch(/put +b +v/);
  await expect(kvstore('get', 'b')).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining(
      'Pass your certificate with --cert-file and --key-file',
    ) as string,
  });
  await expect(kvstore('get', 'b', '--ca-file', server.certFile)).rejects.toMatchObject({
    code: 4,
    stderr: expect.stringContaining('--ca-file or KVSTORE_CA_FILE') as string,
  });
  const plain = node.rest.replace('https', 'http');
  await expect(kvstore('get', 'b', '--endpoints', plain)).rejects.toMatchObject({
    stderr: expect.stringMatching(/where the store has TLS.*limit of open files/) as string,
  });
  await expect(kvstore('get', 'b', '--cert-file', client.certFile)).rejects.toMatchObject({
    code: 2,
    stderr: expect.stringContaining('must be given together') as string,
  });
});

describe('without client certificates', () => {
  let node: Member;

  beforeAll(async () => {
    const args = ['--tls-cert-file', server.certFile, '--tls-key-file', server.keyFile];
    const env = { KVSTORE_ALLOWED_HOSTS: 'listed.example' };
    node = await Member.start({ dataDir: join(folder.path, 'plain'), args, env });
  });

  withOpenssl(
    'without credentials, the names of the certificate and of allowed_hosts are served',
    async () => {
      const codeUnder = async (host: string) => {
        const words = ['-s', '--cacert', authority.caFile, '-H', `host: ${host}`, node.url('a')];
        return String(JSON.parse((await run('curl', words)).stdout).code);
      };
      const codes = await Promise.all(
        ['kv.example', 'listed.example', 'other.example'].map(codeUnder),
      );
      expect(codes).toEqual(['KEY_NOT_FOUND', 'KEY_NOT_FOUND', 'PERMISSION_DENIED']);
    },
  );

  withOpenssl(
    'what it prints can be pasted, and the client for Node.js trusts an authority',
    async () => {
      const [, command = ''] = /try\s+(curl .*)/.exec(node.output) ?? [];
      await run('sh', ['-c', command]);
      const { stdout } = await run('curl', [
        '-s',
        '--cacert',
        authority.caFile,
        node.url('greeting'),
      ]);
      expect(stdout).toBe('hello');

      const script = `
    const { KvClient } = await import(process.argv[1]);
    const kv = new KvClient('${node.rest}');
    const watch = kv.watch('greeting', { fromRevision: 0 });
    console.log((await kv.get('greeting')).value, (await watch.next()).value.type);
    await kv.close();`;
      const words = ['--conditions=kvstore-source', '--input-type=module', '-e', script];
      const main = join(root, 'clients/typescript/src/index.ts');
      const trusting = { env: { ...process.env, NODE_EXTRA_CA_CERTS: authority.caFile } };
      expect((await run(process.execPath, [...words, main], trusting)).stdout).toBe('hello put\n');
    },
  );

  const python = pythonWith('dataclasses', 'http.client', 'ssl') ?? '';
  (python === '' ? test.skip : withOpenssl)(
    'the client for Python trusts an authority (python3)',
    async () => {
      const program = `
import ssl
from kvstore import KvClient
kv = KvClient('${node.rest}', tls=ssl.create_default_context(cafile='${authority.caFile}'))
kv.put('py', 'v')
print(kv.get('py').value, next(kv.watch('py', from_revision=0)).type)`;
      const env = {
        ...process.env,
        PYTHONPATH: join(root, 'clients/python'),
        PYTHONDONTWRITEBYTECODE: '1',
      };
      expect((await run(python, ['-c', program], { env })).stdout).toBe('v put\n');
    },
  );
});

withOpenssl('a cluster with TLS: its commands ask the gateways, too', async () => {
  const env = {
    KVSTORE_TLS_CERT_FILE: server.certFile,
    KVSTORE_TLS_KEY_FILE: server.keyFile,
    KVSTORE_TLS_CA_FILE: authority.caFile,
    KVSTORE_TLS_CLIENT_AUTH: 'require_and_verify_client_cert',
  };
  const dataDir = join(folder.path, 'cluster');
  const refused = Cluster.launch({ dataDir, env });
  await eventually('it says what is missing', () => refused.output.includes('KVSTORE_CERT_FILE'));
  const own = { KVSTORE_CERT_FILE: client.certFile, KVSTORE_KEY_FILE: client.keyFile };
  const cluster = Cluster.launch({
    dataDir,
    args: ['--nodes', '1'],
    env: { ...env, ...own },
  });
  await eventually('it is ready', () => cluster.output.includes('is ready after'));
  const { code, output } = await cluster.command('add', 'gateway');
  expect(output).toMatch(/gateway-2 is ready +REST https:/);
  expect(code).toBe(0);
  expect((await cluster.command('members')).output).toContain('node-1');
  const [, command = ''] = /try +(curl .*)/.exec(cluster.output) ?? [];
  const shown = `--cert ${client.certFile} --key ${client.keyFile}`;
  const { stdout } = await run('sh', ['-c', command.replace('curl', `curl -s ${shown}`)]);
  expect(JSON.parse(stdout)).toMatchObject({ key: 'greeting' });
  await cluster.stop();
});
