/**
 * A small file that is replaced atomically: the new version is written beside it, synced, and
 * renamed over it, so a crash leaves either the old version or the new one.
 *
 * `reserve` preallocates space for the next version in `<name>.new`, so that a node that must write
 * the file at startup can still start on a full disk.
 */
import { DiskError, type Disk, type DiskFile } from '@kvstore/std';

/** Larger than any version of the file. */
const RESERVED_BYTES = 4096;

export class AtomicFile {
  readonly #disk: Disk;
  readonly #name: string;
  /** Preallocation runs in the background, and may fail. */
  #reserving: Promise<void> = Promise.resolve();

  /** `name` is a file in the root of `disk`. */
  constructor(disk: Disk, name: string) {
    this.#disk = disk;
    this.#name = name;
  }

  /** The content is durable when this resolves. Calls must not overlap. */
  async write(bytes: Uint8Array): Promise<void> {
    await this.#reserving;
    const file = await openOrCreate(this.#disk, this.#temporaryName);
    try {
      await file.write(0, bytes);
      await file.truncate(bytes.length);
      await file.sync();
    } finally {
      await file.close();
    }
    await this.#disk.rename(this.#temporaryName, this.#name);
    await this.#disk.syncDirectory('');
  }

  /** Preallocates space for the next version. Returns at once. */
  reserve(): void {
    this.#reserving = this.#reserve().catch((error: unknown) => {
      if (!(error instanceof DiskError)) throw error;
    });
  }

  async #reserve(): Promise<void> {
    const file = await openOrCreate(this.#disk, this.#temporaryName);
    try {
      await file.write(0, new Uint8Array(RESERVED_BYTES).fill(0x20));
      // Why: a file system may delay allocation until the sync.
      await file.sync();
    } finally {
      await file.close();
    }
  }

  get #temporaryName(): string {
    return `${this.#name}.new`;
  }
}

async function openOrCreate(disk: Disk, path: string): Promise<DiskFile> {
  try {
    return await disk.open(path);
  } catch (error) {
    if (!(error instanceof DiskError && error.code === 'NOT_FOUND')) throw error;
    return disk.create(path);
  }
}
