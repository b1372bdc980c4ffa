import { type Beacon, STORAGE_SILENT_MS } from '@kvstore/contract';
import { configurationOf } from '@kvstore/raft';
import { logIndex, logTimeMs, nodeId } from '@kvstore/std';
import { beaconWith } from '@kvstore/testing';
import { Members } from '../members/members.ts';
import { Storages } from './storages.ts';

const nodes = ['node-1', 'node-2', 'node-3'].map(nodeId);
const members = new Members({ index: logIndex(0), configuration: configurationOf(nodes) });
const beacon = (applied: number, nextDue?: number, over: Partial<Beacon> = {}): Beacon =>
  beaconWith({
    applied: logIndex(applied),
    nextDue: nextDue === undefined ? undefined : logTimeMs(nextDue),
    ...over,
  });

describe('the state that storages report', () => {
  test('the median applied index is what a majority has applied', () => {
    const storages = new Storages(members);
    expect(storages.majorityAppliedIndex()).toBeUndefined();
    storages.recordBeacon(nodes[0]!, beacon(50), 0);
    expect(storages.majorityAppliedIndex()).toBeUndefined();
    storages.recordBeacon(nodes[1]!, beacon(40), 0);
    expect(storages.majorityAppliedIndex()).toBe(40);
    storages.recordBeacon(nodes[2]!, beacon(10), 0);
    expect(storages.majorityAppliedIndex()).toBe(40);
    storages.recordBeacon(nodeId('stranger'), beacon(0), 0);
    expect(storages.majorityAppliedIndex()).toBe(40);
  });

  test.each([
    [[true, false, false], false],
    [[true, true, false], true],
    [[true], true],
  ])('if the storages that serve have full disks %j, a lack of space is %s', (disks, expected) => {
    const storages = new Storages(members);
    for (const [i, cannotFlush] of disks.entries())
      storages.recordBeacon(nodes[i]!, beacon(1, undefined, { cannotFlush }), 0);
    expect(storages.cannotFlush(0)).toBe(expected);
    expect(storages.cannotFlush(STORAGE_SILENT_MS + 1)).toBe(false);
  });

  test('removals pause only if no majority has room for them', () => {
    const storages = new Storages(members);
    const short = beacon(1, undefined, { pausesRemovals: true });
    for (const node of nodes) storages.recordBeacon(node, beacon(1), 0);
    storages.recordBeacon(nodes[0]!, short, 0);
    expect(storages.pauseRemovals(0)).toBe(false);
    storages.recordBeacon(nodes[1]!, short, 0);
    expect(storages.pauseRemovals(0)).toBe(true);
  });

  test('a clock entry is due when something has expired and the last one is applied', () => {
    const storages = new Storages(members);
    expect(storages.expiryStatus(logTimeMs(100), logIndex(0), 0)).toBe('unheard');
    storages.recordBeacon(nodes[0]!, beacon(5, 100), 0);
    expect(storages.expiryStatus(logTimeMs(99), logIndex(0), 0)).toBe('idle');
    expect(storages.expiryStatus(logTimeMs(100), logIndex(5), 0)).toBe('due');
    expect(storages.expiryStatus(logTimeMs(100), logIndex(6), 0)).toBe('idle');
    expect(storages.expiryStatus(logTimeMs(100), logIndex(5), STORAGE_SILENT_MS + 1)).toBe(
      'unheard',
    );
  });

  test('a storage that does not serve has applied nothing: a majority of them is back-pressure', () => {
    const storages = new Storages(members);
    const fenced = beacon(9, undefined, { healthy: false });
    storages.recordBeacon(nodes[0]!, fenced, 0);
    expect(storages.majorityAppliedIndex()).toBeUndefined();
    storages.recordBeacon(nodes[1]!, beacon(8), 0);
    storages.recordBeacon(nodes[2]!, beacon(7), 0);
    expect(storages.majorityAppliedIndex()).toBe(7);
    storages.recordBeacon(nodes[1]!, fenced, 0);
    expect(storages.majorityAppliedIndex()).toBe(0);
  });

  test('one wrong wall clock does not move the majority’s time', () => {
    const hour = 3_600_000;
    const at = (wallMs: number): Beacon => beacon(0, undefined, { wallMs });
    for (const wrong of [-hour, hour]) {
      const storages = new Storages(members);
      expect(storages.majorityWallMs(nodes[0]!, 10 * hour, 0)).toBeUndefined();
      storages.recordBeacon(nodes[0]!, at(0), 0);
      storages.recordBeacon(nodes[1]!, at(10 * hour + 5), 0);
      storages.recordBeacon(nodes[2]!, at(10 * hour + wrong), 0);
      const now = storages.majorityWallMs(nodes[0]!, 10 * hour + 100, 100);
      expect(Math.abs(now! - (10 * hour + 100))).toBeLessThanOrEqual(5);
      const aheads = storages.wallClockOffsetsMs(nodes[0]!, 10 * hour + 100, 100);
      const strays = [...aheads].filter(([, aheadMs]) => Math.abs(aheadMs) > 5);
      expect(strays).toEqual([[nodes[2], 10 * hour + wrong + 100 - now!]]);
    }
  });

  test('it is known whether all voters have sent their time since a question', () => {
    const storages = new Storages(members);
    storages.recordWallClock(nodes[1]!, 0, 100);
    storages.recordWallClock(nodes[2]!, 0, 99);
    expect(storages.hasClocksSince(nodes[0]!, 99)).toBe(true);
    expect(storages.hasClocksSince(nodes[0]!, 100)).toBe(false);
    expect(storages.hasClocksSince(nodes[2]!, 99)).toBe(false);
  });

  test('a wall clock that has not been reported for a long time does not count', () => {
    const storages = new Storages(members);
    storages.recordBeacon(nodes[1]!, beacon(0, undefined, { wallMs: 1_000 }), 0);
    expect(storages.majorityWallMs(nodes[0]!, 900, STORAGE_SILENT_MS)).toBe(900);
    expect(storages.majorityWallMs(nodes[0]!, 900, STORAGE_SILENT_MS + 1)).toBeUndefined();
  });

  test('the log is kept for a storage that receives a snapshot, but not for ever', () => {
    const storages = new Storages(members);
    const needs = (index: number): Beacon =>
      beacon(0, undefined, { needs: logIndex(index), healthy: false });
    const held = (nowMs: number): number[] =>
      [...storages.snapshotHolds(nowMs)].map(([, from]) => from);
    expect(held(0)).toEqual([]);
    storages.recordBeacon(nodes[0]!, needs(30), 0);
    storages.recordBeacon(nodes[1]!, needs(20), 0);
    storages.recordBeacon(nodeId('stranger'), needs(1), 0);
    expect(held(1_000)).toEqual([30, 20]);
    storages.recordBeacon(nodes[1]!, beacon(40), 1_000);
    expect(held(1_000)).toEqual([30]);
    expect(held(STORAGE_SILENT_MS + 1)).toEqual([]);

    for (const sameAt of [300_000, 600_001]) storages.recordBeacon(nodes[0]!, needs(30), sameAt);
    expect(held(600_001)).toEqual([]);
    storages.recordBeacon(nodes[0]!, needs(29), 600_002);
    expect(held(600_002)).toEqual([]);
    storages.recordBeacon(nodes[0]!, needs(31), 600_003);
    expect(held(600_003)).toEqual([31]);
  });
});
