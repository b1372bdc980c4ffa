/**
 * The directory of one engine: `EngineFiles` over a `Disk`.
 *
 *   g0/manifest.db                         live segments and the log position up to which they are complete
 *   g0/segments/000000000001.segment
 *   g0/incoming/<SHA-256>.partial, .whole  files of a snapshot that is being received
 *   g0.fenced                              exists while the data must not be served
 *   g0.aside-20261125T141350Z              the data that was damaged or wrong; only the last is kept
 *
 * Data that turns out to be damaged or wrong is fenced: marked as unusable until it is rebuilt. One
 * copy of that data is kept for an operator to examine, under a name that the fence reserves
 * (`aside`). `setAside` moves the data there, so that the engine starts empty. `copyAside` copies
 * it, before a snapshot is installed over it. Neither replaces a copy that already has the name.
 * The copies of earlier fences are deleted only when this fence is removed.
 *
 * Opening checks the whole manifest, and the size and properties of every live segment. It removes
 * files that a crash has left. The SHA-256 of whole files is compared later, in the background.
 */
import { access, constants, copyFile, link, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Keyring } from '@kvstore/encryption';
import type { EngineFiles, OpenFiles } from '@kvstore/lsm';
import { asDiskError, assert, type Clock, type Disk } from '@kvstore/std';
import { DataKeys } from './data-keys.ts';
import { type Fence, readFence, writeFence } from './fence-marker.ts';
import { IncomingDirectory } from './incoming-directory.ts';
import { MANIFEST_FILE } from './manifest-connection.ts';
import { SegmentDirectory } from './segment-directory.ts';
import { SegmentThread } from './segment-thread.ts';
import { SqliteManifest } from './sqlite-manifest.ts';

export interface EngineDirectoryOptions {
  readonly disk: Disk;
  /** Absolute path of the root of `disk`. */
  readonly root: string;
  readonly directory: string;
  readonly label: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** A thread that the caller owns and closes. Without it, the directory creates its own. */
  readonly thread?: SegmentThread;
  /** The memory that open segment files may take. Unlimited by default. */
  readonly openSegmentBytes?: number | undefined;
  readonly keyring?: Keyring | undefined;
}

export class EngineDirectory implements EngineFiles {
  readonly incoming: IncomingDirectory;
  readonly #options: EngineDirectoryOptions;
  /**
   * The same thread serves every `open`, because V8 can crash a process in which threads start and
   * end often.
   */
  readonly #thread: SegmentThread;
  readonly #dataKeys: DataKeys;
  #fence: Fence | undefined;

  constructor(options: EngineDirectoryOptions) {
    const { disk, root, directory } = options;
    this.#options = options;
    this.#thread = options.thread ?? new SegmentThread();
    this.#dataKeys = new DataKeys(options.keyring);
    this.incoming = new IncomingDirectory({
      disk,
      root,
      directory: `${directory}/incoming`,
      segments: `${directory}/segments`,
      thread: this.#thread,
      keys: this.#dataKeys,
    });
  }

