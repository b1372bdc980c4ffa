/** Tests calls that are answered by a stream of messages, with grpc-js and with raw frames. */
import { createServer } from 'node:net';
import {
  Client,
  type ClientReadableStream,
  credentials,
  type Metadata,
  status,
  type CallOptions,
} from '@grpc/grpc-js';
import { listenLocally } from '@kvstore/testing';
import type { Http2Limits } from '../http2/limits.ts';
import { ErrorCode, Flag, FrameType, SettingId } from '../http2/protocol.ts';
import {
  frame,
  headers,
  message,
  prefix,
  RawClient,
  REQUEST,
  settings,
  uint32,
} from '../http2/raw-client.test-support.ts';
import { RpcServer } from './rpc-server.ts';
import type { StreamCall } from './stream-call.ts';
import type { UnaryCall } from './unary-call.ts';

const HOLD = '/test.Test/Hold';
const CHAT = '/test.Test/Chat';
const UNARY = '/test.Test/Unary';
const MIB = 1024 * 1024;
const NOTHING = Buffer.alloc(0);
const same = (bytes: Buffer): Buffer => bytes;

let server: RpcServer;
let client: Client;
let port: number;
/** Calls of Hold, in the order of their handlers. */
let calls: StreamCall[];
/** Calls whose `onEnd` was called. */
let ended: StreamCall[];
let errors: unknown[];
let unary: UnaryCall | undefined;
const raws: RawClient[] = [];

async function listen(limits: Partial<Http2Limits> = {}): Promise<void> {
  calls = [];
  ended = [];
  errors = [];
  unary = undefined;
  server = new RpcServer({
    messageBytesMax: 16 * MIB,
    bufferedBytesMax: 64 * MIB,
    limits,
    onError: (error) => errors.push(error),
  });
  server.serverStream(HOLD, (bytes, call) => {
    if (bytes.toString() === 'throw') throw new TypeError('secret');
    calls.push(call);
    call.onEnd = () => ended.push(call);
    if (bytes.toString() === 'write') call.write(Buffer.alloc(100));
  });
  server.bidiStream(CHAT, (bytes, call) => {
    if (bytes.toString() === 'throw') throw new TypeError('secret');
    if (bytes.toString() === 'bye') call.end({ code: status.ABORTED, message: 'Bye.' });
    else call.write(bytes);
  });
  server.unary(UNARY, (_bytes, call) => (unary = call));
  port = await server.listen('127.0.0.1', 0);
  client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1,
  });
}

async function stop(): Promise<void> {
  client.close();
  for (const peer of raws.splice(0)) peer.close();
  await server.close(0);
}

/** A source of 100 kB parts, with a count of how many were consumed. */
function parts(count: number) {
  const taken = { count: 0, isClosed: false };
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      for (; taken.count < count; taken.count++) yield Buffer.alloc(100_000, taken.count + 1);
    } finally {
      taken.isClosed = true;
    }
  }
  return { taken, all: all() };
}

async function restart(limits: Partial<Http2Limits>): Promise<void> {
  await stop();
  await listen(limits);
}

beforeEach(() => listen());
afterEach(stop);

function raw(...entries: readonly (readonly [number, number])[]): RawClient {
  const peer = new RawClient(port).greet(...entries);
  raws.push(peer);
  return peer;
}

function open(id: number, path = HOLD, fields: Readonly<Record<string, string>> = {}): Buffer {
  const head = headers(id, { ...REQUEST, ':path': path, ...fields });
  return Buffer.concat([head, message(id, NOTHING)]);
}

function widen(id: number, by: number): Buffer {
  return frame(FrameType.windowUpdate, 0, id, uint32(by));
}

/** Waits until `holds` returns true. Meanwhile PINGs check that this connection works. */
async function until(holds: () => boolean, peer = raw()): Promise<void> {
  while (!holds()) await peer.ping();
}

interface Watched {
  readonly call: ClientReadableStream<Buffer>;
  readonly seen: Buffer[];
  readonly end: Promise<{ code: number; details: string; metadata: Metadata }>;
}

function watch(options: CallOptions = {}, request = NOTHING): Watched {
  const call = client.makeServerStreamRequest(HOLD, same, same, request, options);
  const seen: Buffer[] = [];
  call.on('data', (bytes: Buffer) => seen.push(bytes));
  call.on('error', () => undefined);
  return { call, seen, end: new Promise((resolve) => call.on('status', resolve)) };
}

