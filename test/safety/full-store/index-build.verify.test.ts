/** The build of an index on a volume that is too small for it: reads go on, a held lock stays held, and writes come back. */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Loops } from '../../support/workloads/loops.ts';
import { onEachShape } from './own-work.ts';
import { ONE_NODE, SmallStore } from './small-store.ts';

const hex = (length: number): string => randomBytes(length / 2).toString('hex');

onEachShape({ inCi: ONE_NODE })(
  'the build of an index pauses, and its removal leaves room for deletes',
  async (shape) => {
    await using store = new SmallStore(shape, shape.isShared ? 160 : 128);
    await store.start();
    const expectUndisturbed = await store.startBystander();
    const { kv } = store;
    for (let n = 0; n < 600; n++)
      await kv.put(`doc/${hex(800)}`, { tags: Array.from({ length: 256 }, () => hex(16)) });
    await store.succeed('index', 'add', 'tags', '--field', 'each:/tags', '--no-wait');
    const namesBuild = /the build of the index tags.*kvstore index remove tags/;
    await store.untilWarning(namesBuild);
    let refusal = '';
    await eventually(
      () => `a refusal names the build, and counts its rows: ${refusal}`,
      async () => {
        refusal = await store.refusal();
        return namesBuild.test(refusal) && /Another [\d.]+ MB holds the rows of/.test(refusal);
      },
    );
    await store.succeed('index', 'remove', 'tags', '-n', 'default');
    // The files of a running merge may take the room for a moment. A compaction of history takes two minutes.
    const deleter = new KvClient(store.cluster.http, { timeout: '15s', retryWhenFull: true });
    const refusedDeletes: unknown[] = [];
    const deletes = new Loops(1, async () => {
      await deleter.delete('absent').catch((error: unknown) => refusedDeletes.push(error));
      await pause(250);
    });
    await store.compactUntilWritable().finally(() => deletes.stop());
    expect(refusedDeletes.at(-1)).toBeUndefined();
    await expectUndisturbed();
    expect(await kv.count('doc/')).toBe(600);
    await store.cluster.untilEqual();
  },
);
