/**
 * Tests the server with grpc-js and with raw frames. Streams of messages are tested in
 * `stream-call.test.ts`.
 */
import {
  Client,
  credentials,
  Metadata as ClientMetadata,
  status,
  type CallOptions,
  type ServiceError,
} from '@grpc/grpc-js';
import * as fc from 'fast-check';
import { FrameType } from '../http2/protocol.ts';
import {
  frame,
  headers,
  message,
  prefix,
  RawClient,
  REQUEST,
  uint32,
} from '../http2/raw-client.test-support.ts';
import { RpcServer, type RpcServerOptions } from './rpc-server.ts';
import type { UnaryCall } from './unary-call.ts';

const ECHO = '/test.Test/Echo';
const MESSAGE_BYTES_MAX = 24 * 1024 * 1024;
let server: RpcServer;
let client: Client;
let port: number;
let last: UnaryCall | undefined;
let errors: unknown[];
const raws: RawClient[] = [];

const same = (bytes: Buffer): Buffer => bytes;

async function listen(options: Partial<RpcServerOptions> = {}): Promise<void> {
  server = new RpcServer({
    messageBytesMax: MESSAGE_BYTES_MAX,
    bufferedBytesMax: 64 * 1024 * 1024,
    ...options,
    onError: (error) => errors.push(error),
  });
  server.unary(ECHO, (bytes, call) => {
    last = call;
    call.respond(bytes);
  });
  server.unary('/test.Test/Hold', (_bytes, call) => (last = call));
  server.unary('/test.Test/Throw', () => {
    throw new TypeError('secret');
  });
  server.unary('/test.Test/Large', (_bytes, call) =>
    call.respond(Buffer.alloc(MESSAGE_BYTES_MAX + 1)),
  );
  server.unary('/test.Test/Fail', (bytes, call) =>
    call.fail({
      code: status.FAILED_PRECONDITION,
      message: bytes.toString(),
      metadata: { 'x-text': 'a b', 'x-bytes-bin': Uint8Array.of(0, 255, 1) },
    }),
  );
  port = await server.listen('127.0.0.1', 0);
}

beforeEach(async () => {
  last = undefined;
  errors = [];
  await listen();
  client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1,
    'grpc.max_send_message_length': -1,
  });
});

afterEach(async () => {
  client.close();
  for (const raw of raws.splice(0)) raw.close();
  await server.close(0);
});

function raw(): RawClient {
  const one = new RawClient(port).greet();
  raws.push(one);
  return one;
}

function unary(
  path: string,
  bytes: Buffer,
  metadata = new ClientMetadata(),
  options: CallOptions = {},
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, same, same, bytes, metadata, options, (error, reply) =>
      error === null ? resolve(reply as Buffer) : reject(error),
    );
  });
}

async function refusal(call: Promise<unknown>): Promise<ServiceError> {
  const outcome = await call.then(
    () => undefined,
    (error: unknown) => error as ServiceError,
  );
  if (outcome === undefined) throw new Error('expected the call to be refused');
  return outcome;
}

test('messages of any size are echoed unchanged', async () => {
  for (const size of [0, 1, 16_379, 16_384, 65_536, 1_000_000, 16 * 1024 * 1024]) {
    const bytes = Buffer.alloc(size, size & 0xff);
    expect((await unary(ECHO, bytes)).equals(bytes)).toBe(true);
  }
});

test('random messages are echoed unchanged', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40_000 }), async (bytes) => {
      expect((await unary(ECHO, Buffer.from(bytes))).equals(bytes)).toBe(true);
    }),
    { numRuns: 50 },
  );
});

test('many concurrent calls each get their own response', async () => {
  const bytes = Array.from({ length: 1_000 }, (_, i) => Buffer.alloc(i * 7, i & 0xff));
  const replies = await Promise.all(bytes.map((each) => unary(ECHO, each)));
  expect(replies.every((reply, i) => reply.equals(bytes[i]!))).toBe(true);
});

