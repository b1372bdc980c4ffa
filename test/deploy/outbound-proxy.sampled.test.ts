/** A real node whose only way out is a proxy. The proxy and every server behind it are on loopback. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { eventually, longTest } from '@kvstore/testing';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { CLOSED_RESOLVER } from '../support/host/closed-resolver.ts';
import { startForwardProxy } from '../support/peers/forward-proxy.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { startGrpcReceiver, startReceiver } from '../support/peers/otlp-receiver.ts';
import { codeOf } from '../support/quick-start.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const PASSWORD = 'p@ss:wörd%';
const SERVICES = ['audit', 'jwks', 'kms', 's3', 'sts'];
const ROLE = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>id</AccessKeyId><SecretAccessKey>key</SecretAccessKey><SessionToken>token</SessionToken>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;

const directory = directoryForEachTest();
const servers: { close(): void }[] = [];
let proxy: Awaited<ReturnType<typeof startForwardProxy>>;

beforeEach(async () => void servers.push((proxy = await startForwardProxy(`kvstore:${PASSWORD}`))));
afterEach(async () => {
  await killLeftovers();
  for (const server of servers.splice(0)) server.close();
});

function file(name: string, content: string): string {
  writeFileSync(join(directory.path, name), content, { mode: 0o600 });
  return join(directory.path, name);
}

function configureAsInTheManual(more = ''): void {
  const block = codeOf('docs/reference/outgoing.md', 'Through a proxy', 'yaml')
    .replace(/http:\S+/, proxy.url)
    .replace(/\/etc\S+/, file('password', PASSWORD));
  file('kvstore.yaml', block + more);
}

function start(env: Readonly<Record<string, string>>): Promise<Member> {
  const common = { NODE_OPTIONS: CLOSED_RESOLVER, OTEL_BSP_SCHEDULE_DELAY: '10' };
  return Member.start({ dataDir: directory.path, env: { ...common, ...env } });
}

/** Serves all of `SERVICES`, behind a firewall that refuses requests without a `User-Agent`. */
async function startFarServer(jwks: object) {
  const authority = new Authority(directory.path, 'ca');
  const names = SERVICES.map((name) => `DNS:${name}.test`).join();
  const reached = new Set<string>();
  const server = createServer(
    authority.issue('far', { name: 'far', names }),
    async (request, response) => {
      const body = await text(request);
      const [service = ''] = String(request.headers.host).split('.');
      if (request.headers['user-agent'] === undefined) return response.writeHead(403).end();
      if (/\bkvstore\/\d/.test(request.headers['user-agent'])) reached.add(service);
      if (service === 's3') return response.writeHead(403).end();
      if (service !== 'kms') return response.end(service === 'sts' ? ROLE : JSON.stringify(jwks));
      const { Plaintext, CiphertextBlob } = JSON.parse(body) as Record<string, string>;
      return response.end(
        JSON.stringify({ KeyId: 'key', Plaintext: CiphertextBlob, CiphertextBlob: Plaintext }),
      );
    },
  );
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = (service: string) =>
    `https://${service}.test:${(server.address() as AddressInfo).port}`;
  return { url, reached, caFile: authority.caFile };
}

withOpenssl(
  'JWT keys, webhooks, KMS, STS, S3 and traces pass the proxy of the manual',
  async () => {
    const { publicKey, privateKey } = await generateKeyPair('ES256');
    const far = await startFarServer({ keys: [{ ...(await exportJWK(publicKey)), kid: '1' }] });
    const receiver = await startReceiver();
    servers.push(receiver);
    const key = file('key', btoa('0123456789abcdef'.repeat(2)));
    configureAsInTheManual(`
jwt:
  issuer: ${far.url('jwks')}
  keys: ${far.url('jwks')}
  audience: kvstore
  group_roles: [{ group: staff, roles: [admin], namespaces: ['*'] }]
roles: [{ name: admin, permissions: ['kvstore:*', 'cluster:*', 'backup:*'] }]
audit: { key_file: ${key}, events: [data_access], destinations: [{ type: webhook, url: '${far.url('audit')}' }] }
encryption: { kms: { key: key, endpoint: '${far.url('kms')}' } }
backup: { storage: { bucket: backups, endpoint: '${far.url('s3')}' } }
tracing: { endpoint: '${receiver.url.replace('127.0.0.1', 'otlp.test')}', sample_rate: 1 }
`);
    const node = await start({
      KVSTORE_BACKUP_KEY_FILE: key,
      NODE_EXTRA_CA_CERTS: far.caFile,
      AWS_REGION: 'eu-west-1',
      AWS_ENDPOINT_URL_STS: far.url('sts'),
      AWS_ROLE_ARN: 'arn:aws:iam::000000000000:role/kvstore',
      AWS_WEB_IDENTITY_TOKEN_FILE: file('web-token', 'token'),
    });
    const token = await new SignJWT({
      sub: 'ann',
      iss: far.url('jwks'),
      aud: 'kvstore',
      groups: ['staff'],
    })
      .setProtectedHeader({ alg: 'ES256', kid: '1' })
      .setExpirationTime('1 hour')
      .sign(privateKey);
    const headers = { authorization: `Bearer ${token}` };
    expect((await fetch(node.url('a'), { method: 'PUT', body: 'a', headers })).status).toBe(201);
    await eventually(
      () => `all are reached, not only ${[...far.reached].join()}\n${node.output}`,
      () => far.reached.size === SERVICES.length && receiver.spans.length > 0,
    );
    expect(receiver.requests[0]?.headers['user-agent']).toMatch(/^kvstore\//);
  },
);

async function traceOverGrpc(host: string, env: Readonly<Record<string, string>>): Promise<string> {
  const receiver = await startGrpcReceiver();
  servers.push(receiver);
  const node = await start({
    ...env,
    KVSTORE_TRACING_ENDPOINT: receiver.url.replace('127.0.0.1', host),
    KVSTORE_TRACING_PROTOCOL: 'grpc',
    KVSTORE_TRACING_SAMPLE_RATE: '1',
  });
  await fetch(node.url('a'));
  await eventually(
    () => `a span arrives\n${node.output}`,
    () => receiver.spans.length > 0,
  );
  expect(receiver.requests[0]?.headers['user-agent']).toMatch(/^kvstore\//);
  return node.output;
}

longTest()('traces over gRPC pass the proxy', async () => {
  configureAsInTheManual();
  await traceOverGrpc('otlp.test', { no_proxy: 'otlp.test' });
  expect(proxy.requests).toHaveLength(1);
});

longTest()('traces over gRPC to loopback do not', async () => {
  const output = await traceOverGrpc('127.0.0.1', {
    KVSTORE_OUTBOUND_PROXY: proxy.url,
    NO_PROXY: 'a.test, 10.*',
  });
  expect(proxy.requests).toEqual([]);
  expect(output.match(/\S+ in NO_PROXY is ignored/g)).toEqual([expect.stringContaining('10.*')]);
});

longTest()('the variables choose no proxy, and cause a warning', async () => {
  const output = await traceOverGrpc('127.0.0.1', { https_proxy: proxy.url });
  expect(proxy.requests).toEqual([]);
  expect(output).toContain('https_proxy is set but ignored: set outbound_proxy');
});

longTest()('a password in the address of the proxy is refused, and not shown', async () => {
  const args = ['--outbound-proxy', proxy.url.replace('//', '//ann:hidden@')];
  const { output } = await Member.startFails({ dataDir: directory.path, args });
  expect(output).toContain('outbound_proxy_password');
  expect(output).not.toContain('hidden');
});
