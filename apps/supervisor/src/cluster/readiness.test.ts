import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { eventually } from '@kvstore/testing';
import type { GatewayEntry } from '../files/cluster-file.ts';
import type { PortHolder } from '../processes/port-holder.ts';
import { Readiness } from './readiness.ts';

const among = (gateways: readonly GatewayEntry[]) => (name: string) =>
  gateways.find((each) => each.name === name);
let servers: Server[];

beforeEach(() => {
  servers = [];
});
afterEach(() => {
  for (const each of servers) each.close();
});

async function gateway(name: string, answer: () => readonly [number, string]) {
  const server = createServer((request, response) => {
    const [status, body] = request.url === '/readyz' ? answer() : [404, ''];
    response.writeHead(status).end(body);
  });
  servers.push(server.listen(0, '127.0.0.1'));
  await once(server, 'listening');
  return { name, grpc: '', http: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Accepts connections, and closes them without an answer. */
async function silentGateway(name: string) {
  const server = createServer((request) => request.socket.destroy());
  servers.push(server.listen(0, '127.0.0.1'));
  await once(server, 'listening');
  return { name, grpc: '', http: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test('the cluster is ready when every gateway is, and says until then what each lacks', async () => {
  let answer: readonly [number, string] = [503, '{"detail":"there is no leader"}'];
  const gateways = [
    await gateway('gateway-1', () => [200, '{}']),
    await gateway('gateway-2', () => answer),
    await silentGateway('gateway-3'),
  ];
  const readiness = new Readiness();
  const abort = new AbortController();
  const given = expect(
    readiness.untilReady(gateways, among(gateways), abort.signal),
  ).rejects.toThrow();
  await eventually('one is ready', () => readiness.notReadyReasons.length === 2);
  expect(readiness.notReadyReasons).toEqual([
    'gateway-2: there is no leader',
    'gateway-3: does not answer',
  ]);
  answer = [500, 'nonsense'];
  await eventually(
    'another',
    () => readiness.notReadyReasons[0] === 'gateway-2: /readyz answers 500',
  );
  answer = [200, '{}'];
  await eventually('ready', () => readiness.notReadyReasons.length === 1);
  abort.abort();
  await given;
});

test('a gateway that is removed meanwhile is not waited for', async () => {
  const readiness = new Readiness();
  const there = new Set(['gateway-1', 'gateway-2']);
  const gateways = await Promise.all([...there].map(silentGateway));
  const { signal } = new AbortController();
  const ready = readiness.untilReady(
    gateways,
    (name) => (there.has(name) ? among(gateways)(name) : undefined),
    signal,
  );
  expect(readiness.notReadyReasons).toEqual(['gateway-1, gateway-2: does not answer']);
  there.clear();
  await ready;
  expect(readiness.notReadyReasons).toEqual([]);
});

test('an answer counts only once the gateway itself holds its port', async () => {
  const one = await gateway('gateway-1', () => [200, '{}']);
  let holder: PortHolder = 'other';
  const readiness = new Readiness();
  const { signal } = new AbortController();
  const ready = readiness.untilReady([one], () => ({ ...one, port_holder: holder }), signal);
  const reports = (why: string) =>
    eventually(why, () => readiness.notReadyReasons[0] === `gateway-1: ${why}`);
  await reports(
    `another program listens at ${one.http}: stop it, or start this cluster with another --http-port`,
  );
  holder = 'none';
  await reports('does not answer');
  holder = 'own';
  await ready;
});

test('the wait resolves when all are ready', async () => {
  const readiness = new Readiness();
  const one = await gateway('gateway-1', () => [200, '{}']);
  await readiness.untilReady([one], among([one]), new AbortController().signal);
  expect(readiness.notReadyReasons).toEqual([]);
});
