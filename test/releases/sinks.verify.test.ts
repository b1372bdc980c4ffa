/** Sinks that a release has begun continue after the upgrade. */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { clockAt, releasesWith, unpackNamedStore } from './fixtures.ts';
import {
  CHANGES,
  idsAt,
  type SinkStore,
  startReceivers,
  writeChanges,
} from './records/sink-store.ts';

const directory = directoryForEachTest();

test.each(releasesWith('sink'))(
  '%s: a webhook and a stream get its backlog and what follows, without a gap',
  async (release) => {
    const dataDir = directory.path;
    const { timeMs, delivered } = unpackNamedStore<SinkStore>(release, 'sink', dataDir);
    const { hook, stream, env } = await startReceivers(dataDir, dataDir);
    try {
      const { rest } = await Member.start({ dataDir, env: { ...env, ...clockAt(timeMs) } });
      await writeChanges(rest);
      const atHook = async () => [...new Set([...delivered, ...(await idsAt(hook))])];
      // The node was killed longer ago than the stream's duplicate window, so events may come twice.
      const atStream = async () => [...new Set(await idsAt(stream))];
      for (const ids of [atHook, atStream]) {
        await eventually('all events arrive', async () => (await ids()).length >= 3 * CHANGES);
      }
      const kv = new KvClient(rest, { timeout: '60s' });
      const { changes = [] } = await kv.call('Changes', { after: '0' });
      const ids = changes.map(({ id }) => id);
      expect(await atHook()).toEqual(ids);
      expect(await atStream()).toEqual(ids);
    } finally {
      await Promise.all([hook.close(), stream.close()]);
    }
  },
);
