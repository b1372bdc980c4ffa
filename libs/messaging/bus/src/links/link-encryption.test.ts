/** Tests links without certificates through a relay that reads and modifies their traffic. */
import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { crash } from '@kvstore/std';
import { eventually, listenLocally } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { dialLink } from './dial-link.ts';
import type { LinkIdentity } from './handshake.ts';
import { encodeGreeting, encodePiece, NONCE_BYTES } from './link-wire.ts';
import {
  HOST,
  identityOf,
  LANE,
  LinkedProcesses,
  subjectOf,
  untilLinked,
} from './links.test-support.ts';

const MARKER = 'a value that must not be seen';
const LENGTH_BYTES = 4;

let processes: LinkedProcesses;
let servers: Server[];
let sockets: Socket[];
beforeEach(() => {
  [processes, servers, sockets] = [new LinkedProcesses(), [], []];
});
afterEach(async () => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
  await processes.close();
});

function kept(socket: Socket): Socket {
  sockets.push(socket.on('error', () => undefined));
  return socket;
}

async function listen(accept: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => accept(kept(socket)));
  servers.push(server);
  return listenLocally(server);
}

function dial(port: number, other: Partial<LinkIdentity> = {}): Promise<Socket> {
  const target = { lane: LANE, to: 'b', endpoint: { host: HOST, port } };
  return dialLink(identityOf('a', other), target, new AbortController().signal).then(({ socket }) =>
    kept(socket),
  );
}

/** `change` gets every chunk that passes. */
function relay(port: number, change: (chunk: Buffer, from: 'dialer' | 'listener') => void) {
  return listen((dialer) => {
    const listener = kept(connect(port, HOST));
    for (const [from, source, target] of [
      ['dialer', dialer, listener],
      ['listener', listener, dialer],
    ] as const) {
      source.on('close', () => target.destroy());
      source.on('data', (chunk: Buffer) => {
        change(chunk, from);
        target.write(chunk);
      });
    }
  });
}

/** Writes a piece, and resolves with the next one. */
async function exchange(socket: Socket, piece?: Uint8Array): Promise<Buffer> {
  if (piece !== undefined) socket.write(encodePiece(piece));
  const [chunk] = (await once(socket, 'data')) as [Buffer];
  return chunk.subarray(LENGTH_BYTES);
}

function proofOf(side: string, greeting: Uint8Array, challenge: Uint8Array): Buffer {
  const mac = createHmac('sha256', identityOf('a').secret as Uint8Array);
  return mac
    .update(`kvstore link, the side that ${side}\n`)
    .update(greeting)
    .update(challenge)
    .digest();
}

/** The handshake of version 0.1, up to the dialer's proof. */
async function dialWithoutOffer(port: number): Promise<Socket> {
  const socket = kept(connect(port, HOST));
  const names = { cluster: 'dev', group: 'g0', lane: LANE, from: 'old', to: 'b' };
  const greeting = encodeGreeting({ nonce: randomBytes(NONCE_BYTES), ...names });
  socket.write(encodePiece(proofOf('dials', greeting, await exchange(socket, greeting))));
  return socket;
}

/** Knows the secret, so it completes the handshake with any challenge. */
async function answerHandshake(socket: Socket, challengeFor: (greeting: Buffer) => Buffer) {
  const greeting = await exchange(socket);
  const challenge = challengeFor(greeting);
  await exchange(socket, challenge);
  socket.write(encodePiece(proofOf('was dialled', greeting, challenge)));
}

test('nothing that a link carries can be read on the network', async () => {
  const [a, b] = [await processes.start('a'), await processes.start('b')];
  const seen: Buffer[] = [];
  const port = await relay(b.listener.port, (chunk) => seen.push(chunk));
  processes.endpoints.set('b', { host: HOST, port });
  await untilLinked(a.bus, 'b');
  a.bus.publish(subjectOf('b'), Buffer.from(MARKER));
  await eventually('it arrives', () => b.texts.includes(MARKER));
  expect(b.bus.counters.received).toBe(1);
  expect(Buffer.concat(seen).includes(MARKER)).toBe(false);
  expect(Buffer.concat(seen).includes(subjectOf('b'))).toBe(false);
  expect(((await dial(port)) as TLSSocket).getProtocol()).toBe('TLSv1.3');
});

test.each([['dialer'], ['listener'], ['dialer', 'listener']])(
  'a relay that removes the offer of the %s gets no link in plain text',
  async (...sides) => {
    const b = await processes.start('b');
    const port = await relay(b.listener.port, (chunk, from) => {
      const at = chunk.indexOf('KVLINKTL');
      if (at >= 0 && sides.includes(from)) chunk.fill(0, at, at + 8);
    });
    await expect(dial(port)).rejects.toMatchObject({ code: 'secret' });
    expect(b.refusals).toMatchObject([{ why: 'secret' }]);
  },
);

test('a listener that presents a certificate instead of the key gets no link', async () => {
  const folder = temporaryDirectory();
  const authority = Authority.open(join(folder.path, 'ca'), 'ca');
  const { cert, key } = authority.issue({ name: 'b', hosts: [HOST] });
  folder.remove();
  const port = await listen((socket) => {
    const offering = (greeting: Buffer): Buffer => greeting.subarray(1, 1 + NONCE_BYTES);
    answerHandshake(socket, offering)
      .then(() => kept(new TLSSocket(socket, { isServer: true, cert, key })))
      .catch(crash);
  });
  await expect(dial(port)).rejects.toMatchObject({
    code: 'hung-up',
    cause: { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' },
  });
});

test('a dialer that cannot encrypt is refused', async () => {
  const b = await processes.start('b');
  await dialWithoutOffer(b.listener.port);
  await eventually('it is refused', () => b.refusals.length > 0);
  expect(b.refusals).toMatchObject([{ why: 'plain' }]);
});

test('a listener that cannot encrypt is refused', async () => {
  const port = await listen(
    (socket) => void answerHandshake(socket, () => randomBytes(NONCE_BYTES)).catch(crash),
  );
  await expect(dial(port)).rejects.toMatchObject({ code: 'plain' });
});
