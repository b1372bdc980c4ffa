/** Seeded bugs of read rounds that overlap (ADR 45). */
import type { Mutant } from './mutant.ts';

const GATEWAY_ROUNDS = 'libs/runtime/cluster-client/src/read-rounds.ts';

export const ROUND_MUTANTS: readonly Mutant[] = [
  {
    id: 'B96',
    title: 'a read joins the newest open round, which began before it arrived',
    options: ['--busy-gateways'],
    edits: [
      {
        file: GATEWAY_ROUNDS,
        find: 'if (this.#openRounds.length > 0 && !this.#mayOverlapNow()) return;',
        replace:
          'if (this.#openRounds.length > 0) return void this.#openRounds.at(-1).reads.push(...this.#awaitingRound.splice(0));',
      },
    ],
  },
  {
    id: 'B97',
    title: 'a gateway uses the index of one round for its later open rounds',
    options: ['--busy-gateways'],
    edits: [
      {
        file: GATEWAY_ROUNDS,
        find: 'const reads = round.reads.filter(needsIndex);',
        replace:
          'const reads = [round, ...this.#openRounds].flatMap((each) => each.reads).filter(needsIndex);',
      },
    ],
  },
  {
    id: 'B98',
    title: 'answers to one round confirm the later rounds that overlap it',
    options: ['--busy-gateways', '--held-level', '--only', 'depose,delay,pause'],
    edits: [
      {
        file: 'libs/consensus/raft/src/read-index/read-rounds.ts',
        find: 'if (confirmed < round.heartbeatRound) break;',
        replace: 'if (grants.length === 0 && confirmed < round.heartbeatRound) break;',
      },
    ],
  },
];
