/** Tests when the feature level of a single node rises, and whether the newest release can open its data again. */
import { join } from 'node:path';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { call, readEveryRecord, senderTo } from '../records/every-record.ts';
import { expectReleasedData, unpackReleasedData } from '../first-release-data.ts';
import {
  clockAt,
  NEWEST_LEVEL,
  NEWEST_RELEASE,
  recording,
  releasedPackage,
  storeSettings,
  unpackStore,
} from '../fixtures.ts';

const directory = directoryForEachTest();

async function featureLevel(node: Member): Promise<unknown> {
  const status = await fetch(`${node.rest}/api/v1/admin/status`);
  const answer = (await status.json()) as { feature_level: number; upgrade_pending: unknown };
  expect(answer.upgrade_pending).toEqual([]);
  return answer.feature_level;
}

test('the history that 66b2b92 has written can be read until a rule is set', async () => {
  unpackReleasedData('one-node', join(directory.path, 'data'));
  const node = await Member.start({ dataDir: directory.path });
  const retention = `${node.rest}/api/v1/admin/retention`;
  const raising = await fetch(node.url('counter', '?ttl=1h'), { method: 'PATCH' });
  expect(raising.status).toBe(200);
  expect(await featureLevel(node)).toBe(FEATURE_LEVEL);
  const kept = { age_seconds: 0, revisions: 0, oldest: 0 };
  expect(await (await fetch(retention)).json()).toMatchObject(kept);
  // The check includes an old revision of a key that has changed since.
  await expectReleasedData(node.rest);

  const rule = { method: 'PUT', headers: { 'content-type': 'application/json' } };
  const body = JSON.stringify({ age_seconds: 3600, revisions: 0 });
  expect((await fetch(retention, { ...rule, body })).status).toBe(200);
  expect((await fetch(node.url('counter', '?revision=7'))).status).toBe(410);
  await node.stop();
});

test('data that begins with this version has the newest level, and keeps a day of history', async () => {
  const node = await Member.start({ dataDir: directory.path });
  expect(await featureLevel(node)).toBe(FEATURE_LEVEL);
  const retention = await fetch(`${node.rest}/api/v1/admin/retention`);
  expect(await retention.json()).toMatchObject({ age_seconds: 86_400, revisions: 1_000_000 });
  await node.stop();
});

test('the newest release opens its data after an upgrade, unless the feature level has risen', async () => {
  const store = { release: NEWEST_RELEASE, kind: 'plain' } as const;
  const { timeMs, lease, answers } = recording(store);
  unpackStore(store, directory.path);
  const env = { ...clockAt(timeMs), ...storeSettings(directory.path, store.kind) };
  const options = { dataDir: directory.path, env };
  const upgraded = await Member.start(options);
  await senderTo(upgraded.rest)('PUT', 'keys/new', { body: 'new' });
  await upgraded.stop();

  const startRelease = () => Member.start({ ...options, build: releasedPackage() });
  const hasRisen = FEATURE_LEVEL > NEWEST_LEVEL;
  if (hasRisen) await expect(startRelease()).rejects.toThrow('DATA_DIR_OF_NEWER_VERSION');
  const { rest } = await (hasRisen ? Member.start(options) : startRelease());
  expect(await readEveryRecord(rest, lease)).toMatchObject(answers);
  expect(await (await call(rest, 'keys/new')).text()).toBe('new');
});
