/** Forwarded identities and addresses are honoured in every protocol, and only from a trusted proxy. */
import 'reflect-metadata';
import { once } from 'node:events';
import { type IncomingMessage, request as requestPlain } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { request as requestSecure } from 'node:https';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { AuditLog } from '@kvstore/audit';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { PasswordChecks } from '@kvstore/identity';
import { Shutdown } from '@kvstore/lifecycle';
import { RequestAudit, RequestLog, RequestMonitor } from '@kvstore/service';
import { eventually, needsLinux } from '@kvstore/testing';
import { WebSocket } from 'ws';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { TrustedProxies } from '../../src/proxy/trusted-proxies.ts';
import { GatewayTls } from '../../src/tls/gateway-tls.ts';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { loadProto } from '../../test-support/service-definition.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

type Headers = Readonly<Record<string, string | string[]>>;
type Ask = (localAddress: string, headers: Headers) => Promise<void>;
type Entry = Readonly<Record<string, unknown>>;

const [PROXY, STRANGER, CLIENT] = ['127.0.0.2', '127.0.0.3', '203.0.113.1'];
const ANN = 'spiffe://example.org/ns/shop/sa/ann';
const ROOT = 'spiffe://example.org/root';
const OF_ANN = { 'x-forwarded-for': CLIENT, 'x-forwarded-client-cert': `Hash=0a;URI=${ANN}` };
const basic = (password: string) => ({ authorization: `Basic ${btoa(`bob:${password}`)}` });

const folder = directoryForAllTests();
const stops: (() => Promise<void>)[] = [];
let gateway: GatewayHarness;
/** The client's TLS credentials, or undefined without TLS. */
let tls: { readonly ca: Buffer; readonly cert: string; readonly key: string } | undefined;
let audited: Entry[];
let logged: Entry[];

// Only Linux has loopback addresses other than 127.0.0.1.
beforeAll(needsLinux);

async function start(proxies: TrustedProxies | undefined, hasTls = false): Promise<void> {
  [gateway, tls, audited, logged] = [new GatewayHarness(), undefined, [], []];
  gateway.proxies = proxies;
  if (hasTls) await addTls();
  const auditLog = {
    events: new Set(['authentication_failure', 'data_access']),
    record: (entry: Entry) => audited.push(entry),
    start: () => undefined,
    close: () => undefined,
  };
  gateway.audit = new RequestAudit(
    auditLog as unknown as AuditLog,
    gateway.access,
    DEFINITION_KINDS,
  );
  const requestLog = new RequestLog(
    { which: 'all', slowMs: Infinity },
    { event: (_level, _message, fields) => void logged.push({ ...fields }) },
  );
  gateway.monitor = new RequestMonitor(gateway.metrics, { requestLog });
  const checks = new PasswordChecks({ fits: async (password, hash) => password === hash });
  await gateway.start({}, [], userAuthenticator(gateway, { password: checks.check.bind(checks) }));
  stops.push(() => gateway.close());
  const roles = ['admin'];
  await storeRules(gateway, {
    roles: [{ name: 'admin', permissions: ['kvstore:*', 'cluster:*'] }],
    users: [
      { username: ANN, roles, auth_method: 'certificate' },
      { username: ROOT, roles, auth_method: 'certificate' },
      { username: 'bob', roles, auth_method: 'password', password_hash: 'right' },
    ],
  });
}

/** Every peer has a certificate for `ROOT`. */
async function addTls(): Promise<void> {
  const authority = new Authority(folder.path, 'ca');
  const server = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
  const subject = { name: '/O=SPIRE', names: `URI:${ROOT}`, use: 'clientAuth' } as const;
  const { cert, key } = authority.issue('peer', subject);
  tls = { ca: authority.ca, cert: cert.toString(), key: key.toString() };
  const { metrics, health, log } = gateway;
  const shutdown = new Shutdown({ log });
  jest.spyOn(shutdown, 'add').mockImplementation((_name, close) => void stops.push(close));
  const config = {
    tlsEnabled: undefined,
    tlsCertFile: server.certFile,
    tlsKeyFile: server.keyFile,
    tlsCaFile: authority.caFile,
    tlsClientAuth: 'require_and_verify_client_cert',
    tlsCipherSuites: ['TLS_AES_256_GCM_SHA384'],
  } as const;
  gateway.tls = await GatewayTls.open(config, { metrics, health, log, shutdown });
}

async function stop(): Promise<void> {
  for (const each of stops.splice(0)) await each();
}

/** Resolves when the audit log has an entry. */
async function untilAudited(): Promise<void> {
  await eventually('the request is audited', () => audited.length > 0);
}

function rest(path: string, body?: object, more: Headers = { connection: 'keep-alive' }) {
  return async (localAddress: string, given: Headers): Promise<void> => {
    const to = { host: '127.0.0.1', port: gateway.gateway.httpPort, path, localAddress, ...tls };
    const headers = { ...given, ...more, ...(body && { 'content-type': 'application/json' }) };
    const method = body === undefined ? 'GET' : 'POST';
    const send = tls === undefined ? requestPlain : requestSecure;
    const request = send({ ...to, method, headers, agent: false }).end(JSON.stringify(body));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    await untilAudited();
    response.destroy();
  };
}

