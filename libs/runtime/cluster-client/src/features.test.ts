/** Tests raising the feature level in a cluster whose processes the test upgrades. */
import { type Failure, failure, type GatewayClaim } from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { rethrow, VirtualTime } from '@kvstore/testing';
import { FeatureLevelTracker } from './features.ts';
import type { NodeStatus } from './kv-cluster.ts';

/** The feature level that each process of a member supports. A silent process does not answer. */
interface Build {
  consensus: number | 'silent';
  storage: number | 'silent';
}

type Consensus = NonNullable<NodeStatus['consensus']>;
type Storage = NonNullable<NodeStatus['storage']>;

/** The levels of the previous release and of three later ones. */
const [OLD, NEW, NEWER, NEWEST] = [0, 1, 2, 3].map((n) => LEVEL_FLOOR + n) as [
  number,
  number,
  number,
  number,
];
const OWN: GatewayClaim = { name: 'gateway-1', session: 1_024, knows: NEW, formerSessions: [] };

/** Applies `raise-level` as the state machine does, and answers as members do. */
class StandInCluster {
  readonly members: Record<string, Build> = {
    'node-1': { consensus: NEW, storage: NEW },
    'node-2': { consensus: NEW, storage: NEW },
    'node-3': { consensus: NEW, storage: NEW },
  };
  level = OLD;
  /** Maps each session id to the gateway that was seen using it. */
  readonly sessions = new Map<number, string | undefined>([[OWN.session, OWN.name]]);
  readonly claims: GatewayClaim[] = [];
  readonly raises: [level: number, sessions: readonly number[] | 'any'][] = [];
  asked = 0;
  /** If set, the `raise-level` command is applied, but its outcome is lost. */
  isOutcomeLost = false;
  /** Called before `raise-level` is applied. */
  onRaise: () => void = () => undefined;

  ask(): Promise<readonly NodeStatus[]> {
    this.asked += 1;
    return Promise.resolve(
      Object.entries(this.members).map(([node, { consensus, storage }]) => ({
        node,
        consensus: consensus === 'silent' ? undefined : this.#consensus(consensus),
        storage: storage === 'silent' ? undefined : this.#storage(storage, node),
      })),
    );
  }

  #consensus(knows: number): Consensus {
    const said: Partial<Consensus> = { knows, gateways: this.claims };
    return said as Consensus;
  }

  /** Only the storage of node-2 has seen the routes that name gateways. */
  #storage(knows: number, node: string): Storage {
    const sessions = [...this.sessions].map(([id, gateway]) =>
      node === 'node-2' ? { id, gateway } : { id },
    );
    const more = { knows, featureLevel: this.level, sessions };
    const said: Partial<Storage> = { appliedIndex: 7, ...more };
    return said as Storage;
  }

  raise(level: number, sessions: readonly number[] | 'any'): Promise<boolean> {
    this.raises.push([level, sessions]);
    this.onRaise();
    const isAllowed =
      sessions === 'any' || [...this.sessions.keys()].every((id) => sessions.includes(id));
    if (isAllowed) this.level = Math.max(level, this.level);
    return Promise.resolve(isAllowed && !this.isOutcomeLost);
  }
}

let cluster: StandInCluster;
let time: VirtualTime;
let floorWaits: unknown[];
let features: FeatureLevelTracker;

beforeEach(() => {
  cluster = new StandInCluster();
  time = new VirtualTime();
  floorWaits = [];
  features = begin();
});

