/** What files take, and what a process reads and writes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export interface FoundFile {
  readonly path: string;
  /** On the disk; a hole in a file takes nothing. */
  readonly bytes: number;
}

/** In all folders below. Files that go away meanwhile are left out. */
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

/** Of a process with all its threads since it began: what came from the disk, and what goes there. */
export function diskTraffic(pid = process.pid): DiskTraffic {
  const io = readFileSync(`/proc/${pid}/io`, 'utf8');
  const field = (name: string): number =>
    Number(new RegExp(`^${name}: (\\d+)$`, 'm').exec(io)?.[1]);
  return { readBytes: field('read_bytes'), writtenBytes: field('write_bytes') };
}
