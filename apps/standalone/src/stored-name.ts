/**
 * Without `node_id`, a node that is alone runs as the member that its data directory holds. After
 * `kvstore recover` that may be a name which a cluster gave it, and which its command never had.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { STANDALONE } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import { DataDirectory, type ServiceStart } from '@kvstore/process';

/** Throws `StartError` if the identity of the directory is damaged. */
export async function withStoredName(start: ServiceStart): Promise<ServiceStart> {
  const { config, set } = start;
  const path = resolve(config.dataDir, STANDALONE);
  if (set?.has('nodeId') === true || !existsSync(resolve(path, 'identity.json'))) return start;
  const owner = await DataDirectory.ownerOf(new NodeDisk(path), path);
  return owner === undefined ? start : { ...start, config: { ...config, nodeId: owner.node } };
}