test('a retired connection takes no new calls, and its open ones go on until the server closes', async () => {
  const kept = watch();
  await until(() => calls.length === 1);
  const refused = watch();
  await until(() => calls.length === 2);
  calls[1]!.end({ code: status.UNAVAILABLE, message: 'Elsewhere.', retiresConnection: true });
  await refused.end;
  watch();
  await until(() => calls.length === 3);
  expect(calls[2]!.socket).not.toBe(calls[0]!.socket);
  calls[0]!.write(Buffer.from('still open'));
  await until(() => kept.seen.length === 1);
  for (const peer of raws) peer.close();
  await server.close(60_000);
  expect(await kept.end).toMatchObject({ details: 'The server is closing.' });
});

test('messages of any size arrive in order, followed by the status and its metadata', async () => {
  const { seen, end } = watch();
  await until(() => calls.length === 1);
  const sizes = [0, 1, 1_000, 16_379, 16_380, 100_000, 1, 5 * MIB, 0, 3];
  const sent = sizes.map((size, i) => Buffer.alloc(size, i));
  for (const bytes of sent) {
    if (!calls[0]!.write(bytes)) await new Promise<void>((go) => (calls[0]!.onDrain = go));
  }
  calls[0]!.end({ code: status.ABORTED, message: 'Half way.', metadata: { 'x-at': '7' } });
  const { code, details, metadata } = await end;
  expect([code, details, metadata.get('x-at')]).toEqual([status.ABORTED, 'Half way.', ['7']]);
  expect(seen.length).toBe(sent.length);
  expect(seen.every((bytes, i) => bytes.equals(sent[i]!))).toBe(true);
  expect(ended).toEqual([]);
});

test('a call without a message ends, too, and what comes after the end is dropped', async () => {
  const [good, bad] = [watch(), watch()];
  await until(() => calls.length === 2);
  calls[0]!.end();
  calls[1]!.end({ code: status.NOT_FOUND, message: 'No.' });
  for (const call of calls) {
    expect(call.isEnded).toBe(true);
    expect(call.write(Buffer.from('late'))).toBe(false);
    call.end();
  }
  expect(await good.end).toMatchObject({ code: status.OK });
  expect(await bad.end).toMatchObject({ code: status.NOT_FOUND, details: 'No.' });
  expect([good.seen, bad.seen]).toEqual([[], []]);
});

test('a call that is cancelled, late, cut off, or open when the server closes notifies its handler once', async () => {
  const cancelled = watch();
  await until(() => calls.length === 1);
  expect(calls[0]!.timeoutMs).toBeUndefined();
  calls[0]!.write(NOTHING);
  cancelled.call.once('data', () => cancelled.call.cancel());
  expect((await cancelled.end).code).toBe(status.CANCELLED);
  await until(() => ended.length === 1);

  const late = raw();
  late.send(open(1, HOLD, { 'grpc-timeout': '20m' }));
  expect((await late.response(1)).fields['grpc-status']).toBe('4');
  expect(ended.length).toBe(2);

  const lost = raw();
  lost.send(open(1));
  await until(() => calls.length === 3);
  lost.close();
  await until(() => ended.length === 3);

  const last = watch();
  await until(() => calls.length === 4);
  calls[3]!.write(Buffer.from('before'));
  await server.close(10_000);
  expect((await last.end).code).toBe(status.UNAVAILABLE);
  expect(last.seen.map(String)).toEqual(['before']);
  expect(ended).toEqual(calls);
  expect(calls.every(({ isEnded }) => isEnded)).toBe(true);
});

test('a stream that comes while the server closes is UNAVAILABLE', async () => {
  const peer = raw();
  // A pending call keeps the connection open.
  peer.send(headers(1, { ...REQUEST, ':path': UNARY }), message(1, NOTHING));
  await until(() => unary !== undefined);
  const closed = server.close(10_000);
  const chat = headers(5, { ...REQUEST, ':path': CHAT });
  peer.send(open(3), chat);
  for (const id of [3, 5]) expect((await peer.response(id)).fields['grpc-status']).toBe('14');
  expect(calls).toEqual([]);
  unary!.respond(NOTHING);
  await closed;
});

