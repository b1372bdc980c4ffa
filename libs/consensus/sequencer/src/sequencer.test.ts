/** Tests how a sequencer that is the only voter handles the beacons of storages, over the memory bus. */
import { MemoryBus } from '@kvstore/bus';
import {
  type Beacon,
  clusterTagOf,
  decodeAnnouncement,
  encodeAnnouncement,
  FrameCodec,
  FrameKind,
  FrameRefusal,
  type CommitAnnouncement,
  sealBeacon,
  SenderRole,
} from '@kvstore/contract';
import { chain, logIndex, logTimeMs, nodeId, term } from '@kvstore/std';
import { beaconWith, eventually, framesOf, rethrow, VirtualTime } from '@kvstore/testing';
import {
  CLUSTER,
  CLUSTER_TAG,
  identity,
  makeSequencer,
  steadyTime,
  subjects,
} from './sequencer.test-support.ts';

const node = nodeId('node-1');
const FOREIGN_TAG = clusterTagOf('7e57c1a6-0000-4000-8000-000000000000');

describe('the cut point of announcements', () => {
  const bus = new MemoryBus();
  const storage = framesOf('storage', node);
  const announcements: CommitAnnouncement[] = [];
  const failures: unknown[] = [];
  const sequencer = makeSequencer(bus, {
    node,
    voters: [node],
    onFatal: (error) => failures.push(error),
  });

  beforeAll(async () => {
    bus.subscribe(subjects.announcement, ({ payload }) => {
      const announcement = storage.receive(
        payload,
        FrameKind.announcement,
        decodeAnnouncement,
      )?.body;
      if (announcement !== undefined) announcements.push(announcement);
    });
    await sequencer.start(CLUSTER);
    await eventually('the first announcement', () => announcements.length > 0);
  });

  afterAll(async () => {
    await sequencer.stop();
    await bus.close();
    expect(failures).toEqual([]);
  });

  function tell(state: Pick<Beacon, 'durable' | 'healthy'>, clusterTag = CLUSTER_TAG): void {
    const beacon = {
      ...state,
      clusterTag,
      applied: state.durable,
      chain: chain(0),
      nextDue: undefined,
      wallMs: steadyTime.wallMs(),
      needs: undefined,
    };
    bus.publish(subjects.beacon, sealBeacon(storage, beacon));
  }

  /** Returns the first cut point announced for an entry that is committed after all beacons so far. */
  async function nextCutPoint(): Promise<number> {
    const { lastIndex } = sequencer.status();
    sequencer.archive.beginEpoch();
    const isLater = ({ commitIndex }: CommitAnnouncement): boolean => commitIndex > lastIndex;
    await eventually('an announcement of what came later', () => announcements.some(isLater));
    return announcements.find(isLater)?.cutPoint ?? Number.NaN;
  }

  test('is not moved by a storage that does not serve', async () => {
    tell({ durable: logIndex(1), healthy: false });
    expect(await nextCutPoint()).toBe(0);
    tell({ durable: logIndex(0), healthy: true });
    await nextCutPoint();
    const request = { kind: 'priority', node, priority: 1 } as const;
    expect(await sequencer.handleMemberRequest({ request, waitMs: 1_000 })).toMatchObject({
      kind: 'members',
      members: [{ node, role: 'voter', priority: 1, healthy: true }],
    });
  });

  test('is not moved by a storage with the data of another cluster, which is counted', async () => {
    tell({ durable: logIndex(1), healthy: true }, FOREIGN_TAG);
    expect(await nextCutPoint()).toBe(0);
    expect(sequencer.frames.refusalCounts.get(FrameRefusal.foreign)).toBe(1);
  });

  test('is not moved by an announcement of another cluster, which is counted', async () => {
    const sender = { role: SenderRole.consensus, name: nodeId('node-2'), incarnation: 1 };
    const foreign = {
      ...(announcements.at(-1) as CommitAnnouncement),
      clusterTag: FOREIGN_TAG,
      archiveFrom: logIndex(9),
    };
    const frames = new FrameCodec({ ...identity, sender });
    bus.publish(
      subjects.announcement,
      frames.seal(FrameKind.announcement, term(1), encodeAnnouncement(foreign)),
    );
    await nextCutPoint();
    expect(announcements.at(-1)).toMatchObject({ cutPoint: 0, archiveFrom: 0 });
    expect(sequencer.frames.refusalCounts.get(FrameRefusal.foreign)).toBe(2);
  });

  test('is what the storages of a majority hold, and never above what is committed', async () => {
    tell({ durable: logIndex(1), healthy: true });
    expect(await nextCutPoint()).toBe(1);
    tell({ durable: logIndex(1_000_000), healthy: true });
    await nextCutPoint();
    const { cutPoint, commitIndex } = announcements.at(-1) as CommitAnnouncement;
    expect(cutPoint).toBeLessThanOrEqual(commitIndex);
    tell({ durable: logIndex(0), healthy: true });
    expect(await nextCutPoint()).toBeGreaterThanOrEqual(cutPoint);
  });
});

test('while expired data remains, clock entries follow the beacons, 20 ms apart', async () => {
  const bus = new MemoryBus();
  const time = new VirtualTime();
  const sequencer = makeSequencer(bus, {
    node,
    voters: [node],
    clock: time,
    timers: time,
    config: { tickMs: 100 },
    onFatal: rethrow,
  });
  const storage = framesOf('storage', node);
  const lastIndex = (): number => sequencer.status().lastIndex;
  const pass = async (ms: number): Promise<void> => {
    time.goTo(time.nowMs + ms);
    for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
  };
  const tell = (applied: number, due: boolean): void => {
    const beacon = beaconWith({
      clusterTag: CLUSTER_TAG,
      wallMs: time.wallMs(),
      applied: logIndex(applied),
      nextDue: due ? logTimeMs(1) : undefined,
    });
    bus.publish(subjects.beacon, sealBeacon(storage, beacon));
  };
  await sequencer.start(CLUSTER);
  while (sequencer.status().role !== 'leader') await pass(100);
  tell(lastIndex(), false);
  await pass(1_000);
  const before = lastIndex();
  tell(before, true);
  await pass(0);
  await pass(1);
  expect(lastIndex()).toBe(before + 1);
  tell(before, true);
  await pass(20);
  expect(lastIndex()).toBe(before + 1);
  tell(before + 1, true);
  await pass(0);
  await pass(5);
  tell(before + 1, true);
  await pass(15);
  expect(lastIndex()).toBe(before + 2);
  await sequencer.stop();
  await bus.close();
});
