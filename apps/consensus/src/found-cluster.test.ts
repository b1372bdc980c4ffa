/** The first start of a member, with real files and simulated answers of others. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemoryBus } from '@kvstore/bus';
import {
  clusterIdOf,
  encodeControl,
  FrameCodec,
  FrameKind,
  type MemberHello,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import { FileMasterKey, RotatingKeyring } from '@kvstore/encryption';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { Self } from '@kvstore/nest-kit';
import { DataDirectory, dataKeyText, type NodeContext } from '@kvstore/process';
import { nodeId, SeededRandom, term } from '@kvstore/std';
import { eventually, realClock, realTimers, rethrow } from '@kvstore/testing';
import { Consensus } from './consensus.ts';
import { foundOrJoinCluster } from './found-cluster.ts';

const [n1, n2, n3, n4, n5] = [1, 2, 3, 4, 5].map((i) => nodeId(`node-${i}`));
const identity = { cluster: 'dev', group: 'g0', secret: new Uint8Array(32).fill(1) };
const subjects = new Subjects(identity.cluster, identity.group);
const log = {
  event: (level: string, message: string) => level === 'warn' && warnings.push(message),
} as unknown as KvLogger;
const framesOf = (name: string): FrameCodec =>
  new FrameCodec({ ...identity, sender: { role: SenderRole.consensus, name, incarnation: 1 } });

let bus: MemoryBus;
let path: string;
let warnings: string[];

beforeEach(() => {
  bus = new MemoryBus();
  warnings = [];
  path = mkdtempSync(join(tmpdir(), 'kvstore-founding-'));
});
afterEach(async () => {
  await bus.close();
  // The started member may still be writing a file.
  rmSync(path, { recursive: true, maxRetries: 10 });
});

/** Starts `node` on the directory of this test. It asks `nodes`. */
async function open(
  node: NodeContext['node'],
  nodes: NodeContext['nodes'],
  keyring?: RotatingKeyring,
): Promise<{ readonly consensus: Consensus; readonly context: NodeContext }> {
  const disk = new NodeDisk(path);
  const directory = await DataDirectory.open(disk, path, { cluster: identity.cluster, node });
  const { incarnation, established } = directory.identity;
  const context: NodeContext = {
    ...identity,
    node,
    nodes,
    directory,
    incarnation,
    established,
    disk,
    dataPath: path,
    keyring,
    lanes: { data: bus, control: bus },
    clock: realClock,
    timers: realTimers,
    random: new SeededRandom(1),
    onFatal: rethrow,
  };
  return { context, consensus: await Consensus.open(context, {}, log) };
}

const found = (
  { context, consensus }: Awaited<ReturnType<typeof open>>,
  known = context.nodes,
  waitsForInit = false,
): Promise<string> =>
  foundOrJoinCluster({
    context,
    knownNodes: known,
    waitsForInit,
    consensus,
    bus,
    subjects,
    log,
    frames: framesOf(context.node),
    self: new Self('consensus', context.node),
  });

/** Answers `hello` as the consensus process of this name. */
function answer(name: string, member: MemberHello, times = Infinity): void {
  let count = 0;
  const subscription = bus.subscribe(subjects.control('consensus', name, 'hello'), (message) => {
    if (++count === times) subscription.unsubscribe();
    const hello = { role: 'consensus', name, process: name, running: true, member };
    message.respond(framesOf(name).seal(FrameKind.controlReply, term(0), encodeControl(hello)));
  });
}

const founders = { [n1!]: 'disk-1', [n2!]: 'disk-2', [n3!]: 'disk-3' };
const begun = (disk: string, more: Partial<MemberHello> = {}): MemberHello => ({
  disk,
  clusterId: clusterIdOf(founders),
  founders,
  ...more,
});

