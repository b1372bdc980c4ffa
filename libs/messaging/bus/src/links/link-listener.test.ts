/** Tests connections to the link port from other clusters, strangers and broken peers. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Limits } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { dialLink } from './dial-link.ts';
import type { LinkIdentity } from './handshake.ts';
import type { LinkFault } from './link-error.ts';
import {
  encodeGreeting,
  encodeMessage,
  encodePiece,
  HANDSHAKE_BYTES_MAX,
  NONCE_BYTES,
  PieceReader,
} from './link-wire.ts';
import {
  HOST,
  identityOf,
  LANE,
  type LinkedProcess,
  LinkedProcesses,
  subjectOf,
  untilLinked,
} from './links.test-support.ts';

const OTHER = new Uint8Array(32).fill(2);
const never = new AbortController().signal;

let processes: LinkedProcesses;
let b: LinkedProcess;
let sockets: Socket[] = [];
beforeEach(async () => {
  processes = new LinkedProcesses();
  b = await processes.start('b');
});
afterEach(async () => {
  for (const socket of sockets) socket.destroy();
  sockets = [];
  await processes.close();
});

const dial = async (identity: LinkIdentity, lane = LANE): Promise<Socket> => {
  const endpoint = { host: HOST, port: b.listener.port };
  const { socket } = await dialLink(identity, { lane, to: 'b', endpoint }, never);
  sockets.push(socket);
  return socket;
};

/** Sends bytes to the listener of `b`. Resolves when it has closed the connection. */
async function send(...chunks: readonly Uint8Array[]): Promise<void> {
  const socket = connect({ host: HOST, port: b.listener.port });
  sockets.push(socket);
  socket.on('error', () => undefined);
  // `once` from `node:events` is not used, because it rejects on a reset, which also counts as
  // closed here.
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await once(socket, 'connect');
  for (const chunk of chunks) socket.write(chunk);
  socket.resume();
  await closed;
}

test.each<[string, Partial<LinkIdentity>, LinkFault, LinkFault]>([
  ['with another secret', { secret: OTHER }, 'secret', 'secret'],
  ['of another cluster', { cluster: 'prod' }, 'cluster', 'hung-up'],
  ['of another group', { group: 'g1' }, 'cluster', 'hung-up'],
])('a process %s gets no link, and its messages take the bus', async (_, identity, why, heard) => {
  const a = await processes.start('a', identity);
  a.bus.publish(subjectOf('b'), Buffer.from('over the bus'));
  await eventually('it is told', () => a.events.length > 0);
  expect(a.events).toMatchObject([{ kind: 'failed', peer: 'b', why: heard }]);
  expect(b.refusals).toMatchObject([{ why, address: HOST }]);
  expect(b.texts).toEqual(['over the bus']);
  expect(b.listener.incomingLinkCount).toBe(0);
});

test('a process that dials the wrong peer gets no link, and neither does an unknown lane', async () => {
  const a = await processes.start('a');
  processes.endpoints.set('c', { host: HOST, port: b.listener.port });
  a.bus.publish(subjectOf('c'), Buffer.from('not for b'));
  await eventually('it is refused', () => b.refusals.length === 1);
  await expect(dial(identityOf('a'), 'bulk')).rejects.toMatchObject({ code: 'hung-up' });
  expect(b.refusals.map(({ why }) => why)).toEqual(['name', 'name']);
  expect(b.texts).toEqual([]);
});

test('a call for another process counts as that of a member only with the secret', async () => {
  const target = { lane: LANE, to: 'c', endpoint: { host: HOST, port: b.listener.port } };
  const call = (identity: LinkIdentity) => dialLink(identity, target, new AbortController().signal);
  await expect(call(identityOf('a'))).rejects.toMatchObject({ code: 'hung-up' });
  await expect(call({ ...identityOf('a'), secret: OTHER })).rejects.toMatchObject({
    code: 'secret',
  });
  expect(b.refusals).toMatchObject([
    { why: 'name', call: { from: 'a', to: 'c' } },
    { why: 'secret', call: { from: 'a', to: 'c' } },
  ]);
});

test('during a secret rotation, either secret is accepted', async () => {
  const { secret } = identityOf('a') as { readonly secret: Uint8Array };
  const a = await processes.start('a', { secret: [OTHER, secret] });
  const c = await processes.start('c', { secret: [secret, OTHER] });
  await untilLinked(a.bus, 'c');
  await untilLinked(c.bus, 'a');
  await untilLinked(c.bus, 'b');
});

