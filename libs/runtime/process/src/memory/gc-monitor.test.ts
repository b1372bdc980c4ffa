import { GcMonitor } from './gc-monitor.ts';

const GROWTH_BYTES = 100;
const COLLECTION_MS = 30;
const RUN_MS = 60_000;

/** The share of the time that collections take, when garbage comes at this rate. */
function shareAt(bytesPerMs: number, isNearLimit: boolean): { share: number; mostBytes: number } {
  const monitor = new GcMonitor(GROWTH_BYTES, () => isNearLimit);
  let [heldBytes, mostBytes, collectingMs] = [0, 0, 0];
  for (let nowMs = 0; nowMs < RUN_MS; nowMs++) {
    mostBytes = Math.max(mostBytes, heldBytes);
    if (monitor.isDue(heldBytes, nowMs)) {
      monitor.recordCollection(nowMs, nowMs + COLLECTION_MS);
      nowMs += COLLECTION_MS;
      collectingMs += COLLECTION_MS;
      heldBytes = 0;
    } else heldBytes += bytesPerMs;
  }
  return { share: collectingMs / RUN_MS, mostBytes };
}

test('garbage that comes slowly is collected at its limit', () => {
  expect(Math.round(shareAt(0.02, false).mostBytes)).toBe(GROWTH_BYTES);
});

test('collecting rapidly produced garbage takes a tenth of the time', () => {
  expect(shareAt(1, false).share).toBeCloseTo(1 / 10, 2);
});

test('near the memory limit, garbage is collected whatever it costs', () => {
  expect(shareAt(1, true).mostBytes).toBe(GROWTH_BYTES);
});

test('the cooldown ends when the process gets near its memory limit', () => {
  let isNearLimit = false;
  const monitor = new GcMonitor(GROWTH_BYTES, () => isNearLimit);
  monitor.recordCollection(0, COLLECTION_MS);
  monitor.isDue(0, COLLECTION_MS);
  expect(monitor.isDue(GROWTH_BYTES, COLLECTION_MS)).toBe(false);
  isNearLimit = true;
  expect(monitor.isDue(GROWTH_BYTES, COLLECTION_MS)).toBe(true);
});

test('memory that stays in use does not count as garbage', () => {
  const monitor = new GcMonitor(GROWTH_BYTES, () => false);
  expect([monitor.isDue(10_000, 0), monitor.isDue(10_099, 1)]).toEqual([false, false]);
});
