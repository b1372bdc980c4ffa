/** Measures the volume of a directory, and what the directory takes of it. */
import { lstat, readdir, stat, statfs } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { crc32c, encodeUtf8 } from '@kvstore/std';
import { readProc } from '@kvstore/system';
import type { DiskUsage } from './space-policy.ts';

const STAT_BLOCK_BYTES = 512;

export class Volume {
  readonly #path: string;
  #id: number | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** As `df` counts. Undefined if the volume fails, or reports no size. */
  async measure(): Promise<DiskUsage | undefined> {
    const counts = await statfs(this.#path).catch(() => undefined);
    if (counts === undefined || counts.blocks === 0) return undefined;
    // The counts are in units of `frsize`. `bsize` may be a larger size for IO.
    const { frsize, blocks, bfree, bavail } = counts;
    return {
      sizeBytes: blocks * frsize,
      freeBytes: bavail * frsize,
      usedBytes: (blocks - bfree) * frsize,
    };
  }

  /** Equal for two directories on one volume, also in different containers of one machine. */
  async id(): Promise<number> {
    if (this.#id !== undefined) return this.#id;
    const { dev } = (await stat(this.#path).catch(() => undefined)) ?? {};
    if (dev === undefined) return 0;
    const machine = readProc('sys/kernel/random/boot_id')?.toString() ?? hostname();
    return (this.#id = crc32c(encodeUtf8(`${machine} ${dev}`)));
  }
}

/** As `du` counts. Files that are removed meanwhile count as empty. */
export async function directoryBytes(path: string): Promise<number> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  let bytes = 0;
  for (const entry of entries) {
    const child = join(path, entry.name);
    if (entry.isDirectory()) bytes += await directoryBytes(child);
    else
      bytes += await lstat(child).then(
        ({ blocks }) => blocks * STAT_BLOCK_BYTES,
        () => 0,
      );
  }
  return bytes;
}