function begin(
  more: {
    readonly knows?: number;
    readonly isAlone?: boolean;
    readonly levelLimit?: number;
    readonly diskRefusal?: Failure;
  } = {},
): FeatureLevelTracker {
  const { knows = NEW, isAlone = false, levelLimit, diskRefusal } = more;
  return new FeatureLevelTracker({
    buildLevel: knows,
    isAlone,
    levelLimit,
    diskRefusal: () => diskRefusal,
    ownClaim: () =>
      diskRefusal
        ? undefined
        : { ...OWN, knows: levelLimit ?? knows, isHeld: levelLimit !== undefined },
    requestStatuses: () => cluster.ask(),
    raiseLevel: (level, sessions) => cluster.raise(level, sessions),
    onFloorWait: (...reported) => floorWaits.push(reported),
    clock: time,
    timers: time,
    onFatal: rethrow,
  });
}

/** Lets promises settle between one timer and the next. */
async function pass(ms: number): Promise<void> {
  const untilMs = time.nowMs + ms;
  for (;;) {
    await new Promise(setImmediate);
    if (time.nowMs >= untilMs) return;
    time.goTo(Math.min(time.nowMs + 10, untilMs));
  }
}

test('a cluster of new processes reaches the level with its first session, and is not checked again', async () => {
  features.recheck();
  await pass(0);
  expect(features.level).toBe(NEW);
  expect(cluster.raises).toEqual([[NEW, [OWN.session]]]);
  await pass(60_000);
  expect({ asked: cluster.asked, fired: time.fired }).toEqual({ asked: 1, fired: 0 });
  expect(await features.waitForLevel(NEW, 1_000)).toBeUndefined();
});

test.each(['consensus', 'storage'] as const)(
  'one old %s holds the cluster back, and a request that needs the level fails at once with its name',
  async (part) => {
    cluster.members['node-3']![part] = OLD;
    features.recheck();
    const why = features.waitForLevel(NEW, 60_000);
    await pass(0);
    expect(await why).toMatchObject({
      code: 'UNAVAILABLE',
      detail: expect.stringMatching(new RegExp(`: ${part} node-3$`)),
    });
    expect(features.blockingProcesses).toEqual([`${part} node-3`]);
    await pass(60_000);
    expect(cluster.raises).toEqual([]);
    expect(cluster.asked).toBeLessThan(30);

    cluster.members['node-3']![part] = NEW;
    const reached = features.waitForLevel(NEW, 60_000);
    await pass(0);
    expect(await reached).toBeUndefined();
    expect(features.blockingProcesses).toEqual([]);
  },
);

test('the processes that still need an upgrade are listed in node order', async () => {
  for (const node of ['node-10', 'node-3', 'node-2']) {
    delete cluster.members[node];
    cluster.members[node] = { consensus: NEW, storage: OLD };
  }
  features.recheck();
  await pass(0);
  expect(features.blockingProcesses).toEqual([
    'storage node-2',
    'storage node-3',
    'storage node-10',
  ]);
});

test('a silent member counts as old: a request waits while the member may be starting, and then fails', async () => {
  cluster.members['node-2']!.storage = 'silent';
  features.recheck();
  const early = features.waitForLevel(NEW, 60_000);
  await pass(1_000);
  cluster.members['node-2']!.storage = NEW;
  await pass(1_000);
  expect(await early).toBeUndefined();

  cluster = new StandInCluster();
  cluster.members['node-2']!.storage = 'silent';
  features = begin();
  features.recheck();
  await pass(10_000);
  const late = features.waitForLevel(NEW, 60_000);
  await pass(0);
  expect(await late).toMatchObject({
    detail: expect.stringMatching(/storage node-2 \(no answer\)/),
  });
  expect(cluster.level).toBe(OLD);
});

test.each([
  [
    'new',
    NEW,
    /^this needs every process .* start the missing processes.*: storage node-2 \(no answer\)$/,
  ],
  ['old', OLD, /^this needs the whole cluster upgraded.*, storage node-3$/],
])('a missing process among %s ones gets the remedy that fits', async (_, knows, detail) => {
  cluster.members['node-2']!.storage = 'silent';
  cluster.members['node-3']!.storage = knows;
  const why = features.waitForLevel(NEW, 1_000);
  await pass(1_000);
  expect((await why)?.detail).toMatch(detail);
});

