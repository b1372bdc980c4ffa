/** Seeded bugs in membership changes. */
import type { Edit, Mutant } from './mutant.ts';

const inRaft = (file: string, find: string, replace: string): Edit => ({
  file: `libs/consensus/raft/src/${file}.ts`,
  find,
  replace,
});

const inQuorum = (find: string, replace: string): Edit => ({
  file: 'libs/platform/std/src/quorum/joint.ts',
  find,
  replace,
});

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  {
    id: 'M22',
    title: 'the base of a log that is cut keeps the configuration of the one before',
    edits: [
      inRaft(
        'log/raft-log',
        'const { configuration } = this.configurations.at(index);',
        'const { configuration } = this.#base;',
      ),
    ],
  },
  {
    id: 'M17',
    title: 'votes of a joint configuration are counted over the union of its halves',
    edits: [
      inQuorum(
        'const incoming = this.#incoming.voteResult(votes);',
        'if (this.#outgoing !== undefined) return new MajorityQuorum(this.voters).voteResult(votes);\n    const incoming = this.#incoming.voteResult(votes);',
      ),
    ],
  },
  {
    id: 'M18',
    title: 'commits of a joint configuration ask its new half only',
    options: ['--only', 'members,partition,depose'],
    edits: [
      inQuorum('return Math.min(incoming, this.#outgoing.reached(valueOf));', 'return incoming;'),
    ],
  },
  {
    id: 'M19',
    title: 'members change before an entry of the own term is committed',
    edits: [
      inRaft(
        'membership/steering',
        "if (!this.hasCommittedInTerm) return { kind: 'refused', reason: 'not-ready' };",
        '',
      ),
      // Both checks are removed, because either one alone prevents the bug.
      {
        file: 'libs/consensus/sequencer/src/members/member-requests.ts',
        find: 'if (!(await this.#sequencer.confirmLeadership(deadlineMs - clock.monotonicMs())))\n        return this.#notLeaderReply;',
        replace: '',
      },
    ],
  },
  {
    id: 'M20',
    title: 'a candidate counts by the last configuration it knows to be committed',
    edits: [
      inRaft(
        'candidate',
        'const { quorum } = this.#state.membership;',
        'const { log } = this.#state;\n    const { voters, outgoing } = log.configurations.at(log.commitIndex).configuration;\n    const quorum = new JointQuorum(voters, outgoing);',
      ),
      inRaft(
        'candidate',
        'export class Candidate {',
        "import { JointQuorum } from '@kvstore/std';\nexport class Candidate {",
      ),
    ],
  },
  {
    id: 'M21',
    title: 'learners count',
    edits: [
      inRaft(
        'membership/membership',
        'function quorumFor({ voters, outgoing }: Configuration): JointQuorum {\n  return new JointQuorum(voters, outgoing);',
        'function quorumFor({ voters, outgoing, learners, joining }: Configuration): JointQuorum {\n  return new JointQuorum([...voters, ...learners, ...joining], outgoing);',
      ),
    ],
  },
  {
    id: 'M32',
    title: 'a removed node goes on standing for election, and is listened to',
    edits: [
      inRaft(
        'membership/membership',
        'if (votesIn(this.configuration, node)) return true;',
        'if (votesIn(this.configuration, node) || this.configuration.removed.includes(node)) return true;',
      ),
      inRaft(
        'membership/membership',
        'if (configuration.removed.length === 0) return false;',
        'if (index >= 0) return false;',
      ),
    ],
  },
  {
    id: 'B11',
    title: 'a learner is promoted whatever its storage holds',
    options: ['--only', 'members,storage-outage'],
    edits: [
      inRaft(
        'membership/promotion',
        'return membership.storageDurableIndexOf(node) >= membership.changePoint(log);',
        'return membership.storageDurableIndexOf(node) >= 0;',
      ),
    ],
  },
  {
    id: 'B48',
    title: 'changes of voters do not ask storages for what earlier leaders may have told',
    edits: [
      inRaft(
        'membership/membership',
        'return logIndex(Math.max(this.cutPoint(log), this.#earlierCutPointsMax));',
        'return this.cutPoint(log);',
      ),
    ],
  },
  {
    id: 'B12',
    title: 'logs may be cut at what some live storage holds, not at what a majority does',
    edits: [
      inRaft(
        'membership/membership',
        'return quorum.reached((voter) => this.storageDurableIndexOf(voter));',
        'return Math.max(0, ...quorum.voters.map((voter) => this.storageDurableIndexOf(voter)));',
      ),
    ],
  },
  {
    id: 'B13',
    title: 'a configuration stays when its entry is cut off',
    options: ['--only', 'members,depose'],
    edits: [inRaft('log/raft-log', 'this.configurations.truncate(last.index);', '')],
  },
  {
    id: 'B14',
    title: 'voters change without a joint configuration between',
    edits: [
      inRaft(
        'membership/steering',
        "    return { kind: 'appended', ...this.#append(next) };",
        "    return { kind: 'appended', ...this.#append(left(next)) };",
      ),
    ],
  },
  {
    id: 'B15',
    title: 'members change while another change is not committed',
    options: ['--only', 'members,delay,slow-sync,stall'],
    edits: [
      inRaft(
        'membership/steering',
        'if (index > log.commitIndex || isJoint(configuration)) {',
        'if (index > log.commitIndex && isJoint(configuration)) {',
      ),
    ],
  },
];
