import { MemoryBus } from '@kvstore/bus';
import {
  FrameCodec,
  type FrameIdentity,
  type Hello,
  type MemberHello,
  Subjects,
} from '@kvstore/contract';
import { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { type NodeId, nodeId } from '@kvstore/std';
import { answerControl, eventually } from '@kvstore/testing';
import { type LinkedLanes, type LinksOptions, openLinks } from './open-links.ts';

const subjects = new Subjects('dev', 'g0');
const secret = new Uint8Array(32).fill(1);
const [ONE, TWO] = [nodeId('node-1'), nodeId('node-2')];

let bus: MemoryBus;
/** The messages that the bus has carried. */
let carried: string[];
let lines: string[];
let shutdowns: Shutdown[];
beforeEach(() => {
  [carried, lines, shutdowns] = [[], [], []];
  bus = new MemoryBus((subject, deliver) => {
    carried.push(subject);
    deliver();
  });
});
afterEach(async () => {
  for (const shutdown of shutdowns) await shutdown.run('the test ends', 0);
});

function optionsOf(node: NodeId, config: Partial<LinksOptions['config']> = {}) {
  const log = { event: (_: string, message: string) => void lines.push(message) } as KvLogger;
  const shutdown = new Shutdown({ log, exit: () => undefined });
  shutdowns.push(shutdown);
  const sender = { role: 'consensus', name: node, incarnation: 1 } as const;
  const identity: FrameIdentity = { cluster: 'dev', group: 'g0', secret, sender };
  return {
    identity,
    config: {
      cluster: 'dev',
      host: '127.0.0.1',
      linkPort: 0,
      linkHost: undefined,
      linkAddress: undefined,
      ...config,
    },
    group: 'g0',
    node,
    secret,
    localTag: undefined,
    tls: undefined,
    lanes: { data: bus, control: bus },
    frames: new FrameCodec(identity),
    metrics: new MetricRegistry(),
    log,
    shutdown,
  };
}

/** Answers `hello` as the consensus process of this node. */
function answerHello({ identity }: ReturnType<typeof optionsOf>, { link }: LinkedLanes): void {
  const { role, name } = identity.sender;
  const member: MemberHello = {
    disk: 'a',
    clusterId: undefined,
    founders: undefined,
    ...(link !== undefined && { link }),
  };
  const hello: Hello = { role, name, process: name, running: true, member };
  answerControl(bus, identity, 'hello', () => hello);
}

test('two processes find each other, and only Raft messages move from the bus to the link', async () => {
  const [one, two] = [optionsOf(ONE), optionsOf(TWO)];
  const [first, second] = [await openLinks(one), await openLinks(two)];
  answerHello(two, second);
  const heard: string[] = [];
  for (const [lane, operation] of [
    ['data', 'raft'],
    ['control', 'vote'],
  ] as const) {
    const subject = subjects.consensus(TWO, operation);
    second.lanes[lane].subscribe(subject, () => heard.push(operation));
    await eventually(`a link on ${lane}`, () => {
      first.lanes[lane].publish(subject, Buffer.from(operation));
      return lines.filter((line) => line.includes('is open')).length > (lane === 'data' ? 0 : 1);
    });
    carried.length = heard.length = 0;
    await eventually(`${operation} is heard`, () => {
      first.lanes[lane].publish(subject, Buffer.from(operation));
      return heard.length > 1;
    });
    expect(heard).toContain(operation);
  }
  first.lanes.data.publish(subjects.consensus(TWO, 'pull'), Buffer.from('pull'));
  first.lanes.data.publish(subjects.live, Buffer.from('live'));
  expect(carried.slice(-2)).toEqual([subjects.consensus(TWO, 'pull'), subjects.live]);
  const open = one.metrics.families().find(({ name }) => name === 'kvstore_links_open');
  expect(open?.series).toEqual([
    { labels: { lane: 'data' }, value: 1 },
    { labels: { lane: 'control' }, value: 1 },
  ]);
});

test('a process of an earlier version, or without the option, communicates over the bus', async () => {
  const [one, two] = [optionsOf(ONE), optionsOf(TWO, { linkPort: undefined })];
  const [first, second] = [await openLinks(one), await openLinks(two)];
  expect(second).toEqual({ lanes: two.lanes, link: undefined });
  answerHello(two, second);
  let heard = 0;
  const subject = subjects.consensus(TWO, 'raft');
  second.lanes.data.subscribe(subject, () => {
    heard += 1;
  });
  first.lanes.data.publish(subject, Buffer.from('x'));
  await eventually('it is heard', () => heard === 1);
  await eventually('it was asked', () => carried.some((each) => each.endsWith('hello (answer)')));
  expect(lines).toEqual([]);
});

test('the advertised address is the configured one, or else the listening address', async () => {
  const told = async (config: Partial<LinksOptions['config']>): Promise<string> =>
    (await openLinks(optionsOf(ONE, config))).link?.replace(/\d+$/, 'PORT') ?? '';
  expect(await told({})).toBe('127.0.0.1:PORT');
  expect(await told({ host: '0.0.0.0', linkAddress: 'consensus-1' })).toBe('consensus-1:PORT');
  expect(await told({ host: '0.0.0.0' })).not.toContain('0.0.0.0');
  expect(await told({ host: '0.0.0.0', linkHost: '127.0.0.1' })).toBe('127.0.0.1:PORT');
});

test('a failure to listen is reported with a remedy', async () => {
  const { link = '' } = await openLinks(optionsOf(ONE));
  const linkPort = Number(link.split(':')[1]);
  await expect(openLinks(optionsOf(TWO, { linkPort }))).rejects.toMatchObject({
    code: 'PORT_IN_USE',
    message: expect.stringContaining('link_port') as string,
  });
  const tls = () => ({ ca: '', own: undefined });
  await expect(openLinks({ ...optionsOf(TWO), tls })).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: 'link_port needs nats_tls.cert_file',
  });
});