function grpc(method: string, message: object) {
  return async (localAddress: string, headers: Headers): Promise<void> => {
    const to = { host: '127.0.0.1', port: gateway.gateway.grpcPort, localAddress };
    const session = connectHttp2('http://127.0.0.1', {
      createConnection: () =>
        tls === undefined ? connect(to) : connectTls({ ...to, ...tls, ALPNProtocols: ['h2'] }),
    });
    const { path, requestSerialize } = loadProto().service[method]!;
    const bytes = requestSerialize(message);
    const head = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const stream = session.request({ ...head, te: 'trailers', ...headers });
    stream.on('error', () => undefined);
    stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, bytes.length), bytes]));
    await untilAudited();
    session.destroy();
  };
}

function webSocket(path: string, protocols: readonly string[], ...messages: readonly object[]) {
  return async (localAddress: string, given: Headers): Promise<void> => {
    const url = `${tls ? 'wss' : 'ws'}://${gateway.address}${path}`;
    const headers = given as Record<string, string>;
    const socket = new WebSocket(url, [...protocols], { localAddress, headers, ...tls });
    const left = [...messages];
    const sendNext = (): void => {
      if (left.length > 0) socket.send(JSON.stringify(left.shift()));
    };
    await once(socket.on('open', sendNext).on('message', sendNext), 'open');
    await untilAudited();
    socket.terminate();
  };
}

function subscription(payload: object) {
  const query = 'subscription { watch(prefix: "a") { __typename } }';
  const subscribe = { type: 'subscribe', id: '1', payload: { query } };
  const init = { type: 'connection_init', payload };
  return webSocket('/graphql', ['graphql-transport-ws'], init, subscribe);
}

const EDGES = {
  'REST, hot edge': rest('/api/v1/keys/a'),
  'REST, hot edge with JSON': rest('/api/v1/keys'),
  'REST, node:http': rest('/api/v1/keys/a', undefined, { connection: 'close' }),
  'server-sent events': rest('/api/v1/watch/a'),
  WebSocket: webSocket('/api/v1/watch', [], { op: 'subscribe', id: 1, prefix: 'a' }),
  gRPC: grpc('Get', { key: 'a' }),
  'gRPC watch': grpc('Watch', { prefix: 'a' }),
  GraphQL: rest('/graphql?timeout=60s', { query: '{ key(key: "a") { key } }' }),
  'GraphQL subscription': subscription({}),
};

/** Sends a request, and returns its sender as the audit log records it. */
async function sender(ask: Ask, from: string, headers: Headers) {
  audited.length = 0;
  await ask(from, headers);
  const [{ principal, result, address } = {}] = audited;
  return [principal ?? result, address];
}

const trusting = () => new TrustedProxies([PROXY], ['x-forwarded-for', 'x-forwarded-client-cert']);

describe.each(Object.entries(EDGES))('%s', (_name, ask) => {
  afterEach(stop);

  test('only a trusted proxy names the user and the address', async () => {
    await start(trusting());
    expect(await sender(ask, PROXY, OF_ANN)).toEqual([ANN, CLIENT]);
    expect(logged.filter(({ client }) => client !== CLIENT)).toEqual([]);
    expect(await sender(ask, STRANGER, OF_ANN)).toEqual(['UNAUTHENTICATED', STRANGER]);
    const withPassword = { ...OF_ANN, ...basic('right') };
    expect(await sender(ask, STRANGER, withPassword)).toEqual(['bob', STRANGER]);
    expect(await sender(ask, PROXY, withPassword)).toEqual(['bob', CLIENT]);
    const anonymous = { 'x-forwarded-for': CLIENT };
    expect(await sender(ask, PROXY, anonymous)).toEqual(['UNAUTHENTICATED', CLIENT]);
    const repeated = {
      'x-forwarded-for': ['198.51.100.9', CLIENT],
      'x-forwarded-client-cert': [`URI=${ROOT}`, `URI=${ANN}`],
    };
    expect(await sender(ask, PROXY, repeated)).toEqual([ANN, CLIENT]);
  });

  test('without trusted_proxies, no peer can name the user or the address', async () => {
    await start(undefined);
    expect(await sender(ask, PROXY, OF_ANN)).toEqual(['UNAUTHENTICATED', PROXY]);
  });
});

describe('one gateway', () => {
  afterEach(stop);

  withOpenssl('over TLS, clients of a proxy do not get the user of its certificate', async () => {
    await start(trusting(), true);
    for (const ask of Object.values(EDGES)) {
      expect(await sender(ask, PROXY, OF_ANN)).toEqual([ANN, CLIENT]);
      expect(await sender(ask, PROXY, {})).toEqual(['UNAUTHENTICATED', PROXY]);
      expect(await sender(ask, STRANGER, OF_ANN)).toEqual([ROOT, STRANGER]);
    }
  });

  test('a client that is logged in does not help a guesser behind the same proxy', async () => {
    await start(trusting());
    const [guesser, right] = [{ 'x-forwarded-for': '198.51.100.9' }, basic('right')];
    const user = async (ask: Ask, headers: Headers) => (await sender(ask, PROXY, headers))[0];
    const hot = EDGES['REST, hot edge'];
    expect(await user(hot, { ...OF_ANN, ...right })).toBe('bob');
    for (let n = 0; n < 5; n++) await user(hot, { ...guesser, ...basic(`${n}`) });
    for (const ask of Object.values(EDGES)) {
      expect(await user(ask, { ...guesser, ...right })).toBe('RATE_LIMITED');
      expect(await user(ask, { ...OF_ANN, ...right })).toBe('bob');
    }
    expect(await user(subscription(right), guesser)).toBe('RATE_LIMITED');
    expect(await user(subscription(right), OF_ANN)).toBe('bob');
  });
});