test('on close the status follows the queued messages, and a peer that does not read it is dropped after the grace period', async () => {
  const [late, never] = [
    raw([SettingId.initialWindowSize, 1]),
    raw([SettingId.initialWindowSize, 1]),
  ];
  late.send(open(1));
  await until(() => calls.length === 1);
  never.send(open(1));
  await until(() => calls.length === 2);
  for (const call of calls) call.write(Buffer.from('last'));
  const closed = server.close(600_000);
  expect(ended).toEqual(calls);
  late.send(widen(1, 100));
  const { fields, body } = await late.response(1);
  expect([fields['grpc-status'], body.subarray(5).toString()]).toEqual(['14', 'last']);
  await server.close(0);
  await closed;
  await never.until(() => never.closed);
  expect(never.frames.some(({ id, type }) => id === 1 && type === FrameType.data)).toBe(true);
});

test('a writer is paused and resumed by backpressure, and queued messages are sent in order', async () => {
  const peer = raw([SettingId.initialWindowSize, 100]);
  peer.send(open(1));
  await until(() => calls.length === 1);
  const call = calls[0]!;
  let drained = 0;
  call.onDrain = () => drained++;
  let written = 0;
  const next = (): Buffer => uint32(written++);
  while (call.write(next()));
  expect(call.bufferedBytes).toBeGreaterThan(64 * 1024);
  expect(call.bufferedBytes).toBeLessThan(64 * 1024 + 10);
  peer.send(widen(1, 40_000));
  await peer.ping();
  expect([drained, call.bufferedBytes > 16 * 1024]).toEqual([0, true]);
  peer.send(widen(1, 20_000));
  await peer.ping();
  expect([drained, call.bufferedBytes <= 16 * 1024]).toEqual([1, true]);
  while (call.write(next()));
  call.end();
  peer.send(widen(1, MIB), widen(0, MIB));
  const { body, fields } = await peer.response(1);
  expect([fields['grpc-status'], drained, ended]).toEqual(['0', 1, []]);
  const expected = Array.from({ length: written }, (_, i) => Buffer.concat([prefix(4), uint32(i)]));
  expect(body.equals(Buffer.concat(expected))).toBe(true);
});

test('a writer that ignores backpressure is cut off at 1 MiB, its memory is freed, and other calls continue', async () => {
  const peer = raw([SettingId.initialWindowSize, 0]);
  peer.send(open(1), open(3), widen(3, 1_000));
  await until(() => calls.length === 2);
  const [stuck, other] = calls as [StreamCall, StreamCall];
  let most = 0;
  while (!stuck.isEnded) {
    stuck.write(Buffer.alloc(1_000));
    most = Math.max(most, stuck.bufferedBytes);
  }
  expect(most).toBeGreaterThan(MIB);
  expect(most).toBeLessThan(MIB + 1_010);
  expect([stuck.bufferedBytes, ended]).toEqual([0, [stuck]]);
  // Clients show this as RESOURCE_EXHAUSTED.
  expect(await peer.reset(1)).toBe(ErrorCode.enhanceYourCalm);
  other.write(Buffer.from('on'));
  other.end();
  expect((await peer.response(3)).body.toString()).toContain('on');
});

test('when a connection buffers too much, only the calls that ignored backpressure are cut off', async () => {
  await restart({ queuedBytesMax: 200_000 });
  const peer = raw([SettingId.initialWindowSize, 0]);
  peer.send(open(1), open(3), open(5), open(7));
  await until(() => calls.length === 4);
  const [greedy, ...patient] = calls as [StreamCall, ...StreamCall[]];
  const bytes = Buffer.alloc(1_000);
  for (const call of patient) while (call.write(bytes));
  for (let i = 0; i < 60; i++) greedy.write(bytes);
  peer.send(open(9));
  expect(await peer.reset(9)).toBe(ErrorCode.refusedStream);
  expect(greedy.isEnded).toBe(false);
  for (let i = 0; i < 20; i++) greedy.write(bytes);
  expect(ended).toEqual([greedy]);
  peer.send(widen(1, MIB), widen(3, MIB), widen(5, MIB), widen(7, MIB), widen(0, MIB));
  for (const call of patient) call.end();
  for (const id of [3, 5, 7]) expect((await peer.response(id)).fields['grpc-status']).toBe('0');
});

