/**
 * Finds a quota that `statfs` does not show, such as that of a btrfs subvolume: writes fail although
 * the volume has free space. The quota then counts as the size of the disk, so the log gives up its
 * reserve, and the store can be emptied.
 *
 * Invariant: a quota is believed only after a test write has run into it, and is forgotten once a
 * test write gets past it. It is kept in a file, for the other processes of the member and for the
 * next start.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { open, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asDiskError, Backoff, DiskError } from '@kvstore/std';
import { directoryBytes, type Volume } from './measure-disk.ts';

const FILE = 'found-quota';
const MIB = 1024 ** 2;
/** A test write goes this far beyond what has to fit. A log file is much smaller. */
const BEYOND_BYTES = 64 * MIB;
const FIND_PAUSE_MS = 5_000;
/** A test write at a known quota takes the reserve for a moment, so it is rare. */
const CHECK_BACKOFF = { pauseMsMin: 30_000, pauseMsMax: 600_000 };

export class HiddenQuota {
  readonly #directory: string;
  readonly #path: string;
  readonly #volume: Pick<Volume, 'measure'>;
  readonly #writeUpTo: typeof writeUpTo;
  readonly #checks = new Backoff(CHECK_BACKOFF);
  /** A quota that had no room for its file yet. */
  #unsavedBytes: number | undefined;
  #findAtMs = 0;
  #checkAtMs = 0;

  constructor(directory: string, volume: Pick<Volume, 'measure'>, write = writeUpTo) {
    this.#directory = directory;
    this.#path = join(directory, FILE);
    this.#volume = volume;
    this.#writeUpTo = write;
  }

  /** The most that the directory can take, in bytes. Infinity if no quota is known. */
  async read(): Promise<number> {
    const unsavedBytes = this.#unsavedBytes;
    if (unsavedBytes === undefined)
      return Number(await readFile(this.#path, 'utf8').catch(() => '')) || Infinity;
    await writeFile(this.#path, String(unsavedBytes)).then(
      () => (this.#unsavedBytes = undefined),
      () => undefined,
    );
    return unsavedBytes;
  }

  /** Called while writes of up to `failedBytes` fail on a disk that seems to have room. */
  async find(failedBytes: number): Promise<void> {
    if (performance.now() < this.#findAtMs) return;
    this.#findAtMs = performance.now() + FIND_PAUSE_MS;
    const wantedBytes = Math.min(failedBytes + BEYOND_BYTES, (await this.#freeBytes()) / 2);
    const writtenBytes = await this.#writeUpTo(this.#directory, wantedBytes);
    // Other files may have filled the volume itself meanwhile.
    if (writtenBytes === undefined || writtenBytes >= wantedBytes) return;
    if ((await this.#freeBytes()) < wantedBytes) return;
    this.#unsavedBytes = (await directoryBytes(this.#directory)) + writtenBytes;
    this.#checkAtMs = performance.now() + this.#checks.nextMs();
  }

  /** Called while the store is short of space. */
  async checkIfRaised(): Promise<void> {
    if (performance.now() < this.#checkAtMs) return;
    const quotaBytes = await this.read();
    if (quotaBytes === Infinity) return;
    const leftBytes = Math.max(0, quotaBytes - (await directoryBytes(this.#directory)));
    const wantedBytes = leftBytes + BEYOND_BYTES;
    const writtenBytes = (await this.#writeUpTo(this.#directory, wantedBytes)) ?? 0;
    this.#checkAtMs = performance.now() + this.#checks.nextMs();
    if (writtenBytes < wantedBytes) return;
    this.#unsavedBytes = undefined;
    this.#checks.reset();
    await rm(this.#path, { force: true }).catch(() => undefined);
  }

  async #freeBytes(): Promise<number> {
    return (await this.#volume.measure())?.freeBytes ?? 0;
  }
}

/**
 * Writes a temporary file until it has `bytes` or the disk is full, and returns its size. Undefined
 * after any other error, and if the file cannot be created for lack of inodes.
 */
async function writeUpTo(directory: string, bytes: number): Promise<number | undefined> {
  const path = join(directory, `space-test-${randomUUID()}`);
  // Random bytes, because the file system may compress.
  const chunk = randomBytes(MIB);
  let file;
  let writtenBytes = 0;
  try {
    file = await open(path, 'wx');
    // Without a name, the file ends with this process.
    await rm(path);
    while (writtenBytes < bytes) writtenBytes += (await file.write(chunk)).bytesWritten;
    // A network file system reports its quota only now.
    await file.datasync().catch((error: unknown) => {
      writtenBytes = 0;
      throw error;
    });
    return writtenBytes;
  } catch (thrown) {
    const error = asDiskError(thrown, path);
    if (!(error instanceof DiskError) || error.code !== 'DISK_FULL') return undefined;
    return file !== undefined || error.message.includes('EDQUOT') ? writtenBytes : undefined;
  } finally {
    await file?.close().catch(() => undefined);
    await rm(path, { force: true }).catch(() => undefined);
  }
}
