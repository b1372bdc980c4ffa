/** The empty file `backup-hold` exists while a backup service holds the log. */
import type { BackupHoldStore } from '@kvstore/sequencer';
import type { Disk } from '@kvstore/std';

const NAME = 'backup-hold';

/** `directory` has to exist. */
export async function openBackupHold(disk: Disk, directory: string): Promise<BackupHoldStore> {
  const path = `${directory}/${NAME}`;
  const exists = async (): Promise<boolean> => (await disk.list(directory)).includes(NAME);
  const wasHeld = await exists();
  /** Undefined after a failure, which may have changed the file. */
  let stored: boolean | undefined = wasHeld;
  let isSaving = false;

  async function save(isHeld: boolean): Promise<void> {
    if (isSaving || isHeld === stored) return;
    isSaving = true;
    stored = undefined;
    try {
      const isThere = await exists();
      if (isHeld && !isThere) await (await disk.create(path)).close();
      if (!isHeld && isThere) await disk.unlink(path);
      await disk.syncDirectory(directory);
      stored = isHeld;
    } finally {
      isSaving = false;
    }
  }

  return { wasHeld, save };
}
