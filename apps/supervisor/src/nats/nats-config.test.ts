/** Real nats-servers under the configurations that the command writes. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import {
  busPermissions,
  natsConfig,
  type NatsClusterConfig,
  natsUserName,
  quote,
  SenderRole,
} from '@kvstore/contract';
import { eventually, NatsServer, needsNatsServer } from '@kvstore/testing';
import { NatsClient } from './nats-client.test-support.ts';
import { planPorts } from '../cluster/port-plan.ts';

let directory: string;
let clients: NatsClient[];

beforeEach(() => {
  clients = [];
  directory = mkdtempSync(join(tmpdir(), 'kvstore-nats-'));
});
afterEach(async () => {
  for (const each of clients) each.close();
  await NatsServer.endAll();
  rmSync(directory, { recursive: true });
});

const identities = [
  { role: SenderRole.consensus, name: 'node-1' },
  { role: SenderRole.storage, name: 'node-1' },
  { role: SenderRole.gateway, name: 'gateway-1' },
].map((each) => ({ ...each, cluster: 'dev', group: 'g0' }));

async function configOf(count: number): Promise<NatsClusterConfig> {
  const free = { httpPort: 0, grpcPort: 0, metricsPort: 0, natsPort: 0, host: '127.0.0.1' };
  const { nats } = await planPorts({ ...free, gateways: [1], nodes: 1, nats: count });
  return {
    writtenBy: 'a test',
    cluster: 'dev',
    servers: nats.map(({ client, route }, i) => ({
      name: `nats-${i + 1}`,
      host: '127.0.0.1',
      client,
      route,
      storeDir: join(directory, `nats-${i + 1}`),
    })),
    users: identities.map((each) => ({ ...each, password: quote(passwordOf(each.role)) })),
    fileStoreBytes: FILE_STORE_BYTES,
    routePassword: 'secret of the routes'.replaceAll(' ', '-'),
  };
}

const FILE_STORE_BYTES = 1_000_000;

const passwordOf = (role: string): string => `1e5 "secret" of ${role}`;

/** Adds certificates signed by the authority in the subfolder `by` of the test's folder. */
function withTls(config: NatsClusterConfig, by = 'tls'): NatsClusterConfig {
  const authority = Authority.open(join(directory, by), by);
  const { caFile } = authority;
  const hosts = ['127.0.0.1'];
  const tlsOf = (name: string) => ({
    ...authority.ensureCertificate(name, { name, hosts }),
    caFile,
  });
  const servers = config.servers.map((server) => ({ ...server, tls: tlsOf(server.name) }));
  return { ...config, servers };
}

async function startAll(config: NatsClusterConfig): Promise<void> {
  await Promise.all(
    config.servers.map((server) =>
      NatsServer.start({ port: server.client, config: natsConfig(server, config) }),
    ),
  );
}

async function client(port: number, role: SenderRole): Promise<NatsClient> {
  const identity = identities.find((each) => each.role === role)!;
  const one = await NatsClient.connect(port, natsUserName(identity), passwordOf(role));
  clients.push(one);
  return one;
}

test.each([
  [1, 'without'],
  [3, 'without'],
  [1, 'with'],
  [3, 'with'],
])('nats-server accepts the configuration of %i %s TLS', async (count, tls) => {
  const plain = await configOf(count);
  const config = tls === 'with' ? withTls(plain) : plain;
  for (const server of config.servers) {
    const path = join(directory, `${server.name}.conf`);
    writeFileSync(path, natsConfig(server, config));
    const { status, stderr } = spawnSync(needsNatsServer(), ['-t', '-c', path]);
    expect([status, stderr.toString()]).toEqual([0, expect.stringContaining('valid')]);
  }
});

