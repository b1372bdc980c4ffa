/**
 * Creates a single-node cluster around an existing storage: a new disk id, hence a new cluster id,
 * and a log that begins where the storage ends.
 *
 * The old log cannot be reused: it lists the lost nodes as voters, and its terms and votes were
 * commitments to those nodes. Messages carry the cluster id, so the old nodes and the new node
 * ignore each other.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { clusterIdOf } from '@kvstore/contract';
import { NodeDisk, openHardState, openSegmentedLog } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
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

/** Resolves with the new cluster id, once everything is durable. */
export async function createSingleNodeCluster(
  root: string,
  { cluster, node }: { readonly cluster: string; readonly node: NodeId },
  { position, logTime, epoch }: StorageEnd,
  keyring: Keyring | undefined,
): Promise<string> {
  const disk = new NodeDisk(root);
  const directory = await DataDirectory.open(disk, root, { cluster, node });
  const founders = { [node]: directory.identity.disk };
  const clusterId = clusterIdOf(founders);
  await directory.recordFoundedCluster(clusterId, founders);
  // `label` is stored in the files and names their owner: cluster, Raft group and node. Consensus
  // refuses files whose label differs from its own.
  const shared = { disk, label: `${cluster}/g0/${node}`, clock: systemClock, timers: systemTimers };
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
  // Mark the directory as in use: from now on, a missing log counts as damage.
  await directory.markEstablished();
  return clusterId;
}

/**
 * `createSingleNodeCluster` writes one `identity.json`, as a standalone node needs it. For a
 * cluster member, this function then moves it into `consensus` and `storage`, which each have their
 * own copy.
 */
export async function splitIdentity(root: string): Promise<void> {
  for (const part of ['consensus', 'storage']) {
    copyDurably(join(root, 'identity.json'), join(root, part, 'identity.json'));
    await new NodeDisk(root).syncDirectory(part);
  }
  for (const name of ['identity.json', 'identity.json.new'])
    rmSync(join(root, name), { force: true });
}
