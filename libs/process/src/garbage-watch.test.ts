import { GarbageWatch } from './garbage-watch.ts';

const GARBAGE_BYTES = 100;
const COLLECTION_MS = 30;
const RUN_MS = 60_000;

/** The share of the time that collections take, when garbage comes at this rate. */
function shareAt(bytesPerMs: number, isShort: boolean): { share: number; mostBytes: number } {
  const watch = new GarbageWatch(GARBAGE_BYTES, isShort);
  let [heldBytes, mostBytes, collectingMs] = [0, 0, 0];
  for (let nowMs = 0; nowMs < RUN_MS; nowMs++) {
    mostBytes = Math.max(mostBytes, heldBytes);
    if (watch.isDue(heldBytes, nowMs)) {
      watch.collected(nowMs, nowMs + COLLECTION_MS);
      nowMs += COLLECTION_MS;
      collectingMs += COLLECTION_MS;
      heldBytes = 0;
    } else heldBytes += bytesPerMs;
  }
  return { share: collectingMs / RUN_MS, mostBytes };
}

test('garbage that comes slowly is collected at its limit', () => {
  expect(Math.round(shareAt(0.02, false).mostBytes)).toBe(GARBAGE_BYTES);
});

test('garbage that comes quickly takes a fiftieth of the time', () => {
  expect(shareAt(1, false).share).toBeCloseTo(1 / 50, 2);
});

test('where memory is short, half of the limit holds whatever it costs', () => {
  expect(shareAt(1, true).mostBytes).toBe(GARBAGE_BYTES / 2);
});

test('young buffers force nothing, whether or not they are freed when it looks', () => {
  const watch = new GarbageWatch(48, false);
  const megabytes = [21, 46, 47, 23, 49, 24, 51];
  expect(megabytes.filter((held, atMs) => watch.isDue(held, atMs))).toEqual([]);
});

test('what is held for good is no garbage', () => {
  const watch = new GarbageWatch(GARBAGE_BYTES, false);
  expect([watch.isDue(10_000, 0), watch.isDue(10_099, 1)]).toEqual([false, false]);
});