test('concurrent large messages share the flow-control windows', async () => {
  const bytes = Array.from({ length: 8 }, (_, i) => Buffer.alloc(4_000_000, i));
  const replies = await Promise.all(bytes.map((each) => unary(ECHO, each)));
  expect(replies.every((reply, i) => reply.equals(bytes[i]!))).toBe(true);
});

test('metadata and deadline reach the handler', async () => {
  const metadata = new ClientMetadata();
  metadata.set('x-text', 'hello there');
  await unary(ECHO, Buffer.alloc(0), metadata, { deadline: Date.now() + 5_000 });
  expect(last!.metadata.get('x-text')).toBe('hello there');
  expect(last!.timeoutMs).toBeGreaterThan(4_000);
  expect(last!.timeoutMs).toBeLessThanOrEqual(5_000);
  await unary(ECHO, Buffer.alloc(0));
  expect(last!.timeoutMs).toBeUndefined();
});

test('spaces around a value are trimmed', async () => {
  const peer = raw();
  const fields = { ...REQUEST, 'x-text': ' \ta b\t ', 'x-none': ' ', 'grpc-timeout': '1H ' };
  peer.send(headers(1, fields), message(1, Buffer.alloc(0)));
  expect((await peer.response(1)).fields['grpc-status']).toBe('0');
  expect([last!.metadata.get('x-text'), last!.metadata.get('x-none')]).toEqual(['a b', '']);
  expect(last!.timeoutMs).toBe(3_600_000);
});

test('a failure carries its message in any script, and its metadata', async () => {
  for (const text of ['plain', '50% of é, 😀\n"x"', ' ', 'x'.repeat(5_000)]) {
    const error = await refusal(unary('/test.Test/Fail', Buffer.from(text)));
    expect(error.code).toBe(status.FAILED_PRECONDITION);
    expect(error.details).toBe(text);
    expect(error.metadata.get('x-text')).toEqual(['a b']);
    expect(error.metadata.get('x-bytes-bin')).toEqual([Buffer.from([0, 255, 1])]);
  }
});

test('a failure larger than a frame is sent whole', async () => {
  const peer = raw();
  const text = Buffer.alloc(40_000, 0x61);
  const parts = [text.subarray(0, 16_000), text.subarray(16_000, 32_000), text.subarray(32_000)];
  peer.send(headers(1, { ...REQUEST, ':path': '/test.Test/Fail' }));
  peer.send(frame(FrameType.data, 0, 1, prefix(text.length)));
  for (const [i, part] of parts.entries())
    peer.send(frame(FrameType.data, i === 2 ? 1 : 0, 1, part));
  await peer.next(({ type, flags }) => type === FrameType.continuation && flags === 4);
  const block = peer.frames.filter(({ id }) => id === 1).map(({ payload }) => payload);
  expect(Buffer.concat(block).includes(text)).toBe(true);
});

test('an unknown method is UNIMPLEMENTED', async () => {
  for (const path of ['/test.Test/No', '/']) {
    expect((await refusal(unary(path, Buffer.alloc(0)))).code).toBe(status.UNIMPLEMENTED);
  }
});

test('a handler that throws gives INTERNAL, with details for the server but not for the caller', async () => {
  const error = await refusal(unary('/test.Test/Throw', Buffer.from('{}')));
  expect(error.code).toBe(status.INTERNAL);
  expect(error.details).not.toContain('secret');
  expect(errors.map(String)).toEqual(['TypeError: secret']);
});

test('a message above the limit is RESOURCE_EXHAUSTED in both directions', async () => {
  const error = await refusal(unary(ECHO, Buffer.alloc(MESSAGE_BYTES_MAX + 1)));
  expect(error.code).toBe(status.RESOURCE_EXHAUSTED);
  expect((await refusal(unary('/test.Test/Large', Buffer.alloc(0)))).code).toBe(
    status.RESOURCE_EXHAUSTED,
  );
});

test('a message above the limit is refused before it is sent', async () => {
  const peer = raw();
  peer.send(headers(1), frame(FrameType.data, 0, 1, prefix(MESSAGE_BYTES_MAX + 1)));
  expect((await peer.response(1)).fields['grpc-status']).toBe('8');
});

