/** A storage and the founded cluster that its data belongs to, over the real bus. */
import { MemoryBus } from '@kvstore/bus';
import type { FrameCodec } from '@kvstore/contract';
import {
  decodeBeacon,
  decodeOutcomesFrame,
  decodeReadReply,
  encodeAnnouncement,
  encodeOutcomesQuery,
  encodeRead,
  FrameKind,
  FrameRefusal,
  OutcomeStatus,
  ReadStatus,
  type SenderRole,
} from '@kvstore/contract';
import { LOG_START, logIndex, nodeId, revision, term } from '@kvstore/std';
import { announcementWith, eventually, framesOf, testSubjects } from '@kvstore/testing';
import { replicaOn } from './replica.test-support.ts';
import type { Replica } from './replica.ts';
import type { ReplicaNotice } from './replica-options.ts';

const node = nodeId('node-1');
const codec = (role: SenderRole): FrameCodec => framesOf(role, 'node-1');
const gateway = codec('gateway');
const [OURS, THEIRS] = [1, 2];

describe('a storage', () => {
  let bus: MemoryBus;
  let replica: Replica;
  let notices: ReplicaNotice[];
  let healthy: boolean | undefined;
  let tags: Set<number | undefined>;

  function start(clusterTag: number | undefined): void {
    bus = new MemoryBus();
    notices = [];
    healthy = undefined;
    tags = new Set();
    bus.subscribe(testSubjects.beacon, ({ payload }) => {
      const beacon = gateway.receive(payload, FrameKind.beacon, decodeBeacon)?.body;
      healthy = beacon?.healthy;
      tags.add(beacon?.clusterTag);
    });
    replica = replicaOn(bus, {
      node,
      clusterTag,
      onNotice: (notice) => notices.push(notice),
    });
    replica.start();
  }

  afterEach(async () => {
    await replica.stop();
    await bus.close();
  });

  function announcement(clusterTag: number, members = [node]): void {
    const { index, chain } = LOG_START;
    const body = encodeAnnouncement(
      announcementWith({
        clusterTag,
        commitIndex: index,
        chain,
        cutPoint: index,
        flushTo: index,
        archiveFrom: index,
        members,
      }),
    );
    bus.publish(
      testSubjects.announcement,
      codec('consensus').seal(FrameKind.announcement, term(1), body),
    );
  }

  async function read(): Promise<ReadStatus> {
    const nothing = { minIndex: logIndex(0), minRevision: revision(0), waitMs: 10, reads: [] };
    const frame = gateway.seal(FrameKind.read, term(0), encodeRead(nothing));
    const answer = await bus.request(testSubjects.storage(node, 'read'), frame, 1_000);
    return gateway.receive(answer, FrameKind.readReply, decodeReadReply)!.body.status;
  }

  async function outcome(): Promise<OutcomeStatus> {
    const body = encodeOutcomesQuery({ session: 1024, minIndex: logIndex(0), batches: [1] });
    const frame = gateway.seal(FrameKind.outcomesQuery, term(0), body);
    const answer = await bus.request(testSubjects.storage(node, 'outcomes'), frame, 1_000);
    const decoded = gateway.receive(answer, FrameKind.outcomes, decodeOutcomesFrame)!.body;
    return decoded.batches[0]!.status;
  }

  test('serves nothing before it knows its cluster, which it learns from the first announcement', async () => {
    start(undefined);
    expect(await read()).toBe(ReadStatus.behind);
    announcement(OURS);
    await eventually('it serves', () => healthy === true);
    expect(notices).toEqual([{ kind: 'cluster-learned', clusterTag: OURS }]);
    expect(tags).toEqual(new Set([OURS]));
    expect(await read()).toBe(ReadStatus.served);
  });

  test('that is new follows no cluster of which its node is not a member', async () => {
    start(undefined);
    announcement(THEIRS, []);
    announcement(OURS);
    await eventually('it serves', () => healthy === true);
    expect(notices).toEqual([{ kind: 'cluster-learned', clusterTag: OURS }]);
  });

  test('that is in contact with its own cluster ignores another one of the same name', async () => {
    start(OURS);
    announcement(OURS);
    announcement(THEIRS);
    await eventually('it has heard both', () => replica.frames.refusalCounts.get('foreign') === 1);
    expect(await read()).toBe(ReadStatus.served);
    expect(notices).toEqual([]);
  });

  test('ignores a cluster that its node is not a member of, even before contact with its own', async () => {
    start(OURS);
    announcement(THEIRS, [nodeId('node-2')]);
    await eventually(
      'it has heard that one',
      () => replica.frames.refusalCounts.get('foreign') === 1,
    );
    expect(await read()).toBe(ReadStatus.served);
    expect(notices).toEqual([]);
  });

  test('under the announcements of another cluster answers no read and no outcome request', async () => {
    start(OURS);
    expect(await outcome()).toBe(OutcomeStatus.unknownSession);
    announcement(THEIRS);
    announcement(THEIRS);
    await eventually('it says so', () => healthy === false);
    expect(notices).toEqual([{ kind: 'foreign-data', leader: 'node-1' }]);
    expect(replica.frames.refusalCounts.get(FrameRefusal.foreign)).toBe(2);
    expect(await read()).toBe(ReadStatus.behind);
    expect(await outcome()).toBe(OutcomeStatus.behind);
  });
});
