/** An ext4 file system in an image file, which a test can freeze. The test is skipped unless it runs as root on Linux. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { needs, needsRootOnLinux } from '@kvstore/testing';

/** The image is sparse. */
const IMAGE_BYTES = 2 * 1024 ** 3;
/**
 * A script that freezes the disk until its stdin closes, so the disk also thaws if the test is
 * killed. That matters, because a process cannot even be killed while it waits for a frozen disk.
 * Without the mount, `fsfreeze` would hit the file system of the machine.
 */
const FREEZER = 'mountpoint -q "$0" && fsfreeze -f "$0" && { echo; cat; fsfreeze -u "$0"; }';

export class LoopDisk {
  readonly #path: string;
  #thaw: (() => Promise<unknown>) | undefined;

  /** Creates the image, and mounts it at `path`. */
  constructor(image: string, path: string) {
    needsRootOnLinux();
    writeFileSync(image, '');
    truncateSync(image, IMAGE_BYTES);
    needs(spawnSync('mkfs.ext4', ['-q', image]).status === 0, 'mkfs.ext4');
    mkdirSync(path, { recursive: true });
    const mounted = spawnSync('mount', ['-o', 'loop', image, path]);
    needs(mounted.status === 0, 'the permission to mount a loop device');
    this.#path = path;
  }

  /** Every write blocks until `thaw`. */
  async freeze(): Promise<void> {
    const freezer = spawn('sh', ['-c', `trap '' PIPE; ${FREEZER}`, this.#path], { detached: true });
    const exited = once(freezer, 'exit');
    this.#thaw = () => {
      freezer.stdin.destroy();
      return exited;
    };
    await Promise.race([once(freezer.stdout, 'data'), exited]);
    if (freezer.exitCode !== null) throw new Error(`cannot freeze ${this.#path}`);
  }

  async thaw(): Promise<void> {
    await this.#thaw?.();
  }

  unmount(): void {
    execFileSync('umount', ['-l', this.#path]);
  }
}
