/** Tests which frames are resent after each way in which a connection can end. The test sets the clock. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import type { Timers } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { SyslogStream } from './syslog-stream.ts';

const ALERT = Object.assign(new Error('alert'), { code: 'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA' });

let server: Server;
let peers: { readonly socket: Socket; received: string }[];
let client: Socket;
let stream: SyslogStream;
let nowMs: number;
let hasTls: boolean;
let probationEnds: boolean;

beforeEach(async () => {
  [peers, nowMs, hasTls, probationEnds] = [[], 0, true, true];
  server = createServer((socket) => {
    const peer = { socket, received: '' };
    peers.push(peer);
    socket.on('error', () => undefined).on('data', (data) => (peer.received += data.toString()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const timers: Timers = {
    ...systemTimers,
    after: (_, callback) => systemTimers.after(0, probationEnds ? callback : () => undefined),
  };
  stream = new SyslogStream(dial, { clock: { ...systemClock, monotonicMs: () => nowMs }, timers });
});
afterEach(() => {
  stream.close();
  server.close();
});

/** TLS is only imitated. `syslog.test.ts` has real handshakes and alerts. */
function dial(): Socket {
  client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  if (hasTls) Object.assign(client, { encrypted: true });
  return client.on('connect', () => client.emit('secureConnect'));
}

function write(frames: string): Promise<void> {
  return stream.write(frames, new AbortController().signal);
}

/** Waits until the data on the latest connection ends with `frames`, and returns all of it. */
async function receivedUpTo(frames: string): Promise<string> {
  await eventually('they have arrived', () => peers.at(-1)?.received.endsWith(frames) === true);
  return peers.at(-1)!.received;
}

async function send(frames: string): Promise<string> {
  await write(frames);
  return receivedUpTo(frames);
}

async function end(how: 'alert' | 'reset' | 'close', afterMs: number): Promise<void> {
  nowMs += afterMs;
  const { socket } = peers.at(-1)!;
  if (how === 'alert') client.destroy(ALERT);
  else if (how === 'reset') socket.resetAndDestroy();
  else socket.end();
  await new Promise((resolve) => client.once('close', resolve));
}

test.each([
  ['tls', 'alert', 86_400, 'abc'],
  ['tls', 'reset', 299, 'abc'],
  ['tcp', 'reset', 299, 'abc'],
  ['tls', 'close', 19, 'abc'],
  ['tls', 'reset', 300, 'c'],
  ['tls', 'close', 20, 'c'],
  ['tcp', 'close', 1, 'c'],
] as const)(
  '%s: on %s after %d s, the next connection carries %s',
  async (transport, how, seconds, expected) => {
    hasTls = transport === 'tls';
    await send('a');
    await send('b');
    await end(how, seconds * 1_000);
    expect(await send('c')).toBe(expected);
  },
);

test.each([
  ['reset', 299, 0],
  ['reset', 300, 1],
  ['close', 0.5, 1],
  ['close', 1, 0],
] as const)(
  'a %s %d s after the last write counts as %d interruptions',
  async (how, seconds, count) => {
    hasTls = false;
    stream.onInterrupted = jest.fn();
    await send('a');
    await end(how, seconds * 1_000);
    await send('b');
    expect(stream.onInterrupted).toHaveBeenCalledTimes(count);
  },
);

test('a refusal during the probation fails the write, and earlier frames stay kept', async () => {
  await send('a');
  await end('close', 1_000);
  probationEnds = false;
  const failed = expect(write('b')).rejects.toThrow('closed the new connection');
  await receivedUpTo('b');
  await end('close', 0);
  await failed;
  probationEnds = true;
  expect(await send('bc')).toBe('abc');
});

test('late refusals are reported continuously, until a connection lasts twice as long', async () => {
  await send('a');
  for (const frame of 'bcd') {
    await end('close', 5_000);
    await send(frame);
    expect(stream.refusal).toContain('cert_file');
  }
  expect(peers.at(-1)?.received).toBe('abcd');
  nowMs += 10_001;
  expect(stream.refusal).toBeUndefined();
});

test('nothing is kept once the server has read more than socket buffers hold', async () => {
  await write('a'.repeat(16 * 1024 * 1024));
  await send('b');
  stream.onInterrupted = jest.fn();
  await end('reset', 0);
  expect(await send('c')).toHaveLength(1);
  expect(stream.onInterrupted).toHaveBeenCalledTimes(1);
});
