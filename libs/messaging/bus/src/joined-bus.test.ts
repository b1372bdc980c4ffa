/**
 * The bus of a process with two threads, alone and with others over NATS. Both sides run in the
 * test's thread.
 */
import { type Bus, BusError, Limits, payloadBytes } from '@kvstore/contract';
import { busConformance, eventually, NatsServer } from '@kvstore/testing';
import { JoinedBus } from './joined-bus.ts';
import { MemoryBus } from './memory/memory-bus.ts';
import { NatsBus } from './nats/nats-bus.ts';
import { PortBus } from './port/port-bus.ts';
import { openPort } from './port/port-channel.ts';
import { PortServer } from './port/port-server.ts';

const X = Buffer.from('x');
const MIB = 1024 * 1024;

/** Buses that the tests must close. In production they end with their process. */
let sides: MemoryBus[] = [];
afterEach(async () => {
  await Promise.all(sides.map((side) => side.close()));
  sides = [];
});

/** The buses of the two threads; `far` leads to other processes. */
function twoThreads(far: Bus, isShared = (_: string): boolean => true) {
  const [end, served] = openPort();
  const near = new MemoryBus();
  const side = near.withoutEcho();
  sides.push(side);
  const server = new PortServer(served, new JoinedBus(side, far, isShared));
  return {
    first: new JoinedBus(new MemoryBus(), new PortBus(end), isShared),
    second: new JoinedBus(near, far, isShared),
    server,
  };
}

/**
 * Resolves when the subscriptions of `bus` are active, which is shown by the round trip of a
 * request without a responder.
 */
function settled(bus: Bus): Promise<void> {
  // Retries, because the underlying connection may be reconnecting.
  return eventually('a request finds nothing', async () => {
    const error = await bus.request('nowhere', X, 10_000).catch((failure: BusError) => failure);
    return error instanceof BusError && error.code === 'NO_RESPONDERS';
  });
}

busConformance('JoinedBus of two threads', () => {
  const { first, second } = twoThreads(new MemoryBus().withoutEcho());
  return { a: first, b: second, settle: () => settled(first) };
});

busConformance('JoinedBus of two threads, the other way round', () => {
  const { first, second } = twoThreads(new MemoryBus().withoutEcho());
  return { a: second, b: first, settle: () => settled(first) };
});

describe('with another process over NATS', () => {
  let nats: NatsServer;

  beforeAll(async () => {
    nats = await NatsServer.start();
  });
  afterAll(async () => {
    await Promise.all(made.map((bus) => bus.close()));
    await NatsServer.endAll();
  });

  const made: NatsBus[] = [];
  const connect = async (name: string): Promise<NatsBus> => {
    const names = { name, inboxPrefix: `inbox.${name}` };
    const bus = await NatsBus.connect({ ...names, servers: [nats.url], hearsItself: false });
    made.push(bus);
    return bus;
  };

  busConformance('JoinedBus of two threads over NATS', async () => {
    const [here, there] = await Promise.all([connect('here'), connect('there')]);
    const a = twoThreads(here).first;
    const b = twoThreads(there).first;
    const settle = async (): Promise<void> => {
      await Promise.all([settled(a), settled(b)]);
    };
    return { a, b, settle };
  });

  test('each of its threads, and every other process, gets a shared message once', async () => {
    const [here, there] = await Promise.all([connect('one'), connect('two')]);
    const isShared = (subject: string): boolean => subject !== 'own';
    const buses = [twoThreads(here, isShared), twoThreads(there, isShared)].flatMap(
      ({ first, second }) => [first, second],
    );
    const seen: string[][] = buses.map(() => []);
    for (const [i, bus] of buses.entries()) {
      bus.subscribe('mark', ({ payload }) =>
        seen[i]?.push(Buffer.from(payloadBytes(payload)).toString()),
      );
    }
    for (const bus of buses) await settled(bus);
    for (const [i, bus] of buses.entries()) bus.publish('mark', Buffer.from(String(i)));
    await eventually('all have all', () => seen.every((each) => each.length >= buses.length));
    for (const bus of buses) await settled(bus);
    for (const each of seen) expect(each.toSorted()).toEqual(['0', '1', '2', '3']);
    for (const bus of buses) await bus.close();
  });

  test('a message of one process stays on its own side', async () => {
    const bus = await connect('alone');
    const { first, second } = twoThreads(bus, () => false);
    second.subscribe('own', ({ respond }) => respond(X));
    await settled(first);
    const before = bus.counters.published;
    expect(await first.request('own', X, 1_000)).toHaveLength(1);
    expect(await second.request('own', X, 1_000)).toHaveLength(1);
    expect(first.publish('own', X)).toBe(true);
    expect(bus.counters.published).toBe(before);
    await first.close();
    await second.close();
  });
});

describe('a stalled thread', () => {
  test('is sent a bounded number of bytes, and resumes from there', async () => {
    const [end, served] = openPort();
    const bus = new PortBus(end);
    const largest = new Uint8Array(Limits.frameBytesMax);
    let taken = 0;
    while (taken < 1_000 && bus.publish('x', largest)) taken += 1;
    expect(taken * largest.length).toBeGreaterThan(63 * MIB);
    expect(taken * largest.length).toBeLessThan(64 * MIB);
    await expect(bus.request('x', X.subarray(1), 20)).rejects.toMatchObject({
      code: 'TIMEOUT',
    });

    const other = new MemoryBus();
    let heard = 0;
    other.subscribe('x', () => (heard += 1));
    const server = new PortServer(served, other.withoutEcho());
    await eventually('it has all', () => heard === taken + 1);
    expect(bus.publish('x', largest)).toBe(true);
    await eventually('and more', () => heard === taken + 2);
    server.close();
    await bus.close();
  });

  test('reports the status of its bus, and closes with it', async () => {
    const [end, served] = openPort();
    const bus = new PortBus(end);
    const other = new MemoryBus();
    const server = new PortServer(served, other);
    expect(bus.status).toBe('connected');
    await other.close();
    server.publishStatus();
    expect(bus.status).toBe('closed');
    server.close();
    await bus.close();
    expect(bus.publish('x', X)).toBe(false);
  });
});
