/** When a replica applies the live entries whose outcomes come from another storage. */
import { setImmediate as turn } from 'node:timers/promises';
import { MemoryBus } from '@kvstore/bus';
import {
  encodeAnnouncement,
  encodeEntryBody,
  encodeLive,
  encodeOutcomesQuery,
  FrameKind,
  type LogEntry,
} from '@kvstore/contract';
import { logIndex, logTimeMs, type NodeId, nodeId, term } from '@kvstore/std';
import {
  announcementWith,
  framesOf,
  makeEntries,
  testSubjects,
  VirtualTime,
} from '@kvstore/testing';
import { replicaOn } from './replica.test-support.ts';
import type { Replica } from './replica.ts';
import { UnawaitedEntries } from './unawaited-entries.ts';

const [own, other] = [nodeId('node-1'), nodeId('node-2')];
const clusterTag = 1;
const frames = framesOf('consensus', other);
const gateway = framesOf('gateway', 'gateway');
const body = encodeEntryBody({ stamp: logTimeMs(1), epoch: 0 }, []);
const log = makeEntries(undefined, 1, [body, body, body, body]);
const entryAt = (index: number): LogEntry => log[index - 1]!;
const routesTo = (homes: readonly NodeId[]) => homes.map((home) => ({ home, gateway: 'gateway' }));

test('only consecutive entries of 16 KiB in all are held', () => {
  const unawaited = new UnawaitedEntries(own);
  const tryAdd = (index: number, bytes: number): boolean => {
    const entry = { ...entryAt(index), body: new Uint8Array(bytes) };
    return unawaited.tryAdd({ entry, routes: routesTo([other]) }, logIndex(0));
  };
  expect([tryAdd(2, 1), tryAdd(1, 8_192), tryAdd(1, 1), tryAdd(3, 1)]).toEqual([
    false,
    true,
    false,
    false,
  ]);
  expect([tryAdd(2, 8_193), tryAdd(2, 8_192)]).toEqual([false, true]);
  expect(unawaited.takeAll().map(({ entry }) => entry.index)).toEqual([1, 2]);
  expect(tryAdd(1, 16_384)).toBe(true);
});

describe('a replica', () => {
  let bus: MemoryBus;
  let replica: Replica;
  const applied = (): number => replica.status().appliedIndex;

  async function live(index: number, homes: readonly NodeId[] = [other]): Promise<void> {
    const encoded = encodeLive({ clusterTag, entry: entryAt(index), routes: routesTo(homes) });
    bus.publish(testSubjects.live, frames.seal(FrameKind.live, term(1), encoded));
    await turn();
  }

  async function announce(index: number): Promise<void> {
    const encoded = encodeAnnouncement(
      announcementWith({
        clusterTag,
        commitIndex: logIndex(index),
        chain: entryAt(index).chain,
        members: [own, other],
      }),
    );
    bus.publish(testSubjects.announcement, frames.seal(FrameKind.announcement, term(1), encoded));
    await turn();
  }

  async function askForOutcomes(minIndex: number): Promise<void> {
    const query = encodeOutcomesQuery({ session: 1, minIndex: logIndex(minIndex), batches: [1] });
    const frame = gateway.seal(FrameKind.outcomesQuery, term(1), query);
    bus.publish(testSubjects.storage(own, 'outcomes'), frame);
    await turn();
  }

  beforeEach(async () => {
    const time = new VirtualTime();
    bus = new MemoryBus();
    replica = replicaOn(bus, {
      node: own,
      clusterTag,
      consensusNodes: [own, other],
      clock: time,
      timers: time,
    });
    replica.start();
    await live(1);
    await live(2);
  });

  afterEach(async () => {
    await replica.stop();
    await bus.close();
  });

  test('applies the entries of other homes with the next announcement', async () => {
    expect(applied()).toBe(0);
    await announce(1);
    expect(applied()).toBe(2);
  });

  test.each(['read', 'outcomes', 'snapshot'] as const)(
    'applies them when a request arrives on %s',
    async (operation) => {
      bus.publish(testSubjects.storage(own, operation), new Uint8Array(0));
      await turn();
      expect(applied()).toBe(2);
    },
  );

  test.each([
    ['of which it is a home', [other, own]],
    ['without routes', []],
  ])('applies them with an entry %s', async (_, homes) => {
    await live(3, homes);
    expect(applied()).toBe(3);
  });

  test('applies them for a status request', () => {
    expect(replica.statusWithSessions().appliedIndex).toBe(2);
  });

  test('holds no entry for which a request waits', async () => {
    await askForOutcomes(3);
    await live(3);
    expect(applied()).toBe(3);
  });

  test('holds no entry that its announcement has overtaken', async () => {
    await announce(3);
    await live(3);
    expect(applied()).toBe(3);
  });

  test('holds no entry that closes a gap', async () => {
    await live(4);
    await live(3);
    expect(applied()).toBe(4);
  });
});