test.each([
  ['that is listed among those it asks', [n1!, n2!, n3!, n4!]],
  ['that is not', [n1!, n2!, n3!]],
])('the first start of an admitted node %s has no configuration', async (_, nodes) => {
  const { consensus, context } = await open(n4!, nodes);
  const { disk } = context.directory.identity;
  answer(n1!, begun('disk-1', { admitted: { [n4!]: disk } }));
  expect(consensus.sequencer).toBeUndefined();
  expect(consensus.status()).toMatchObject({ clusterId: undefined, lastIndex: 0, progress: [] });
  expect(await found({ context, consensus })).toBe(clusterIdOf(founders));
  const sequencer = consensus.createSequencer();
  expect(sequencer.configuration.voters).toEqual([]);
  await sequencer.stop();

  const again = await open(n4!, nodes);
  await found(again);
  expect(again.consensus.createSequencer().configuration.voters).toEqual([]);
  await again.consensus.sequencer?.stop();
});

test('a founder that starts late, after members changed, votes among the founders', async () => {
  const { consensus, context } = await open(n3!, [n1!, n2!, n3!, n4!]);
  const told = { ...founders, [n3!]: context.directory.identity.disk };
  answer(n1!, begun('disk-1', { clusterId: clusterIdOf(told), founders: told }));
  expect(await found({ context, consensus })).toBe(clusterIdOf(told));
  const sequencer = consensus.createSequencer();
  expect(sequencer.configuration.voters).toEqual([n1, n2, n3]);
  await sequencer.stop();
});

test('the founders become the voters, and a member cannot begin before they are known', async () => {
  const { consensus, context } = await open(n1!, [n1!, n2!]);
  expect(() => consensus.createSequencer()).toThrow(
    'the founders must be known before a member starts',
  );
  answer(n2!, { disk: 'disk-2', clusterId: undefined, founders: undefined });
  const { disk } = context.directory.identity;
  expect(await found({ context, consensus })).toBe(clusterIdOf({ [n1!]: disk, [n2!]: 'disk-2' }));
  const sequencer = consensus.createSequencer();
  expect(sequencer.configuration.voters).toEqual([n1, n2]);
  await sequencer.stop();
});

describe('with peers that are not in initial_cluster', () => {
  const empty = (disk: string): MemberHello => ({
    disk,
    clusterId: undefined,
    founders: undefined,
  });
  const five = [n1!, n2!, n3!, n4!, n5!];

  /** Lets node-1 ask until `untilMs`. A round of questions takes 20 s on its clock. node-2 and node-3 are empty. */
  async function foundersAfter(
    untilMs: number,
    initial: NodeContext['nodes'],
    known: NodeContext['nodes'],
  ): Promise<readonly string[]> {
    const { consensus, context } = await open(n1!, initial);
    const timeout = new Error('it still waits');
    let nowMs = 0;
    bus.subscribe(subjects.control('consensus', n2!, 'hello'), () => void (nowMs += 20_000));
    const monotonicMs = (): number => {
      if (nowMs >= untilMs) throw timeout;
      return nowMs;
    };
    answer(n2!, empty('disk-2'));
    answer(n3!, empty('disk-3'));
    const timed = { ...context, clock: { ...realClock, monotonicMs } };
    await found({ consensus, context: timed }, known).catch((error: unknown) =>
      expect(error).toBe(timeout),
    );
    return Object.keys(context.directory.identity.founders ?? {});
  }

  test('a sole founder founds alone when all peers are empty', async () => {
    expect(await foundersAfter(20_000, [n1!], five.slice(0, 3))).toEqual([n1]);
  });

  test.each([
    [1, 40_000, []],
    [1, 60_000, [n1]],
    [3, 40_000, []],
    [3, 60_000, [n1, n2, n3]],
  ])('%i of five wait a while for silent peers: after %i ms, %j', async (count, ms, expected) => {
    expect(await foundersAfter(ms, five.slice(0, count), five)).toEqual(expected);
  });

  test('three of five nodes do not found a cluster once a peer has reported a cluster, even if it goes down', async () => {
    answer(n4!, begun('disk-4'), 1);
    expect(await foundersAfter(60_000, five.slice(0, 3), five)).toEqual([]);
  });

  test('a new node is admitted through one of the peers', async () => {
    const joining = await open(n5!, [n1!]);
    answer(n4!, begun('disk-4', { admitted: { [n5!]: joining.context.directory.identity.disk } }));
    expect(await found(joining, five)).toBe(clusterIdOf(founders));
  });
});

