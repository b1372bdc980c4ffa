/** What operators do to a running cluster, by the steps of the command line. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { AdminClient, Refused } from '../../apps/supervisor/src/commands/admin-client.ts';
import {
  askSupervisor,
  type ControlRequest,
} from '../../apps/supervisor/src/cluster/control-socket.ts';
import {
  addMember,
  type MemberCommands,
  removeMember,
  replaceMember,
  transferLeadership,
} from '../../apps/supervisor/src/commands/member-commands.ts';
import type { ClusterProcess } from '../support/cluster-process.ts';
import type { Target } from './fault.ts';

export async function transferred({ cluster, victims, note }: Target): Promise<void> {
  const node = cluster.member(victims[0] as string).node as string;
  await transferLeadership(memberCommands(cluster), node);
  note('leads', [node]);
}

export async function membersChanged({ cluster, victims, note }: Target): Promise<void> {
  for (let added = 0; added < 2; added++) {
    note('added', [await addMember(memberCommands(cluster), undefined)]);
  }
  const follower = cluster.member(victims[0] as string).node as string;
  await removed(follower);
  const leader = cluster.member(await cluster.leader()).node as string;
  await removed(leader);

  /** While a voter is dead, others may have to stay. */
  async function removed(node: string): Promise<void> {
    await eventually(`${node} is removed`, async () => {
      try {
        await removeMember(memberCommands(cluster), node);
        return true;
      } catch (error) {
        if (error instanceof Refused && error.code === 'CONDITION_FAILED') return false;
        throw error;
      }
    });
    note('removed', [node]);
  }
}

export async function replaced({ cluster, victims, note, untilServed }: Target): Promise<void> {
  const node = cluster.member(victims[0] as string).node as string;
  note('SIGKILL', victims);
  await cluster.kill(...victims);
  rmSync(join(cluster.dataDir, node), { recursive: true });
  await untilServed();
  await replaceMember(memberCommands(cluster), node);
  note('replaced', [node]);
}

/** Those of `npm run cluster -- …`, for one command: its gateways may be gone at the next one. */
function memberCommands(cluster: ClusterProcess): MemberCommands {
  return {
    admin: new AdminClient(cluster.file.gateways),
    addNode: async (name, replaces) => {
      return (await ask(cluster, { kind: 'add-node', name, replaces })) as string;
    },
    nodeAdded: async (name) => {
      await ask(cluster, { kind: 'node-added', name });
    },
    removeNode: async (name) => {
      await ask(cluster, { kind: 'remove-node', name });
    },
    gateways: async () => cluster.file.gateways,
    progress: () => undefined,
  };
}

/** What the command line asks, without the CPU of another Node process; the name of a node that was added. */
export async function ask(
  cluster: ClusterProcess,
  request: ControlRequest,
): Promise<string | undefined> {
  const reply = await askSupervisor(join(cluster.dataDir, 'cluster'), request);
  if (reply?.kind === 'done') return reply.node;
  throw new Error(`${JSON.stringify(request)}: ${reply?.reason ?? 'no supervisor'}`);
}
