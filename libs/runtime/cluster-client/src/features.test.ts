/** Tests raising the feature level in a cluster whose processes the test upgrades. */
import { failure, type GatewayClaim } from '@kvstore/contract';
import { VirtualTime } from '@kvstore/testing';
import { FeatureLevelTracker } from './features.ts';
import type { NodeStatus } from './kv-cluster.ts';

/** The feature level that each process of a member supports. A silent process does not answer. */
interface Build {
  consensus: number | 'silent';
  storage: number | 'silent';
}

type Consensus = NonNullable<NodeStatus['consensus']>;
type Storage = NonNullable<NodeStatus['storage']>;

const OWN: GatewayClaim = { name: 'gateway-1', session: 1_024, knows: 2, formerSessions: [] };

/** Applies `raise-level` as the state machine does, and answers as old and new builds do. */
class StandInCluster {
  readonly members: Record<string, Build> = {
    'node-1': { consensus: 2, storage: 2 },
    'node-2': { consensus: 2, storage: 2 },
    'node-3': { consensus: 2, storage: 2 },
  };
  level = 1;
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
    const said: Partial<Consensus> = knows === 1 ? {} : { knows, gateways: this.claims };
    return said as Consensus;
  }

  /** Only the storage of node-2 has seen the routes that name gateways. */
  #storage(knows: number, node: string): Storage {
    const sessions = [...this.sessions].map(([id, gateway]) =>
      node === 'node-2' ? { id, gateway } : { id },
    );
    const more = knows === 1 ? {} : { knows, featureLevel: this.level, sessions };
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
let features: FeatureLevelTracker;

beforeEach(() => {
  cluster = new StandInCluster();
  time = new VirtualTime();
  features = begin();
});

function begin(
  more: { readonly knows?: number; readonly isAlone?: boolean; readonly levelLimit?: number } = {},
): FeatureLevelTracker {
  const { knows = 2, isAlone = false, levelLimit } = more;
  return new FeatureLevelTracker({
    buildLevel: knows,
    isAlone,
    levelLimit,
    ownClaim: () => ({ ...OWN, knows: levelLimit ?? knows, isHeld: levelLimit !== undefined }),
    requestStatuses: () => cluster.ask(),
    raiseLevel: (level, sessions) => cluster.raise(level, sessions),
    clock: time,
    timers: time,
    onFatal: (error) => {
      throw error;
    },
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
  features.onSessionStarted();
  await pass(0);
  expect(features.level).toBe(2);
  expect(cluster.raises).toEqual([[2, [OWN.session]]]);
  await pass(60_000);
  expect({ asked: cluster.asked, fired: time.fired }).toEqual({ asked: 1, fired: 0 });
  expect(await features.waitForLevel(2, 1_000)).toBeUndefined();
});

test.each(['consensus', 'storage'] as const)(
  'one old %s holds the cluster back, and a request that needs the level fails at once with its name',
  async (part) => {
    cluster.members['node-3']![part] = 1;
    features.onSessionStarted();
    const why = features.waitForLevel(2, 60_000);
    await pass(0);
    expect(await why).toMatchObject({
      code: 'UNAVAILABLE',
      detail: expect.stringMatching(new RegExp(`: ${part} node-3$`)),
    });
    expect(features.blockingProcesses).toEqual([`${part} node-3`]);
    await pass(60_000);
    expect(cluster.raises).toEqual([]);
    expect(cluster.asked).toBeLessThan(30);

    cluster.members['node-3']![part] = 2;
    const reached = features.waitForLevel(2, 60_000);
    await pass(0);
    expect(await reached).toBeUndefined();
    expect(features.blockingProcesses).toEqual([]);
  },
);

test('the processes that still need an upgrade are listed in node order', async () => {
  for (const node of ['node-10', 'node-3', 'node-2']) {
    delete cluster.members[node];
    cluster.members[node] = { consensus: 2, storage: 1 };
  }
  features.onSessionStarted();
  await pass(0);
  expect(features.blockingProcesses).toEqual([
    'storage node-2',
    'storage node-3',
    'storage node-10',
  ]);
});

test('a silent member counts as old: a request waits while the member may be starting, and then fails', async () => {
  cluster.members['node-2']!.storage = 'silent';
  features.onSessionStarted();
  const early = features.waitForLevel(2, 60_000);
  await pass(1_000);
  cluster.members['node-2']!.storage = 2;
  await pass(1_000);
  expect(await early).toBeUndefined();

  cluster = new StandInCluster();
  cluster.members['node-2']!.storage = 'silent';
  features = begin();
  features.onSessionStarted();
  await pass(10_000);
  const late = features.waitForLevel(2, 60_000);
  await pass(0);
  expect(await late).toMatchObject({
    detail: expect.stringMatching(/storage node-2 \(no answer\)/),
  });
  expect(cluster.level).toBe(1);
});

test.each([
  [
    'new',
    2,
    /^this needs every process .* start the missing processes.*: storage node-2 \(no answer\)$/,
  ],
  ['old', 1, /^this needs the whole cluster upgraded.*, storage node-3$/],
])('a missing process among %s ones gets the remedy that fits', async (_, knows, detail) => {
  cluster.members['node-2']!.storage = 'silent';
  cluster.members['node-3']!.storage = knows;
  const why = features.waitForLevel(2, 1_000);
  await pass(1_000);
  expect((await why)?.detail).toMatch(detail);
});

test('a live session that no gateway has claimed holds the level back until it ends', async () => {
  cluster.sessions.set(2_048, 'gateway-2').set(3_072, undefined);
  features.onSessionStarted();
  await pass(10_000);
  expect(cluster.raises).toEqual([]);
  expect(features.blockingProcesses).toEqual([
    'gateway gateway-2',
    'a gateway that has ended, or whose name is not known yet',
  ]);

  cluster.sessions.delete(3_072);
  cluster.claims.push({ name: 'gateway-2', session: 4_096, knows: 2, formerSessions: [] });
  await pass(5_000);
  const former = ['former sessions of restarted gateways (they end within a minute)'];
  expect(features.blockingProcesses).toEqual(former);
  // A gateway of a release with feature levels leaves its claim behind.
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: 1, formerSessions: [] });
  await pass(5_000);
  expect(features.blockingProcesses).toEqual(former);
  cluster.sessions.delete(2_048);
  await pass(5_000);
  expect(features.level).toBe(2);
  expect(cluster.raises).toEqual([[2, [4_096, OWN.session]]]);
});

