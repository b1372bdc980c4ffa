/** Both ports of a gateway over TLS, with certificates (openssl in PATH) and third-party clients. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { type RequestOptions, request } from 'node:https';
import { connect as connectPlain } from 'node:net';
import { join } from 'node:path';
import { connect, type ConnectionOptions } from 'node:tls';
import { text } from 'node:stream/consumers';
import { credentials } from '@grpc/grpc-js';
import type { AuditLog } from '@kvstore/audit';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { Shutdown } from '@kvstore/lifecycle';
import { RequestAudit } from '@kvstore/service';
import { eventually, succeeds } from '@kvstore/testing';
import { WebSocket } from 'ws';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';
import { GatewayTls } from './gateway-tls.ts';

const folder = directoryForAllTests();
const authority = new Authority(folder.path, 'ca');
const foreign = new Authority(folder.path, 'foreign');
const names = 'DNS:localhost,IP:127.0.0.1';
const server = authority.issue('server', { name: 'localhost', names });
const config = {
  tlsEnabled: undefined,
  tlsCertFile: server.certFile,
  tlsKeyFile: server.keyFile,
  tlsCaFile: authority.caFile,
  tlsClientAuth: 'no_client_cert',
  tlsCipherSuites: ['TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'],
} as const;

let gateway: GatewayHarness;
const stops: (() => Promise<void>)[] = [];

async function start(
  more: Partial<Parameters<typeof GatewayTls.open>[0]> = {},
  auditLog?: AuditLog,
): Promise<void> {
  gateway = new GatewayHarness();
  const { metrics, health, log } = gateway;
  const shutdown = new Shutdown({ log });
  jest.spyOn(shutdown, 'add').mockImplementation((_name, close) => void stops.push(close));
  const audit = auditLog && new RequestAudit(auditLog, gateway.access, DEFINITION_KINDS);
  const parts = { metrics, health, log, shutdown, audit, lookMs: 5 };
  gateway.tls = await GatewayTls.open({ ...config, ...more }, parts);
  await gateway.start();
  stops.push(() => gateway.close());
}

async function stop(): Promise<void> {
  for (const each of stops.splice(0)) await each();
}

afterEach(stop);

/** Returns the status and the body text. */
async function get(path: string, options: RequestOptions = {}): Promise<readonly [number, string]> {
  const { ca } = authority;
  return new Promise((resolve, reject) => {
    const { httpPort: port } = gateway.gateway;
    const asked = request({ host: 'localhost', port, path, ca, agent: false, ...options });
    asked.on('error', reject);
    asked.on('response', (answer) => {
      text(answer).then((body) => resolve([answer.statusCode ?? 0, body]), reject);
    });
    asked.end(options.method === 'PUT' ? 'value' : undefined);
  });
}

const GET = 'GET /api/v1/keys/a HTTP/1.1\r\nhost: a\r\n\r\n';

/** How a handshake ends for the client, which learns of a refusal only when it reads. */
async function handshake(port: number, options: ConnectionOptions): Promise<string> {
  const { ca } = authority;
  return new Promise((resolve) => {
    const socket = connect({ host: 'localhost', port, ca, ...options });
    socket.on('secureConnect', () => socket.write(GET));
    socket.on('data', (data: Buffer) => {
      resolve(`${socket.getProtocol()} ${socket.getCipher().name} ${data.toString().slice(0, 15)}`);
      socket.destroy();
    });
    socket.on('error', (error) => resolve(error.message));
    socket.on('close', () => resolve('closed'));
  });
}

