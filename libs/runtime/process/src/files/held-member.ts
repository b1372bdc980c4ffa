/**
 * Decides which member a node runs as when its name comes from `peers` and `link_address`. That
 * list can be older than the data directory, as after `helm rollback`. The directory then wins, so
 * that the node does not start with an empty folder next to a member's data.
 *
 * Several nodes may share one data directory. So a stored member belongs to another node if `peers`
 * lists it at a different address, unless the member last ran at this node's address.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Config, STANDALONE } from '@kvstore/config';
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
  const { nodeId: listed, peers, linkAddress } = config;
  if (peers === undefined || linkAddress === undefined) return config;
  const dataDir = resolve(config.dataDir);
  if (await isMemberIn(dataDir, listed)) return config;
  const storedMembers = await membersIn(dataDir);
  for (const member of storedMembers) {
    if (!peers.some((peer) => peer.startsWith(`${member}=`))) continue;
    const last = await readPeers(new NodeDisk(join(dataDir, member)));
    if (last.linkAddress !== linkAddress) return config;
  }
  const [member] = storedMembers;
  if (member === undefined) return config;
  if (storedMembers.length > 1) {
    throw new StartError(
      'CONFIGURATION',
      `peers lists ${listed} at link_address ${linkAddress}, but ${dataDir} holds the members ${storedMembers.join(', ')}`,
      'Name the current member in peers, or set node_id.',
    );
  }
  log.event('warn', `this node runs as ${member}, whose data it holds, and not as ${listed}`, {
    cause: `peers lists ${listed} at link_address ${linkAddress}`,
    remedy: `list ${member} in peers. If \`kvstore member list\` no longer has ${member}, give ${listed} an empty data directory`,
  });
  return {
    ...config,
    nodeId: member,
    peers: peers
      .filter((peer) => !peer.startsWith(`${member}=`))
      .map((peer) => (peer.startsWith(`${listed}=`) ? member + peer.slice(listed.length) : peer)),
  };
}

async function membersIn(dataDir: string): Promise<readonly string[]> {
  const members: string[] = [];
  for (const name of namesIn(dataDir)) {
    if (name !== STANDALONE && (await isMemberIn(dataDir, name))) members.push(name);
  }
  return members;
}

/** A folder whose node never belonged to a cluster does not count, nor does a copy under another name. */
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
