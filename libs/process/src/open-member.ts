/**
 * Opens a member's data directory for one process: locks it, begins an incarnation in it, and puts
 * the process's `NodeContext` together. The one place where a service meets the machine's clock,
 * timers and randomness.
 */
import { join, resolve } from 'node:path';
import type { FrameSecret, Lanes } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import { acquireDirectoryLock, DirectoryInUseError } from '@kvstore/sqlite';
import type { Disk, NodeId } from '@kvstore/std';
import { type Config, dataBeside } from '@kvstore/config';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { nodeIdOf } from './node-names.ts';
import { DataDirectory } from './files/data-directory.ts';
import { unfinishedWorkIn } from './files/unfinished-work.ts';
import type { NodeContext } from './node-context.ts';
import { type Shutdown, StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import { stopOn } from './stop-on.ts';
import { systemRandom } from './system-random.ts';

export interface MemberOptions {
  readonly config: Config;
  readonly group: string;
  /** Folder of the node below `data_dir`. */
  readonly folder: string;
  /** Folder below it that this process alone writes, with lock and identity; '' is all of it. */
  readonly part: string;
  readonly nodes: readonly NodeId[];
  /** Read, or made, once the directory is locked; given the disk of `data_dir`. */
  readonly secret: (root: Disk) => Promise<FrameSecret>;
  readonly localTag?: NodeContext['localTag'];
  readonly lanes: Lanes;
  readonly keyring: NodeContext['keyring'];
  readonly log: KvLogger;
  readonly shutdown: Shutdown;
}

/** Throws `StartError`. Releasing the lock is registered with `shutdown`. */
export async function openMember(options: MemberOptions): Promise<NodeContext> {
  const { config, log, shutdown } = options;
  const unfinished = unfinishedWorkIn(resolve(config.dataDir));
  if (unfinished !== undefined) throw unfinished;
  const dataPath = resolve(config.dataDir, options.folder);
  const partPath = join(dataPath, options.part);
  lockDirectory(partPath, shutdown);
  const node = nodeIdOf(config);
  const directory = await DataDirectory.open(new NodeDisk(partPath), partPath, {
    cluster: config.cluster,
    node,
  });
  const { incarnation, established } = directory.identity;
  const beside = dataBeside(resolve(config.dataDir), options.folder);
  if (beside !== undefined) log.event('warn', beside);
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
    keyring: options.keyring,
    disk: new NodeDisk(dataPath),
    dataPath,
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom(),
    onFatal: stopOn(log),
  };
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