test.each<[string, (heard: Uint8Array) => Uint8Array]>([
  ['makes its proof up', () => randomBytes(32)],
  ['sends back the proof that it was given', (heard) => heard],
])('a listener that %s is given no message', async (_, proofFor) => {
  const taken: Uint8Array[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined);
    const reader = new PieceReader(HANDSHAKE_BYTES_MAX);
    const answers = [() => randomBytes(NONCE_BYTES), proofFor];
    socket.on('data', (chunk: Buffer) => {
      for (const piece of reader.feed(chunk)) {
        const answer = answers.shift();
        if (answer === undefined) taken.push(piece);
        else socket.write(encodePiece(answer(piece)));
      }
    });
  });
  server.listen(0, HOST);
  await once(server, 'listening');
  const a = await processes.start('a');
  processes.endpoints.set('b', { host: HOST, port: (server.address() as AddressInfo).port });
  a.bus.publish(subjectOf('b'), Buffer.from('over the bus'));
  await eventually('it is told', () => a.events.length > 0);
  expect(a.events).toMatchObject([{ kind: 'failed', why: 'secret' }]);
  expect([taken, b.texts]).toEqual([[], ['over the bus']]);
  server.close();
});

test('a new link replaces the former one of the same peer, so that dead ones do not pile up', async () => {
  const first = await dial(identityOf('a'));
  const closed = once(first, 'close');
  first.resume();
  const second = await dial(identityOf('a'));
  await closed;
  expect(second.destroyed).toBe(false);
  expect(b.listener.incomingLinkCount).toBe(1);
});

test.each<[string, () => readonly Uint8Array[]]>([
  ['a frame that is too long', () => [Buffer.from([0, 0x10, 0, 0])]],
  ['a length without end', () => [Buffer.from([0xff, 0xff, 0xff, 0xff])]],
  ['a message without a subject', () => [encodePiece(Buffer.from([5, 1]))]],
  ['the subject of another process', () => encodeMessage({ subject: 'raft.c', payload: OTHER })],
])('a peer that sends %s is disconnected', async (_, bytes) => {
  const socket = await dial(identityOf('a'));
  const closed = once(socket, 'close');
  socket.resume();
  for (const part of bytes()) socket.write(part);
  await closed;
  expect(b.refusals).toMatchObject([{ why: 'malformed' }]);
  expect(b.texts).toEqual([]);
});

test('the largest frame passes, in whatever chunks it comes', async () => {
  const payload = Buffer.alloc(Limits.frameBytesMax, 'a');
  const socket = await dial(identityOf('a'));
  const bytes = Buffer.concat(encodeMessage({ subject: subjectOf('b'), payload }));
  for (const cut of [1, 3, 4, 5, 11, 70_000]) {
    socket.write(bytes.subarray(0, cut));
    await new Promise((resolve) => setImmediate(resolve));
    socket.write(bytes.subarray(cut));
  }
  await eventually('all arrive', () => b.texts.length === 6);
  expect(b.texts.every((text) => text === payload.toString())).toBe(true);
});

test('strangers are disconnected whatever they send, and do not keep peers out', async () => {
  const names = { cluster: 'dev', group: 'g0', lane: LANE, from: 'a', to: 'b' };
  const greeting = (other: Partial<typeof names> = {}): Uint8Array =>
    encodePiece(encodeGreeting({ nonce: randomBytes(NONCE_BYTES), ...names, ...other }));
  await send(Buffer.from('GET /metrics HTTP/1.1\r\n\r\n'));
  await send(encodePiece(new Uint8Array(0)));
  await send(encodePiece(Buffer.alloc(HANDSHAKE_BYTES_MAX, 1)));
  await send(Buffer.alloc(100_000));
  // Nothing may follow before the challenge.
  await send(Buffer.concat([greeting(), encodePiece(randomBytes(32))]));
  await send(greeting({ cluster: 'prod' }));
  await send(greeting({ lane: 'bulk' }));
  const faults = b.refusals.map(({ why }) => why);
  expect(faults).toEqual([...Array.from({ length: 5 }, () => 'malformed'), 'cluster', 'name']);
  expect([b.texts, b.listener.incomingLinkCount]).toEqual([[], 0]);
  const a = await processes.start('a');
  await untilLinked(a.bus, 'b');
});

test('a stranger that sends nothing, or an incomplete message, is disconnected after a while', async () => {
  await Promise.all([send(), send(Buffer.from([0, 0, 1]))]);
  await eventually('both were left', () => b.refusals.length === 2);
  expect(b.refusals).toMatchObject([{ why: 'hung-up' }, { why: 'hung-up' }]);
});
