import { DiskError, encodeUtf8 } from '@kvstore/std';
import {
  ManualTimers,
  MemoryEngineFiles,
  openMemoryStore,
  positionAt,
  UNLEVELED_KEYS,
} from '@kvstore/testing';
import { type LsmStore } from './lsm-store.ts';
import { Scrubber } from './scrubber.ts';

let files: MemoryEngineFiles;
let timers: ManualTimers;
let told: Error[];
let store: LsmStore;

/** A store with three segments. */
beforeEach(async () => {
  files = new MemoryEngineFiles();
  timers = new ManualTimers();
  told = [];
  store = await openMemoryStore({
    files,
    timers,
    keys: UNLEVELED_KEYS,
    onFatal: (error) => void told.push(error),
  });
  for (let entry = 1; entry <= 3; entry++) {
    store.put(encodeUtf8(`key ${entry}`), encodeUtf8('value'));
    store.endEntry(positionAt(entry), 10);
    await store.flush();
  }
});
afterEach(async () => {
  await store.close();
  expect(timers.pending).toEqual([]);
});

async function pass(turns: number): Promise<void> {
  for (let turn = 0; turn < turns; turn++) {
    timers.fire();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function damage(file: string): void {
  files.segments.rows(file).set(0, { bytes: new Uint8Array(1), checksum: 0 });
}

test('every live segment is read again, and damage to it is reported', async () => {
  const read: number[] = [];
  const verify = files.segments.verify.bind(files.segments);
  files.segments.verify = (segments) => {
    read.push(...segments.map(({ id }) => id));
    return verify(segments);
  };
  await pass(8);
  expect(read.slice(0, 6)).toEqual([1, 2, 3, 1, 2, 3]);
  expect(told).toEqual([]);
  damage('2.segment');
  await pass(4);
  expect(told).toMatchObject([{ code: 'SEGMENT_CORRUPT', file: '2.segment' }]);
});

test.each([
  ['a shortage', new DiskError('NO_RESOURCES', 'EMFILE')],
  ['a worker that cannot start', Object.assign(new Error('no worker'), { retryable: true })],
])('%s is no damage, and its segment is read again', async (_, error) => {
  const read: number[] = [];
  files.segments.verify = (segments) => {
    read.push(...segments.map(({ id }) => id));
    if (read.length > 1) return Promise.resolve();
    return Promise.reject(error);
  };
  await pass(4);
  expect([read, told]).toEqual([[1, 1, 2, 3], []]);
});

test('a segment that was removed during the pause is not read', async () => {
  const live = files.manifest.state.segments;
  const lists = [live, live.slice(1), live.slice(2)];
  const read: number[] = [];
  const ofOthers = new ManualTimers();
  const scrubber = new Scrubber({
    timers: ofOthers,
    onPassEnded: () => undefined,
    liveSegments: () => lists[0] ?? [],
    verify: async (segments) => void read.push(...segments.map(({ id }) => id)),
    onDamage: (error) => void told.push(error),
  });
  for (let turn = 0; turn < 3; turn++) {
    lists.shift();
    ofOthers.fire();
    await new Promise((resolve) => setImmediate(resolve));
  }
  scrubber.stop();
  expect(read).toEqual([2, 3]);
});

test('damage to data that is fenced already is not reported again', async () => {
  await store.fence(new Error('block 0 has a wrong checksum'));
  damage('2.segment');
  await pass(4);
  expect(told).toEqual([]);
});
