/** A file system of its own for a test: small, or read-only. The test is skipped unless it runs as root on Linux. */
import { spawnSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { needs, needsRootOnLinux } from '@kvstore/testing';

/** Mounts a tmpfs at `path`; the caller calls `unmount`. `options` as `mount -o` takes them. */
export function mountTmpfs(path: string, options: string): { unmount(): void } {
  needsRootOnLinux();
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', path], {
    encoding: 'utf8',
  });
  // In most containers, root may not mount either.
  needs(!/permission denied/i.test(mounted.stderr), 'the permission to mount a tmpfs');
  if (mounted.status !== 0) throw new Error(`cannot mount a tmpfs: ${mounted.stderr.trim()}`);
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
