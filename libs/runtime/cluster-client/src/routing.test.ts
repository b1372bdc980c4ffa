/** Routing by announcements and beacons over the real bus, with a clock that the test controls. */
import { MemoryBus } from '@kvstore/bus';
import {
  CLUSTER_FORGOTTEN_MS,
  ConsensusOperation,
  encodeAnnouncement,
  FrameKind,
  STORAGE_SILENT_MS,
  sealBeacon,
} from '@kvstore/contract';
import { logIndex, type NodeId, nodeId, term } from '@kvstore/std';
import { announcementWith, beaconWith, framesOf, testSubjects } from '@kvstore/testing';
import { CLUSTER_SILENT_MS } from './cluster-choice.ts';
import { Routing } from './routing.ts';

const [n1, n2, n3] = ['node-1', 'node-2', 'node-3'].map(nodeId) as [NodeId, NodeId, NodeId];
const delivered = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const LISTEN_MS = 1_500;

class Scene {
  readonly bus = new MemoryBus();
  readonly time = { ms: 10_000 };
  readonly otherStores: string[] = [];
  diskTag: number | undefined;
  newTerms = 0;
  newClusters = 0;
  readonly routing = new Routing({
    lanes: { data: this.bus, control: this.bus },
    frames: framesOf('gateway', 'gateway-1'),
    subjects: testSubjects,
    clock: { monotonicMs: () => this.time.ms, wallMs: () => 0 },
    home: n2,
    nodes: [n1, n2, n3],
    listenMs: LISTEN_MS,
    diskTag: () => this.diskTag,
    onOtherStore: (detail) => this.otherStores.push(detail),
    onNewCluster: () => {
      this.newClusters += 1;
    },
    onNewTerm: () => {
      this.newTerms += 1;
    },
  });

  constructor() {
    this.routing.start();
  }

  async announcement(
    leader: NodeId,
    atTerm: number,
    restMs = 0,
    clusterTag = 1,
    members = [n1, n2, n3],
  ): Promise<void> {
    const body = encodeAnnouncement(
      announcementWith({
        clusterTag,
        commitIndex: logIndex(1),
        archiveFrom: logIndex(2),
        restMs,
        members,
      }),
    );
    this.bus.publish(
      testSubjects.announcement,
      framesOf('consensus', leader).seal(FrameKind.announcement, term(atTerm), body),
    );
    await delivered();
  }

  async beacons(
    applied: Readonly<Record<string, number>>,
    healthy = true,
    clusterTag = 1,
  ): Promise<void> {
    for (const [node, index] of Object.entries(applied)) {
      const beacon = beaconWith({ clusterTag, applied: logIndex(index), healthy });
      this.bus.publish(testSubjects.beacon, sealBeacon(framesOf('storage', node), beacon));
    }
    await delivered();
  }
}

