/** Seeded bugs of gateways that confirm the leader themselves, and ask the storage early (ADR 56). */
import type { Edit, Mutant } from './mutant.ts';

function inClient(name: string, find: string, replace: string): Edit {
  return { file: `libs/runtime/cluster-client/src/${name}.ts`, find, replace };
}

export const TERM_QUERY_MUTANTS: readonly Mutant[] = [
  {
    id: 'B100',
    title: 'an answer from before the read is counted',
    edits: [
      inClient(
        'read-index/index-requests',
        '    this.#checks.add(check);',
        '    this.#checks.add(check);\n    for (const [each, reply] of this.seen ?? []) if (each !== leader) check.tally.record(each, reply);',
      ),
      inClient(
        'read-index/index-requests',
        'if (reply !== undefined) tally.record(member, reply);',
        'if (reply !== undefined) { tally.record(member, reply); (this.seen ??= new Map()).set(member, reply); }',
      ),
    ],
  },
  {
    id: 'B101',
    title: 'a learner is counted',
    options: ['--only', 'members,delay'],
    edits: [
      inClient('read-index/term-tally', ' && quorum.has(member)', ''),
      inClient(
        'read-index/term-tally',
        'quorum.isReached((voter) => voter === leader || counted.includes(voter));',
        'outgoing.length === 0 ? 2 * (counted.length + 1) > voters.length : quorum.isReached((voter) => voter === leader || counted.includes(voter));',
      ),
    ],
  },
  {
    id: 'B102',
    title: 'a voter of another term is counted',
    options: ['--only', 'depose,transfer'],
    edits: [inClient('read-index/term-tally', ' && term === claim.term', '')],
  },
  {
    id: 'B103',
    title: 'a voter of another cluster is counted',
    options: ['--old-member'],
    edits: [inClient('read-index/index-requests', 'frame.body.clusterTag !== clusterTag || ', '')],
  },
  {
    id: 'B104',
    title: 'a voter that does not take part yet is counted',
    options: ['--rewinds'],
    edits: [
      inClient(
        'read-index/index-requests',
        'this.#count(check, member, undefined);',
        "this.#count(check, member, error.code === 'NO_RESPONDERS' ? { term: routing.term } : undefined);",
      ),
    ],
  },
  {
    id: 'B105',
    title: 'one half of a joint configuration is enough for a read',
    options: ['--busy-gateways', '--only', 'members,delay'],
    edits: [
      inClient(
        'read-index/term-tally',
        'quorum.isReached((voter) =>',
        'new JointQuorum(outgoing.length > 0 ? outgoing : voters, []).isReached((voter) =>',
      ),
    ],
  },
  {
    id: 'B106',
    title: 'an early answer of a storage below the index is accepted',
    edits: [inClient('storage-reads', 'reply.applied < minIndex || ', '')],
  },
  {
    id: 'B107',
    title: 'an early answer of a storage of another cluster is accepted',
    options: ['--old-member'],
    edits: [inClient('storage-reads', ' || reply.clusterTag !== routing.clusterTag', '')],
  },
  {
    id: 'B108',
    title: 'a leader names its index before an entry of its term is committed',
    options: ['--busy-gateways', '--only', 'depose,transfer,delay'],
    edits: [
      {
        file: 'libs/consensus/raft/src/leader.ts',
        find: 'if (!this.#membershipChanges.hasCommittedInTerm) return undefined;',
        replace: '',
      },
    ],
  },
];
