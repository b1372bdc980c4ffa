/**
 * Opens a member's data directory for one process: locks it, increments its incarnation number, and
 * builds the process's `NodeContext`. This is where a service is given the real clock, timers and
 * randomness.
 */
import { join, resolve } from 'node:path';
import type { FrameSecret, Lanes } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import { acquireDirectoryLock, DirectoryInUseError } from '@kvstore/sqlite';
import type { Disk, NodeId } from '@kvstore/std';
import { keepDataOutOfGit, refuseStoreBeside, unservedDataWarning } from '@kvstore/config';
import { nodeIdOf } from './node-names.ts';
import { DataDirectory } from './files/data-directory.ts';
import { DirectoryCheck } from './files/directory-check.ts';
import { guardedDisk } from './files/guarded-disk.ts';
import { ScratchFile } from './files/scratch-file.ts';
import { unfinishedWorkIn } from './files/unfinished-work.ts';
import { DiskProbe } from './monitoring/disk-probe.ts';
import type { NodeContext } from './node-context.ts';
import { type Shutdown, StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import type { ServiceStart } from './run-service.ts';
import { stopOn } from './stop-on.ts';
import { systemRandom } from './system-random.ts';

export interface MemberOptions {
  readonly group: string;
  /** Folder of the node below `data_dir`. */
  readonly folder: string;
  /**
   * The subfolder that only this process writes, which holds its lock and identity. '' means the
   * whole `folder`.
   */
  readonly part: string;
  readonly nodes: readonly NodeId[];
  /** Reads or generates the secret once the directory is locked. `root` is the disk of `data_dir`. */
  readonly secret: (root: Disk) => Promise<FrameSecret>;
  readonly localTag?: NodeContext['localTag'];
  readonly lanes: Lanes;
}

/** Throws `StartError`. Releasing the lock is registered with `shutdown`. */
export async function openMember(
  start: ServiceStart,
  options: MemberOptions,
): Promise<NodeContext> {
  const { config, keyring, log, shutdown } = start;
  // Refuse to start on a directory with unfinished work, such as an interrupted recovery or
  // restore.
  const unfinishedWorkError = unfinishedWorkIn(resolve(config.dataDir));
  if (unfinishedWorkError !== undefined) throw unfinishedWorkError;
  refuseStoreBeside(resolve(config.dataDir), options.folder);
  const dataPath = resolve(config.dataDir, options.folder);
  const partPath = join(dataPath, options.part);
  lockDirectory(partPath, shutdown);
  keepDataOutOfGit(config.dataDir, options.folder);
  const node = nodeIdOf(config);
  const directory = await DataDirectory.open(new NodeDisk(partPath), partPath, {
    cluster: config.cluster,
    node,
  });
  // `established` means that the member has taken part in the cluster before, so missing files
  // count as damage.
  const { incarnation, established } = directory.identity;
  const otherDataWarning = unservedDataWarning(resolve(config.dataDir), options.folder);
  if (otherDataWarning !== undefined) log.event('warn', otherDataWarning);
  // Detects that the directory is removed or replaced while the process runs. `pin` records which
  // directory is the right one. While that directory is not in place, calls to the context's `disk`
  // wait.
  const directoryCheck = new DirectoryCheck(partPath, directory.identity);
  const probe = openProbe(partPath, directoryCheck, shutdown);
  await directoryCheck.pin(partPath);
  return {
    cluster: config.cluster,
    group: options.group,
    node,
    incarnation,
    established,
    directory,
    secret: await options.secret(new NodeDisk(resolve(config.dataDir))),
    localTag: options.localTag,
    nodes: options.nodes,
    lanes: options.lanes,
    keyring,
    disk: guardedDisk(new NodeDisk(dataPath), () => probe.untilInPlace()),
    dataPath,
    diskLimitBytes: config.diskLimit,
    probe,
    directoryCheck,
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom(),
    onFatal: stopOn(log),
  };
}

function openProbe(path: string, check: DirectoryCheck, shutdown: Shutdown): DiskProbe {
  const scratch = new ScratchFile(join(path, 'probe'));
  shutdown.add('disk probe', async () => {
    await Promise.all([check.close(), scratch.close()]);
  });
  return new DiskProbe({
    checkDirectory: () => check.run(),
    write: () => scratch.write(),
    isStopping: () => shutdown.hasBegun,
  });
}

function lockDirectory(path: string, shutdown: Shutdown): void {
  try {
    const lock = acquireDirectoryLock(path);
    shutdown.add('lock', async () => lock.release());
  } catch (error) {
    if (!(error instanceof DirectoryInUseError)) throw error;
    throw new StartError(
      'DATA_DIR_IN_USE',
      error.message,
      'Stop the other process, or set data_dir to another directory.',
      error,
    );
  }
}
