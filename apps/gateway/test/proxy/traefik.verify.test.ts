/** The API through Traefik, configured as docs/reference/proxy.md says. */
import 'reflect-metadata';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { RequestLog, RequestMonitor } from '@kvstore/service';
import { eventually, needsLinux } from '@kvstore/testing';
import { TrustedProxies } from '../../src/proxy/trusted-proxies.ts';
import { EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';
import { WatchClient } from '../../test-support/watch-client.ts';
import { coveredOperations } from '../conformance/covered.ts';
import { drivers } from '../conformance/drivers.ts';
import { play } from '../conformance/play.ts';
import { hasTraefik, Traefik } from '../../test-support/traefik.ts';

/** Longer than the 60 s after which Traefik ends a request that it is still reading. */
const IDLE_MS = 65_000;

// Only Linux has loopback addresses other than 127.0.0.1.
beforeAll(needsLinux);

(hasTraefik ? describe : describe.skip)('through Traefik (traefik in PATH)', () => {
  const gateway = new GatewayHarness();
  let traefik: Traefik;
  let etcdTraefik: Traefik;
  let etcd: EtcdClient;
  let lastClient: unknown;

  beforeAll(async () => {
    gateway.proxies = new TrustedProxies(['127.0.0.1'], ['x-forwarded-for']);
    const requestLog = new RequestLog(
      { which: 'all', slowMs: Infinity },
      { event: (_level, _message, fields) => void (lastClient = fields?.['client']) },
    );
    gateway.monitor = new RequestMonitor(gateway.metrics, { requestLog });
    [traefik, etcdTraefik] = [new Traefik(), new Traefik()];
    await EtcdHarness.start(gateway);
    const { etcdPort = 0 } = gateway.gateway;
    const etcdPorts = { httpPort: etcdPort, grpcPort: etcdPort };
    await Promise.all([traefik.start(gateway.gateway), etcdTraefik.start(etcdPorts)]);
    etcd = new EtcdClient(`http://127.0.0.1:${etcdPorts.grpcPort}`);
  });

  beforeEach(() => gateway.client.clear());

  afterAll(async () => {
    await Promise.all([traefik.stop(), etcdTraefik.stop()]);
    etcd.close();
    await gateway.close();
  });

  test.each(Object.keys(drivers))('the conformance table holds in %s', async (protocol) => {
    const driver = drivers[protocol]!(gateway);
    try {
      for (const operation of coveredOperations) {
        if (protocol === 'GraphQL' && operation.isInGraphql === false) continue;
        for (const steps of Object.values(operation.cases)) {
          gateway.client.clear();
          await play(driver, gateway, operation, steps);
        }
      }
    } finally {
      driver.close();
    }
  });

  test('keys arrive unchanged, with plain slashes and with encoded ones', async () => {
    const kv = new KvClient(gateway.address);
    const plain = ['a/b', 'a//b', 'a/b/', 'a/./b', 'a/../b'];
    const encoded = ['a\\b', 'a;b', 'a%2Fb', 'a?b', 'a#b', 'a b', 'ä'];
    for (const key of plain) await gateway.put(`/api/v1/keys/${key}`, key);
    for (const key of encoded) await gateway.put(`/api/v1/keys/${encodeURIComponent(key)}`, key);
    const keys = [...plain, ...encoded];
    const listed = await Array.fromAsync(kv.list(''), ({ key }) => key);
    expect(listed).toEqual(keys.toSorted());
    for (const key of keys) {
      expect((await gateway.request(`/api/v1/keys/${encodeURIComponent(key)}`)).text).toBe(key);
    }
  });

  test('the log names the client, not the proxy or an address that the client claims', async () => {
    const to = { host: '127.0.0.1', port: gateway.gateway.httpPort, path: '/api/v1/keys/a' };
    const headers = { 'x-forwarded-for': '203.0.113.1' };
    const request = get({ ...to, headers, localAddress: '127.0.0.2', agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    response.resume();
    expect(lastClient).toBe('127.0.0.2');
  });

  test('watches that are idle for more than a minute stay open', async () => {
    const port = gateway.gateway.httpPort;
    const silent = { prefix: 'idle', progress_ms: 3_600_000 };
    const received = { events: '', grpc: '', etcd: '' };
    const path = `/api/v1/watch/idle?progress_ms=${silent.progress_ms}`;
    const request = get({ host: '127.0.0.1', port, path, agent: false });
    const [events] = (await once(request, 'response')) as [IncomingMessage];
    events.on('data', (chunk: Buffer) => (received.events += chunk.toString()));
    const grpc = new GrpcTestClient(port);
    const stream = grpc.stream('Watch', silent).on('error', () => undefined);
    stream.on('data', (message) => (received.grpc += JSON.stringify(message)));
    const key = btoa('idle-no-more');
    const etcdStream = etcd.stream('Watch').on('error', () => undefined);
    etcdStream.on(
      'data',
      (message) => (received.etcd += JSON.stringify(message).replace(key, atob)),
    );
    etcdStream.write({ create_request: { key } });
    const socket = await WatchClient.open(port);
    await socket.ask({ op: 'subscribe', id: 1, ...silent });
    const all = (): readonly string[] => [...Object.values(received), JSON.stringify(socket.told)];
    await eventually('all are open', () => !all().includes(''));
    const before = all();

    await sleep(IDLE_MS);
    expect(all()).toEqual(before);
    await gateway.put('/api/v1/keys/idle-no-more');
    expect(await etcd.call('Put', { key })).toHaveProperty('header');
    await eventually(
      () => `all have the change: ${all().join('\n')}`,
      () => all().every((text) => text.includes('idle-no-more')),
    );
    etcdStream.write({ cancel_request: { watch_id: 0 } });
    await eventually('the etcd stream still takes requests', () =>
      received.etcd.includes('"canceled":true'),
    );
    etcdStream.cancel();
    events.destroy();
    stream.cancel();
    grpc.close();
    socket.socket.terminate();
  });
});
