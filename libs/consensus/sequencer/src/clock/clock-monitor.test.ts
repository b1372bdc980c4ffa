import { type Clock, nodeId } from '@kvstore/std';
import { ClockMonitor } from './clock-monitor.ts';
import { ClusterClock } from './cluster-clock.ts';
import type { ClockNotice } from '../sequencer-report.ts';

const HOUR = 3_600_000;
const self = nodeId('node-1');

/** A leader whose clocks and elections the test controls, ticking ten times a second. */
class Leader implements Clock {
  monotonic = 0;
  wall = 100 * HOUR;
  /** The latest time that a majority's wall clocks have reached; a single voter uses its own clock. */
  majority: (() => number) | undefined;
  /** The callbacks of pending clock requests to the other voters. */
  readonly questions: ((isHeard: boolean) => void)[] = [];
  readonly notices: ClockNotice[] = [];
  elections = 0;
  canStand = true;
  /** Whether all other voters have sent their time, not only a majority. */
  hasClocksSince = true;
  readonly clusterClock = new ClusterClock(this, () => this.majority?.() ?? this.wall);
  readonly watch = new ClockMonitor({
    clock: this,
    clusterClock: this.clusterClock,
    raft: {
      campaignForNextTerm: () => {
        if (this.canStand) this.elections += 1;
        return this.canStand;
      },
    },
    wallClockOffsetsMs: () => new Map([[self, this.wall - (this.majority?.() ?? this.wall)]]),
    hasClocksSince: () => this.hasClocksSince,
    confirmLeadership: () => new Promise((resolve) => void this.questions.push(resolve)),
    advance: () => this.win(),
    onNotice: (notice) => this.notices.push(notice),
  });

  constructor() {
    this.win();
  }

  monotonicMs(): number {
    return this.monotonic;
  }

  wallMs(): number {
    return this.wall;
  }

  win(): void {
    this.clusterClock.startLeading();
    this.watch.onBecomeLeader();
  }

  /** Advances time by `ms`. `rate` is the relative speed of the wall clock. */
  run(ms: number, rate = 1): void {
    for (let passed = 0; passed < ms; passed += 100) {
      this.monotonic += 100;
      this.wall += 100 * rate;
      this.watch.tick();
    }
  }

  async answer(isHeard = true): Promise<void> {
    this.questions.shift()?.(isHeard);
    await Promise.resolve();
    await Promise.resolve();
  }
}

describe('a single voter', () => {
  test('a jump is followed by an election before the next write, and reported once', () => {
    const leader = new Leader();
    leader.run(1_000);
    expect(leader.watch.mustDelayWrites).toBe(false);
    leader.wall += 2 * HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect(leader.watch.mustDelayWrites).toBe(false);
    expect(leader.clusterClock.now()).toBe(leader.wall);
    leader.run(10_000);
    expect(leader.elections).toBe(1);
    expect(leader.notices).toEqual([{ kind: 'clocks-ahead', aheadMs: 2 * HOUR, isFollowed: true }]);
  });

  test('corrections of up to a minute are silent', () => {
    const leader = new Leader();
    for (const byMs of [59_000, -59_000, 500, -500]) {
      leader.wall += byMs;
      expect(leader.watch.mustDelayWrites).toBe(false);
      leader.run(1_000);
    }
    expect([leader.elections, leader.notices]).toEqual([0, []]);
  });

  test('a process that was paused for an hour, by both clocks, is a jump too', () => {
    const leader = new Leader();
    leader.monotonic += HOUR;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect(leader.clusterClock.now()).toBe(leader.wall);
    expect(leader.elections).toBe(1);
  });

  test('a clock that is set back moves nothing, and is logged once until it has caught up', async () => {
    const leader = new Leader();
    leader.run(1_000);
    const before = leader.clusterClock.now();
    leader.wall -= HOUR;
    leader.run(10_000);
    expect(leader.clusterClock.now() - before).toBe(9_000);
    expect(leader.notices).toEqual([{ kind: 'clocks-behind', behindMs: expect.any(Number) }]);
    leader.wall += HOUR;
    leader.run(100);
    await leader.answer();
    leader.run(600_000);
    leader.wall -= HOUR;
    leader.run(1_000);
    expect([leader.elections, leader.notices.length]).toEqual([0, 2]);
  });

  test('a clock that is set back again after a jump is reported again', () => {
    const leader = new Leader();
    for (const byMs of [-HOUR, 3 * HOUR, -2 * HOUR]) {
      leader.wall += byMs;
      leader.run(1_000);
    }
    const kinds = leader.notices.map(({ kind }) => kind);
    expect(kinds).toEqual(['clocks-behind', 'clocks-ahead', 'clocks-behind']);
  });

  test('a clock that jumps back and forth causes one election', () => {
    const leader = new Leader();
    for (let i = 0; i < 100; i++) {
      leader.wall += HOUR;
      leader.run(500);
      leader.wall -= HOUR;
      leader.run(500);
    }
    expect([leader.elections, leader.notices.length]).toEqual([1, 2]);
  });

  test('a clock at double speed causes about one election a minute, and a faster one no more', () => {
    const double = new Leader();
    double.run(600_000, 2);
    expect(double.elections).toBeGreaterThan(5);
    expect(double.elections).toBeLessThanOrEqual(10);
    const mad = new Leader();
    mad.run(600_000, 10_000);
    expect(mad.elections).toBeLessThanOrEqual(5 + 10);
    expect(mad.notices.filter((notice) => notice.kind === 'clocks-ahead')).toContainEqual(
      expect.objectContaining({ isFollowed: false }),
    );
    expect(mad.notices.length).toBeLessThanOrEqual(2 * mad.elections);
  });

  test('a leader that cannot stand for election continues, and reports nothing', () => {
    const leader = new Leader();
    leader.canStand = false;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(false);
    expect(leader.notices).toEqual([]);
  });
});