withOpenssl('REST, gRPC and WebSockets speak TLS 1.3, and nothing else', async () => {
  await start();
  const { ca } = authority;
  const { httpPort, grpcPort } = gateway.gateway;
  const key = '/api/v1/keys/a';
  expect((await get(key, { method: 'PUT' }))[0]).toBe(201);
  expect(await get(key)).toEqual([200, 'value']);
  expect((await get('/api/v1/keys'))[0]).toBe(200);
  const socket = new WebSocket(`wss://localhost:${httpPort}/api/v1/watch`, [], { ca });
  await new Promise((resolve, reject) => socket.on('open', resolve).on('error', reject));
  socket.terminate();
  // A gRPC-only client is served by both ports, as behind one load balancer.
  for (const port of [grpcPort, httpPort]) {
    const grpc = new GrpcTestClient(port, credentials.createSsl(ca));
    expect(await grpc.call('Get', { key: 'a' })).toMatchObject({ key: 'a' });
    grpc.close();
  }
  expect(await handshake(httpPort, {})).toBe('TLSv1.3 TLS_AES_256_GCM_SHA384 HTTP/1.1 200 OK');
  for (const port of [httpPort, grpcPort]) {
    expect(await handshake(port, { maxVersion: 'TLSv1.2' })).toMatch(/protocol version/);
    const plain = connectPlain({ host: 'localhost', port });
    plain.write(GET);
    expect(await text(plain).catch(() => '')).not.toContain('value');
  }
  expect(gateway.logged.join()).toContain('use https://');
});

withOpenssl('clients need a certificate of the authority, where it is asked for', async () => {
  const audited: object[] = [];
  const auditLog = {
    events: new Set(['authentication_failure']),
    record: (entry: object) => audited.push(entry),
  };
  await start({ tlsClientAuth: 'require_and_verify_client_cert' }, auditLog as unknown as AuditLog);
  const { ca } = authority;
  const { httpPort, grpcPort } = gateway.gateway;
  const good = authority.issue('client', { name: 'admin', use: 'clientAuth' });
  const refused = {
    none: {},
    foreign: foreign.issue('stranger', { name: 'admin', use: 'clientAuth' }),
    expired: authority.issue('expired', { name: 'admin', use: 'clientAuth', days: -1 }),
    'of a server': server,
  };
  expect(await handshake(httpPort, { cert: good.cert, key: good.key })).toMatch('HTTP/1.1 404');
  gateway.client.lastGet = undefined;
  for (const [what, options] of Object.entries(refused)) {
    expect(`${what}: ${await handshake(httpPort, options)}`).toMatch('HTTP/1.1 401');
    expect(`${what}: ${await handshake(grpcPort, options)}`).not.toMatch('TLSv1.3');
  }
  expect(gateway.client.lastGet).toBeUndefined();
  const entry = { event: 'authentication_failure', protocol: 'tls', address: '127.0.0.1' };
  expect(audited).toContainEqual(expect.objectContaining({ ...entry, auth_method: 'none' }));
  expect(audited).toContainEqual(expect.objectContaining({ ...entry, auth_method: 'certificate' }));
  const grpc = new GrpcTestClient(grpcPort, credentials.createSsl(ca, good.key, good.cert));
  await grpc.call('List', {});
  grpc.close();
});

withOpenssl('a certificate that is not given is none that is wrong', async () => {
  await start({ tlsClientAuth: 'verify_client_cert_if_given' });
  const { cert, key } = foreign.issue('stranger', { name: 'admin', use: 'clientAuth' });
  expect((await get('/livez'))[0]).toBe(200);
  const [status, why] = await get('/livez', { cert, key });
  expect([status, why]).toEqual([401, expect.stringContaining('certificate of the client')]);
});

