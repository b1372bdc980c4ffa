import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { Limits, payloadBytes } from '@kvstore/contract';
import { crash } from '@kvstore/std';
import { busConformance, eventually, TcpProxy } from '@kvstore/testing';
import { MemoryBus } from '../memory/memory-bus.ts';
import { acceptHandshake } from './handshake.ts';
import { LinkListener } from './link-listener.ts';
import { LinkedBus } from './linked-bus.ts';
import {
  HOST,
  identityOf,
  LANE,
  LinkedProcesses,
  PATIENT_MS,
  subjectOf,
  untilLinked,
} from './links.test-support.ts';

const X = Buffer.from('x');

let processes: LinkedProcesses;
let listeners: LinkListener[] = [];
let servers: { readonly server: Server; readonly sockets: Socket[] }[] = [];
beforeEach(() => {
  processes = new LinkedProcesses();
});
afterEach(async () => {
  await processes.close();
  await Promise.all(listeners.map((listener) => listener.close()));
  listeners = [];
  for (const { server, sockets } of servers) {
    server.close();
    for (const socket of sockets) socket.destroy();
  }
  servers = [];
  await TcpProxy.closeAll();
});

/** A process with a link to itself, so that every subject has exactly one subscribing process. */
async function alone(peerOf: () => string | undefined): Promise<LinkedBus> {
  const listener = await LinkListener.open({ identity: identityOf('a'), host: HOST, port: 0 });
  listeners.push(listener);
  return new LinkedBus({
    fallback: new MemoryBus(),
    listener,
    lane: LANE,
    peerOf,
    ackTimeoutMs: PATIENT_MS,
    acceptsSubject: () => true,
    locate: async () => ({ host: HOST, port: listener.port }),
  });
}

busConformance(
  'LinkedBus, over a link',
  async () => {
    const bus = await alone(() => 'a');
    await eventually('a link', () => {
      bus.publish('warm-up', X);
      return bus.links > 0;
    });
    return { a: bus, b: bus, settle: async () => undefined };
  },
  { hasTwoWays: true },
);

busConformance('LinkedBus, for subjects without a peer', async () => {
  const bus = await alone(() => undefined);
  return { a: bus, b: bus, settle: async () => undefined };
});

test('messages for a peer take the link as soon as it is open, and all others the fallback bus', async () => {
  const [a, b] = [await processes.start('a'), await processes.start('b')];
  const others: string[] = [];
  b.bus.subscribe('mark', ({ payload }) =>
    others.push(Buffer.from(payloadBytes(payload)).toString()),
  );
  expect(a.bus.publish(subjectOf('b'), Buffer.from('first'))).toBe(true);
  await eventually('it arrives without a link', () => b.texts.includes('first'));
  await untilLinked(a.bus, 'b');
  processes.behind.length = 0;
  a.bus.publish(subjectOf('b'), Buffer.from('direct'));
  a.bus.publish('mark', Buffer.from('to all'));
  await eventually('both arrive', () => b.texts.at(-1) === 'direct' && others.length === 1);
  expect(processes.behind).toEqual(['mark']);
  expect(a.events).toEqual([{ kind: 'opened', peer: 'b', endpoint: processes.endpoints.get('b') }]);
  expect(b.bus.counters.received).toBe(a.bus.counters.direct);
});

test('a peer that accepts no links, or does not answer, receives everything over the fallback bus', async () => {
  const { bus, events } = await processes.start('a', {}, { locate: async () => 'none' });
  const silent = await processes.start('c', {}, { locate: async () => undefined });
  const b = await processes.start('b');
  for (const each of [bus, silent.bus]) each.publish(subjectOf('b'), X);
  await eventually('they arrive', () => b.texts.length === 2);
  expect([...events, ...silent.events]).toEqual([]);
});

