/**
 * Starts of members whose disks were replaced by older copies, with real files and without
 * replicas.
 */
import { MemoryBus } from '@kvstore/bus';
import {
  type ControlOperation,
  decodeDiskStart,
  encodeAnnouncement,
  FrameCodec,
  FrameKind,
  type HelloRequest,
  type MemberHello,
  SenderRole,
  Subjects,
  clusterTagOf,
} from '@kvstore/contract';
import { openHardState, openStarts } from '@kvstore/disk';
import { configurationOf } from '@kvstore/raft';
import {
  checkAndRecordStart,
  type HardStateStore,
  type StartNotice,
  type StartStore,
  takePart,
  renewStart,
} from '@kvstore/sequencer';
import { crash, LOG_START, type NodeId, nodeId, term, type Timers } from '@kvstore/std';
import {
  announcementWith,
  answerControl,
  eventually,
  MemoryDisk,
  realTimers,
} from '@kvstore/testing';

const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'].map(nodeId) as [NodeId, NodeId, NodeId, NodeId];
const CLUSTER_ID = '51b51b00-0000-4000-8000-000000000000';
const identity = { cluster: 'dev', group: 'g0', secret: new Uint8Array(32).fill(1) };
const subjects = new Subjects(identity.cluster, identity.group);
let bus: MemoryBus;
let incarnation = 0;

beforeEach(() => (bus = new MemoryBus()));
afterEach(() => bus.close());

class Member {
  readonly node: NodeId;
  readonly notices: StartNotice[] = [];
  disk = new MemoryDisk();
  /** Whether the member runs a version without marks of starts. */
  isOfEarlierVersion = false;
  clusterId = CLUSTER_ID;
  hardStates: HardStateStore | undefined;
  takesPart = false;
  #kill: () => void = () => undefined;

  constructor(node: NodeId) {
    this.node = node;
  }

  /** Resolves when the member answers others. */
  async start(voters: readonly NodeId[] = [n1, n2, n3]): Promise<void> {
    const { node, disk, notices } = this;
    const own = ++incarnation;
    const sender = { role: SenderRole.consensus, name: node, incarnation: own };
    let isAlive = true;
    const timers: Timers = {
      ...realTimers,
      after: (ms, callback) => realTimers.after(ms, () => isAlive && callback()),
    };
    const shared = { disk, directory: 'g0', label: node, timers };
    const hardStates = await openHardState(shared);
    const starts = await openStarts({
      ...shared,
      incarnation: own,
      newToken: () => `token-${own}`,
    });
    this.hardStates = hardStates;
    this.takesPart = false;
    const hello = 'hello' as ControlOperation;
    const answering = answerControl(bus, { ...identity, sender }, hello, (request) =>
      this.#hello(starts, request as HelloRequest),
    );
    this.#kill = () => {
      isAlive = false;
      answering.unsubscribe();
    };
    const frames = new FrameCodec({ ...identity, sender });
    const starting = {
      node,
      clusterId: this.clusterId,
      starts,
      bus,
      frames,
      subjects,
      process: node,
    };
    this.renew = () => renewStart(starting, configurationOf(voters));
    const taking = takePart({
      ...starting,
      configuration: configurationOf(voters),
      nodes: [],
      hardStates,
      timers,
      onNotice: (notice) => notices.push(notice),
    });
    taking.then(() => (this.takesPart = isAlive)).catch(crash);
  }

  renew: () => Promise<void> = () => Promise.resolve();

  /** Stops the member and returns the content of its disk at that moment. */
  stop(): MemoryDisk {
    this.#kill();
    this.takesPart = false;
    const left = this.disk.killImage();
    this.disk = left.killImage();
    return left;
  }

  async #hello(starts: StartStore, request: HelloRequest): Promise<unknown> {
    const member: MemberHello = { disk: this.node, clusterId: this.clusterId, founders: undefined };
    const process = `${this.node}'s`;
    const of = (more: object): object => {
      return {
        role: 'consensus',
        name: this.node,
        process,
        running: true,
        member: { ...member, ...more },
      };
    };
    if (this.isOfEarlierVersion) return of({});
    const forgotten =
      request.start && (await checkAndRecordStart(starts, decodeDiskStart(request.start)));
    return of({ term: this.hardStates?.recovered.term, start: starts.ownStart, forgotten });
  }
}

let members: readonly [Member, Member, Member];

beforeEach(async () => {
  members = [new Member(n1), new Member(n2), new Member(n3)];
  await startAll(...members);
});

