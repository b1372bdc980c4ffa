/**
 * Converts a standalone node into the first member of a cluster. The node keeps its name, keys and
 * idempotency keys.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Config, STANDALONE_FOLDER } from '@kvstore/config';
import { clearMember, moveMember, NodeDisk, prepareMember } from '@kvstore/disk';
import { nodeIdOf, writePeers } from '@kvstore/process';
import { acquireDirectoryLock } from '@kvstore/sqlite';
import { ownEndpoint } from './own-endpoint.ts';

/**
 * Returns why this node cannot become a cluster member in its current data directory, or undefined
 * if it can.
 */
export function growthBlocker(config: Config): string | undefined {
  const dataDir = resolve(config.dataDir);
  const other = ['cluster', nodeIdOf(config)].find((name) => existsSync(join(dataDir, name)));
  return (
    other &&
    `${dataDir} also has the data of a cluster (${other}): keep both, and move the cluster data to its own data_dir`
  );
}

/**
 * Moves the standalone data into a member's folder. Idempotent. Once files have changed, only a
 * system error can make this fail.
 */
export async function grow(config: Config): Promise<void> {
  const dataDir = resolve(config.dataDir);
  const standaloneDir = join(dataDir, STANDALONE_FOLDER);
  if (!existsSync(join(standaloneDir, 'identity.json'))) return;
  const node = nodeIdOf(config);
  const lock = acquireDirectoryLock(standaloneDir);
  try {
    await prepareMember(standaloneDir);
    const endpoints = new Map([[node as string, await ownEndpoint(config)]]);
    await writePeers(new NodeDisk(standaloneDir), { cluster: config.cluster, endpoints });
    await moveMember(standaloneDir, join(dataDir, node));
  } finally {
    lock.release();
  }
  clearMember(join(dataDir, node));
}
