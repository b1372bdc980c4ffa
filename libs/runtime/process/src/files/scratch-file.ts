/** A file for test writes to a disk. It is unlinked at once, so that copies of the data directory do not contain it. */
import { constants, type FileHandle, open, unlink } from 'node:fs/promises';

const FLAGS = constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC;
const SECTOR = new Uint8Array(512).fill(1);

export class ScratchFile {
  readonly #path: string;
  #handle: FileHandle | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** Resolves when the disk has made one sector durable. */
  async write(): Promise<void> {
    if (this.#handle === undefined) {
      this.#handle = await open(this.#path, FLAGS, 0o600);
      await unlink(this.#path);
    }
    await this.#handle.write(SECTOR, 0, SECTOR.length, 0);
  }

  async close(): Promise<void> {
    await this.#handle?.close();
  }
}