test('a live session that no gateway has claimed holds the level back until it ends', async () => {
  cluster.sessions.set(2_048, 'gateway-2').set(3_072, undefined);
  features.recheck();
  await pass(10_000);
  expect(cluster.raises).toEqual([]);
  expect(features.blockingProcesses).toEqual([
    'gateway gateway-2',
    'a gateway that has ended, or whose name is not known yet',
  ]);

  cluster.sessions.delete(3_072);
  cluster.claims.push({ name: 'gateway-2', session: 4_096, knows: NEW, formerSessions: [] });
  await pass(5_000);
  const former = ['former sessions of restarted gateways (they end within a minute)'];
  expect(features.blockingProcesses).toEqual(former);
  // A gateway of a release with feature levels leaves its claim behind.
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: OLD, formerSessions: [] });
  await pass(5_000);
  expect(features.blockingProcesses).toEqual(former);
  cluster.sessions.delete(2_048);
  await pass(5_000);
  expect(features.level).toBe(NEW);
  expect(cluster.raises).toEqual([[NEW, [4_096, OWN.session]]]);
});

test('sessions that a repeated registration has left do not hold the level back', async () => {
  cluster.sessions.set(3_072, undefined).set(2_048, 'gateway-2');
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: NEW, formerSessions: [3_072] });
  features.recheck();
  await pass(0);
  expect(features.level).toBe(NEW);
});

test('a session that begins between the check and the command is not overlooked', async () => {
  cluster.onRaise = () => {
    if (cluster.raises.length === 1) cluster.sessions.set(2_048, 'gateway-2');
  };
  features.recheck();
  await pass(1_000);
  expect({ level: features.level, raises: cluster.raises.length }).toEqual({
    level: OLD,
    raises: 1,
  });
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: NEW, formerSessions: [] });
  await pass(5_000);
  expect(features.level).toBe(NEW);
});

test('when the outcome of the command is lost with its leader, the next check finds the level', async () => {
  cluster.isOutcomeLost = true;
  features.recheck();
  await pass(0);
  expect(features.level).toBe(OLD);
  await pass(100);
  expect({ level: features.level, raises: cluster.raises.length }).toEqual({
    level: NEW,
    raises: 1,
  });
});

test('the level rises to the highest that all processes support, even before the upgrade is complete', async () => {
  features = begin({ knows: NEWER });
  features.recheck();
  await pass(0);
  expect(features.level).toBe(NEW);
  const why = features.waitForLevel(NEWER, 60_000);
  await pass(1_000);
  expect(await why).toMatchObject({ code: 'UNAVAILABLE' });
  expect(await features.waitForLevel(NEW, 0)).toBeUndefined();
});

test('a waiting request is answered by its deadline, and all are answered when the gateway stops', async () => {
  cluster.ask = () => new Promise(() => undefined);
  const late = features.waitForLevel(NEW, 100);
  const stopped = features.waitForLevel(NEW, 60_000);
  await pass(100);
  expect(await late).toMatchObject({
    code: 'UNAVAILABLE',
    detail: 'no storage has reported the feature level yet',
  });
  features.stop();
  expect(await stopped).toMatchObject({ code: 'UNAVAILABLE' });
});

test('requests that wait are bounded', async () => {
  cluster.ask = () => new Promise(() => undefined);
  const waiting = Array.from({ length: 1_024 }, () => features.waitForLevel(NEW, 1_000));
  expect(await features.waitForLevel(NEW, 1_000)).toMatchObject({ code: 'OVERLOADED' });
  features.stop();
  await Promise.all(waiting);
});

