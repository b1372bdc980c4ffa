import { revision } from '@kvstore/std';
import { LargeRevisions } from './large-revisions.ts';
import type { WatchSink } from './watch.ts';
import { positionAfter, Watcher, type WatcherHub } from './watcher.ts';

test('a watcher of a quiet range keeps its progress when the hub dismisses it', async () => {
  const readFrom: (number | undefined)[] = [];
  let heard = revision(3);
  const hub: WatcherHub = {
    get delivered() {
      return heard;
    },
    hasPosition: true,
    nowMs: 0,
    largeRevisions: new LargeRevisions((query) => hub.read(query, undefined)),
    read: async ({ at }) => {
      readFrom.push(at?.revision);
      const result = { changes: [], next: positionAfter(heard) };
      return { kind: 'answered', revision: heard, result };
    },
    join: () => true,
    leave: () => undefined,
    resume: () => undefined,
    removeWatcher: () => undefined,
    pause: async () => undefined,
  };
  const sink: WatchSink = { open: () => undefined, deliver: () => true, end: () => undefined };
  const range = { kind: 'prefix', namespace: 'default', prefix: Buffer.from('quiet/') } as const;
  const watcher = new Watcher(hub, { range, after: heard, timeoutMs: 1_000 }, sink);
  await watcher.catchUp();

  heard = revision(9);
  expect(watcher.delivered).toBe(9);
  watcher.returnToCatchUp();
  expect(watcher.delivered).toBe(9);
  await watcher.catchUp();
  expect(readFrom).toEqual([4, 10]);
});