describe('a nats-server of the cluster', () => {
  test("rejects clients without a user's password", async () => {
    const config = await configOf(1);
    await startAll(config);
    const port = config.servers[0]!.client;
    for (const [user, password] of [
      ['', ''],
      ['consensus-node-1', 'wrong'],
      ['consensus-node-1', passwordOf('storage')],
      ['consensus-node-9', passwordOf('consensus')],
    ] as const) {
      const refused = await NatsClient.connect(port, user, password);
      expect(refused.text).toContain("-ERR 'Authorization Violation'");
      refused.close();
    }
    expect((await client(port, 'consensus')).text).not.toContain('-ERR');
  });

  test('lets each user publish and subscribe to what busPermissions lists, and nothing else', async () => {
    const config = await configOf(1);
    await startAll(config);
    for (const identity of identities) {
      const one = await client(config.servers[0]!.client, identity.role);
      const { publish, subscribe } = busPermissions(identity);
      const said = publish.map((subject) => subject.replace('*', 'x').replace('>', 'x.y'));
      for (const subject of said) expect(await one.answerTo(`PUB ${subject} 0`, '')).toBe('');
      for (const [i, subject] of subscribe.entries())
        expect(await one.answerTo(`SUB ${subject} ${i}`)).toBe('');
      for (const subject of ['>', 'kv.>', '$SYS.>', '$JS.>', 'kv.dev.inbox.>'])
        expect(await one.answerTo(`SUB ${subject} 99`)).toContain('-ERR');
      for (const subject of ['a', 'kv.other.g0.live', '$JS.API.STREAM.PURGE.x', '$SYS.REQ.USER'])
        expect(await one.answerTo(`PUB ${subject} 0`, '')).toContain('-ERR');
    }
    const storage = await client(config.servers[0]!.client, 'storage');
    for (const subject of ['kv.dev.g0.mark', '$JS.API.STREAM.DELETE.x'])
      expect(await storage.answerTo(`PUB ${subject} 0`, '')).toContain('-ERR');
    const gateway = await client(config.servers[0]!.client, 'gateway');
    expect(await gateway.answerTo('PUB kv.dev.g0.consensus.node-1.raft 0', '')).toContain('-ERR');
  });

  test('has JetStream, with its streams in the directory that it was given', async () => {
    const config = await configOf(1);
    await startAll(config);
    const one = await client(config.servers[0]!.client, 'consensus');
    const stream = { name: 'KV_LOG_dev_g0_1', subjects: ['kv.dev.g0.log.1'], storage: 'file' };
    create(one, stream);
    await one.received(/"did_create":true/);
    expect(spawnSync('find', [directory, '-name', stream.name]).stdout.toString()).toContain(
      join(directory, 'nats-1'),
    );
  });

  test('limits the disk space that streams may use', async () => {
    const config = await configOf(1);
    await startAll(config);
    const one = await client(config.servers[0]!.client, 'consensus');
    create(one, { name: 'KV_LOG_dev_g0_1', subjects: ['kv.dev.g0.log.1'], storage: 'file' });
    await one.received(/"did_create":true/);
    const body = 'x'.repeat(FILE_STORE_BYTES / 4);
    const append = `PUB kv.dev.g0.log.1 kv.dev.inbox.consensus.node-1.1 ${body.length}`;
    for (let i = 0; i < 5; i++) one.send(append, body);
    await one.received(/insufficient resources/);
  });
});

test('three nats-servers are one cluster, with one JetStream', async () => {
  const config = await configOf(3);
  await startAll(config);
  const [first, , third] = config.servers.map(({ client: port }) => port);
  const gateway = await client(third as number, 'gateway');
  await gateway.answerTo('SUB kv.dev.g0.mark 1');
  const consensus = await client(first as number, 'consensus');
  await eventually('a mark has gone through a route', () => {
    consensus.send('PUB kv.dev.g0.mark 2', 'hi');
    return gateway.text.includes('MSG kv.dev.g0.mark 1 2\r\nhi');
  });
  const stream = { name: 'KV_LOG_dev_g0_1', subjects: ['kv.dev.g0.log.1'], num_replicas: 3 };
  const created = (): boolean => {
    create(consensus, stream);
    return consensus.text.includes('"num_replicas":3');
  };
  await eventually('JetStream has a leader', created, 25_000);
});

test('a server without the route password is rejected', async () => {
  const config = await configOf(3);
  const stranger = { ...config, routePassword: 'another-password-of-routes' };
  await expectRefused(config, stranger, /rid:\d+ - authentication error/);
});

test('servers speak TLS to each other, and reject a server with a certificate from another authority', async () => {
  const plain = await configOf(3);
  await expectRefused(
    withTls(plain),
    withTls(plain, 'foreign'),
    /rid:\d+ - TLS route handshake error/,
  );
});

/** Asserts that the first server of `config` rejects the second server of `stranger`. */
async function expectRefused(
  config: NatsClusterConfig,
  stranger: NatsClusterConfig,
  line: RegExp,
): Promise<void> {
  const [one] = config.servers;
  const [, two] = stranger.servers;
  const path = join(directory, 'one.conf');
  writeFileSync(path, natsConfig(one!, config));
  const server = spawn(needsNatsServer(), ['-c', path]);
  let log = '';
  server.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
  try {
    await NatsServer.start({ port: two!.client, config: natsConfig(two!, stranger) });
    await eventually('the route is refused', () => line.test(log));
  } finally {
    server.kill('SIGKILL');
    await once(server, 'exit');
  }
}

function create(
  one: NatsClient,
  stream: { readonly name: string } & Readonly<Record<string, unknown>>,
): void {
  const inbox = 'kv.dev.inbox.consensus.node-1.1';
  const body = JSON.stringify(stream);
  const request = `PUB $JS.API.STREAM.CREATE.${stream.name} ${inbox} ${body.length}`;
  one.send(`SUB ${inbox} 7`, request, body);
}