withOpenssl(
  'a new certificate is taken when its files have changed, and open connections go on',
  async () => {
    const [certFile, keyFile] = [`${folder.path}/live.crt`, `${folder.path}/live.key`];
    copyFileSync(server.certFile, certFile);
    copyFileSync(server.keyFile, keyFile);
    await start({ tlsCertFile: certFile, tlsKeyFile: keyFile });
    const { httpPort: port } = gateway.gateway;
    const socket = connect({ host: 'localhost', port, ca: authority.ca });
    await new Promise((resolve) => socket.once('secureConnect', resolve));
    const next = foreign.issue('next', { name: 'localhost', names });
    copyFileSync(next.certFile, certFile);
    await eventually('half of a change is told', () =>
      gateway.logged.join().includes('is not the key'),
    );
    expect((await get('/livez'))[0]).toBe(200);
    copyFileSync(next.keyFile, keyFile);
    await eventually('the new one is used', () => succeeds(get('/livez', { ca: foreign.ca })));
    await expect(get('/livez')).rejects.toThrow();
    socket.write('GET /livez HTTP/1.1\r\nhost: a\r\n\r\n');
    expect(String(await new Promise((resolve) => socket.once('data', resolve)))).toContain(
      '200 OK',
    );
    socket.destroy();
  },
);

withOpenssl('a certificate that ends soon is told', async () => {
  await start();
  const noted = () =>
    gateway.health.readiness().find(({ name }) => name === 'certificate')?.failing;
  expect(noted()).toBeUndefined();
  await stop();
  const { certFile, keyFile } = authority.issue('old', { name: 'localhost', names, days: -1 });
  await start({ tlsCertFile: certFile, tlsKeyFile: keyFile });
  expect(noted()).toMatch(/the certificate of tls expired on/);
});

withOpenssl.each([
  [{ tlsEnabled: 'true', tlsCertFile: undefined }, 'tls has no cert_file'],
  [{ tlsCertFile: undefined }, 'tls has no cert_file'],
  [{ tlsKeyFile: undefined }, 'tls has no key_file'],
  [
    { tlsClientAuth: 'require_and_verify_client_cert', tlsCaFile: undefined },
    'there is no ca_file',
  ],
  [
    { tlsClientAuth: 'require_and_verify_client_cert', tlsEnabled: 'false' },
    'tls.enabled is false',
  ],
  [{ tlsClientAuth: 'verify_client_cert_if_given', tlsEnabled: 'false' }, 'tls.enabled is false'],
] as const)('%j ends the start', async (more, message) => {
  await expect(start(more)).rejects.toThrow(message);
});

withOpenssl.each([
  [{}, ['tls.cert_file and tls.key_file are not used']],
  [{ tlsCertFile: undefined, tlsKeyFile: undefined }, []],
] as const)('tls.enabled false with %j warns of %j', async (more, warnings) => {
  const { metrics, health, log } = new GatewayHarness();
  const event = jest.spyOn(log, 'event');
  const parts = { metrics, health, log, shutdown: new Shutdown({ log }) };
  expect(await GatewayTls.open({ ...config, ...more, tlsEnabled: 'false' }, parts)).toBeUndefined();
  expect(event.mock.calls).toEqual(
    warnings.map((warning) => ['warn', expect.stringContaining(warning) as string, {}]),
  );
});

withOpenssl(
  'an intermediate authority as ca_file admits its own clients, and no others',
  async () => {
    const below = (name: string, limits = {}) =>
      new Authority(folder.path, name, { authority, ...limits });
    const [team, sibling] = [below('team'), below('sibling')];
    const [expired, ofServers] = [below('old', { days: -1 }), below('web', { use: 'serverAuth' })];
    const tlsCaFile = join(folder.path, 'intermediates.crt');
    writeFileSync(tlsCaFile, Buffer.concat([team.ca, expired.ca, ofServers.ca]));
    await start({ tlsCaFile, tlsClientAuth: 'require_and_verify_client_cert' });
    const statusesOf = async (issuer: Authority): Promise<readonly number[]> => {
      const { cert, key } = issuer.issue('member', { name: 'ann', use: 'clientAuth' });
      const chains = [cert, Buffer.concat([cert, issuer.ca])];
      return Promise.all(chains.map(async (cert) => (await get('/api/v1/keys', { cert, key }))[0]));
    };
    expect(await statusesOf(team)).toEqual([200, 200]);
    for (const other of [sibling, authority, expired, ofServers]) {
      expect([other.caFile, await statusesOf(other)]).toEqual([other.caFile, [401, 401]]);
    }
  },
);