test('sessions that a repeated registration has left do not hold the level back', async () => {
  cluster.sessions.set(3_072, undefined).set(2_048, 'gateway-2');
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: 2, formerSessions: [3_072] });
  features.onSessionStarted();
  await pass(0);
  expect(features.level).toBe(2);
});

test('a session that begins between the check and the command is not overlooked', async () => {
  cluster.onRaise = () => {
    if (cluster.raises.length === 1) cluster.sessions.set(2_048, 'gateway-2');
  };
  features.onSessionStarted();
  await pass(1_000);
  expect({ level: features.level, raises: cluster.raises.length }).toEqual({ level: 1, raises: 1 });
  cluster.claims.push({ name: 'gateway-2', session: 2_048, knows: 2, formerSessions: [] });
  await pass(5_000);
  expect(features.level).toBe(2);
});

test('when the outcome of the command is lost with its leader, the next check finds the level', async () => {
  cluster.isOutcomeLost = true;
  features.onSessionStarted();
  await pass(0);
  expect(features.level).toBe(1);
  await pass(100);
  expect({ level: features.level, raises: cluster.raises.length }).toEqual({ level: 2, raises: 1 });
});

test('a standalone process queries no others, and raises the level when it is needed', async () => {
  features = begin({ isAlone: true });
  features.onSessionStarted();
  await pass(60_000);
  expect({ level: features.level, fired: time.fired }).toEqual({ level: 1, fired: 0 });
  const reached = features.waitForLevel(2, 1_000);
  await pass(0);
  expect(await reached).toBeUndefined();
  expect(features.level).toBe(2);
  expect({ asked: cluster.asked, raises: cluster.raises }).toEqual({
    asked: 0,
    raises: [[2, 'any']],
  });
});

test('a standalone process raises the level at once if the earlier release can no longer open its data', async () => {
  features = begin({ isAlone: true, knows: 4 });
  // The process learns the current level when it registers.
  features.recordLevel(2);
  features.onSessionStarted();
  await pass(0);
  expect({ level: features.level, raises: cluster.raises }).toEqual({
    level: 4,
    raises: [[4, 'any']],
  });
});

test('the level rises to the highest that all processes support, even before the upgrade is complete', async () => {
  features = begin({ knows: 3 });
  features.onSessionStarted();
  await pass(0);
  expect(features.level).toBe(2);
  const why = features.waitForLevel(3, 60_000);
  await pass(1_000);
  expect(await why).toMatchObject({ code: 'UNAVAILABLE' });
  expect(await features.waitForLevel(2, 0)).toBeUndefined();
});

test('a waiting request is answered by its deadline, and all are answered when the gateway stops', async () => {
  cluster.ask = () => new Promise(() => undefined);
  const late = features.waitForLevel(2, 100);
  const stopped = features.waitForLevel(2, 60_000);
  await pass(100);
  expect(await late).toMatchObject({
    code: 'UNAVAILABLE',
    detail: expect.stringMatching(/timed out/),
  });
  features.stop();
  expect(await stopped).toMatchObject({ code: 'UNAVAILABLE' });
});

test('requests that wait are bounded', async () => {
  cluster.ask = () => new Promise(() => undefined);
  const waiting = Array.from({ length: 1_024 }, () => features.waitForLevel(2, 1_000));
  expect(await features.waitForLevel(2, 1_000)).toMatchObject({ code: 'OVERLOADED' });
  features.stop();
  await Promise.all(waiting);
});

test.each([true, false])(
  'the level rises to the limit and stays, and what needs more is refused with the remedy (alone: %s)',
  async (isAlone) => {
    for (const member of Object.values(cluster.members)) member.consensus = member.storage = 4;
    features = begin({ knows: 4, levelLimit: 3, isAlone });
    features.recordLevel(2);
    // Callers refuse requests for good if a process is named, so none is while the level still rises.
    expect(features.blockingProcesses).toEqual([]);
    features.onSessionStarted();
    await pass(20_000);
    expect(await features.waitForLevel(3, 1_000)).toBeUndefined();
    expect(await features.waitForLevel(4, 1_000)).toMatchObject({
      code: 'UNAVAILABLE',
      detail: expect.stringContaining('restart without feature_level_limit: gateway gateway-1'),
    });
    expect(features.blockingProcesses).toEqual(['gateway gateway-1 (feature_level_limit)']);
    expect(cluster.raises.map(([level]) => level)).toEqual([3]);
  },
);

test('a lone process whose disk takes no session names the disk at once', async () => {
  const time = new VirtualTime();
  const refusal = failure('UNAVAILABLE', 'the disk of the leader is full');
  const tracker = new FeatureLevelTracker({
    buildLevel: 2,
    isAlone: true,
    ownClaim: () => undefined,
    requestStatuses: async () => [],
    raiseLevel: async () => false,
    diskRefusal: () => refusal,
    clock: time,
    timers: time,
    onFatal: (error) => expect(error).toBeUndefined(),
  });
  expect(await tracker.waitForLevel(2, 1_000)).toBe(refusal);
});
