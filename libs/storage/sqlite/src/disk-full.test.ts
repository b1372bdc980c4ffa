import { NodeDisk } from '@kvstore/disk';
import { FaultyDisk } from '@kvstore/testing';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { writeAndSettle } from './level-phases.test-support.ts';
import {
  closeThread,
  expectEntries,
  expectSoundFiles,
  ImpatientTimers,
  openLeveled,
  RAISED_AT,
  settled,
  until,
  writeUpTo,
} from './leveled-store.test-support.ts';

afterAll(async () => {
  await closeThread();
  await cleanUp();
});

test.each([
  ['no file', 0],
  ['some files', 250_000],
])(
  'a compaction that has room for %s is repeated, and its files take no space meanwhile',
  async (_, room) => {
    const root = temporaryRoot();
    const timers = new ImpatientTimers();
    const disk = new FaultyDisk(new NodeDisk(root));
    const store = await openLeveled(root, { disk, timers, config: { levelZeroSegments: 3 } });
    await writeAndSettle(store, RAISED_AT - 1);
    const { count } = store.statistics.compaction;
    // The flush that raises the format also makes the first compaction due.
    store.onDurable = () => disk.setSpace(room);
    await writeUpTo(store, RAISED_AT + 60);
    await store.flush();
    store.onDurable = () => undefined;
    let attempts = 0;
    disk.setHook(({ kind }) => void (attempts += kind === 'create' ? 1 : 0));
    await until(() => attempts > 12 && disk.spaceBytes === room);
    expect(store.statistics.compactionError).toMatch(/no space left/);
    expect(store.statistics.compaction.count).toBe(count);
    expectEntries(store);
    await writeUpTo(store, store.applied.index + 20);
    expectEntries(store);

    disk.setSpace(Number.POSITIVE_INFINITY);
    await settled(store);
    expect(store.statistics.compactionError).toBeUndefined();
    expect(store.statistics.compaction.count).toBeGreaterThan(count);
    expectEntries(store);
    await expectSoundFiles(root);
    await store.close();
    timers.end();
  },
);