  async open(onDamage: (error: Error) => void): Promise<OpenFiles> {
    const { disk, root, directory, label, openSegmentBytes } = this.#options;
    const segments = new SegmentDirectory(
      disk,
      root,
      `${directory}/segments`,
      this.#thread,
      openSegmentBytes,
      this.#dataKeys,
    );
    this.#fence = await withDiskErrors('opening the storage', () => readFence(this.#fenceFilePath));
    await disk.makeDirectory(directory);
    const manifest = await SqliteManifest.open({
      path: join(root, directory, MANIFEST_FILE),
      label,
      keys: this.#dataKeys,
      hasSegments: (await segments.listFiles()).length > 0,
      // SQLite bypasses `disk`, whose calls wait for a missing data directory.
      untilInPlace: () => disk.list(directory),
    });
    try {
      const recovered = manifest.state;
      await disk.syncDirectory(directory);
      // Remove the segment files that the manifest does not list.
      await segments.createAndRemoveOrphans(recovered.segments);
      for (const name of [directory, `${directory}/segments`]) {
        await withDiskErrors('opening the storage', () => access(join(root, name), constants.W_OK));
      }
      // The files of a snapshot that was just installed were verified on arrival, and need no
      // second check.
      const verified = this.incoming.takeAdopted();
      segments.verify(recovered.segments.filter(({ file }) => !verified.has(file))).catch(onDamage);
      return { segments, manifest, recovered };
    } catch (error) {
      await manifest.close();
      await segments.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    const ownsThread = this.#options.thread === undefined;
    if (ownsThread) await this.#thread.close();
  }

  get fenceReason(): string | undefined {
    return this.#fence?.why;
  }

  fence(why: string): Promise<void> {
    return withDiskErrors('fencing the storage', () => this.#writeFence(why));
  }

  unfence(): Promise<void> {
    return withDiskErrors('unfencing the storage', () => this.#unfence());
  }

  setAside(): Promise<void> {
    return withDiskErrors('setting the storage aside', () => this.#setAside());
  }

  copyAside(): Promise<void> {
    return withDiskErrors('keeping a copy of the storage', () => this.#copyAside());
  }

  async #writeFence(why: string): Promise<void> {
    this.#fence ??= await readFence(this.#fenceFilePath);
    // A `g0.fenced` that cannot be parsed is read as a fence with an empty name, and is rewritten.
    const hasIntactFence = this.#fence !== undefined && this.#fence.aside !== '';
    if (hasIntactFence) return;
    const fence = { aside: await this.#unusedAsideName(), why };
    await writeFence(this.#fenceFilePath, fence);
    await this.#syncParent();
    this.#fence = fence;
  }

  /**
   * Removes the fence. If data was set aside under this fence, the copies of earlier fences are
   * deleted.
   */
  async #unfence(): Promise<void> {
    const asideNames = await this.#listAsideNames();
    const currentAsideName = this.#fence?.aside ?? '';
    if (asideNames.includes(currentAsideName)) {
      for (const name of asideNames) if (name !== currentAsideName) await this.#removeSibling(name);
    }
    await rm(this.#fenceFilePath, { force: true });
    await this.#syncParent();
    this.#fence = undefined;
  }

  /**
   * Moves the data to the name that the fence has reserved. If a copy already has that name, the
   * copy is kept, and the current data is deleted instead.
   */
  async #setAside(): Promise<void> {
    const { aside: asideName } = this.#fenceOrThrow;
    const { root, directory } = this.#options;
    if ((await this.#listAsideNames()).includes(asideName))
      await this.#removeSibling(basename(directory));
    else await rename(join(root, directory), this.#siblingPath(asideName));
    await this.#syncParent();
  }

  /**
   * Copies the data to the name that the fence has reserved. The copy is built under a temporary
   * name and then renamed, so a crash never leaves a partial copy under the reserved name.
   */
  async #copyAside(): Promise<void> {
    const { aside: asideName } = this.#fenceOrThrow;
    const { disk, root, directory } = this.#options;
    if ((await this.#listAsideNames()).includes(asideName)) return;
    const temporaryName = `${asideName}.new`;
    await this.#removeSibling(temporaryName);
    const target = this.#siblingPath(temporaryName);
    await mkdir(join(target, 'segments'), { recursive: true });
    await copyFile(join(root, directory, MANIFEST_FILE), join(target, MANIFEST_FILE));
    for (const name of await readdir(join(root, directory, 'segments'))) {
      await linkOrCopy(join(root, directory, 'segments', name), join(target, 'segments', name));
    }
    const relativeTarget = join(dirname(directory), temporaryName);
    await disk.syncDirectory(join(relativeTarget, 'segments'));
    await disk.syncDirectory(relativeTarget);
    await rename(target, this.#siblingPath(asideName));
    await this.#syncParent();
  }

  get #fenceOrThrow(): Fence {
    assert(this.#fence !== undefined, 'the storage must be fenced before its data is set aside');
    return this.#fence;
  }

  get #fenceFilePath(): string {
    return this.#siblingPath(`${basename(this.#options.directory)}.fenced`);
  }

  #siblingPath(name: string): string {
    const { root, directory } = this.#options;
    return join(root, dirname(directory), name);
  }

  async #removeSibling(name: string): Promise<void> {
    await rm(this.#siblingPath(name), { recursive: true, force: true });
  }

  /** Everything that was set aside, by any fence, and unfinished copies that a crash has left. */
  async #listAsideNames(): Promise<readonly string[]> {
    const prefix = `${basename(this.#options.directory)}.aside-`;
    return (await readdir(this.#siblingPath(''))).filter((name) => name.startsWith(prefix));
  }

  async #unusedAsideName(): Promise<string> {
    const { directory, clock } = this.#options;
    const time = new Date(clock.wallMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const taken = await this.#listAsideNames();
    for (let attempt = 0; ; attempt++) {
      const suffix = attempt === 0 ? '' : `-${attempt}`;
      const name = `${basename(directory)}.aside-${time}${suffix}`;
      if (!taken.includes(name)) return name;
    }
  }

  async #syncParent(): Promise<void> {
    const { disk, directory } = this.#options;
    await disk.syncDirectory(directory.includes('/') ? dirname(directory) : '');
  }
}

/**
 * Runs a step that calls the file system directly, and converts its errors to `DiskError`, as
 * `Disk` does.
 */
async function withDiskErrors<Result>(what: string, step: () => Promise<Result>): Promise<Result> {
  try {
    return await step();
  } catch (error) {
    throw asDiskError(error, what);
  }
}

/** Makes a hard link, or a copy if that fails, because not every file system has hard links. */
async function linkOrCopy(from: string, to: string): Promise<void> {
  try {
    await link(from, to);
  } catch {
    await copyFile(from, to, constants.COPYFILE_EXCL);
  }
}
