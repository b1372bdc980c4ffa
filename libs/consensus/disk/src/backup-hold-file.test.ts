import { DiskError, SeededRandom } from '@kvstore/std';
import { MemoryDisk } from '@kvstore/testing';
import { openBackupHold } from './backup-hold-file.ts';

let disk: MemoryDisk;

beforeEach(async () => {
  disk = new MemoryDisk();
  await disk.makeDirectory('g0');
});

function openAfterPowerCut(): ReturnType<typeof openBackupHold> {
  disk = disk.crashImage(new SeededRandom(1), { unsynced: 'lost' });
  return openBackupHold(disk, 'g0');
}

test('a hold and its end survive a power cut', async () => {
  let hold = await openAfterPowerCut();
  expect(hold.wasHeld).toBeUndefined();
  for (const isHeld of [false, true, true, false, false, true]) {
    await Promise.all([hold.save(isHeld), hold.save(isHeld)]);
    hold = await openAfterPowerCut();
    expect(hold.wasHeld).toBe(isHeld);
  }
});

test('a save that failed halfway can be repeated', async () => {
  const hold = await openAfterPowerCut();
  const sync = disk.syncDirectory.bind(disk);
  disk.syncDirectory = () => Promise.reject(new DiskError('DISK_FULL', 'no space'));
  await expect(hold.save(true)).rejects.toMatchObject({ code: 'DISK_FULL' });
  disk.syncDirectory = sync;
  await hold.save(true);
  expect((await openAfterPowerCut()).wasHeld).toBe(true);
});
