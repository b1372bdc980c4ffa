/**
 * `kvstore cluster adopt`: turns a standalone node, with its data, into the first member of a
 * cluster. A standalone node and a member keep the same files, in different folders:
 *
 *   standalone/{identity.json, consensus/g0, storage/g0}
 *   node-1/consensus/{identity.json, g0}, node-1/storage/{identity.json, g0}
 *
 * Invariant: there is always exactly one copy of the data, which either the standalone node or the
 * cluster can serve. A single rename moves the data, and the steps before do not affect the
 * standalone node, so an interrupted command can be run again.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DiskError, programLine, shellWord } from '@kvstore/std';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { clearMember, moveMember, NodeDisk, prepareMember } from '@kvstore/disk';
import { StartError } from '@kvstore/lifecycle';
import { DataDirectory, type DirectoryOwner } from '@kvstore/process';
import { clusterCommand } from '../cli/cluster-command.ts';
import { ClusterDirectory } from '../files/cluster-directory.ts';
import { lockCluster } from '../files/cluster-lock.ts';
import { CommandError } from '../command-error.ts';
import { nodeNumber, removeMemberList, writeMemberList } from '../files/member-list.ts';

const IDENTITY_FILE = 'identity.json';
const CLUSTER_FILES = /^((node|nats)-\d+|cluster\.json)$/;

type Adopted = Pick<DirectoryOwner, 'cluster' | 'node'>;

/**
 * Resolves with instructions for the next steps. After a rejection with `CommandError`, the
 * standalone node can still serve its data.
 */
export async function adoptNode(dataDir: string): Promise<string> {
  const standaloneDir = join(dataDir, STANDALONE_FOLDER);
  if (!existsSync(join(standaloneDir, IDENTITY_FILE))) {
    const remedy =
      clusterFilesIn(dataDir).length > 0
        ? `but that of a cluster: ${clusterCommand(dataDir)}`
        : 'specify the folder that the node prints at startup: --data-dir DIR';
    throw new CommandError(
      `there is no data of a standalone node (\`${programLine(process.env, 'start')}\`) in ${dataDir}, ${remedy}`,
    );
  }
  const supervisorDirectory = new ClusterDirectory(dataDir);
  const clusterLock = await lockCluster(supervisorDirectory);
  try {
    const nodeLock = await lockNode(standaloneDir);
    let adopted: Adopted;
    try {
      adopted = await adopt(standaloneDir, supervisorDirectory);
    } finally {
      nodeLock.release();
    }
    // Delete the standalone node's leftover identity and lock files. This must follow the release
    // of the lock, which still accesses those files.
    clearMember(join(dataDir, adopted.node));
    return nextSteps(dataDir, adopted);
  } finally {
    clusterLock.release();
  }
}

async function adopt(
  standaloneDir: string,
  supervisorDirectory: ClusterDirectory,
): Promise<Adopted> {
  const { dataDir } = supervisorDirectory;
  refuseIfClusterExists(dataDir);
  const { cluster, node, founders } = await readOwner(standaloneDir);
  const number = nodeNumber(node);
  if (number === undefined) {
    throw new CommandError(
      `the node is called ${node} and cannot be renamed, but cluster nodes must be called node-1, node-2 …`,
    );
  }
  if (founders === undefined) {
    throw new CommandError('an earlier version wrote this data: start and stop the node once');
  }
  // Copy `identity.json` into the folders `consensus` and `storage`, where a member expects it.
  await prepareMember(standaloneDir);
  // The member list names nodes by their numbers: the founders, the current members (`numbers`),
  // and the highest number used. `begun` lists unfinished additions of nodes, and a new cluster has
  // none.
  writeMemberList(supervisorDirectory, {
    founders: [number],
    numbers: [number],
    highest: number,
    begun: [],
  });
  await new NodeDisk(supervisorDirectory.path).syncDirectory('');
  try {
    await moveMember(standaloneDir, join(dataDir, node)).catch((error: unknown) => {
      const { code } = error as NodeJS.ErrnoException;
      const to = join(dataDir, node);
      throw new CommandError(
        `cannot rename ${standaloneDir} to ${to} (${code ?? 'unknown error'})`,
      );
    });
  } catch (error) {
    // Remove the member list, or the next start would create an empty cluster of that one node.
    removeMemberList(supervisorDirectory);
    throw error;
  }
  return { cluster, node };
}

async function readOwner(path: string): Promise<DirectoryOwner> {
  try {
    return (await DataDirectory.ownerOf(new NodeDisk(path), path)) as DirectoryOwner;
  } catch (error) {
    if (error instanceof StartError) throw new CommandError(`${error.message}. ${error.remedy}`);
    throw error instanceof DiskError ? new CommandError(error.message) : error;
  }
}

function nextSteps(dataDir: string, { cluster, node }: Adopted): string {
  // `dev` is the default cluster name, and needs no option.
  const name = cluster === 'dev' ? [] : ['--cluster', cluster];
  return [
    `the data of ${join(dataDir, STANDALONE_FOLDER)} now belongs to ${node} of a cluster`,
    `  start it        ${clusterCommand(dataDir, ...name)}`,
    `  add two nodes   ${clusterCommand(dataDir, 'add')} (twice, from another terminal)`,
    '',
  ].join('\n');
}

function clusterFilesIn(dataDir: string): readonly string[] {
  return existsSync(dataDir) ? readdirSync(dataDir).filter((name) => CLUSTER_FILES.test(name)) : [];
}

function refuseIfClusterExists(dataDir: string): void {
  const found = clusterFilesIn(dataDir);
  if (found.length === 0) return;
  const asideFolder = freeName(dataDir, 'former-cluster');
  // Also move the supervisor's own folder, `cluster`. That folder is no sign of an existing
  // cluster, because this command creates it too.
  const mvArguments = [...found, 'cluster', asideFolder].join(' ');
  throw new CommandError(
    `${dataDir} has a cluster of its own (${found.join(', ')}). To move it aside: ` +
      `(cd ${shellWord(dataDir)} && mkdir ${asideFolder} && mv ${mvArguments})`,
  );
}

/** Returns `wanted`, with the lowest free number appended if that name is taken. */
function freeName(folder: string, wanted: string): string {
  const taken = new Set(readdirSync(folder));
  let name = wanted;
  for (let number = 2; taken.has(name); number += 1) name = `${wanted}-${number}`;
  return name;
}

async function lockNode(path: string): Promise<{ release(): void }> {
  const { acquireDirectoryLock, DirectoryInUseError } = await import('@kvstore/sqlite');
  try {
    return acquireDirectoryLock(path);
  } catch (error) {
    if (error instanceof DirectoryInUseError) throw new CommandError(`${error.message}: stop it`);
    if (error instanceof DiskError) throw new CommandError(error.message);
    throw error;
  }
}
