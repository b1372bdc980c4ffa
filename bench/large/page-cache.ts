/** Syncs files, and evicts them from the kernel's page cache. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { filesBelow } from '../measure/disk-use.ts';

const run = promisify(execFile);

/** Flushes all dirty pages of the file system that holds this directory. */
export function syncFiles(directory: string): void {
  execFileSync('sync', ['--file-system', directory]);
}

/** Removes the files below this directory from the page cache. They must be synced. */
export async function evictFiles(directory: string): Promise<void> {
  for (const { path } of filesBelow(directory)) {
    await run('dd', [`if=${path}`, 'iflag=nocache', 'count=0']).catch((error: unknown) => {
      // A compaction may have removed the file.
      if (existsSync(path)) throw error;
    });
  }
}