test.each([
  ['begun', 100_000],
  ['whole', 200_000],
])(
  'a message that is %s holds its memory until its stream ends, and the queue behind it is bounded',
  async (_state, sent) => {
    client.close();
    await server.close(0);
    await listen({ bufferedBytesMax: 300_000 });
    client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
    const peer = raw();
    const begin = (id: number) =>
      peer.send(headers(id), frame(FrameType.data, 0, id, prefix(200_000)));
    begin(1);
    for (let at = 0; at < sent; at += 10_000)
      peer.send(frame(FrameType.data, 0, 1, Buffer.alloc(10_000)));
    for (const id of [3, 5, 7]) begin(id);
    expect((await peer.response(7)).fields['grpc-status']).toBe('8');
    for (const id of [1, 3, 5]) peer.send(frame(FrameType.rstStream, 0, id, uint32(8)));
    await peer.ping();
    const bytes = Buffer.alloc(290_000, 7);
    expect((await unary(ECHO, bytes)).equals(bytes)).toBe(true);
  },
);

test('large messages that exceed the budget together wait for each other', async () => {
  client.close();
  await server.close(0);
  await listen({ bufferedBytesMax: 2_000_000 });
  client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const echo = () =>
    new Promise((resolve) =>
      client.makeUnaryRequest(ECHO, same, same, Buffer.alloc(900_000), resolve),
    );
  expect(new Set(await Promise.all(Array.from({ length: 10 }, echo)))).toEqual(new Set([null]));
});

test('a message above the whole budget is refused with that limit, and not as an overload', async () => {
  await server.close(0);
  await listen({ bufferedBytesMax: 300_000 });
  const peer = raw();
  peer.send(headers(1), frame(FrameType.data, 0, 1, prefix(300_001)));
  const { fields } = await peer.response(1);
  expect(decodeURIComponent(fields['grpc-message'] ?? '')).toContain('the limit is 300000');
});

test('small messages also count against the budget, unless their frame ends the stream', async () => {
  await server.close(0);
  await listen({ bufferedBytesMax: 1_000 });
  const peer = raw();
  const bytes = Buffer.alloc(400);
  for (const id of [1, 3, 5]) peer.send(headers(id), message(id, bytes, 0));
  expect((await peer.response(5)).fields['grpc-status']).toBe('8');
  peer.send(headers(7), message(7, Buffer.alloc(900)));
  expect((await peer.response(7)).fields['grpc-status']).toBe('0');
  for (const id of [1, 3]) peer.send(frame(FrameType.data, 1, id));
  for (const id of [1, 3]) expect((await peer.response(id)).fields['grpc-status']).toBe('0');
  peer.send(headers(9), message(9, Buffer.alloc(900), 0), frame(FrameType.data, 1, 9));
  expect((await peer.response(9)).fields['grpc-status']).toBe('0');
});

test.each([
  ['an unknown flag', '3', [prefix(0, 2)]],
  ['no message', '12', []],
  ['two messages', '12', [prefix(0), prefix(0)]],
  ['half a prefix', '12', [Buffer.alloc(3)]],
  ['half a message', '12', [prefix(10), Buffer.alloc(5)]],
])('%s has the status %s, and no reset', async (_what, code, parts) => {
  const peer = raw();
  peer.send(headers(1), frame(FrameType.data, 1, 1, Buffer.concat(parts)));
  const { fields } = await peer.response(1);
  expect([fields[':status'], fields['content-type']]).toEqual(['200', 'application/grpc']);
  expect(fields['grpc-status']).toBe(code);
  await peer.ping();
  expect(peer.frames.some(({ type }) => type === FrameType.rstStream)).toBe(false);
});

test('a message in frames of one byte is one message', async () => {
  const peer = raw();
  const bytes = Buffer.concat([prefix(3), Buffer.from('abc')]);
  peer.send(headers(1));
  for (const byte of bytes) peer.send(frame(FrameType.data, 0, 1, Uint8Array.of(byte)));
  peer.send(frame(FrameType.data, 1, 1));
  expect((await peer.response(1)).body).toEqual(bytes);
});

