/**
 * A `Disk` whose calls wait while the data directory is missing or replaced. Without this, the next
 * flush could stop the process while its memory holds the last copy of the data, or modify files in
 * the wrong directory. Open files are not guarded, so appends cost nothing more.
 */
import type { Disk } from '@kvstore/std';

export function guardedDisk(disk: Disk, waitForDirectory: () => Promise<void>): Disk {
  return {
    open: (path) => waitForDirectory().then(() => disk.open(path)),
    create: (path) => waitForDirectory().then(() => disk.create(path)),
    rename: (from, to) => waitForDirectory().then(() => disk.rename(from, to)),
    unlink: (path) => waitForDirectory().then(() => disk.unlink(path)),
    holdDirectory: async (path) => disk.holdDirectory?.(path),
    syncDirectory: (path) => waitForDirectory().then(() => disk.syncDirectory(path)),
    list: (path) => waitForDirectory().then(() => disk.list(path)),
    makeDirectory: (path) => waitForDirectory().then(() => disk.makeDirectory(path)),
  };
}
