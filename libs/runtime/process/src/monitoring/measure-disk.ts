/** Measures the volume of a directory, and what the directory takes of it. */
import type { StatsFs } from 'node:fs';
import { lstat, readdir, stat, statfs } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32c, encodeUtf8 } from '@kvstore/std';
import { readProc } from '@kvstore/system';
import type { DiskUsage } from './space-policy.ts';

type Counts = Pick<StatsFs, 'bsize' | 'blocks' | 'bfree' | 'bavail'> & {
  readonly frsize?: number | undefined;
};

/** Up to this size, `bsize` is also the unit of the counts. A larger one may be a size for IO. */
const PLAIN_BLOCK_BYTES_MAX = 4_096;
const STAT_BLOCK_BYTES = 512;
const DF_TIMEOUT_MS = 5_000;

export class Volume {
  readonly #path: string;
  #id: number | undefined;
  #unitByDf: Promise<number | undefined> | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** As `df` counts. Undefined if the volume fails, or reports no size. */
  async measure(): Promise<DiskUsage | undefined> {
    const counts: Counts | undefined = await statfs(this.#path).catch(() => undefined);
    return counts && counts.blocks > 0 ? this.usageOf(counts) : undefined;
  }

  /** The counts are in units of `frsize`, which Node.js 24.15 does not report. */
  async usageOf({ frsize, bsize, blocks, bfree, bavail }: Counts): Promise<DiskUsage> {
    const isUnitUnknown = !frsize && bsize > PLAIN_BLOCK_BYTES_MAX;
    if (isUnitUnknown) this.#unitByDf ??= this.#askDf(blocks);
    const unit = frsize || (await this.#unitByDf) || bsize;
    return {
      sizeBytes: blocks * unit,
      freeBytes: bavail * unit,
      usedBytes: (blocks - bfree) * unit,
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

  async #askDf(blocks: number): Promise<number | undefined> {
    const { execFile } = await import('node:child_process');
    const { stdout = '' } = await promisify(execFile)('df', ['-Pk', this.#path], {
      timeout: DF_TIMEOUT_MS,
    }).catch(() => ({ stdout: undefined }));
    const [, kibibytes] = /\s(\d+)\s+\d+\s+\d+\s+\d+%/.exec(stdout) ?? [];
    if (kibibytes === undefined) return undefined;
    return 2 ** Math.round(Math.log2((Number(kibibytes) * 1_024) / blocks));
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
