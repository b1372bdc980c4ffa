/**
 * Finds the surviving node's data in a data directory, without changing anything. A member's folder
 * is named after the node; a standalone node uses `standalone`. Also lists what `kvstore recover`
 * moves aside, and the folders that running processes lock.
 */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DataDirectory, type DirectoryOwner } from '@kvstore/process';
import { isNodeId, type NodeId } from '@kvstore/std';

const SERVICE_FOLDERS = ['consensus', 'storage'];
/**
 * Matches the files and folders that `kvstore recover` moves aside in addition to
 * `foldersWithData`. The secret's file is moved too, so that the new cluster gets a new secret, and
 * processes of the old cluster cannot talk to it.
 */
const CLUSTER_FILES = /^((node|nats)-\d+|cluster|cluster\.json|cluster-secret(-also)?)$/;
/** Matches the folders that `kvstore recover` creates. */
const RECOVERY_FOLDERS = /^(recovery\.|before-recovery)/;

export interface Survivor {
  /** Relative to the data directory. */
  readonly folder: string;
  readonly cluster: string;
  readonly node: NodeId;
  readonly clusterId: string | undefined;
  /** The nodes that founded its cluster, as far as this directory knows. */
  readonly founders: readonly NodeId[];
  /** Whether the node has a `consensus` folder. If so, a log is expected there. */
  readonly hasLog: boolean;
}

/** Rejects with `StartError`. `from` selects a folder, if there are several. */
export async function findSurvivor(dataDir: string, from: string | undefined): Promise<Survivor> {
  const folders = foldersWithData(dataDir);
  const folder = from ?? folders[0];
  if (folder === undefined) throw noDataError(dataDir);
  if (!folders.includes(folder)) {
    const remedy = `Available folders: ${folders.join(', ') || 'none'}.`;
    throw new StartError('CONFIGURATION', `${dataDir} has no data in ${folder}`, remedy);
  }
  if (from === undefined && folders.length > 1) {
    throw new StartError(
      'CONFIGURATION',
      `${dataDir} has the data of several nodes (${folders.join(', ')})`,
      'If a majority of them is intact, start the cluster as it is. Otherwise choose one with --from.',
    );
  }
  return survivorIn(dataDir, folder);
}

async function survivorIn(dataDir: string, folder: string): Promise<Survivor> {
  const owners: DirectoryOwner[] = [];
  for (const path of identityFolders(dataDir, folder)) {
    const owner = await DataDirectory.ownerOf(new NodeDisk(path), path);
    if (owner !== undefined) owners.push(owner);
  }
  // The first identity is that of consensus, if it exists. Prefer it, because only consensus
  // records the founders.
  const [owner] = owners;
  if (owner === undefined || !isNodeId(owner.node)) {
    throw new StartError(
      'DATA_DIR_DAMAGED',
      `identity.json is missing in ${join(dataDir, folder)}`,
      'Restore the file from a copy, or use the data of another node.',
    );
  }
  const { cluster, node, clusterId, founders = {} } = owner;
  const consensus = join(dataDir, folder, 'consensus');
  return {
    folder,
    cluster,
    node,
    clusterId,
    founders: Object.keys(founders).filter(isNodeId),
    hasLog: existsSync(consensus),
  };
}

/** Folders that have the data of a node. */
export function foldersWithData(dataDir: string): readonly string[] {
  return namesIn(dataDir).filter(
    (name) => !RECOVERY_FOLDERS.test(name) && hasData(join(dataDir, name)),
  );
}

/** Returns all files and folders of the store that was served from this directory. */
export function oldStoreFiles(dataDir: string): readonly string[] {
  const withData = foldersWithData(dataDir);
  return namesIn(dataDir).filter((name) => CLUSTER_FILES.test(name) || withData.includes(name));
}

/** Folders that a process locks while it runs. */
export function lockedFolders(dataDir: string): readonly string[] {
  const folders = foldersWithData(dataDir).flatMap((name) => identityFolders(dataDir, name));
  const supervisor = join(dataDir, 'cluster');
  return existsSync(supervisor) ? [...folders, supervisor] : folders;
}

/**
 * Returns the folders in which a node keeps an `identity.json` (which `ownerOf` reads) and a lock.
 * A standalone node has one such folder, and a member has one for each of `SERVICE_FOLDERS`.
 */
function identityFolders(dataDir: string, folder: string): readonly string[] {
  const path = join(dataDir, folder);
  if (folder === STANDALONE_FOLDER) return [path];
  return SERVICE_FOLDERS.map((part) => join(path, part)).filter((part) => existsSync(part));
}

/** `g0` is the folder of the Raft group, which holds the log or the segments. */
function hasData(path: string): boolean {
  return SERVICE_FOLDERS.some((part) => existsSync(join(path, part, 'g0')));
}

function namesIn(dataDir: string): readonly string[] {
  try {
    return readdirSync(dataDir);
  } catch (error) {
    throw new StartError(
      'CONFIGURATION',
      `${dataDir} cannot be read (${errorCode(error) ?? 'unknown error'})`,
      'Specify the data directory of the node: --data-dir DIR.',
      error,
    );
  }
}

function noDataError(dataDir: string): StartError {
  const remedy = hasData(dataDir)
    ? `This is the folder of one node: specify its parent, --data-dir ${dirname(dataDir)}.`
    : 'Specify the directory that contains a folder like node-1 or standalone: --data-dir DIR.';
  return new StartError('CONFIGURATION', `${dataDir} is not a data directory`, remedy);
}
