/** The newest release opens its data again after this version has served, recovered or restored it. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { CLI_MAIN, kvstore, runCli } from '../../support/command-line.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import {
  clockAt,
  NEWEST_LEVEL,
  NEWEST_RELEASE,
  recording,
  releasedMain,
  releasedPackage,
  type ReleasedStore,
  storeSettings,
  unpackStore,
} from '../fixtures.ts';
import { backUp, untilArchived } from '../records/backups.ts';
import { call, readEveryRecord, senderTo } from '../records/every-record.ts';
import { expectHeld, expectReleased, untilLevel } from './held-level.ts';

const STORES: readonly ReleasedStore[] = [
  { release: NEWEST_RELEASE, kind: 'plain' },
  { release: NEWEST_RELEASE, kind: 'encrypted' },
];
const LIMIT = String(NEWEST_LEVEL);
/** Large enough for a value file. */
const LARGE = 'large '.repeat(40_000);

const directory = directoryForEachTest();

/** Unpacks the store, and returns the options of a node on it. */
function unpacked(store: ReleasedStore) {
  unpackStore(store, directory.path);
  const env = { ...clockAt(recording(store).timeMs), ...storeSettings(directory.path, store.kind) };
  return { dataDir: directory.path, env };
}

async function valueOf({ rest }: Member, key: string): Promise<string> {
  return (await call(rest, `keys/${key}`)).text();
}

test.each(STORES)(
  '$kind: what was written with the level held is there after the rollback',
  async (store) => {
    const { lease, answers } = recording(store);
    const options = unpacked(store);
    const held = { ...options, args: ['--feature-level-limit', LIMIT] };
    // The first write ends up in a segment, and the second only in the log.
    for (const end of ['stop', 'kill'] as const) {
      const node = await Member.start(held);
      await expectHeld(node.rest);
      await senderTo(node.rest)('PUT', `keys/before-${end}`, { body: LARGE });
      await node[end]();
    }

    const released = await Member.start({ ...options, build: releasedPackage() });
    expect(await readEveryRecord(released.rest, lease)).toMatchObject(answers);
    expect(await valueOf(released, 'before-stop')).toBe(LARGE);
    expect(await valueOf(released, 'before-kill')).toBe(LARGE);
    await released.stop();

    const node = await Member.start(options);
    await expectReleased(node.rest);
    expect(await valueOf(node, 'before-kill')).toBe(LARGE);
  },
);

test.each(STORES)('$kind: it opens a copy that this version has recovered', async (store) => {
  const options = unpacked(store);
  const words = ['recover', '--data-dir', join(directory.path, 'data'), '--older-copy', '--yes'];
  const { stdout } = await runCli(words, { env: options.env });
  expect(stdout).toContain(`feature level   stays ${LIMIT}`);
  const node = await Member.start({ ...options, build: releasedPackage() });
  await untilLevel(node.rest, NEWEST_LEVEL);
  await senderTo(node.rest)('PUT', 'keys/new', { body: 'new' });
  expect((await call(node.rest, 'keys/large')).status).toBe(200);
});

test.each(STORES)(
  '$kind: it opens a backup of the held store, restored by either version',
  async (store) => {
    const options = unpacked(store);
    const held = await Member.start({ ...options, args: ['--feature-level-limit', LIMIT] });
    await senderTo(held.rest)('PUT', 'keys/in-backup', { body: LARGE });
    await backUp(held.rest);
    await senderTo(held.rest)('PUT', 'keys/in-log', { body: 'archived' });
    await untilArchived(held.metrics);
    await held.stop();

    const commandLines = { current: CLI_MAIN, released: releasedMain('cli') };
    for (const [name, main] of Object.entries(commandLines)) {
      const dataDir = join(directory.path, name);
      const words = [main, 'restore', '--data-dir', join(dataDir, 'data')];
      // For an index on `create_revision`, this version would raise the level.
      await promisify(execFile)(process.execPath, words, {
        env: { ...options.env, ...(name === 'current' && { KVSTORE_FEATURE_LEVEL_LIMIT: LIMIT }) },
      });
      // Without a destination, the restored store adds no backups to those that are read next.
      const env = { ...options.env, KVSTORE_BACKUP_FOLDER: '', KVSTORE_BACKUP_KEY: '' };
      const node = await Member.start({ dataDir, env, build: releasedPackage() });
      expect(await valueOf(node, 'in-backup')).toBe(LARGE);
      expect(await valueOf(node, 'in-log')).toBe('archived');
      await node.stop();
    }
  },
);

test('a new store stops at the limit, and `kvstore status` says what waits', async () => {
  const options = { dataDir: directory.path };
  const node = await Member.start({ ...options, env: { KVSTORE_FEATURE_LEVEL_LIMIT: LIMIT } });
  const { output } = await kvstore(node.rest, 'status');
  expect(output).toMatch(new RegExp(`feature.level +${LIMIT}\nfeature.level.limit +${LIMIT}\n`));
  expect(output).toMatch(new RegExp(`waiting.for.level .*\\(level ${FEATURE_LEVEL}\\)`));
  await node.stop();
  const released = await Member.start({ ...options, build: releasedPackage() });
  await untilLevel(released.rest, NEWEST_LEVEL);
});

test('a limit below the level of the store is a warning, and does not lower it', async () => {
  const options = { dataDir: directory.path };
  await (await Member.start(options)).stop();
  const node = await Member.start({ ...options, args: ['--feature-level-limit', LIMIT] });
  await untilLevel(node.rest, FEATURE_LEVEL);
  const { output } = await kvstore(node.rest, 'status');
  expect(output).toContain(`feature_level_limit is ${LIMIT}, but the store has level`);
});