test('a deadline that passes while messages wait drops them', async () => {
  const peer = raw([SettingId.initialWindowSize, 3]);
  const fields = { ...REQUEST, ':path': HOLD, 'grpc-timeout': '10m' };
  peer.send(headers(1, fields), message(1, Buffer.from('write')));
  expect(await peer.reset(1)).toBe(ErrorCode.cancel);
  expect([calls[0]!.bufferedBytes, ended]).toEqual([0, calls]);
});

test('a peer that reads nothing for too long is cut off', async () => {
  await restart({ stalledMsMax: 10 });
  const peer = raw([SettingId.initialWindowSize, 0]);
  peer.send(open(1), open(3));
  await until(() => calls.length === 2);
  calls[0]!.write(Buffer.alloc(1));
  expect(await peer.reset(1)).toBe(ErrorCode.enhanceYourCalm);
  // The other call has nothing to send.
  expect(ended).toEqual([calls[0]]);
});

test('a peer that does not read its socket costs only its queued data, and does not affect other connections', async () => {
  const peer = raw([SettingId.initialWindowSize, 0x7fff_ffff]);
  const ids = Array.from({ length: 100 }, (_, i) => 2 * i + 1);
  peer.send(widen(0, 0x7000_0000), ...ids.map((id) => open(id)));
  await until(() => calls.length === ids.length);
  peer.socket.pause();
  const bytes = Buffer.alloc(1_000, 1);
  let written = 0;
  const other = raw();
  // Fills the queues until all calls wait, however much the kernel accepts.
  for (let full = 0; full < ids.length;) {
    full = 0;
    for (const call of calls) {
      if (call.bufferedBytes > 64 * 1024) full++;
      else written++;
      if (call.bufferedBytes <= 64 * 1024) call.write(bytes);
    }
    await other.ping();
  }
  const waiting = calls.reduce((sum, call) => sum + call.bufferedBytes, 0);
  expect(waiting).toBeLessThan(ids.length * (64 * 1024 + 1_005));
  for (const call of calls) call.end();
  peer.socket.resume();
  const isEnd = ({ type, flags }: { type: number; flags: number }): boolean =>
    type === FrameType.headers && (flags & Flag.endStream) !== 0;
  await peer.until(() => peer.frames.filter(isEnd).length === ids.length);
  const got = peer.frames
    .filter(({ type }) => type === FrameType.data)
    .reduce((sum, { payload }) => sum + payload.length, 0);
  expect(got).toBe(written * 1_005);
});

test('messages of one turn are sent in few writes', async () => {
  const writes: number[] = [];
  const local = createServer({ noDelay: true }, (socket) => {
    const write = socket.write.bind(socket);
    socket.write = (chunk: Uint8Array | string): boolean => {
      writes.push(chunk.length);
      return write(chunk);
    };
    server.accept(socket);
  });
  const peer = new RawClient(await listenLocally(local)).greet();
  raws.push(peer);
  const ids = Array.from({ length: 500 }, (_, i) => 2 * i + 1);
  peer.send(...ids.map((id) => open(id)));
  await until(() => calls.length === ids.length);
  await peer.ping();
  writes.length = 0;
  for (const call of calls) call.write(Buffer.alloc(50));
  await peer.next(({ id, type }) => id === 999 && type === FrameType.data);
  // 40 KB fit in one buffer of the connection.
  expect(writes.length).toBe(1);
  local.close();
});

test('a client that stops reading a call holds up no other call of its connection', async () => {
  const [stuck, other] = [watch(), watch()];
  stuck.call.pause();
  await until(() => calls.length === 2);
  const bytes = Buffer.alloc(10_000);
  while (calls[0]!.write(bytes));
  for (let i = 0; i < 500; i++) {
    if (!calls[1]!.write(bytes)) await new Promise<void>((go) => (calls[1]!.onDrain = go));
  }
  calls[1]!.end();
  expect((await other.end).code).toBe(status.OK);
  expect(other.seen.length).toBe(500);
  expect(calls[0]!.bufferedBytes).toBeLessThan(64 * 1024 + 10_010);
  while (!calls[0]!.isEnded) calls[0]!.write(bytes);
  stuck.call.resume();
  expect((await stuck.end).code).toBe(status.RESOURCE_EXHAUSTED);
});

