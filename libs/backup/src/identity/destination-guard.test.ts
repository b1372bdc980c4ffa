import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { realClock } from '@kvstore/testing';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { onePart } from '../objects/parts.ts';
import { CLUSTER } from '../repository/records.test-support.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { FolderTarget } from '../target/folder-target.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { DestinationGuard } from './destination-guard.ts';
import type { DestinationRegistry } from './destination-registry.ts';
import { memoryRegistry } from './memory-registry.test-support.ts';

const KNOWN = '20260102T020000Z-20';
const REFUSED = { code: 'TARGET_INVALID', message: expect.stringContaining(KNOWN) };
const directory = directoryForEachTest();
let registry: DestinationRegistry;

function guardOf(target: BackupTarget, location: string): DestinationGuard {
  return new DestinationGuard(target, { registry, location, clusterId: CLUSTER, clock: realClock });
}

function addBackup(target: BackupTarget, id: string): Promise<void> {
  return target.put(`${CLUSTER}/backups/${id}.json`, onePart(Uint8Array.of(1)));
}

async function use(target: BackupTarget): Promise<void> {
  registry = memoryRegistry();
  const guard = guardOf(target, 'writer');
  await guard.verifyDestination();
  await addBackup(target, KNOWN);
  await guard.recordNewestBackup(KNOWN);
}

test.each([
  ['standby', KNOWN, true],
  ['standby', '20260101T020000Z-100', true],
  ['standby', '20260103T020000Z-9', false],
  ['standby', '20260101T020000Z-20', false],
  ['standby', undefined, false],
  ['writer', '20260101T020000Z-9', true],
  ['writer', undefined, false],
])('the %s finds the backup %s in a bucket, and is admitted: %s', async (who, id, isAdmitted) => {
  await use(new MemoryTarget());
  const found = new MemoryTarget();
  if (id !== undefined) await addBackup(found, id);
  const guard = guardOf(found, who);
  if (isAdmitted) await guard.verifyDestination();
  else await expect(guard.verifyDestination()).rejects.toMatchObject(REFUSED);
  await guard.recordNewestBackup(id);
  expect(await registry.list()).toMatchObject([{ backup: isAdmitted ? id : KNOWN }]);
});

test('backups begin again in an emptied folder, and in a different folder only once it is prepared', async () => {
  const path = join(directory.path, 'backups');
  const target = new FolderTarget(path);
  mkdirSync(path);
  await use(target);
  rmSync(join(path, CLUSTER), { recursive: true });
  await guardOf(target, 'writer').verifyDestination();

  await use(target);
  renameSync(path, `${path}-away`);
  mkdirSync(path);
  await expect(guardOf(target, 'writer').verifyDestination()).rejects.toMatchObject(REFUSED);
  expect(readdirSync(path)).toEqual([]);
  mkdirSync(join(path, CLUSTER));
  await guardOf(target, 'writer').verifyDestination();
  expect(await registry.list()).toEqual([]);
});
