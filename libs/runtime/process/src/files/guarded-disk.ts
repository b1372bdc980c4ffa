/**
 * A `Disk` whose calls wait while the data directory is missing or replaced. Without this, the next
 * flush could stop the process while its memory holds the last copy of the data, or modify files in
 * the wrong directory. Open files are not guarded, so appends cost nothing more.
 */
import type { Disk } from '@kvstore/std';

export function guardedDisk(disk: Disk, untilInPlace: () => Promise<void>): Disk {
  return {
    open: (path) => untilInPlace().then(() => disk.open(path)),
    create: (path) => untilInPlace().then(() => disk.create(path)),
    rename: (from, to) => untilInPlace().then(() => disk.rename(from, to)),
    unlink: (path) => untilInPlace().then(() => disk.unlink(path)),
    syncDirectory: (path) => untilInPlace().then(() => disk.syncDirectory(path)),
    list: (path) => untilInPlace().then(() => disk.list(path)),
    makeDirectory: (path) => untilInPlace().then(() => disk.makeDirectory(path)),
  };
}
