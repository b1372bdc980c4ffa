/** A file system of its own for a test: small, or read-only. The test is skipped unless it runs as root on Linux. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, globSync, mkdirSync, statfsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { eventually, needs, needsRootOnLinux } from '@kvstore/testing';

/** Mounts a tmpfs at `path`; the caller calls `unmount`. `options` as `mount -o` takes them. */
export function mountTmpfs(path: string, options: string): Disposable & { unmount(): void } {
  needsRootOnLinux();
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', path], {
    encoding: 'utf8',
  });
  // In most containers, root may not mount either.
  needs(!/permission denied/i.test(mounted.stderr), 'the permission to mount a tmpfs');
  if (mounted.status !== 0) throw new Error(`cannot mount a tmpfs: ${mounted.stderr.trim()}`);
  const unmount = () => void spawnSync('umount', ['-l', path]);
  return { unmount, [Symbol.dispose]: unmount };
}

/**
 * Fills the disk with the file `ballast`, which must be in the disk's top directory.
 *
 * A node on that disk may be writing its spare log segment, as it does just after a start. If it
 * runs out of space, it deletes the unfinished file, and the disk has up to 16 MiB free again.
 */
export async function fillDisk(ballast: string): Promise<void> {
  const disk = dirname(ballast);
  const hasUnfinishedSpare = (): boolean => globSync('**/spare.tmp', { cwd: disk }).length > 0;
  await eventually('the disk stays full', () => {
    if (hasUnfinishedSpare()) return false;
    appendUntilFull(ballast);
    return !hasUnfinishedSpare() && statfsSync(disk).bavail === 0;
  });
}

/**
 * Uses up the inodes of a disk that was mounted with `nr_inodes`, by files in the new folder
 * `ballast`. The disk still reports free space, so a store meets ENOSPC without a warning.
 */
export async function exhaustInodes(ballast: string): Promise<void> {
  const disk = dirname(ballast);
  mkdirSync(ballast);
  let files = 0;
  await eventually('the disk has no inode left', () => {
    if (globSync('**/spare.tmp', { cwd: disk }).length > 0) return false;
    while (statfsSync(disk).ffree > 0) writeFileSync(join(ballast, String(files++)), '');
    return true;
  });
}

function appendUntilFull(path: string): void {
  const chunk = Buffer.alloc(64 * 1024, 1);
  try {
    for (;;) appendFileSync(path, chunk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}
