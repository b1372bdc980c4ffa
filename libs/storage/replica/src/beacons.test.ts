import { MemoryBus } from '@kvstore/bus';
import { decodeBeacon, FrameKind } from '@kvstore/contract';
import { chain, logIndex } from '@kvstore/std';
import { framesOf, rethrow, testSubjects, VirtualTime } from '@kvstore/testing';
import { Beacons } from './beacons.ts';

const frames = framesOf('storage', 'node-1');

/** A storage that sends beacons, on virtual time. */
class Scene {
  applied = 1;
  readonly time = new VirtualTime();
  readonly #told: [number, number][] = [];
  readonly #bus = new MemoryBus();
  readonly beacons = new Beacons({
    bus: this.#bus,
    frames,
    subjects: testSubjects,
    clock: this.time,
    timers: this.time,
    readState: () => ({
      clusterTag: 1,
      applied: logIndex(this.applied),
      durable: logIndex(0),
      chain: chain(0),
      healthy: true,
      needs: undefined,
    }),
    nextDue: () => undefined,
    onError: rethrow,
  });

  constructor() {
    this.#bus.subscribe(testSubjects.beacon, ({ payload }) => {
      const beacon = frames.receive(payload, FrameKind.beacon, decodeBeacon)?.body;
      if (beacon !== undefined) this.#told.push([beacon.wallMs, beacon.applied]);
    });
    this.beacons.start();
    this.beacons.publish();
  }

  /** Lets time pass, with an announcement every `announcementMs`, and returns the beacons sent meanwhile. */
  async pass(
    ms: number,
    announcementMs = Number.POSITIVE_INFINITY,
    restMs = 1_000,
  ): Promise<readonly number[][]> {
    const announcements = this.time.every(announcementMs, () =>
      this.beacons.onLeaderAnnouncement(restMs),
    );
    this.time.goTo(this.time.nowMs + ms);
    announcements.cancel();
    await new Promise((resolve) => setImmediate(resolve));
    return this.#told.splice(0);
  }
}

describe('beacons', () => {
  test('answer every third announcement of a leader that rests, while nothing is new', async () => {
    const scene = new Scene();
    scene.beacons.onLeaderAnnouncement(1_000);
    expect(await scene.pass(9_500, 1_000)).toEqual([
      [0, 1],
      [3_000, 1],
      [6_000, 1],
      [9_000, 1],
    ]);
  });

  test('go out with every second announcement under load, and never by their timer', async () => {
    const scene = new Scene();
    scene.time.every(30, () => (scene.applied += 1));
    const beacons = await scene.pass(900, 100, 0);
    expect(beacons.map(([atMs]) => atMs)).toEqual([0, 200, 400, 600, 800]);
  });

  test('are sent soon after the leader was woken, and for a storage that looks for a snapshot', async () => {
    const scene = new Scene();
    scene.beacons.onLeaderAnnouncement(1_000);
    await scene.pass(1_000, 1_000);
    expect(await scene.pass(900, 100, 0)).toEqual([
      [1_100, 1],
      [1_900, 1],
    ]);
    await scene.pass(500);
    scene.beacons.onSnapshotSearch();
    scene.beacons.onSnapshotSearch();
    expect(await scene.pass(100)).toEqual([[2_400, 1]]);
  });

  test('report changes with the next announcement, but not within 150 ms of the last beacon', async () => {
    const scene = new Scene();
    await scene.pass(1_000, 1_000);
    scene.applied = 2;
    expect(await scene.pass(100, 50)).toEqual([[1_050, 2]]);
    scene.applied = 3;
    expect(await scene.pass(500, 50)).toEqual([[1_200, 3]]);
  });

  test('continue without a leader, and report changes unprompted', async () => {
    const scene = new Scene();
    scene.beacons.onLeaderAnnouncement(1_000);
    expect(await scene.pass(3_000)).toEqual([
      [0, 1],
      [1_750, 1],
      [2_500, 1],
    ]);
    scene.applied = 2;
    scene.beacons.onStateChanged();
    expect(await scene.pass(500)).toEqual([[3_000, 2]]);
    scene.beacons.stop();
    expect(await scene.pass(10_000)).toEqual([]);
  });

  test('follow each other closely while more has expired than one entry removes', async () => {
    const scene = new Scene();
    await scene.pass(1_000, 1_000);
    for (const applied of [2, 3]) {
      scene.applied = applied;
      scene.beacons.onExpiryBehind();
      expect(await scene.pass(5)).toEqual(applied === 2 ? [[1_000, 2]] : []);
    }
    expect(await scene.pass(20)).toEqual([[1_020, 3]]);
    scene.applied = 4;
    expect(await scene.pass(100, 10)).toEqual([]);
  });
});
