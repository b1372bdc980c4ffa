/** TLS with real nats-servers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { busConformance, eventually, NatsServer } from '@kvstore/testing';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { NatsBus } from './nats-bus.ts';
import { untilAnswered } from './nats-connect.test-support.ts';
import type { NatsTls } from './nats-tls.ts';

const folder = temporaryDirectory();
const own = Authority.open(join(folder.path, 'own'), 'own');
const foreign = Authority.open(join(folder.path, 'foreign'), 'foreign');
const LOCAL = ['127.0.0.1', 'localhost'];

let made: NatsBus[] = [];
afterEach(async () => {
  await Promise.all(made.map((bus) => bus.close()));
  made = [];
});
afterAll(async () => {
  await NatsServer.endAll();
  folder.remove();
});

/** Overwrites the server's certificate with one issued by `authority`. */
function configOf(name: string, authority: Authority, hosts = LOCAL): string {
  const path = (end: string): string => join(folder.path, `${name}.${end}`);
  const { cert, key } = authority.issue({ name, hosts });
  writeFileSync(path('crt'), cert);
  writeFileSync(path('key'), key);
  writeFileSync(path('ca'), authority.cert);
  const files = `cert_file: "${path('crt')}", key_file: "${path('key')}", ca_file: "${path('ca')}"`;
  return `tls { ${files}, verify: true, timeout: 10 }`;
}

const shownBy = (authority: Authority): NatsTls => ({
  ca: authority.cert,
  own: authority.issue({ name: 'storage-1', hosts: [] }),
});

async function connect(
  url: string,
  tls: (() => NatsTls) | undefined,
  connectTimeoutMs = 10_000,
): Promise<NatsBus> {
  const bus = await NatsBus.connect({
    servers: [url],
    name: 'test',
    inboxPrefix: 'inbox.test',
    tls,
    connectTimeoutMs,
  });
  made.push(bus);
  return bus;
}

let server: NatsServer;
beforeAll(async () => {
  server = await NatsServer.start({ config: configOf('server', own) });
});

busConformance('NatsBus over TLS', async () => {
  const tls = shownBy(own);
  const [a, b] = await Promise.all([
    connect(server.url, () => tls),
    connect(server.url, () => tls),
  ]);
  const settle = async (): Promise<void> => {
    await Promise.all([a.connection.flush(), b.connection.flush()]);
  };
  return { a, b, settle };
});

test('a host name works as well as an IP address', async () => {
  const tls = shownBy(own);
  const bus = await connect(`nats://localhost:${server.port}`, () => tls);
  expect(bus.status).toBe('connected');
});

test.each<[string, string, NatsTls | undefined]>([
  ['TLS_REQUIRED', 'requires TLS', undefined],
  ['CERTIFICATE_REQUIRED', 'requires a client certificate', { ca: own.cert, own: undefined }],
  [
    'CERTIFICATE_REFUSED',
    'refuses the certificate of this process',
    { ca: own.cert, own: foreign.issue({ name: 'storage-1', hosts: [] }) },
  ],
  ['SERVER_NOT_TRUSTED', 'is refused', { ...shownBy(own), ca: foreign.cert }],
])('%s: the server %s', async (code, message, tls) => {
  // The timeout is short, because a refused certificate is diagnosed only after it expires.
  const refused = untilAnswered(() => connect(server.url, tls && (() => tls), 500));
  const said = `^.*the nats-server at 127.0.0.1:${server.port} ${message}`;
  await expect(refused).rejects.toMatchObject({
    name: 'BusConnectError',
    code,
    message: expect.stringMatching(said) as string,
  });
});

test("a server without TLS, or with another server's certificate, is rejected", async () => {
  const tls = shownBy(own);
  const plain = await NatsServer.start();
  await expect(connect(plain.url, () => tls)).rejects.toMatchObject({ code: 'NO_TLS' });
  const other = await NatsServer.start({ config: configOf('other', own, ['10.0.0.9']) });
  await expect(connect(other.url, () => tls)).rejects.toMatchObject({ code: 'OTHER_SERVER' });
});

test('a quiet connection stays, and one whose server stops answering is given up', async () => {
  const frozen = await NatsServer.start({ config: configOf('frozen', own) });
  const tls = shownBy(own);
  const bus = await connect(frozen.url, () => tls);
  // Wait as long as it takes to drop a silent connection.
  await new Promise((resolve) => setTimeout(resolve, 2_500));
  expect([bus.status, bus.counters.reconnects]).toEqual(['connected', 0]);
  frozen.pause();
  bus.probe();
  await eventually('disconnected', () => bus.status === 'disconnected');
  frozen.resume();
  await eventually('connected', () => bus.status === 'connected');
});

test('certificates are read again for each connection', async () => {
  const renewed = await NatsServer.start({ config: configOf('renewed', own) });
  let tls = shownBy(own);
  const bus = await connect(renewed.url, () => tls);
  configOf('renewed', foreign);
  tls = shownBy(foreign);
  await renewed.restart();
  await eventually('connected', () => bus.counters.reconnects === 1);
  expect(bus.status).toBe('connected');
});
