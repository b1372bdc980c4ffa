/** A file system of its own for a test: small, or read-only. Linux, as root. */
import { spawnSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';

/** Mounts a tmpfs at `path`; the caller calls `unmount`. `options` as `mount -o` takes them. */
export function mountTmpfs(path: string, options: string): { unmount(): void } {
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', path], {
    encoding: 'utf8',
  });
  if (mounted.status !== 0) {
    throw new Error(`this test mounts a tmpfs and needs root: ${mounted.stderr.trim()}`);
  }
  return { unmount: () => void spawnSync('umount', ['-l', path]) };
}

/** Appends until the disk is full. */
export function fillDisk(path: string): void {
  const chunk = Buffer.alloc(64 * 1024, 1);
  try {
    for (;;) appendFileSync(path, chunk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}
