/**
 * Persists whether a backup service has a hold on the log, which retains entries for archiving. The
 * flag is the name of an empty file, so changing it is a rename. Directories written by 0.2.0 and
 * earlier have no such file.
 */
import type { BackupHoldStore } from '@kvstore/sequencer';
import type { Disk } from '@kvstore/std';

const nameOf = (isHeld: boolean): string => (isHeld ? 'backup-hold' : 'no-backup-hold');

/** `directory` has to exist. */
export async function openBackupHold(disk: Disk, directory: string): Promise<BackupHoldStore> {
  const pathOf = (isHeld: boolean): string => `${directory}/${nameOf(isHeld)}`;
  const wasHeld = await read();
  /**
   * The flag as it is on disk. Undefined if there is no file, or if a failed save has left the flag
   * unknown.
   */
  let stored = wasHeld;
  let isSaving = false;

  async function read(): Promise<boolean | undefined> {
    const names = await disk.list(directory);
    if (names.includes(nameOf(true))) return true;
    if (names.includes(nameOf(false))) return false;
    return undefined;
  }

  async function save(isHeld: boolean): Promise<void> {
    if (isSaving || isHeld === stored) return;
    isSaving = true;
    stored = undefined;
    try {
      const found = await read();
      if (found === undefined) await (await disk.create(pathOf(isHeld))).close();
      else if (found !== isHeld) await disk.rename(pathOf(found), pathOf(isHeld));
      await disk.syncDirectory(directory);
      stored = isHeld;
    } finally {
      isSaving = false;
    }
  }

  return { wasHeld, save };
}
