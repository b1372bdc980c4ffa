/** Seeded bugs in reads under a leader's lease. M16 covers the Raft core's own lease. */
import type { Mutant } from './mutant.ts';

export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    id: 'B69',
    title: 'a lease is counted from the answers to heartbeats, not from the heartbeats',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/reads/lease-keeper.ts',
        find: 'const sentAt = this.#ticks.find(({ tickedAtMs }) => tickedAtMs === lease?.sentAtMs);',
        replace: 'const sentAt = this.#ticks.length > 0 ? this.#board.now() : undefined;',
      },
    ],
  },
  {
    id: 'B70',
    title: 'a lease is read while another node is asked to lead',
    edits: [
      {
        file: 'libs/consensus/raft/src/leader.ts',
        find: 'if (this.#transfer !== undefined || !this.#membershipChanges.hasCommittedInTerm)\n      return undefined;\n    const { time }',
        replace:
          'if (!this.#membershipChanges.hasCommittedInTerm) return undefined;\n    const { time }',
      },
      { file: 'libs/consensus/raft/src/leader.ts', find: 'this.#lease.giveUp();', replace: '' },
    ],
  },
  {
    id: 'B71',
    title: 'a commit index can be read by the lease only after others were told of it',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/sequencer.ts',
        find: '// member to lead.\n    this.#leaseKeeper?.publish();',
        replace: '// member to lead.',
      },
    ],
  },
  {
    id: 'B72',
    title: 'a lease is read whatever the wall clock says: also after the machine was suspended',
    edits: [
      {
        file: 'libs/model/contract/src/lease-board.ts',
        find: 'isWithin(wallMs - sentWallMs, durationMs)',
        replace: 'wallMs + sentWallMs > 0',
      },
    ],
    options: ['--lease-reads'],
  },
];