describe('routing', () => {
  let scene: Scene;

  beforeEach(() => {
    scene = new Scene();
  });
  afterEach(async () => {
    scene.routing.stop();
    await scene.bus.close();
  });

  test('only a gateway that is cut off falls back to the unhealthy storage of its own node', async () => {
    await scene.beacons({ [n1]: 5, [n2]: 5 }, false);
    expect(scene.routing.fallbackStorage).toBeUndefined();
    await scene.bus.close();
    expect([scene.routing.home, scene.routing.fallbackStorage]).toEqual([undefined, n2]);
  });

  test('follows announcements to a newer term and never back', async () => {
    expect(scene.routing.leader).toBeUndefined();
    await scene.announcement(n1, 4);
    await scene.announcement(n2, 3);
    expect(scene.routing.leader).toBe(n1);
    await scene.announcement(n3, 5);
    expect(scene.routing.leader).toBe(n3);
    expect(scene.newTerms).toBe(2);
  });

  test('a leader that has been silent for a second is unknown', async () => {
    await scene.announcement(n1, 4);
    scene.time.ms += 1_000;
    expect(scene.routing.leader).toBe(n1);
    scene.time.ms += 1;
    expect(scene.routing.leader).toBeUndefined();
  });

  test('a resting leader may be silent for two more rest periods', async () => {
    await scene.announcement(n1, 4, 900);
    scene.time.ms += 2_800;
    expect(scene.routing.leader).toBe(n1);
    scene.time.ms += 1;
    expect(scene.routing.leader).toBeUndefined();
  });

  test('a gateway without a leader calls all members, ten times a second at most', async () => {
    const called: string[] = [];
    for (const node of [n1, n2, n3]) {
      const subject = testSubjects.consensus(node, ConsensusOperation.readIndex);
      scene.bus.subscribe(subject, ({ payload }) => {
        if (framesOf('consensus', node).open(payload, FrameKind.readIndex)) called.push(node);
      });
    }
    for (const afterMs of [0, 99, 1]) {
      scene.time.ms += afterMs;
      scene.routing.wakeFollowers();
    }
    await delivered();
    expect(called).toEqual([n1, n2, n3, n1, n2, n3]);
  });

  test('a refusal redirects only if it comes from the presumed leader', async () => {
    await scene.announcement(n1, 4);
    scene.routing.recordLeaderHint(n2, n3);
    expect(scene.routing.leader).toBe(n1);
    scene.routing.recordLeaderHint(n1, n3);
    expect(scene.routing.leader).toBe(n3);
  });

  test('the home stays while its beacons arrive, and changes when they stop', async () => {
    await scene.beacons({ 'node-1': 5, 'node-2': 5, 'node-3': 5 });
    expect(scene.routing.home).toBe(n2);
    scene.time.ms += STORAGE_SILENT_MS - 100;
    await scene.beacons({ 'node-1': 5, 'node-3': 5 });
    expect(scene.routing.home).toBe(n2);
    scene.time.ms += 200;
    expect(scene.routing.home).toBe(n3);
    await scene.beacons({ 'node-2': 5 });
    expect(scene.routing.home).toBe(n3);
    expect(scene.routing.homeChanges).toBe(1);
  });

  test('a gateway that heard another storage first returns to its own, also when it was idle', async () => {
    await scene.beacons({ 'node-1': 5 });
    expect(scene.routing.home).toBe(n1);
    for (let beacons = 0; beacons < 5; beacons++) {
      await scene.beacons({ 'node-1': 5, 'node-2': 5, 'node-3': 5 });
      scene.time.ms += 400;
    }
    expect(scene.routing.storagesByPreference()).toEqual([n2, n1, n3]);
  });

  test('a home that says it is unhealthy, or falls far behind, is given up', async () => {
    await scene.beacons({ 'node-1': 5_000, 'node-3': 5_000 });
    await scene.beacons({ 'node-2': 5_000 }, false);
    expect(scene.routing.home).toBe(n3);
    await scene.beacons({ 'node-1': 7_001, 'node-3': 5_000 });
    expect(scene.routing.home).toBe(n1);
    expect(scene.routing.storagesByPreference()).toEqual([n1, n3]);
  });

  test('a storage with the data of another cluster is never asked, whenever its beacons arrive', async () => {
    await scene.beacons({ 'node-1': 5 });
    await scene.beacons({ 'node-2': 5 }, true, 2);
    await scene.announcement(n1, 1);
    expect(scene.routing.storagesByPreference()).toEqual([n1]);
    await scene.beacons({ 'node-3': 5 }, true, 2);
    expect(scene.routing.storagesByPreference()).toEqual([n1]);
  });

  test("another cluster of the same name is followed only after a long silence of the gateway's own cluster", async () => {
    await scene.announcement(n1, 5);
    await scene.announcement(n2, 9, 0, 2);
    expect(scene.routing).toMatchObject({ leader: n1, term: 5 });
    scene.time.ms += CLUSTER_FORGOTTEN_MS - 1;
    await scene.announcement(n2, 9, 0, 2);
    expect(scene.routing.leader).toBeUndefined();
    scene.time.ms += 1;
    await scene.announcement(n2, 2, 0, 2);
    expect(scene.routing).toMatchObject({ leader: n2, term: 2 });
    expect([scene.newTerms, scene.newClusters, scene.otherStores]).toEqual([2, 1, []]);
  });

  describe('when node-1 has founded a second cluster', () => {
    const announcementOfSecond = (): Promise<void> => scene.announcement(n1, 1, 0, 2, [n1]);

    test('a gateway beside a disk never follows it, however long its own cluster is silent', async () => {
      scene.diskTag = 1;
      for (let round = 0; round < 2; round++) {
        scene.time.ms += 2 * CLUSTER_FORGOTTEN_MS;
        await scene.beacons({ [n1]: 5 }, true, 2);
        await announcementOfSecond();
        expect([scene.routing.leader, scene.routing.home]).toEqual([undefined, undefined]);
        await scene.announcement(n2, 5);
        expect(scene.routing.leader).toBe(n2);
      }
      expect(scene.otherStores).toHaveLength(2);
    });

    test('a gateway without a disk listens first, and stays with the larger cluster', async () => {
      await announcementOfSecond();
      expect(scene.routing.leader).toBeUndefined();
      for (let round = 0; round < 2; round++) {
        await scene.announcement(n2, 5);
        await announcementOfSecond();
        expect(scene.routing.leader).toBe(n2);
        scene.time.ms += LISTEN_MS;
      }
      expect(scene.otherStores).toEqual([expect.stringContaining('another on node-1')]);
    });

    test.each([
      ['is a member of it', [n1, n2, n3]],
      ['was removed from it', [n2, n3]],
    ])(
      'a gateway that follows the second cluster serves nothing while the first is reachable, if node-1 %s',
      async (_, members) => {
        scene.time.ms += LISTEN_MS;
        await announcementOfSecond();
        await scene.beacons({ [n1]: 5 }, true, 2);
        expect([scene.routing.leader, scene.routing.home]).toEqual([n1, n1]);
        await scene.announcement(n2, 5, 0, 1, members);
        await announcementOfSecond();
        expect([scene.routing.leader, scene.routing.home]).toEqual([undefined, undefined]);
        expect(scene.routing.conflict).toMatch(
          /on node-1 and on .*node-3; .*keep the data of both/,
        );

        scene.time.ms += CLUSTER_SILENT_MS;
        await scene.announcement(n2, 5, 0, 1, members);
        expect(scene.routing).toMatchObject({ leader: n2, conflict: undefined });
        expect(scene.newClusters).toBe(1);
      },
    );

    test('a gateway serves the second cluster again when the first has been stopped', async () => {
      scene.time.ms += LISTEN_MS;
      await announcementOfSecond();
      await scene.announcement(n2, 5);
      scene.time.ms += CLUSTER_FORGOTTEN_MS;
      await announcementOfSecond();
      expect([scene.routing.leader, scene.newClusters]).toEqual([n1, 0]);
    });
  });

  test('a storage that does not answer is tried last until its breaker closes', async () => {
    await scene.beacons({ 'node-1': 5, 'node-2': 5 });
    for (let i = 0; i < 3; i++) scene.routing.recordFailure(n2);
    expect(scene.routing.storagesByPreference()).toEqual([n1, n2]);
    expect(scene.routing.breakerTrips).toBe(1);
    for (let i = 0; i < 3; i++) scene.routing.recordFailure(n1);
    expect(scene.routing.storagesByPreference()).toHaveLength(2);
    scene.time.ms += 300;
    scene.routing.recordSuccess(n1);
    scene.routing.recordSuccess(n2);
    expect(scene.routing.home).toBe(n1);
  });
});
