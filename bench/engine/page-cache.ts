/** Syncs files, and evicts them from the kernel's page cache. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { filesBelow } from '../measure/disk-use.ts';

const DROP_CACHES = '/proc/sys/vm/drop_caches';
const run = promisify(execFile);

/** Flushes all dirty pages of the file system that holds this directory. */
export function syncFiles(directory: string): void {
  execFileSync('sync', ['--file-system', directory]);
}

/** Makes the next read of any file in this directory come from disk. Returns the method used. */
export async function dropPageCache(directory: string): Promise<string> {
  // Sync first, because the kernel does not drop dirty pages.
  await run('sync', ['--file-system', directory]);
  try {
    await writeFile(DROP_CACHES, '1');
    return `${DROP_CACHES}: all files of the machine`;
  } catch {
    await evictFiles(directory);
    return 'posix_fadvise for the files of the store, by dd';
  }
}

/** Removes only the files below this directory from the page cache. They must be synced. */
export async function evictFiles(directory: string): Promise<void> {
  for (const { path } of filesBelow(directory)) {
    await run('dd', [`if=${path}`, 'iflag=nocache', 'count=0']).catch((error: unknown) => {
      // A compaction may have removed the file.
      if (existsSync(path)) throw error;
    });
  }
}