test.each([true, false])(
  'the level rises to the limit and stays, and what needs more is refused with the remedy (alone: %s)',
  async (isAlone) => {
    for (const member of Object.values(cluster.members)) member.consensus = member.storage = NEWEST;
    features = begin({ knows: NEWEST, levelLimit: NEWER, isAlone });
    features.recordLevel(NEW);
    // Callers refuse requests for good if a process is named, so none is while the level still rises.
    expect(features.blockingProcesses).toEqual([]);
    features.recheck();
    await pass(20_000);
    expect(await features.waitForLevel(NEWER, 1_000)).toBeUndefined();
    expect(await features.waitForLevel(NEWEST, 1_000)).toMatchObject({
      code: 'UNAVAILABLE',
      detail: expect.stringContaining('restart without feature_level_limit: gateway gateway-1'),
    });
    expect(features.blockingProcesses).toEqual(['gateway gateway-1 (feature_level_limit)']);
    expect(cluster.raises.map(([level]) => level)).toEqual([NEWER]);
  },
);

test('a lone process does not wait for the sessions of its earlier runs', async () => {
  cluster.level = 1;
  cluster.sessions.set(2_048, undefined);
  features = begin({ isAlone: true });
  features.recheck();
  await pass(0);
  expect(cluster.raises).toEqual([[NEW, 'any']]);
});

test('a lone process whose disk takes no session serves at its level, and names the disk for a higher one', async () => {
  const diskRefusal = failure('UNAVAILABLE', 'the disk of the leader is full');
  features = begin({ isAlone: true, diskRefusal });
  expect(await features.sendOnceReached(1, 1_000, async () => 'sent')).toBe('sent');
  expect(await features.waitForLevel(NEW, 1_000)).toBe(diskRefusal);
});

test.each([true, false])(
  'a full disk that keeps the store below the floor takes away writes, but no reads (alone: %s)',
  async (isAlone) => {
    const diskRefusal = failure('UNAVAILABLE', 'the disk of the leader is full');
    cluster.level = OLD - 5;
    features = begin({ isAlone, diskRefusal });
    expect(await features.readOnceServed(1_000, async () => 'read')).toBe('read');
    expect(await features.sendOnceReached(1, 1_000, async () => 'sent')).toBe(diskRefusal);
    expect(features.floorObstacle).toBeUndefined();
  },
);

test('a full disk lets no read through beside an older process', async () => {
  cluster.level = cluster.members['node-3']!.storage = OLD - 5;
  features = begin({ diskRefusal: failure('UNAVAILABLE', 'the disk of the leader is full') });
  expect(await features.readOnceServed(1_000, async () => 'read')).toMatchObject({
    detail: expect.stringContaining('storage node-3'),
  });
});

test('beside an older process nothing is sent or raised, and the refusal says what to do', async () => {
  cluster.level = OLD - 2;
  cluster.members['node-3']!.storage = OLD - 1;
  const detail = expect.stringMatching(
    /stop the whole store, upgrade.*: storage node-3$/,
  ) as unknown;
  const refused = features.sendOnceReached(1, 60_000, async () => 'sent');
  await pass(10_000);
  expect([await refused, features.floorObstacle]).toMatchObject([{ detail }, detail]);
  expect(cluster.raises).toEqual([]);
  expect(floorWaits).toEqual([[detail, true]]);

  cluster.members['node-3']!.storage = NEW;
  await pass(100);
  expect([features.level, features.floorObstacle]).toEqual([NEW, undefined]);
});

test('a silent member below the floor is reported once, and not during a normal start', async () => {
  cluster.level = 1;
  cluster.members['node-3']!.storage = 'silent';
  features.recheck();
  await pass(10_000);
  expect(floorWaits).toEqual([]);
  await pass(20_000);
  expect(floorWaits).toEqual([[expect.stringContaining('storage node-3 (no answer)'), false]]);
});

test('the level of another cluster is checked and raised again', async () => {
  features.recordLevel(NEW);
  cluster.level = 1;
  features.forget();
  expect(features.floorObstacle).toBeDefined();
  await pass(0);
  expect(cluster.level).toBe(NEW);
});