async function startAll(...starting: readonly Member[]): Promise<void> {
  await Promise.all(starting.map((member) => member.start()));
  await eventually('all take part', () => starting.every(({ takesPart }) => takesPart));
}

async function promise(member: Member, inTerm: number): Promise<void> {
  await member.hardStates?.save({ term: term(inTerm), vote: n1 });
}

test('restarted members recognize their own disks', async () => {
  for (const member of members) {
    for (let i = 0; i < 3; i++) {
      member.stop();
      await startAll(member);
    }
  }
  for (const member of members) member.stop();
  await startAll(...members);
  expect(members.flatMap(({ notices }) => notices)).toEqual([]);
  expect(members.map(({ hardStates }) => hardStates?.repairTerm)).toEqual([0, 0, 0]);
});

test('an older copy does not take part before every other member has reported its term', async () => {
  const [one, two, three] = members;
  const old = two.stop();
  await startAll(two);
  three.stop();
  await promise(one, 7);
  await promise(two, 7);
  one.stop();
  two.stop();
  two.disk = old;
  await two.start();
  await three.start();
  await eventually('it is known', () => two.notices.length > 1);
  expect(two.notices).toEqual([
    { kind: 'older-copy', reporter: n3 },
    { kind: 'older-copy-waits', missing: [n1] },
  ]);
  // This still holds after several restarts.
  for (let i = 0; i < 3; i++) {
    two.stop();
    await two.start();
  }
  expect(two.takesPart).toBe(false);
  await one.start();
  await eventually('all take part', () => members.every(({ takesPart }) => takesPart));
  expect(two.hardStates?.repairTerm).toBe(8);
  expect([one, three].map(({ hardStates }) => hardStates?.repairTerm)).toEqual([0, 0]);

  two.notices.length = 0;
  for (const member of members) member.stop();
  await startAll(...members);
  expect(two.notices).toEqual([]);
});

test('a member that was down when another one started learns of that start', async () => {
  const [one, two, three] = members;
  const old = two.stop();
  three.stop();
  await startAll(two);
  await startAll(three);
  one.stop();
  two.stop();
  two.disk = old;
  await two.start();
  await eventually('it is known', () => two.notices.length > 0);
  expect(two.notices[0]).toEqual({ kind: 'older-copy', reporter: n3 });
});

test('a copy made while the member ran is detected as older once the mark is renewed', async () => {
  const [, two] = members;
  const old = two.disk.killImage();
  await two.renew();
  two.stop();
  two.disk = old;
  await two.start();
  await eventually('it is known', () => two.notices.length > 0);
  await eventually('it is repaired', () => two.takesPart);
  expect(two.hardStates?.repairTerm).toBeGreaterThan(0);
});

test('a member of another cluster gets a notice, and does not take part', async () => {
  const [one, two] = members;
  two.stop();
  two.clusterId = '61b51b00-0000-4000-8000-000000000000';
  await two.start();
  await eventually('it is told', () => two.notices.length > 0);
  expect(two.notices[0]?.kind).toBe('foreign-member');
  expect([one.takesPart, two.takesPart]).toEqual([true, false]);
});

test('members of an earlier version remember nothing, and delay no other member', async () => {
  const [one, two, three] = members;
  for (const member of [one, three]) member.isOfEarlierVersion = true;
  const old = two.stop();
  await startAll(two);
  two.stop();
  two.disk = old;
  await startAll(two);
  expect(two.notices).toEqual([]);
});

test('a node that knows only replaced members discovers the current ones', async () => {
  const [one, two, three] = members;
  for (const member of members) member.stop();
  const four = new Member(n4);
  await four.start([n4]);
  await three.start();
  const sender = { role: SenderRole.consensus, name: n4, incarnation: 1 };
  const announcement = encodeAnnouncement(
    announcementWith({
      clusterTag: clusterTagOf(CLUSTER_ID),
      commitIndex: LOG_START.index,
      chain: LOG_START.chain,
      cutPoint: LOG_START.index,
      flushTo: LOG_START.index,
      archiveFrom: LOG_START.index,
      members: [n3, n4],
    }),
  );
  const frame = new FrameCodec({ ...identity, sender }).seal(
    FrameKind.announcement,
    term(1),
    announcement,
  );
  await eventually('it takes part', () => {
    bus.publish(subjects.announcement, frame);
    return three.takesPart;
  });
  expect([one, two].some(({ takesPart }) => takesPart)).toBe(false);
});