test.each([
  ['another content type', { 'content-type': 'application/json' }, '415'],
  ['no content type', { 'content-type': '' }, '415'],
  ['gRPC-Web', { 'content-type': 'application/grpc-web' }, '415'],
  ['GET', { ':method': 'GET' }, '405'],
])('%s is rejected as not gRPC', async (_what, fields, expected) => {
  const peer = raw();
  peer.send(headers(1, { ...REQUEST, ...fields }), message(1, Buffer.alloc(0)));
  expect((await peer.response(1)).fields[':status']).toBe(expected);
});

test('subtypes of the content type are gRPC', async () => {
  for (const [i, type] of ['application/grpc+proto', 'application/grpc;x=y'].entries()) {
    const peer = raw();
    peer.send(headers(1, { ...REQUEST, 'content-type': type }), message(1, Buffer.alloc(i)));
    expect((await peer.response(1)).fields['grpc-status']).toBe('0');
  }
});

test.each([
  ['1H', 3_600_000],
  ['2M', 120_000],
  ['3S', 3_000],
  ['4m', 4],
  ['5000u', 5],
  ['99999999n', 99.999_999],
])('grpc-timeout %s is %d ms', async (text, expected) => {
  const peer = raw();
  peer.send(headers(1, { ...REQUEST, 'grpc-timeout': text }), message(1, Buffer.alloc(0)));
  await peer.response(1);
  expect(last!.timeoutMs).toBeCloseTo(expected, 9);
});

test.each(['', '1', 'm', '123456789S', '1s', '-1S', '1.5S'])(
  'grpc-timeout "%s" is INVALID_ARGUMENT',
  async (text) => {
    const peer = raw();
    peer.send(headers(1, { ...REQUEST, 'grpc-timeout': text }), message(1, Buffer.alloc(0)));
    expect((await peer.response(1)).fields['grpc-status']).toBe('3');
  },
);

test('the handler is notified of a cancellation, and its response is dropped', async () => {
  const peer = raw();
  peer.send(headers(1, { ...REQUEST, ':path': '/test.Test/Hold' }), message(1, Buffer.alloc(0)));
  await peer.ping();
  expect(last!.cancelled).toBe(false);
  peer.send(frame(FrameType.rstStream, 0, 1, uint32(8)));
  await peer.ping();
  expect(last!.cancelled).toBe(true);
  last!.respond(Buffer.alloc(1));
  await peer.ping();
  expect(peer.frames.some(({ id }) => id === 1)).toBe(false);
});

test('a deadline that passes ends the call at the caller', async () => {
  const error = await refusal(
    unary('/test.Test/Hold', Buffer.alloc(0), new ClientMetadata(), { deadline: Date.now() + 50 }),
  );
  expect(error.code).toBe(status.DEADLINE_EXCEEDED);
  // On a busy machine the client may have given up before it sent the call.
  last?.respond(Buffer.alloc(0));
});

test('calls in flight end when the server closes', async () => {
  const call = unary('/test.Test/Hold', Buffer.alloc(0));
  const probe = raw();
  while (last === undefined) await probe.ping();
  const closed = server.close(10_000);
  last.respond(Buffer.from('done'));
  expect((await call).toString()).toBe('done');
  await closed;
});

test('a server under load closes without losing a call that it accepted', async () => {
  const codes: number[] = [];
  let stop = false;
  const worker = async (): Promise<void> => {
    while (!stop) {
      const error = await unary(ECHO, Buffer.alloc(100)).then(
        () => undefined,
        (error: unknown) => error as ServiceError,
      );
      codes.push(error?.code ?? 0);
      if (error !== undefined) stop = true;
    }
  };
  const workers = Array.from({ length: 50 }, worker);
  while (codes.length < 1_000) await new Promise(setImmediate);
  await server.close(5_000);
  stop = true;
  await Promise.all(workers);
  expect(new Set(codes.filter((code) => code !== 0))).toEqual(new Set([status.UNAVAILABLE]));
});
