/** Measures the disk space of files, and the disk I/O of a process. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export interface FoundFile {
  readonly path: string;
  /** Space allocated on disk. Holes in sparse files do not count. */
  readonly bytes: number;
}

/** Lists files recursively. Files that are deleted meanwhile are skipped. */
export function filesBelow(directory: string): readonly FoundFile[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true }).flatMap((entry) => {
    if (!entry.isFile()) return [];
    const path = join(entry.parentPath, entry.name);
    const stat = statSync(path, { throwIfNoEntry: false });
    return stat === undefined ? [] : [{ path, bytes: stat.blocks * 512 }];
  });
}

export interface DiskTraffic {
  readonly readBytes: number;
  readonly writtenBytes: number;
}

/** Bytes that a process, with all its threads, has read from and written to disk since it started. */
export function diskTraffic(pid = process.pid): DiskTraffic {
  const io = readFileSync(`/proc/${pid}/io`, 'utf8');
  const field = (name: string): number =>
    Number(new RegExp(`^${name}: (\\d+)$`, 'm').exec(io)?.[1]);
  return { readBytes: field('read_bytes'), writtenBytes: field('write_bytes') };
}
