/** Compressed messages from grpc-js, and harmful ones from a hostile peer. */
import { randomBytes } from 'node:crypto';
import { deflateSync, gzipSync } from 'node:zlib';
import { Client, compressionAlgorithms, credentials } from '@grpc/grpc-js';
import { rethrow } from '@kvstore/testing';
import { FrameType, SettingId } from '../http2/protocol.ts';
import {
  frame,
  headers,
  prefix,
  RawClient,
  REQUEST,
  uint32,
} from '../http2/raw-client.test-support.ts';
import { Decompressor } from './decompress.ts';
import { RpcServer } from './rpc-server.ts';

const MIB = 1024 * 1024;
const MESSAGE_BYTES_MAX = 16 * MIB;
/** Messages of this method are limited to 64 KiB. */
const STREAM = '/test.Test/Stream';
const raws: RawClient[] = [];
let server: RpcServer;
let port: number;
let calls: number;

beforeEach(async () => {
  calls = 0;
  server = new RpcServer({
    messageBytesMax: MESSAGE_BYTES_MAX,
    bufferedBytesMax: MIB,
    onError: rethrow,
  });
  server.unary('/test.Test/Echo', (bytes, call) => call.respond(bytes));
  server.unary('/test.Test/Size', (bytes, call) => {
    calls++;
    call.respond(uint32(bytes.length));
  });
  server.bidiStream(STREAM, (bytes, call) => call.write(bytes));
  port = await server.listen('127.0.0.1', 0);
});
afterEach(async () => {
  for (const peer of raws.splice(0)) peer.close();
  await server.close(0);
});

function raw(): RawClient {
  const peer = new RawClient(port).greet([SettingId.initialWindowSize, MIB]);
  peer.send(frame(FrameType.windowUpdate, 0, 0, uint32(MIB)));
  raws.push(peer);
  return peer;
}

/** The frames of a call whose message is marked as compressed. */
function compressedCall(
  id: number,
  coding: string,
  compressed: Buffer,
  path = '/test.Test/Size',
): Buffer {
  const body = Buffer.concat([prefix(compressed.length, 1), compressed]);
  const fields = {
    ...REQUEST,
    ':path': path,
    ...(coding === '' ? {} : { 'grpc-encoding': coding }),
  };
  const frames = [headers(id, fields)];
  for (let at = 0; at < body.length; at += 16_384) {
    const last = at + 16_384 >= body.length;
    frames.push(frame(FrameType.data, last ? 1 : 0, id, body.subarray(at, at + 16_384)));
  }
  return Buffer.concat(frames);
}

async function statusOf(coding: string, compressed: Buffer, path?: string): Promise<string> {
  const peer = raw();
  peer.send(compressedCall(1, coding, compressed, path));
  return (await peer.response(1)).fields['grpc-status']!;
}

test.each([
  ['deflate', compressionAlgorithms.deflate],
  ['gzip', compressionAlgorithms.gzip],
])(
  'small and large messages that grpc-js compresses with %s are accepted',
  async (_name, algorithm) => {
    const same = (bytes: Buffer): Buffer => bytes;
    const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
      'grpc.default_compression_algorithm': algorithm,
      'grpc.max_receive_message_length': -1,
    });
    const echo = (path: string, bytes: Buffer): Promise<Buffer | undefined> =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, same, same, bytes, (error, reply) =>
          error === null ? resolve(reply) : reject(error),
        );
      });
    try {
      for (const size of [0, 1, 60_000, 66_000, 5 * MIB]) {
        const bytes = Buffer.alloc(size, 7);
        expect((await echo('/test.Test/Echo', bytes))?.equals(bytes)).toBe(true);
        if (size < 64 * 1024) expect((await echo(STREAM, bytes))?.equals(bytes)).toBe(true);
      }
    } finally {
      client.close();
    }
  },
);

test('the response is not compressed, and lists the accepted encodings', async () => {
  const peer = raw();
  peer.send(compressedCall(1, 'gzip', gzipSync(Buffer.from('abc'))));
  const { fields, body } = await peer.response(1);
  expect(fields['grpc-accept-encoding']).toBe('identity,deflate,gzip');
  expect(body).toEqual(Buffer.concat([prefix(4), uint32(3)]));
});

