/**
 * Data of a node that `kvstore start` runs as a member of a cluster. The node was standalone
 * before, or was started to join others.
 *
 *   <data>/<node>/peers.json          all nodes that it knows, itself included
 *   <data>/<node>/consensus, storage  the same as for any member
 *
 * A data directory with a `cluster` folder is ignored here: it holds a local cluster, which
 * `kvstore cluster` runs.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { readPeers } from '@kvstore/process';
import { NodeDisk } from '@kvstore/disk';
import { hostPort } from '@kvstore/std';

export interface NodeData {
  readonly node: string;
  readonly cluster: string | undefined;
  readonly founders: readonly string[];
  /** In the format of the `peers` option. */
  readonly peers: readonly string[];
}

/**
 * Reads the member's data in `dataDir`, an absolute path. Returns undefined if the directory holds
 * a local cluster, a standalone node, or no node at all.
 */
export async function nodeDataIn(dataDir: string): Promise<NodeData | undefined> {
  if (existsSync(join(dataDir, 'cluster'))) return undefined;
  if (existsSync(join(dataDir, STANDALONE_FOLDER, 'identity.json'))) return undefined;
  const node = namesIn(dataDir).find((name) => existsSync(join(dataDir, name, 'peers.json')));
  if (node === undefined) return undefined;
  const { cluster, endpoints } = await readPeers(new NodeDisk(join(dataDir, node)));
  const peers = [...endpoints].map(([name, { host, port }]) => `${name}=${hostPort(host, port)}`);
  return { node, cluster, founders: foundersIn(join(dataDir, node, 'consensus')), peers };
}

/**
 * Lists the directory. Errors are ignored here, because they are reported later, when the node
 * opens the directory.
 */
function namesIn(dataDir: string): readonly string[] {
  try {
    return readdirSync(dataDir);
  } catch {
    return [];
  }
}

/**
 * Returns the names of the cluster's founding members, or an empty list if the node has not been in
 * a cluster yet. A damaged file is ignored here, because it is reported later, when the node opens
 * it.
 */
function foundersIn(folder: string): readonly string[] {
  try {
    const text = readFileSync(join(folder, 'identity.json'), 'utf8');
    const { founders = {} } = JSON.parse(text) as { readonly founders?: object };
    return Object.keys(founders);
  } catch {
    return [];
  }
}
