/** Members that are lost, and what operators do to members. */
import { RESTART_MS_MAX } from '../bounds.ts';
import type { Fault, Metric } from '../fault.ts';
import { THREE_NODES } from '../flags.ts';
import { wipe } from '../inject/files.ts';
import {
  addNode,
  changeMembers,
  changeMembersUnderKills,
  removeNode,
  replaceNode,
  transfer,
} from '../inject/members.ts';
import { keepDown } from '../inject/processes.ts';
import { atFollowers, atLeader, equals, followerLeads, sumOf } from '../symptoms.ts';
import { follower, followerNode, followers, leader } from '../victims.ts';

/** Asks whichever member leads at the time. */
function votersChangeBy(change: 1 | -1): Metric {
  return {
    title: `\`kvstore_raft_members\` ${change > 0 ? 'grows' : 'falls'}`,
    async observe({ cluster }) {
      const voters = async (): Promise<number> =>
        sumOf(cluster, [await cluster.leader()], 'kvstore_raft_members', 'role="voter"');
      const before = await voters();
      return async () => (await voters()) === before + change;
    },
  };
}

export const members: readonly Fault[] = [
  {
    name: 'lost-majority',
    victims: followers,
    inject: keepDown,
    symptom: {
      title: 'two of three members have ended',
      problem: 'member-silent',
      log: { title: 'consensus that is left', writers: atLeader },
      line: 'the majority is lost: no answer from NODES',
      metric: equals('kvstore_raft_majority_lost', 1, atLeader),
    },
    alerts: {
      fires: ['NoLeader', 'HighErrorRate'],
      flags: [...THREE_NODES, '--no-restart'],
      minutes: 4,
    },
  },
  {
    name: 'transfer',
    victims: follower,
    inject: transfer,
    symptom: {
      title: 'leadership is transferred',
      log: { title: 'every consensus', writers: atFollowers },
      line: 'NODE leads after NODE',
      metric: followerLeads('`kvstore_raft_is_leader` is 1 on another node'),
    },
    chaos: [
      { trials: 24, bounds: { gapMsMax: 100, failedMax: 0 }, verifiedIn: ['services', 'nodes'] },
    ],
  },
  {
    name: 'add-member',
    inject: addNode,
    symptom: {
      title: 'a member is added',
      log: { title: 'every consensus', writers: atLeader },
      line: 'NODE was added to the members: it votes when it has caught up',
      metric: votersChangeBy(1),
    },
  },
  {
    name: 'remove-leader',
    victims: leader,
    inject: removeNode,
    symptom: {
      title: 'a member is removed, here the leader',
      log: { title: 'every consensus', writers: atFollowers },
      line: 'NODE was removed from the members',
      metric: votersChangeBy(-1),
    },
  },
  {
    name: 'membership',
    victims: follower,
    inject: changeMembers,
    chaos: [
      {
        trials: 4,
        bounds: { gapMsMax: 1_000, failedMax: 0 },
        // A node that is removed closes the connections of its clients, which do not ask `/readyz`.
        boundsOfNodes: { gapMsMax: 1_000, failedMax: 16 },
        verifiedIn: ['services'],
      },
    ],
  },
  {
    name: 'members-kill-leaders',
    victims: follower,
    inject: changeMembersUnderKills,
    chaos: [{ trials: 4, bounds: { gapMsMax: 2 * RESTART_MS_MAX }, verifiedIn: ['services'] }],
  },
  {
    name: 'replace',
    victims: followerNode,
    async inject(target) {
      await keepDown(target);
      wipe(target);
      return () => replaceNode(target);
    },
    chaos: [
      {
        lasts: 'until-served',
        trials: 4,
        bounds: { gapMsMax: 1_000, failedMax: 0 },
        // In each trial, a third of the twelve clients have requests in flight at the killed node's
        // gateway.
        boundsOfNodes: { gapMsMax: 1_000, failedMax: 16 },
        verifiedIn: ['services', 'nodes'],
      },
    ],
  },
];
