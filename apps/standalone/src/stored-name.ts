/**
 * Without `node_id`, a standalone node takes the name stored in its data directory. This matters
 * after `kvstore recover`: the old cluster may have assigned the name, so it is not in the node's
 * configuration.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import type { FeatureConfig } from '@kvstore/features/options';
import { DataDirectory, type ServiceStart } from '@kvstore/process';

/** Throws `StartError` if the identity of the directory is damaged. */
export async function withStoredName(
  start: ServiceStart<FeatureConfig>,
): Promise<ServiceStart<FeatureConfig>> {
  const { config, set } = start;
  const path = resolve(config.dataDir, STANDALONE_FOLDER);
  if (set?.has('nodeId') === true || !existsSync(resolve(path, 'identity.json'))) return start;
  const owner = await DataDirectory.ownerOf(new NodeDisk(path), path);
  return owner === undefined ? start : { ...start, config: { ...config, nodeId: owner.node } };
}
