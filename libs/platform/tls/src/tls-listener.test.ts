/** Node before 24.21 calls every resumed TLS 1.3 session authorized, also one without a certificate. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { Authority } from './authority/index.ts';
import { eventually } from '@kvstore/testing';
import { ResumingClient } from '../../../../test/support/resuming-client.ts';
import { type ClientAuth, type Protocol, TlsListener } from './tls-listener.ts';

const folder = directoryForAllTests();
const own = Authority.open(join(folder.path, 'own'), 'own');
const foreign = Authority.open(join(folder.path, 'foreign'), 'foreign');
const served = own.issue({ name: 'localhost', hosts: ['127.0.0.1'] });
const closers: (() => void)[] = [];
afterEach(() => closers.splice(0).forEach((close) => close()));

const trusting = ({ cert: ca }: Authority) => ({ ...served, ca, validToMs: Infinity });
const alice = (authority: Authority) => authority.issue({ name: 'alice', hosts: [] });

async function listen(clientAuth: ClientAuth, protocol: Protocol) {
  const verdicts: string[] = [];
  const listener = new TlsListener({
    identity: trusting(own),
    clientAuth,
    protocols: [protocol],
    cipherSuites: ['TLS_AES_128_GCM_SHA256'],
    onSecure(socket) {
      verdicts.push(socket.getPeerX509Certificate()?.subject ?? 'anonymous');
      socket.end('welcome');
    },
    onRefused: ({ cause }) => verdicts.push(`refused: ${cause}`),
    buildRefusalResponse: () => Buffer.from('refused'),
  });
  const server = createServer((socket) => listener.accept(socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  closers.push(() => {
    server.close();
    listener.closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  return {
    listener,
    client: (shown = {}) =>
      new ResumingClient({ port, ca: own.cert, ALPNProtocols: [protocol], ...shown }),
    async verdictOn(client: ResumingClient) {
      await client.exchange();
      await eventually('the connection is judged', () => verdicts.length > 0);
      return verdicts.shift();
    },
  };
}

describe.each([
  ['required', 'http/1.1'],
  ['required', 'h2'],
  ['given', 'http/1.1'],
  ['given', 'h2'],
] as const)('certificate %s, %s: a client that offers its last session', (clientAuth, protocol) => {
  test.each([
    ['no certificate', {}, clientAuth === 'given' ? 'anonymous' : 'refused: no-certificate'],
    ['a certificate of another authority', alice(foreign), 'refused: certificate'],
    ['a valid certificate', alice(own), 'CN=alice'],
  ])('with %s is treated as it was the first time', async (_, shown, verdict) => {
    const server = await listen(clientAuth, protocol);
    const client = server.client(shown);
    for (let i = 0; i < 3; i++) expect(await server.verdictOn(client)).toBe(verdict);
  });

  test('is refused once its authority was replaced', async () => {
    const server = await listen(clientAuth, protocol);
    const client = server.client(alice(own));
    expect(await server.verdictOn(client)).toBe('CN=alice');
    server.listener.replaceIdentity(trusting(foreign));
    expect(await server.verdictOn(client)).toBe('refused: certificate');
  });

  test('has its chain verified again, so a certificate that has expired since is noticed', async () => {
    const server = await listen(clientAuth, protocol);
    const client = server.client(alice(own));
    for (let i = 0; i < 2; i++) await server.verdictOn(client);
    expect(client).toMatchObject({ offered: 1, resumed: 0 });
  });
});

test('sessions are resumed where no certificate is asked for', async () => {
  const server = await listen('none', 'http/1.1');
  const client = server.client();
  for (let i = 0; i < 2; i++) expect(await server.verdictOn(client)).toBe('anonymous');
  expect(client).toMatchObject({ offered: 1, resumed: 1 });
});
