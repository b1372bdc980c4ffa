/** Fills a store, and gives it the age that its seed has drawn. */
import type { RequestOf } from '@kvstore/client';
import { type Dice, eventually } from '@kvstore/testing';
import { HOUR_MS, shiftClocks } from '../../../faults/inject/clocks.ts';
import { DOCUMENTS, FILES, numberedKeys, OLD_KEYS } from '../actions/choices.ts';
import type { Circumstances } from '../circumstances.ts';
import { SHARED_FOLDER } from '../people.ts';
import { CREATION_INDEX, digestOf, drawDocument, drawSize, INDEXES, JSON_TYPE } from '../values.ts';
import type { Administrator } from './administrator.ts';
import type { Deployment } from './deployment.ts';

/** A restore replays the archived log, which takes more than a minute on a busy machine. */
export const RESTORE_MS_MAX = 200_000;

/** Writes, overwrites and deletes more than a small memtable holds. Returns the keys that are left, in order. */
export async function fill(admin: Administrator, folders: readonly string[], dice: Dice) {
  for (const index of INDEXES) await admin.insist('IndexAdd', { ...index, fields: ['/color'] });
  await admin.insist('IndexAdd', { ...CREATION_INDEX, fields: ['create_revision'] });
  const values = new Map<string, string>();
  let ids = 0;
  const write = async (keys: readonly string[], drawBytes: () => number) => {
    const entries = keys.map((key) => ({
      key,
      value: drawDocument(dice, key, `old.${++ids}`, drawBytes()),
      content_type: JSON_TYPE,
    }));
    await admin.call('BatchPut', { entries });
    for (const { key, value } of entries) values.set(key, digestOf(value));
  };
  for (const folder of folders) {
    const keys = [
      ...numberedKeys(`${folder}doc/`, DOCUMENTS),
      ...numberedKeys(`${folder}old/`, OLD_KEYS),
    ];
    const some = (count: number) => [
      ...new Set(Array.from({ length: count }, () => dice.pick(keys))),
    ];
    await write(keys, () => 200);
    await write(some(40), () => drawSize(dice, 'small'));
    await write(some(1), () => drawSize(dice, 'large'));
    const removed = some(10);
    await admin.call('BatchDelete', { keys: removed });
    for (const key of removed) values.delete(key);
  }
  await write(numberedKeys(`${SHARED_FOLDER}file/`, FILES), () => drawSize(dice, 'large'));
  return [...values.keys()].toSorted().map((key) => ({ key, value: values.get(key) }));
}

/** `build` is the one under test. A store that is `flushed` needs no step: its memtables are small. */
export async function age(
  { age: kind }: Circumstances,
  deployment: Deployment,
  admin: Administrator,
  build: string,
): Promise<void> {
  if (kind === 'restarted' || kind === 'released') await deployment.restart(build);
  if (kind === 'compacted') await dropHistory(deployment, admin);
  if (kind === 'restored') await restore(admin);
  await deployment.untilWhole();
  await eventually('the indexes are ready', async () => {
    const { indexes = [] } = await admin.call('IndexList', {});
    return indexes.every(({ state }) => state === 'ready');
  });
}

/** The store keeps the last two minutes of history, so the clocks are set ahead. */
async function dropHistory({ folder }: Deployment, admin: Administrator): Promise<void> {
  const { revision = 0 } = await admin.call('Retention', {});
  shiftClocks(folder, HOUR_MS);
  await eventually('the history is dropped', async () => {
    await admin.insist('Compact', { revision });
    return ((await admin.call('Retention', {})).oldest ?? 0) >= revision;
  });
}

async function restore(admin: Administrator): Promise<void> {
  const { revision = 0 } = await admin.call('Retention', {});
  await admin.insist('BackupList', {});
  await eventually('there is a backup', async () =>
    Boolean((await backupsOf(admin)).backups?.length),
  );
  await admin.call('DeleteRange', { prefix: 'users/' });
  await restoreInPlace(admin, { revision, all: true });
}

export async function restoreInPlace(
  admin: Administrator,
  request: RequestOf<'Restore'>,
): Promise<void> {
  await eventually('the archived log has the revision', async () => {
    try {
      await admin.call('Restore', { ...request, replace: true });
      // A restore that is slow to read the archive reports its refusal only in its state.
      await eventually(
        'the restore is done',
        async () => {
          const { phase, trouble } = (await backupsOf(admin)).restore ?? {};
          if (phase === 'failed')
            throw new Error(`the restore has failed: ${JSON.stringify(trouble)}`);
          return phase === 'done';
        },
        RESTORE_MS_MAX,
      );
      return true;
    } catch (error) {
      if (String(error).includes('after the end of the archived log')) return false;
      throw error;
    }
  });
}

async function backupsOf(admin: Administrator) {
  return (await admin.call('BackupList', {})).backups ?? {};
}