describe('one of several voters', () => {
  test('asks the others when its own clock has jumped, and continues when theirs have not', async () => {
    const leader = new Leader();
    const start = leader.wall;
    leader.majority = () => start + leader.monotonic;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    leader.run(200);
    expect([leader.watch.mustDelayWrites, leader.questions.length]).toEqual([true, 1]);
    await leader.answer();
    expect(leader.watch.mustDelayWrites).toBe(false);
    leader.run(600_000);
    expect([leader.elections, leader.questions.length]).toEqual([0, 0]);
    expect(leader.notices).toEqual([{ kind: 'clock-skew', node: self, aheadMs: HOUR }]);
  });

  test('stands for election when theirs have jumped too, before it takes the write', async () => {
    const leader = new Leader();
    let others = leader.wall;
    leader.majority = () => others;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    others = leader.wall;
    await leader.answer();
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect([leader.elections, leader.watch.mustDelayWrites]).toEqual([1, false]);
    expect(leader.clusterClock.now()).toBe(leader.wall);
  });

  test('asks too when its own clock was set back, and is still behind after the jump', async () => {
    const leader = new Leader();
    let others = leader.wall;
    leader.majority = () => others;
    leader.wall -= 3 * HOUR;
    expect(leader.watch.mustDelayWrites).toBe(false);
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    others += HOUR;
    await leader.answer();
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect([leader.elections, leader.clusterClock.now()]).toEqual([1, others]);
  });

  test('asks again when no majority answers in time, and takes no write meanwhile', async () => {
    const leader = new Leader();
    let others = leader.wall;
    leader.majority = () => others;
    leader.wall += HOUR;
    for (let i = 0; i < 3; i++) {
      expect(leader.watch.mustDelayWrites).toBe(true);
      expect(leader.questions.length).toBe(1);
      await leader.answer(false);
    }
    expect([leader.watch.mustDelayWrites, leader.notices]).toEqual([true, []]);
    others = leader.wall;
    await leader.answer();
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect([leader.elections, leader.watch.mustDelayWrites]).toEqual([1, false]);
  });

  test('asks when it was elected by votes from before all machines slept', async () => {
    const leader = new Leader();
    let others = leader.wall;
    leader.majority = () => others;
    leader.wall += HOUR;
    leader.win();
    expect(leader.watch.mustDelayWrites).toBe(true);
    others = leader.wall;
    await leader.answer();
    expect(leader.watch.mustDelayWrites).toBe(true);
    expect([leader.elections, leader.watch.mustDelayWrites]).toEqual([1, false]);
  });

  test('waits briefly for the third clock, because the second may be the wrong one', async () => {
    const leader = new Leader();
    let others = leader.wall;
    leader.majority = () => others;
    leader.hasClocksSince = false;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    await leader.answer();
    leader.run(200);
    expect(leader.watch.mustDelayWrites).toBe(true);
    others = leader.wall;
    leader.hasClocksSince = true;
    leader.run(100);
    expect([leader.elections, leader.watch.mustDelayWrites]).toEqual([1, false]);

    leader.hasClocksSince = false;
    leader.wall += HOUR;
    expect(leader.watch.mustDelayWrites).toBe(true);
    await leader.answer();
    leader.run(500);
    expect([leader.elections, leader.watch.mustDelayWrites]).toEqual([1, false]);
  });

  test('a wrong clock that jumps about causes clock requests and no election', async () => {
    const leader = new Leader();
    const start = leader.wall;
    leader.majority = () => start + leader.monotonic;
    for (let i = 0; i < 20; i++) {
      leader.wall += HOUR;
      leader.run(500);
      await leader.answer();
      leader.wall -= HOUR;
      leader.run(500);
    }
    expect([leader.elections, leader.notices]).toEqual([0, []]);
  });
});
