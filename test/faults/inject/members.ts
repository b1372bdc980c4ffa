/** Injectors that do what operators do to the members of a running cluster, by the steps of the command line. */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import {
  AdminClient,
  RefusedRequestError,
} from '../../../apps/supervisor/src/commands/admin-client.ts';
import {
  addMember,
  type MemberCommands,
  removeMember,
  replaceMember,
  transferLeadership,
} from '../../../apps/supervisor/src/commands/member-commands.ts';
import type { Cluster } from '../../support/cluster.ts';
import { type Target, withFault } from '../fault.ts';
import { aimedAt, nodeOf } from '../victims.ts';
import { kill, leaderAfter } from './processes.ts';
import { ask } from './supervisor.ts';

/** The pause between two leader kills while members change. */
const KILL_PAUSE_MS = 1_500;

/** Makes the victim the leader. */
export async function transfer(target: Target): Promise<void> {
  const node = nodeOf(target);
  await transferLeadership(memberCommands(target.cluster), node);
  target.note('leads', [node]);
}

export async function addNode({ cluster, note }: Target): Promise<void> {
  note('added', [await addMember(memberCommands(cluster), undefined)]);
}

/** Retries a refusal: while a voter is dead, the others may have to stay. */
export async function removeNode(target: Target): Promise<void> {
  const node = nodeOf(target);
  await eventually(`${node} is removed`, async () => {
    try {
      await removeMember(memberCommands(target.cluster), node);
      return true;
    } catch (error) {
      if (error instanceof RefusedRequestError && error.code === 'CONDITION_FAILED') return false;
      throw error;
    }
  });
  target.note('removed', [node]);
}

export async function replaceNode(target: Target): Promise<void> {
  const node = nodeOf(target);
  await replaceMember(memberCommands(target.cluster), node);
  target.note('replaced', [node]);
}

/** From three members to five and back: adds two, removes the victim, and then the leader. */
export async function changeMembers(target: Target): Promise<void> {
  await addNode(target);
  await addNode(target);
  await removeNode(target);
  await removeNode(aimedAt(target, await target.cluster.leader()));
}

/** `changeMembers`, while one leader after the other is killed and started again. */
export async function changeMembersUnderKills(target: Target): Promise<void> {
  const { cluster } = target;
  let isOver = false;
  const change = changeMembers(target).finally(() => (isOver = true));
  const kills = (async () => {
    for (let term = 0; !isOver; await sleep(KILL_PAUSE_MS)) {
      const leader = await leaderAfter(target, term);
      term = leader.term;
      const { node } = cluster.member(leader.name);
      await withFault(kill, aimedAt(target, leader.name)).catch((error: unknown) => {
        // The leader may have been removed meanwhile.
        if (cluster.processesOf('consensus').includes(leader.name)) throw error;
      });
      // Why: two dead members may leave no majority, and then no member could come or go.
      await eventually(`${node} is back, or no member`, async () => {
        const members = (await cluster.status()).groups[0]?.members ?? [];
        const isDead = members.some((each) => each.node === node && each.raft_state === null);
        return members.length > 0 && !isDead;
      });
    }
  })();
  await Promise.all([change, kills]);
}

/** The result is valid for one command only: the gateways may be gone at the next one. */
function memberCommands(cluster: Cluster): MemberCommands {
  return {
    admin: new AdminClient(cluster.file.gateways),
    addNode: async (name, replaces) => {
      return (await ask(cluster, { kind: 'add-node', name, replaces })) as string;
    },
    notifyNodeAdded: async (name) => {
      await ask(cluster, { kind: 'node-added', name });
    },
    removeNode: async (name) => {
      await ask(cluster, { kind: 'remove-node', name });
    },
    untilReady: () => cluster.untilReady(),
    gateways: async () => cluster.file.gateways,
    printProgress: () => undefined,
  };
}
