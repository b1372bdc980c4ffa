import { type Bus, BusError } from '@kvstore/contract';
import { busConformance, eventually, freePort } from '@kvstore/testing';
import { JoinedBus } from '../joined-bus.ts';
import type { LinkEndpoint } from '../links/dial-link.ts';
import { HOST, identityOf, LANE } from '../links/links.test-support.ts';
import { LinkListener } from '../links/link-listener.ts';
import type { LinkEvent } from '../links/peer-link.ts';
import { MemoryBus } from '../memory/memory-bus.ts';
import { MeshBus } from './mesh-bus.ts';
import { MeshPeers, VISIT_MS } from './mesh-peers.ts';

const X = Buffer.from('x');

interface Process {
  readonly name: string;
  readonly bus: MeshBus;
  readonly peers: MeshPeers;
  readonly listener: LinkListener;
  readonly endpoint: LinkEndpoint;
}

let open: Process[] = [];
afterEach(async () => {
  for (const { bus, listener } of open) {
    await bus.close();
    await listener.close();
  }
  open = [];
});

/** `knows` lists the processes whose addresses the new process has at startup. */
async function start(
  name: string,
  knows: readonly Process[] = [],
  port?: number,
  onEvent: (event: LinkEvent) => void = () => undefined,
): Promise<Process> {
  port ??= await freePort();
  const listener = await LinkListener.open({ identity: identityOf(name), host: HOST, port });
  const endpoint = { host: HOST, port: listener.port };
  const peers = new MeshPeers(name, new Map(knows.map((each) => [each.name, each.endpoint])));
  const process = {
    name,
    bus: new MeshBus({ listener, lane: LANE, peers, endpoint, onEvent }),
    peers,
    listener,
    endpoint,
  };
  open.push(process);
  return process;
}

async function stop(process: Process): Promise<void> {
  await process.bus.close();
  await process.listener.close();
  open = open.filter((each) => each !== process);
}

let settled = 0;
/** Resolves when the subscriptions of both buses are active. Subscription lists arrive in order on a link. */
async function settle(a: Bus, b: Bus): Promise<void> {
  const subject = `settled.${++settled}`;
  for (const [asks, answers] of [
    [a, b],
    [b, a],
  ] as const) {
    const subscription = answers.subscribe(subject, ({ respond }) => respond(X));
    await eventually('the other one hears of it', async () => {
      const answer = await asks.request(subject, X, 10_000).catch((error: unknown) => error);
      return !(answer instanceof BusError);
    });
    subscription.unsubscribe();
  }
}

function joined({ bus }: Process): Bus {
  return new JoinedBus(new MemoryBus(), bus, () => true);
}

busConformance('MeshBus, beside the parts of each process', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  const [a, b] = [joined(first), joined(second)];
  return { a, b, settle: () => settle(first.bus, second.bus) };
});

test('a process that knows one peer discovers all, and all receive its messages', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  await eventually('both are joined', () => first.bus.links === 1 && second.bus.links === 1);
  const third = await start('node-3', [second]);
  await eventually('all are joined', () => open.every(({ bus }) => bus.links === 2));
  const heard: string[] = [];
  for (const { name, bus } of [first, second]) bus.subscribe('news', () => heard.push(name));
  await settle(third.bus, first.bus);
  await settle(third.bus, second.bus);
  expect(third.bus.publish('news', X)).toBe(true);
  await eventually('both heard it', () => heard.length === 2);
  expect(heard.toSorted()).toEqual(['node-1', 'node-2']);
});

test('a process is connected while a majority is reachable', async () => {
  const first = await start('node-1');
  expect(first.bus.status).toBe('connected');
  const second = await start('node-2', [first]);
  const third = await start('node-3', [first, second]);
  await eventually('all are joined', () => open.every(({ bus }) => bus.links === 2));
  await stop(third);
  await eventually('the third is missed', () => first.bus.links === 1);
  expect(first.bus.status).toBe('connected');
  await stop(second);
  await eventually('alone of three', () => first.bus.status === 'disconnected');
  await start('node-2', [], second.endpoint.port);
  await eventually('the second is back', () => first.bus.status === 'connected');
});