test('a window of the connection that is too small is shared by all streams that wait for it', async () => {
  const peer = raw([SettingId.initialWindowSize, 16 * MIB]);
  const ids = [1, 3, 5, 7, 9, 11, 13, 15];
  peer.send(...ids.map((id) => open(id)));
  await until(() => calls.length === ids.length);
  for (const call of calls) {
    const refill = (): void => {
      while (call.write(Buffer.alloc(1_000)));
    };
    call.onDrain = refill;
    refill();
  }
  for (let i = 0; i < 32; i++) {
    peer.send(widen(0, 16_384));
    await peer.ping();
  }
  const bytesOf = (id: number): number =>
    peer.frames
      .filter((each) => each.id === id && each.type === FrameType.data)
      .reduce((sum, { payload }) => sum + payload.length, 0);
  // The first call sent 64 KiB before there were others to share the window with.
  for (const id of ids.slice(1)) expect(bytesOf(id)).toBeGreaterThanOrEqual(3 * 16_384);
});

test('a large message that is queued in many calls is held in memory once', async () => {
  const peer = raw([SettingId.initialWindowSize, 0]);
  const ids = Array.from({ length: 100 }, (_, i) => 2 * i + 1);
  peer.send(...ids.map((id) => open(id)));
  await until(() => calls.length === ids.length);
  const before = process.memoryUsage().arrayBuffers;
  const shared = Buffer.alloc(4 * MIB, 7);
  for (const call of calls) call.write(shared);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 * shared.length);
  peer.send(widen(199, 5 * MIB), widen(0, 5 * MIB));
  calls.at(-1)!.end();
  expect((await peer.response(199)).body.subarray(5).equals(shared)).toBe(true);
});

test('a thousand calls that wait for windows do not cost the memory of a thousand buffers', async () => {
  const peer = raw([SettingId.initialWindowSize, 0]);
  const ids = Array.from({ length: 1_000 }, (_, i) => 2 * i + 1);
  peer.send(...ids.map((id) => open(id)));
  await until(() => calls.length === ids.length);
  const before = process.memoryUsage().arrayBuffers;
  for (let i = 0; i < 100; i++) for (const call of calls) call.write(Buffer.from([i]));
  const waiting = calls.reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0);
  expect(waiting).toBe(600_000);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(5 * waiting);
  for (const call of calls) call.end();
  peer.send(settings([SettingId.initialWindowSize, 1_000]), widen(0, MIB));
  await peer.next(({ id, flags }) => id === 1_999 && flags === (Flag.endStream | Flag.endHeaders));
  const sent = peer.frames.filter(({ type }) => type === FrameType.data);
  expect(sent.length).toBe(1_000);
  expect(sent.every(({ payload }) => payload.length === 600 && payload[599] === 99)).toBe(true);
});

test('thousands of calls on ten connections have every message, in order', async () => {
  const clients = Array.from(
    { length: 10 },
    () =>
      // Why this option: clients with the same target would share a connection.
      new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
        'grpc.use_local_subchannel_pool': 1,
      }),
  );
  const seen: string[] = [];
  const ends = clients.flatMap((each) =>
    Array.from({ length: 300 }, () => {
      const call = each.makeServerStreamRequest(HOLD, same, same, NOTHING);
      const at = seen.push('') - 1;
      call.on('data', (bytes: Buffer) => (seen[at] += bytes.toString()));
      call.on('error', () => undefined);
      return new Promise<{ code: number }>((resolve) => call.on('status', resolve));
    }),
  );
  await until(() => calls.length === ends.length);
  for (const text of ['a', 'b', 'c']) {
    for (const call of calls) call.write(Buffer.from(text));
    await new Promise(setImmediate);
  }
  for (const call of calls) call.end();
  const codes = (await Promise.all(ends)).map(({ code }) => code);
  expect([new Set(codes), new Set(seen)]).toEqual([new Set([0]), new Set(['abc'])]);
  for (const each of clients) each.close();
});

