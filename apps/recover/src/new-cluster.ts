/**
 * Founds a single-node cluster from a storage: an identity with a new disk, and so a new cluster
 * id, and a log that begins where the storage ends.
 *
 * The log is new, because the old one names the lost nodes as voters, and its terms and votes were
 * promises to them. Frames carry the id of the cluster, so the old nodes and the new one ignore
 * each other.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { clusterIdOf } from '@kvstore/contract';
import { NodeDisk, openHardState, openSegmentedLog } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { systemTimers } from '@kvstore/lifecycle';
import { DataDirectory } from '@kvstore/process';
import { configurationOf } from '@kvstore/raft';
import { encodeBaseNote } from '@kvstore/sequencer';
import type { LogPosition, LogTimeMs, NodeId } from '@kvstore/std';
import { copyDurably } from './private-copy.ts';

export interface StorageEnd {
  readonly position: LogPosition;
  readonly logTime: LogTimeMs;
  readonly epoch: number;
}

/** Returns the id of the cluster. All is durable when it resolves. */
export async function foundCluster(
  root: string,
  { cluster, node }: { readonly cluster: string; readonly node: NodeId },
  { position, logTime, epoch }: StorageEnd,
  keyring: Keyring | undefined,
): Promise<string> {
  const disk = new NodeDisk(root);
  const directory = await DataDirectory.open(disk, root, { cluster, node });
  const founders = { [node]: directory.identity.disk };
  const clusterId = clusterIdOf(founders);
  await directory.found(clusterId, founders);
  const shared = { disk, label: `${cluster}/g0/${node}`, timers: systemTimers };
  const hardState = await openHardState({ ...shared, directory: 'consensus/g0' });
  await hardState.save({ term: position.term, vote: undefined });
  await hardState.close();
  const log = await openSegmentedLog({ ...shared, directory: 'consensus/g0/log', keyring });
  if (keyring !== undefined) {
    await directory.markEncrypted();
    await log.encrypt();
  }
  const note = encodeBaseNote({ stamp: logTime, epoch });
  await log.install({ position, configuration: configurationOf([node]), note });
  await log.close();
  await directory.establish();
  return clusterId;
}

/** In a cluster, the consensus and the storage of a node each have the identity in a folder of their own. */
export async function splitIdentity(root: string): Promise<void> {
  for (const part of ['consensus', 'storage']) {
    copyDurably(join(root, 'identity.json'), join(root, part, 'identity.json'));
    await new NodeDisk(root).syncDirectory(part);
  }
  for (const name of ['identity.json', 'identity.json.new'])
    rmSync(join(root, name), { force: true });
}