const compressed = gzipSync(Buffer.alloc(100_000, 1));
test.each([
  ['no coding', '', compressed, '13'],
  ['the coding "identity"', 'identity', compressed, '13'],
  ['a coding that is not known', 'snappy', compressed, '12'],
  ['another coding than it has', 'deflate', compressed, '13'],
  ['bytes at random', 'gzip', Buffer.from('no gzip at all'), '13'],
  ['an end that is cut off', 'gzip', compressed.subarray(0, -9), '13'],
  ['no bytes', 'gzip', Buffer.alloc(0), '0'],
])('a compressed message with %s', async (_what, coding, bytes, expected) => {
  expect(await statusOf(coding, bytes)).toBe(expected);
  if (expected !== '0') expect(calls).toBe(0);
});

test('an unknown encoding is refused with a list of the supported ones', async () => {
  const peer = raw();
  peer.send(compressedCall(1, 'br', compressed));
  expect((await peer.response(1)).fields['grpc-accept-encoding']).toBe('identity,deflate,gzip');
});

test('the size limit applies to the decompressed message', async () => {
  expect(await statusOf('gzip', gzipSync(Buffer.alloc(MESSAGE_BYTES_MAX)))).toBe('0');
  expect(await statusOf('gzip', gzipSync(Buffer.alloc(MESSAGE_BYTES_MAX + 1)))).toBe('8');
  expect(await statusOf('deflate', deflateSync(Buffer.alloc(64 * 1024)), STREAM)).toBe('0');
  expect(await statusOf('deflate', deflateSync(Buffer.alloc(64 * 1024 + 1)), STREAM)).toBe('8');
});

test('many concurrent decompression bombs use the memory of one', async () => {
  const bomb = gzipSync(Buffer.alloc(40 * MIB));
  const peer = raw();
  const ids = Array.from({ length: 20 }, (_, i) => 2 * i + 1);
  const before = process.memoryUsage().arrayBuffers;
  let peak = 0;
  let ended = false;
  const answers = Promise.all(ids.map((id) => peer.response(id))).finally(() => (ended = true));
  for (const id of ids) peer.send(compressedCall(id, 'gzip', bomb));
  while (!ended) {
    peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  expect((await answers).map(({ fields }) => fields['grpc-status'])).toEqual(ids.map(() => '8'));
  // The memory of one decompressed message stays in use until it is collected.
  expect(peak).toBeLessThan((ids.length / 2) * MESSAGE_BYTES_MAX);
});

test('a call that is cancelled while it waits is not handled, and gives its memory back', async () => {
  const large = gzipSync(Buffer.concat([Buffer.alloc(4 * MIB), randomBytes(300_000)]));
  const peer = raw();
  for (let round = 0; round < 5; round++) {
    const [first, second] = [4 * round + 1, 4 * round + 3];
    peer.send(compressedCall(first, 'gzip', large), compressedCall(second, 'gzip', large));
    peer.send(frame(FrameType.rstStream, 0, second, uint32(8)));
    expect((await peer.response(first)).fields['grpc-status']).toBe('0');
  }
  await peer.ping();
  expect(calls).toBe(5);
});

test.each([1_000, 100_000])(
  'a message of %i bytes stays compressed until there is memory for it',
  async (bytes) => {
    const decompressor = new Decompressor(MIB, bytes);
    const add = () => {
      const { promise, resolve } = Promise.withResolvers<unknown>();
      const call = {
        coding: 'gzip',
        compressed: gzipSync(Buffer.alloc(bytes)),
        onDecompressed: jest.fn(resolve),
        done: promise,
      };
      decompressor.add(call);
      return call;
    };
    const [first, cancelled, last] = [add(), add(), add()];
    await first.done;
    decompressor.release(cancelled, 0);
    decompressor.release(first, bytes);
    await last.done;
    expect(cancelled.onDecompressed).not.toHaveBeenCalled();
  },
);
