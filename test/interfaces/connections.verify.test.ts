/** The settings of connections and batches reach both ports of a real node. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { killLeftovers, Member } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

/** What an HTTP/2 client begins with: the preface, and empty settings. */
const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
const REQUEST = 'GET /api/v1/keys/missing HTTP/1.1\r\nHost: test\r\n\r\n';

const directory = directoryForAllTests();
afterEach(() => killLeftovers());

const start = (...args: readonly string[]) => Member.start({ dataDir: directory.path, args });

/** `answer` is the first data received, or empty if the connection closed without any. */
async function open(address: string, text: string) {
  const { hostname, port } = new URL(address.includes('//') ? address : `http://${address}`);
  const socket: Socket = connect(Number(port), hostname).on('error', () => undefined);
  const closed = new Promise<string>((resolve) => socket.once('close', () => resolve('')));
  socket.write(text);
  const data = new Promise<string>((resolve) => socket.on('data', (got) => resolve(String(got))));
  return { socket, closed, answer: await Promise.race([data, closed]) };
}

test('each port accepts max_connections, and the log names the option', async () => {
  const node = await start('--max-connections=2');
  for (const [address, text] of [
    [node.rest, REQUEST],
    [node.grpc, PREFACE],
  ] as const) {
    const all = [await open(address, text), await open(address, text), await open(address, text)];
    expect(all.map(({ answer }) => answer !== '')).toEqual([true, true, false]);
    for (const { socket } of all) socket.destroy();
  }
  await node.stop();
  expect(node.output).toContain('raise max_connections');
});

test('a connection without requests is closed after max_idle_time', async () => {
  const node = await start('--max-idle-time=2s');
  const session = connectHttp2(`http://${node.grpc}`);
  const dismissed = once(session, 'goaway');
  const { answer, closed } = await open(node.rest, REQUEST);
  expect(answer).toContain('Keep-Alive: timeout=2\r\n');
  await Promise.all([closed, dismissed]);
  session.destroy();
  await node.stop();
});

// With the defaults this would take 80 s.
test('a gRPC client that answers no ping is disconnected', async () => {
  const node = await start('--keep-alive-time=1s', '--keep-alive-timeout=1s');
  const { socket, closed } = await open(node.grpc, PREFACE);
  let received = '';
  socket.on('data', (chunk: Buffer) => (received += chunk.toString('latin1')));
  await closed;
  expect(received).toContain('keepaliv');
  await node.stop();
});

test('a batch of the API may be larger than the batches of the gateway', async () => {
  const node = await start(
    '--write-batch-size=1',
    '--write-batch-bytes=1KB',
    '--read-batch-size=1',
  );
  const keys = Array.from({ length: 1_000 }, (_, n) => `k${n}`);
  const value = 'v'.repeat(2_000);
  const statuses = async (route: string, body: object): Promise<ReadonlySet<string>> => {
    const url = `${node.rest}/api/v1/batch/${route}?timeout=60s`;
    const answer = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
    const { results } = (await answer.json()) as { results: readonly { status: string }[] };
    return new Set(results.map(({ status }) => status));
  };
  const entries = keys.map((key) => ({ key, value }));
  expect(await statuses('put', { entries })).toEqual(new Set(['ok']));
  expect(await statuses('get', { keys })).toEqual(new Set(['ok']));
  await node.stop();
});