test('an exception ends its call with INTERNAL, and no other', async () => {
  expect(await watch({}, Buffer.from('throw')).end).toMatchObject({ code: status.INTERNAL });
  const peer = raw([SettingId.initialWindowSize, 0]);
  peer.send(open(1), open(3));
  await until(() => calls.length === 2);
  calls[0]!.onDrain = () => {
    throw new TypeError('of onDrain');
  };
  calls[1]!.onEnd = () => {
    throw new TypeError('of onEnd');
  };
  while (calls[0]!.write(Buffer.alloc(1_000)));
  peer.send(widen(1, MIB), widen(0, MIB), frame(FrameType.rstStream, 0, 3, uint32(8)));
  expect((await peer.response(1)).fields['grpc-status']).toBe('13');
  await peer.ping();
  expect(errors.map(String)).toEqual([
    'TypeError: secret',
    'TypeError: of onEnd',
    'TypeError: of onDrain',
  ]);
});

test('a message above the limit ends the call', async () => {
  const { end } = watch();
  await until(() => calls.length === 1);
  expect(calls[0]!.write(Buffer.alloc(16 * MIB + 1))).toBe(false);
  expect((await end).code).toBe(status.RESOURCE_EXHAUSTED);
  expect(ended).toEqual(calls);
});

describe('bidirectional streams', () => {
  test('keep messages separate, and end when the caller ends its side', async () => {
    const call = client.makeBidiStreamRequest(CHAT, same, same);
    const seen: string[] = [];
    call.on('data', (bytes: Buffer) => {
      if (seen.push(bytes.toString()) === 3) call.end();
    });
    const end = new Promise((resolve) => call.on('status', resolve));
    for (const text of ['a', '', 'b']) call.write(Buffer.from(text));
    expect(await end).toMatchObject({ code: status.OK });
    expect(seen).toEqual(['a', '', 'b']);
  });

  test('may be ended by the server, and report invalid messages with a status', async () => {
    const peer = raw();
    const open = (id: number): Buffer => headers(id, { ...REQUEST, ':path': CHAT });
    peer.send(open(1), message(1, Buffer.from('bye'), 0));
    expect((await peer.response(1)).fields).toMatchObject({ 'grpc-status': '10' });
    expect(await peer.reset(1)).toBe(ErrorCode.noError);
    peer.send(open(3), message(3, Buffer.from('throw'), 0));
    expect((await peer.response(3)).fields['grpc-status']).toBe('13');
    peer.send(open(5), frame(FrameType.data, 0, 5, prefix(65_537)));
    expect((await peer.response(5)).fields['grpc-status']).toBe('8');
    peer.send(open(7), frame(FrameType.data, 1, 7, prefix(10)));
    expect((await peer.response(7)).fields['grpc-status']).toBe('12');
    // Data after the end of a call is ignored.
    peer.send(message(1, Buffer.from('late'), 0));
    await peer.ping();
  });
});

describe('one message in parts', () => {
  test('arrives whole, and its parts are pulled as the peer reads them', async () => {
    const peer = raw([SettingId.initialWindowSize, 150_000]);
    peer.send(open(1));
    await until(() => calls.length === 1, peer);
    const { taken, all } = parts(10);
    const sent = calls[0]!.writeInParts(1_000_000, all);
    await peer.until(() => bytesOf(peer) >= 60_000);
    await peer.ping();
    expect(taken.count).toBeLessThan(4);
    peer.send(widen(0, 2_000_000), widen(1, 2_000_000));
    await sent;
    const { body, fields } = await peer.response(1);
    expect([body.length, body.readUInt32BE(1), fields['grpc-status']]).toEqual([
      1_000_005,
      1_000_000,
      '0',
    ]);
    expect([body[5], body.at(-1)]).toEqual([1, 10]);
  });

  test('ends with the call, and closes its source', async () => {
    const peer = raw([SettingId.initialWindowSize, 10]);
    peer.send(open(1));
    await until(() => calls.length === 1, peer);
    const { taken, all } = parts(10);
    const sent = calls[0]!.writeInParts(1_000_000, all);
    peer.send(frame(FrameType.rstStream, 0, 1, uint32(ErrorCode.cancel)));
    await sent;
    expect(taken.isClosed).toBe(true);
  });
});

function bytesOf(peer: RawClient): number {
  const data = peer.frames.filter(({ type }) => type === FrameType.data);
  return data.reduce((sum, { payload }) => sum + payload.length, 0);
}
