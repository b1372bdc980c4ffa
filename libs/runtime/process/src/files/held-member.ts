/**
 * Decides which member a node runs as when `node_id` is not set.
 *
 * Normally the node takes the name that `peers` lists for its `link_address`. But `peers` can be
 * outdated, as after `helm rollback`, and the data directory then holds a member with another name.
 * The node runs as that stored member, instead of starting empty next to its data. The exception is
 * a data directory that is shared with other nodes.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Config, STANDALONE_FOLDER } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import { StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { DataDirectory } from './data-directory.ts';
import { readPeers } from './peers-file.ts';

type MemberConfig = Pick<Config, 'nodeId' | 'peers' | 'linkAddress' | 'dataDir'>;

/** Chooses the member for a configuration without `node_id`. Changes nothing on disk. Throws `StartError`. */
export async function withStoredMember<Given extends MemberConfig>(
  config: Given,
  log: EventLog,
): Promise<Given> {
  // `nodeId` has already been set to the name that `peers` lists for this node's address.
  const { nodeId: listedName, peers, linkAddress } = config;
  if (peers === undefined || linkAddress === undefined) return config;
  const dataDir = resolve(config.dataDir);
  if (await isMemberIn(dataDir, listedName)) return config;
  const storedMembers = await membersIn(dataDir);
  // Several nodes may share one data directory, so a stored member may belong to another node. A
  // member counts as another node's if `peers` lists it (as `name=address`), and it did not last
  // run at this node's address. If there is such a member, this node keeps the name `listedName`.
  for (const member of storedMembers) {
    if (!peers.some((peer) => peer.startsWith(`${member}=`))) continue;
    const lastRun = await readPeers(new NodeDisk(join(dataDir, member)));
    if (lastRun.linkAddress !== linkAddress) return config;
  }
  const [member] = storedMembers;
  if (member === undefined) return config;
  if (storedMembers.length > 1) {
    throw new StartError(
      'CONFIGURATION',
      `peers lists ${listedName} at link_address ${linkAddress}, but ${dataDir} holds the members ${storedMembers.join(', ')}`,
      'Name the current member in peers, or set node_id.',
    );
  }
  log.event('warn', `this node runs as ${member}, whose data it holds, and not as ${listedName}`, {
    cause: `peers lists ${listedName} at link_address ${linkAddress}`,
    remedy: `list ${member} in peers. If \`kvstore member list\` no longer has ${member}, give ${listedName} an empty data directory`,
  });
  return {
    ...config,
    nodeId: member,
    // Drop the stored member's outdated entry, and put its name on the entry with this node's
    // address.
    peers: peers
      .filter((peer) => !peer.startsWith(`${member}=`))
      .map((peer) =>
        peer.startsWith(`${listedName}=`) ? member + peer.slice(listedName.length) : peer,
      ),
  };
}

async function membersIn(dataDir: string): Promise<readonly string[]> {
  const members: string[] = [];
  for (const name of namesIn(dataDir)) {
    if (name !== STANDALONE_FOLDER && (await isMemberIn(dataDir, name))) members.push(name);
  }
  return members;
}

/**
 * Whether the folder `name` holds the data of a member with that name. False for a renamed copy,
 * and for a node that never belonged to a cluster.
 */
async function isMemberIn(dataDir: string, name: string): Promise<boolean> {
  const path = join(dataDir, name, 'consensus');
  if (!existsSync(path)) return false;
  const owner = await DataDirectory.ownerOf(new NodeDisk(path), path);
  return owner?.node === name && owner.clusterId !== undefined;
}

function namesIn(dataDir: string): readonly string[] {
  try {
    return readdirSync(dataDir).toSorted();
  } catch {
    // Why: a directory that cannot be listed is reported when it is opened.
    return [];
  }
}