test('a process that restarts at another address is found, and receives its subjects again', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  await eventually('both are joined', () => first.bus.links === 1 && second.bus.links === 1);
  await stop(second);
  await eventually('it is gone', () => first.bus.links === 0);
  await expect(first.bus.request('echo', X, 10_000)).rejects.toMatchObject({
    code: 'NO_RESPONDERS',
  });
  const again = await start('node-2', [first]);
  again.bus.subscribe('echo', ({ respond }) => respond(Buffer.from('here')));
  await settle(first.bus, again.bus);
  expect(Buffer.from(await first.bus.request('echo', X, 10_000)).toString()).toBe('here');
  expect(first.peers.endpoints.get('node-2')).toEqual(again.endpoint);
});

test('a removed process is no longer dialled, even if others still announce it', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  const third = await start('node-3', [first, second]);
  await eventually('all are joined', () => open.every(({ bus }) => bus.links === 2));
  await stop(third);
  first.peers.markDeparted('node-3', performance.now() + VISIT_MS);
  await settle(first.bus, second.bus);
  second.bus.subscribe('news', () => undefined);
  await settle(first.bus, second.bus);
  expect([...first.peers.endpoints.keys()]).toEqual(['node-2']);
  expect(first.bus.links).toBe(1);
  expect(second.peers.endpoints.has('node-3')).toBe(true);
});

test('one that has left and calls by itself gets answers, and is forgotten again afterwards', async () => {
  const first = await start('node-1');
  first.peers.markDeparted('node-2');
  first.peers.onChange(() => first.peers.markDeparted('node-2'));
  const removed = await start('node-2', [first]);
  await settle(removed.bus, first.bus);
  await stop(removed);
  first.peers.markDeparted('node-2', performance.now() + VISIT_MS);
  expect([...first.peers.endpoints.keys()]).toEqual([]);
});

test('a process that is not a member does not count', async () => {
  const first = await start('node-1');
  const guest = await start('node-2', [first]);
  await eventually('both are joined', () => first.bus.links === 1 && guest.bus.links === 1);
  first.peers.setMembers(['node-1']);
  await stop(guest);
  await eventually('the guest has gone', () => first.bus.links === 0);
  expect(first.bus.status).toBe('connected');
  first.peers.setMembers(['node-1', 'node-2']);
  expect(first.bus.status).toBe('disconnected');
});

test('a second process with the same name is refused while the first runs, and accepted afterwards', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  await eventually('both are joined', () => first.bus.links === 1 && second.bus.links === 1);
  second.bus.subscribe('echo', ({ respond }) => respond(Buffer.from('the first')));
  await settle(first.bus, second.bus);
  const why: string[] = [];
  const copy = await start('node-2', [first], 0, (event) => {
    if (event.kind === 'lost') why.push(event.why);
  });
  copy.bus.subscribe('echo', ({ respond }) => respond(Buffer.from('the copy')));
  await eventually('it is refused', () => why.length > 1);
  expect(new Set(why)).toEqual(new Set(['taken']));
  expect(Buffer.from(await first.bus.request('echo', X, 10_000)).toString()).toBe('the first');
  await stop(second);
  await eventually('the copy has its place', async () => {
    const answer = await first.bus.request('echo', X, 10_000).catch(() => X);
    return Buffer.from(answer).toString() === 'the copy';
  });
});

test('two processes that have moved find each other through a third that has not', async () => {
  const first = await start('node-1');
  const second = await start('node-2', [first]);
  const third = await start('node-3', [first, second]);
  await eventually('all are joined', () => open.every(({ bus }) => bus.links === 2));
  for (const each of [second, third]) await stop(each);
  const moved = await start('node-2', [first, third]);
  const other = await start('node-3', [first, second]);
  await eventually('all are joined again', () => open.every(({ bus }) => bus.links === 2));
  expect(moved.peers.endpoints.get('node-3')).toEqual(other.endpoint);
});

test('a process that restarts at the same address regains its name, whichever side dials first', async () => {
  const first = await start('node-1');
  let second = await start('node-2', [first]);
  const why: string[] = [];
  for (let round = 0; round < 5; round++) {
    await eventually('both are joined', () => first.bus.links === 1 && second.bus.links === 1);
    await settle(first.bus, second.bus);
    await stop(second);
    await eventually('it is missed', () => first.bus.links === 0);
    // Without addresses the process waits to be dialled; with them it dials at once.
    const knows = round % 2 === 0 ? [] : [first];
    second = await start('node-2', knows, second.endpoint.port, (event) => {
      if (event.kind === 'lost') why.push(event.why);
    });
  }
  await settle(first.bus, second.bus);
  expect(why.filter((each) => each === 'taken')).toEqual([]);
});