describe('a link that is cut', () => {
  /** `a` reaches `b` through a proxy. */
  async function throughProxy(ackTimeoutMs = 20) {
    const [a, b] = [await processes.start('a', {}, { ackTimeoutMs }), await processes.start('b')];
    const proxy = await TcpProxy.start(b.listener.port);
    processes.endpoints.set('b', { host: HOST, port: proxy.port });
    await untilLinked(a.bus, 'b');
    return { a, b, proxy };
  }

  test.each(['to-server', 'to-client'] as const)(
    'in one direction (%s) loses nothing: the fallback bus delivers unconfirmed and later messages',
    async (direction) => {
      const { a, b, proxy } = await throughProxy();
      const { behind } = a.bus.counters;
      proxy.blackHole(direction);
      const texts = Array.from({ length: 50 }, (_, i) => `message ${i}`);
      for (const text of texts) {
        a.bus.publish(subjectOf('b'), Buffer.from(text));
        await new Promise((resolve) => setImmediate(resolve));
      }
      await eventually('all arrive', () => texts.every((text) => b.texts.includes(text)));
      await eventually('the bus behind takes over', () => a.bus.counters.behind > behind);
      proxy.heal();
      const before = a.bus.counters.direct;
      await eventually('the link is in use again', () => {
        a.bus.publish(subjectOf('b'), X);
        return a.bus.counters.direct > before + 1;
      });
    },
  );

  test('ends when nothing is confirmed for two seconds, and is dialled again', async () => {
    const { a, proxy } = await throughProxy();
    proxy.blackHole();
    a.bus.publish(subjectOf('b'), X);
    await eventually('it is given up', () => a.events.some(({ kind }) => kind === 'lost'));
    expect(a.events.at(-1)).toEqual({ kind: 'lost', peer: 'b', why: 'silent' });
    proxy.heal();
    await untilLinked(a.bus, 'b');
    expect(a.bus.counters.opened).toBe(2);
  });

  test('by its peer hands its in-flight messages to the fallback bus', async () => {
    const { a, b, proxy } = await throughProxy(PATIENT_MS);
    proxy.blackHole('to-server');
    a.bus.publish(subjectOf('b'), Buffer.from('under way'));
    await new Promise((resolve) => setImmediate(resolve));
    proxy.cut();
    await eventually('it arrives', () => b.texts.includes('under way'));
  });

  test('is given up at once when its process asks for a new one', async () => {
    const { a, b } = await throughProxy(PATIENT_MS);
    a.bus.reconnect();
    expect(a.bus.publish(subjectOf('b'), Buffer.from('meanwhile'))).toBe(true);
    await eventually('it arrives', () => b.texts.includes('meanwhile'));
    await untilLinked(a.bus, 'b');
  });
});

test('an open link still carries messages while the fallback bus is closed', async () => {
  const b = await processes.start('b');
  const behind = new MemoryBus();
  const a = await processes.start('a', {}, { fallback: behind, ackTimeoutMs: 20 });
  await untilLinked(a.bus, 'b');
  await behind.close();
  expect(a.bus.publish(subjectOf('b'), Buffer.from('direct'))).toBe(true);
  await eventually('it arrives', () => b.texts.includes('direct'));
});

test('a peer that reads nothing gets a bounded amount, and is then disconnected', async () => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined);
    acceptHandshake(socket, identityOf('b'), () => true)
      .then(() => socket.pause())
      .catch(crash);
  });
  server.listen(0, HOST);
  await once(server, 'listening');
  servers.push({ server, sockets });
  const a = await processes.start('a');
  const lost = await processes.start('c', {}, { ackTimeoutMs: 20 });
  processes.endpoints.set('b', { host: HOST, port: (server.address() as AddressInfo).port });
  await untilLinked(a.bus, 'b');
  const large = Buffer.alloc(Limits.frameBytesMax);
  let taken = 0;
  while (taken < 1_000 && a.bus.publish(subjectOf('b'), large)) taken += 1;
  expect(taken * large.length).toBeLessThan(16 * 1024 * 1024);
  await untilLinked(lost.bus, 'b');
  lost.bus.publish(subjectOf('b'), X);
  await eventually('it is left', () => lost.events.some(({ kind }) => kind === 'lost'));
});

test('an idle lane leaves its links alone', async () => {
  const [a, b] = [await processes.start('a', {}, { hasBeats: true }), await processes.start('b')];
  a.bus.publish(subjectOf('b'), Buffer.from('after a pause'));
  await eventually('it arrives', () => b.texts.includes('after a pause'));
  expect(a.bus.counters).toEqual({ direct: 0, behind: 1, received: 0, opened: 0 });
  await untilLinked(a.bus, 'b');
  await eventually('beats in a row take the link', () => {
    a.bus.publish(subjectOf('b'), X);
    return a.bus.counters.direct > 0;
  });
  // Let time pass without any message.
  await new Promise((resolve) => setTimeout(resolve, 600));
  const { direct } = a.bus.counters;
  a.bus.publish(subjectOf('b'), X);
  expect(a.bus.counters.direct).toBe(direct);
});
