/** A real node with four gateway threads: its ports, its startup and its shutdown. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { eventually } from '@kvstore/testing';
import { preloaded } from '../faults/preloaded/preloaded.ts';
import { writeSetting } from '../faults/preloaded/settings.ts';
import { Cluster } from '../support/cluster.ts';
import { type MemberOptions, Member, root } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const THREADS = 4;
const WITH_THREADS = { KVSTORE_GATEWAY_THREADS: String(THREADS) };
const WAIT_MS = 60_000;

const directory = directoryForAllTests();
const newFolder = (): string => mkdtempSync(join(directory.path, 'node-'));

function optionsWith(more: Partial<MemberOptions> = {}): MemberOptions {
  const env = { ...WITH_THREADS, KVSTORE_ETCD_PORT: '0', ...more.env };
  return { dataDir: newFolder(), ...more, env };
}

const portOf = (address: string): number => Number(/:(\d+)/.exec(address)?.[1]);

async function open(address: string): Promise<Socket> {
  const socket = connect(portOf(address), '127.0.0.1');
  await once(socket, 'connect');
  return socket;
}

/** Uses a new connection, which goes to the next thread. */
function send(url: string, method = 'GET', body = '') {
  return new Promise<{ status: number | undefined; body: string }>((resolve, reject) => {
    request(url, { method, agent: false }, (answer) =>
      resolve(text(answer).then((body) => ({ status: answer.statusCode, body }))),
    )
      .on('error', reject)
      .end(body);
  });
}

const onEachThread = (url: string) => Array.fromAsync({ length: THREADS }, () => send(url));

describe('a single node', () => {
  let node: Member;
  const addressOf = (port: string) => ({ http: node.rest, grpc: node.grpc })[port] ?? node.etcd;
  beforeAll(async () => {
    const args = ['--tls-enabled=false', '--tls-cert-file=unused'];
    node = await Member.start(optionsWith({ args }));
  });

  async function untilOpen(port: string, each: number): Promise<void> {
    const line = new RegExp(`^kvstore_gateway_thread_connections.*"${port}".* ${each}$`, 'gm');
    const isEven = async () => (await send(node.metrics)).body.match(line)?.length === THREADS;
    await eventually(`each thread has ${each} connections`, isEven, WAIT_MS);
  }

  test.each(['http', 'grpc', 'etcd'])('spreads the connections of %s evenly', async (port) => {
    const sockets = await Array.fromAsync({ length: 2 * THREADS }, () => open(addressOf(port)));
    await untilOpen(port, 2);
    for (const socket of sockets) socket.destroy();
    await untilOpen(port, 0);
  });

  test('counts no connection that was reset before a thread got it', async () => {
    process.kill(node.pid, 'SIGSTOP');
    for (const port of ['http', 'grpc', 'etcd']) (await open(addressOf(port))).resetAndDestroy();
    process.kill(node.pid, 'SIGCONT');
    await send(`${node.rest}/livez`);
    for (const port of ['http', 'grpc', 'etcd']) await untilOpen(port, 0);
  });

  test('keeps a second node off its port', async () => {
    const args = [`--grpc-port=${portOf(node.grpc)}`];
    const { code, output } = await Member.startFails(optionsWith({ args }));
    expect([code, output]).toEqual([1, expect.stringMatching(/in use.*grpc_port/)]);
  });

  test('has one name, and the checks of its disk, on every thread', async () => {
    for (const { body } of await onEachThread(`${node.rest}/api/v1/admin/status`)) {
      expect(JSON.parse(body)).toMatchObject({ gateways: [{ name: 'gateway-1', healthy: true }] });
    }
    for (const { body } of await onEachThread(`${node.rest}/readyz?verbose`)) {
      expect(JSON.parse(body)).toHaveProperty('checks.disk');
    }
  });

  test.each(['linearizable', 'lease', 'eventual'])(
    'shows a write to the next %s read on every connection',
    async (consistency) => {
      for (let n = 0; n < 20; n++) {
        await send(node.url('own'), 'PUT', `v${n}`);
        const reads = await onEachThread(node.url('own', `?consistency=${consistency}`));
        expect(new Set(reads.map(({ body }) => body))).toEqual(new Set([`v${n}`]));
      }
    },
  );

  test('finishes the requests of every thread before it stops', async () => {
    const sockets = await Array.fromAsync({ length: THREADS }, () => open(node.rest));
    for (const socket of sockets) {
      const fields = 'Host: test\r\nExpect: 100-continue\r\nContent-Length: 1';
      socket.write(`PUT /api/v1/keys/last HTTP/1.1\r\n${fields}\r\n\r\n`);
      await once(socket, 'data');
    }
    const stopped = node.stop();
    const isClosed = () => open(node.grpc).then((socket) => !socket.destroy(), Boolean);
    await eventually('the ports are closed', isClosed, WAIT_MS);
    for (const socket of sockets) socket.write('v');
    for (const answer of await Promise.all(sockets.map(text))) expect(answer).toMatch(/^\S+ 20\d/);
    expect(await stopped).toBe(0);
    expect(node.output.match(/tls.enabled is false/g)).toHaveLength(1);
  });
});

test('a node without free file descriptors logs that, and leaks no connection', async () => {
  const limit = 256;
  const main = join(root, 'dist/standalone/main.js');
  const program = ['prlimit', `--nofile=${limit}`, process.execPath, main] as const;
  const node = await Member.start(optionsWith({ program }));
  const sockets = Array.from({ length: limit }, () =>
    connect(portOf(node.rest), '127.0.0.1').on('error', () => undefined),
  );
  const line = 'file descriptors are in use: further connections are closed';
  await eventually(`the log says "${line}"`, () => node.output.includes(line), WAIT_MS);
  for (const socket of sockets) socket.destroy();
  const idle = /^kvstore_gateway_thread_connections.*"http".* 0$/gm;
  const areClosed = async () => {
    const scrape = await send(node.metrics).catch(() => undefined);
    return scrape?.body.match(idle)?.length === THREADS;
  };
  await eventually('all connections are closed', areClosed, WAIT_MS);
  await node.stop();
});

test('a thread that dies ends the node', async () => {
  const folder = newFolder();
  const node = await Member.start(optionsWith({ env: preloaded(folder, 'thread-fault') }));
  writeSetting(folder, 'thread-fault', 'throw');
  expect(await node.exited()).toBe(1);
  expect(node.output).toContain('a fault of the test');
});

test('a member is not ready on any thread after SIGUSR2, and is killed when a thread hangs', async () => {
  const dataDir = newFolder();
  const cluster = await Cluster.start({
    dataDir: join(dataDir, 'data'),
    layout: 'nodes',
    args: ['--no-restart'],
    env: { ...WITH_THREADS, ...preloaded(dataDir, 'thread-fault') },
  });
  const { pid, log } = cluster.member(cluster.processWith('gateway-1'));
  process.kill(pid, 'SIGUSR2');
  const hasLeft = async () =>
    (await onEachThread(`${cluster.http[0]}/readyz`)).every(({ status }) => status === 503);
  await eventually('no thread is ready', hasLeft, WAIT_MS);
  expect((await send(`${cluster.http[0]}/api/v1/keys/a`, 'PUT', 'v')).status).toBeLessThan(300);
  writeSetting(dataDir, 'thread-fault', 'hang');
  const isKilled = () => readFileSync(log, 'utf8').includes('a gateway thread hangs');
  await eventually('the node is killed', isKilled, WAIT_MS);
});
