import { VirtualTime } from '@kvstore/testing';
import { GcMonitor } from './gc-monitor.ts';
import { createScavengeHandler } from './forced-gc.ts';

const LIMIT = 26;

/**
 * Counts the forced collections after two scavenges. The first scavenge leaves 21 bytes held. The
 * second leaves `atEnd`, which then changes to `later`.
 */
function collections(atEnd: number, later: number, isNearLimit = () => false): number {
  const time = new VirtualTime();
  let held = 21;
  let count = 0;
  const collector = {
    clock: time,
    timers: time,
    heldBytes: () => held,
    collect: () => void count++,
  };
  const onScavenge = createScavengeHandler(
    new GcMonitor(LIMIT, isNearLimit),
    collector,
    isNearLimit,
  );
  onScavenge();
  held = atEnd;
  onScavenge();
  onScavenge();
  held = later;
  time.goTo(1_000);
  return count;
}

test('buffers that died young force no collection', () => {
  expect(collections(51, 27)).toBe(0);
});

test('buffers that survive force a collection', () => {
  expect(collections(51, 50)).toBe(1);
});

test('near the memory limit, the first check decides', () => {
  expect(collections(51, 27, () => true)).toBe(1);
});

test('collections do not overlap, and the last one is followed by exactly one more', async () => {
  const time = new VirtualTime();
  let held = 0;
  const beganMs: number[] = [];
  const collect = async (): Promise<void> => {
    beganMs.push(time.nowMs);
    await new Promise<void>((done) => void time.after(100, done));
    held = 0;
  };
  const collector = { clock: time, timers: time, heldBytes: () => held, collect };
  const onScavenge = createScavengeHandler(
    new GcMonitor(LIMIT, () => false),
    collector,
    () => false,
  );
  for (let nowMs = 0; nowMs < 20_000; nowMs += 10) {
    time.goTo(nowMs);
    await new Promise(setImmediate);
    if (nowMs === 1_000 || nowMs === 3_000) held = LIMIT;
    onScavenge();
  }
  expect(beganMs).toEqual([1_010, 3_010, 8_010]);
});
