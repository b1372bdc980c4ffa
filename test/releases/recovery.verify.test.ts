/** `kvstore recover` replays the log of a release at its own level, and leaves a store that this version serves. */
import { join } from 'node:path';
import { runCli } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { clockAt, recording, STORES, storeSettings, unpackStore } from './fixtures.ts';
import { ADMIN, DURABLE_KEYS, readKeys, senderTo } from './records/every-record.ts';

const directory = directoryForEachTest();

test.each(STORES)('$release, $kind: a recovered copy has every key', async (store) => {
  const dataDir = directory.path;
  unpackStore(store, dataDir);
  const { timeMs, answers } = recording(store);
  const env = { ...clockAt(timeMs), ...storeSettings(dataDir, store.kind) };
  await runCli(['recover', '--data-dir', join(dataDir, 'data'), '--older-copy', '--yes'], { env });
  const { rest } = await Member.start({ dataDir, env });
  const released = DURABLE_KEYS.map((key) => [`keys/${key}`, answers[`keys/${key}`]]);
  expect(await readKeys(rest, ADMIN, DURABLE_KEYS)).toMatchObject(Object.fromEntries(released));
  await senderTo(rest)('PUT', 'keys/new', { body: 'new' });
});
