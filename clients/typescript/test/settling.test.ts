/** Every call settles at its timeout or abort, whatever its connection, its `fetch` or the dispatcher does. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { Deadline } from '../src/http/deadline.ts';
import type { DispatchHandler } from '../src/http/dispatcher/node.ts';
import { Origin } from '../src/http/dispatcher/origin.ts';
import { type Fetch, KvClient } from '../src/index.ts';
import { entryJson, RawServer, response } from './raw-server.ts';

const OK = 'HTTP/1.1 200 OK\r\n';
const LONG_BODY = `${OK}content-length: 1000000\r\n\r\n{`;
const never = () => new Promise<never>(() => undefined);

function repeat(socket: Socket, bytes: string): void {
  const timer = setInterval(() => socket.write(bytes), 5);
  socket.on('close', () => clearInterval(timer));
}

const FAULTS: Record<string, (socket: Socket) => unknown> = {
  'is silent': () => undefined,
  'stalls in the head': (socket) => socket.write(`${OK}content-le`),
  'stalls in the body': (socket) => socket.write(LONG_BODY),
  'stalls before the last chunk': (socket) =>
    socket.write(`${OK}transfer-encoding: chunked\r\n\r\n2\r\n{}\r\n`),
  'stalls in a compressed body': (socket) =>
    socket.write(response(gzipSync(entryJson('v')), 'content-encoding: gzip\r\n').subarray(0, -9)),
  'never ends a body without a length': (socket) => socket.write(`${OK}\r\n{}`),
  'trickles its body': (socket) => socket.write(LONG_BODY, () => repeat(socket, ' ')),
  'sends only interim answers': (socket) => repeat(socket, 'HTTP/1.1 102 Processing\r\n\r\n'),
  'switches protocols': (socket) =>
    socket.write('HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n'),
  'half-closes before the head': (socket) => socket.end(),
  'half-closes in the body': (socket) => socket.end(LONG_BODY),
  'is reset in the body': (socket) => socket.write(LONG_BODY, () => socket.resetAndDestroy()),
  'redirects to a silent page': (socket) =>
    socket.bytesWritten === 0 && socket.write(response('', 'location: /\r\n', '307 Moved')),
};

/** Makes a read and a write, with retries. Neither may succeed. */
async function expectFailures(kv: KvClient): Promise<void> {
  const options = { timeout: '60ms' } as const;
  const outcomes = await Promise.allSettled([kv.get('a', options), kv.put('b', 1, options)]);
  expect(outcomes).toMatchObject([
    { reason: { code: expect.stringMatching(/DEADLINE_EXCEEDED|UNAVAILABLE/) } },
    // On a busy machine, the time may be over before the write has a connection.
    { reason: { code: expect.stringMatching(/COMMIT_UNKNOWN|DEADLINE_EXCEEDED/) } },
  ]);
}

describe.each(['the dispatcher', 'fetch'])('through %s', (wire) => {
  const connect = (url: string) => new KvClient(url, wire === 'fetch' ? { fetch } : {});

  test.each(Object.entries(FAULTS))('calls fail if the connection %s', async (_name, fault) => {
    using server = await RawServer.start(({ socket }) => void fault(socket));
    await expectFailures(connect(server.url));
  });

  test('calls fail if a TLS handshake stalls', async () => {
    using server = await RawServer.start(() => undefined);
    await expectFailures(connect(`https://127.0.0.1:${server.port}`));
  });

  test('a call that is aborted at any step before it has a connection is never sent', async () => {
    using server = await RawServer.start(({ socket }) => socket.write(response(entryJson('v'))));
    const kv = connect(server.url);
    for (let steps = 0; steps < 12; steps++) {
      const controller = new AbortController();
      const call = kv.call('Put', { key: 'aborted', value: 'v' }, { signal: controller.signal });
      for (let i = 0; i < steps; i++) await Promise.resolve();
      controller.abort('enough');
      await expect(call).rejects.toBe('enough');
    }
    await kv.get('k');
    expect(server.requests.map(({ line }) => line)).toEqual(['GET /api/v1/keys/k']);
  });

  test('a timeout closes the stalled connection', async () => {
    using server = await RawServer.start(({ socket }) => socket.write(LONG_BODY));
    await expectFailures(connect(server.url));
    const open = server.requests.filter(({ socket }) => !socket.closed);
    await Promise.all(open.map(({ socket }) => once(socket, 'close').catch(() => undefined)));
    expect(server.requests.filter(({ socket }) => !socket.destroyed)).toEqual([]);
  });
});

test.each<[string, Fetch]>([
  ['answers', never],
  ['ends its body', async () => ({ status: 200, headers: new Headers(), text: never })],
])('calls fail with a fetch that ignores its signal and never %s', (_name, fetch) =>
  expectFailures(new KvClient('store.test', { fetch })),
);

test.each<[string, boolean, (handler: DispatchHandler) => void]>([
  ['does nothing', true, () => undefined],
  ['ignores the abort', false, (handler) => handler.onConnect(() => undefined)],
  [
    'throws',
    true,
    () => {
      throw new Error('closed');
    },
  ],
])('a request fails once at a dispatcher that %s', async (_name, isUnsent, act) => {
  const controller = new AbortController();
  const deadline = new Deadline(60_000, controller.signal);
  const outcomes: unknown[] = [];
  const handler = await new Promise<DispatchHandler>((resolve) => {
    let given: DispatchHandler;
    const record = (outcome: unknown) => {
      outcomes.push(outcome);
      resolve(given);
    };
    const request = { method: 'PUT', baseUrl: 'http://store.test', path: '/', headers: {} };
    const dispatch = (_options: unknown, each: DispatchHandler) => {
      setImmediate(() => controller.abort());
      act((given = each));
    };
    const listener = { onAnswer: record, onFailure: record };
    new Origin(request.baseUrl, {}).send({ dispatch }, request, deadline, listener);
  });
  deadline.stop();
  const abort = jest.fn();
  handler.onConnect(abort);
  handler.onComplete();
  expect(abort).toHaveBeenCalled();
  expect(outcomes).toEqual([expect.objectContaining({ isUnsent })]);
});