test('a new node without the master key of a member is refused, and joins with it', async () => {
  const keyringOf = async (byte: number): Promise<RotatingKeyring> => {
    const keyring = await RotatingKeyring.open({
      master: new FileMasterKey(new Uint8Array(32).fill(byte)),
      previous: [],
      rotationMs: 1_000,
      clock: realClock,
      timers: realTimers,
      onFailure: () => undefined,
      onFatal: () => undefined,
    });
    keyring.close();
    return keyring;
  };
  const [right, wrong] = await Promise.all([keyringOf(1), keyringOf(2)]);
  const keyless = await open(n4!, [n1!]);
  const admitted = { [n4!]: keyless.context.directory.identity.disk };
  answer(n1!, begun('disk-1', { admitted, dataKey: dataKeyText(right) }));
  await expect(found(keyless)).rejects.toThrow(/node-1 encrypts .* file:\w+, .* no encryption key/);
  expect(keyless.consensus.awaitsFirstAnswer).toBe(true);
  await expect(found(await open(n4!, [n1!], wrong))).rejects.toThrow(/this process has file:/);

  const joining = await open(n4!, [n1!], right);
  expect(await found(joining)).toBe(clusterIdOf(founders));
  expect(joining.consensus.stores.log.isEncrypting).toBe(true);
});

describe('with wait_for_init', () => {
  const empty = (disk: string): MemberHello => ({
    disk,
    clusterId: undefined,
    founders: undefined,
  });

  test('empty disks found a cluster only while kvstore init asks for it', async () => {
    const opened = await open(n1!, [n1!, n2!]);
    const { consensus, context } = opened;
    answer(n2!, empty('disk-2'));
    consensus.lastInitRequest = { id: 'given up', atMs: context.clock.monotonicMs() - 60_000 };
    const founded = found(opened, context.nodes, true);
    await eventually('all have answered', () => consensus.founding?.missing.length === 0);
    expect(context.directory.identity.clusterId).toBeUndefined();

    consensus.lastInitRequest = { id: 'running', atMs: Number.POSITIVE_INFINITY };
    await founded;
    expect(consensus).toMatchObject({ foundedBy: 'running', founding: undefined });
  });

  test.each([
    ['waiting for kvstore init: no node has data', true],
    ['waiting for a cluster: no answer from node-2', false],
  ])('"%s" is logged only after a minute', async (warning, doesPeerRun) => {
    const { consensus, context } = await open(n1!, [n1!, n2!]);
    let nowMs = 0;
    const clock = { ...realClock, monotonicMs: () => nowMs };
    if (doesPeerRun) answer(n2!, empty('disk-2'));
    const founded = found({ consensus, context: { ...context, clock } }, context.nodes, true);
    nowMs = 59_999;
    await eventually('it has asked', () => consensus.founding !== undefined);
    expect(warnings).toEqual([]);
    nowMs = 60_000;
    await eventually('it warns', () => warnings.length > 0);
    expect(warnings).toEqual([warning]);

    if (!doesPeerRun) answer(n2!, empty('disk-2'));
    consensus.lastInitRequest = { id: 'running', atMs: nowMs };
    await founded;
  });

  test('kvstore init founds nothing while a peer is silent, however long', async () => {
    const { consensus, context } = await open(n1!, [n1!]);
    let nowMs = 0;
    const clock = { ...realClock, monotonicMs: () => (nowMs += 60_000) };
    consensus.lastInitRequest = { id: 'running', atMs: Number.POSITIVE_INFINITY };
    const founded = found({ consensus, context: { ...context, clock } }, [n1!, n2!], true);
    await eventually('ten minutes have passed', () => nowMs > 600_000);
    expect(consensus.founding).toEqual({ missing: [n2] });

    answer(n2!, empty('disk-2'));
    await founded;
  });
});
