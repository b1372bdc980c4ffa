/** Processes that run, but do not answer. */
import { FAILOVER_MS_MAX, UNNOTICED } from '../bounds.ts';
import type { ChaosRun, Fault } from '../fault.ts';
import { freeze, stallableThreads, stallMainThread } from '../inject/processes.ts';
import {
  atEveryConsensus,
  atFollowers,
  atVictims,
  compared,
  equals,
  followerLeads,
  LOG_OF_LEADER,
  memberIsSilent,
} from '../symptoms.ts';
import { every, follower, followerNode, leader, oneOf, storage } from '../victims.ts';

/** Long enough for a stall to be reported. */
const STALL_MS = 3_000;
const VERIFIED_MS_MAX = 1_000;

/** A scenario in which a part is frozen for `forMs`. */
function frozen(part: string, forMs: number, run: ChaosRun): ChaosRun {
  const verifiedIn = forMs <= VERIFIED_MS_MAX ? (['services'] as const) : [];
  return { name: `stop-${part}-${forMs}ms`, lasts: forMs, verifiedIn, ...run };
}

const FAILS_OVER: ChaosRun = { trials: 6, bounds: { gapMsMax: FAILOVER_MS_MAX } };

export const hangs: readonly Fault[] = [
  {
    name: 'stop-nats',
    victims: every('nats'),
    inject: freeze,
    symptom: {
      title: 'every nats-server hangs',
      problem: 'gateway-unready',
      log: { title: 'every process', writers: atEveryConsensus },
      line: 'NATS: disconnected from ADDRESS',
      metric: equals('kvstore_bus_connected', 0, () => ['consensus-1'], 'lane="control"'),
    },
    chaos: [1_000, 5_000].map((forMs) =>
      frozen('nats', forMs, { trials: 3, bounds: { gapMsMax: forMs + FAILOVER_MS_MAX } }),
    ),
  },
  {
    name: 'stop-nats-of-3',
    victims: oneOf(every('nats')),
    inject: freeze,
    chaos: [{ ...FAILS_OVER, lasts: 5_000, natsServers: 3 }],
  },
  {
    name: 'stop-leader',
    victims: leader,
    inject: freeze,
    symptom: {
      title: 'the consensus of the leader hangs',
      problem: 'member-silent',
      log: { title: 'consensus of the others', writers: atFollowers },
      line: 'NODE leads after NODE',
      metric: followerLeads(),
    },
    chaos: [
      frozen('leader', 300, FAILS_OVER),
      frozen('leader', 1_000, { ...FAILS_OVER, verifiedIn: ['services', 'nodes'] }),
      frozen('leader', 5_000, FAILS_OVER),
    ],
  },
  {
    name: 'stop-follower',
    victims: follower,
    inject: freeze,
    symptom: {
      title: 'the consensus of a follower hangs, has ended for good, or cannot be reached',
      problem: 'member-silent',
      log: LOG_OF_LEADER,
      line: 'no answer from the consensus of NODE for N s',
      metric: memberIsSilent('consensus'),
    },
    chaos: [1_000, 5_000].map((forMs) =>
      frozen('follower', forMs, { trials: 3, bounds: UNNOTICED, clientsElsewhere: true }),
    ),
  },
  {
    name: 'stop-storage',
    victims: storage,
    inject: freeze,
    symptom: {
      title: 'a storage hangs, has ended for good, or cannot be reached',
      problem: 'member-silent',
      log: LOG_OF_LEADER,
      line: 'no answer from the storage of NODE for N s',
      metric: memberIsSilent('storage'),
    },
    chaos: [1_000, 5_000].map((forMs) =>
      frozen('storage', forMs, { trials: 6, bounds: UNNOTICED, clientsElsewhere: true }),
    ),
  },
  {
    name: 'isolated-follower',
    victims: followerNode,
    inject: freeze,
    symptom: {
      title: 'both processes of a follower hang, or its machine is cut off',
      problem: 'member-silent',
      log: LOG_OF_LEADER,
      line: 'no answer from the consensus of NODE for N s',
      metric: memberIsSilent('storage'),
    },
    chaos: [
      { lasts: 2_500, trials: 6, bounds: UNNOTICED, keepsTerm: true, clientsElsewhere: true },
    ],
  },
  {
    name: 'stop-gateway',
    victims: oneOf(every('gateway')),
    inject: freeze,
    symptom: {
      title: 'a process went on after it was paused or had no CPU time',
      log: { title: 'the process itself', writers: atVictims },
      line: 'this process was stalled for N s',
      metric: compared(
        '`nodejs_eventloop_delay_seconds{quantile="1"}` is above 2',
        { metric: 'nodejs_eventloop_delay_seconds', at: atVictims, label: 'quantile="1"' },
        (seconds) => seconds > 2,
      ),
      repairAfterMs: STALL_MS,
    },
    chaos: [1_000, 5_000].map((forMs) =>
      frozen('gateway', forMs, { trials: 3, bounds: { gapMsMax: forMs + 1_000 } }),
    ),
  },
  // The gateway and the storage on the leader's node stall, while Raft keeps running in its own
  // thread.
  ...[50, 200, 500].map((forMs): Fault => ({
    name: `busy-leader-${forMs}ms`,
    needs: [stallableThreads],
    victims: leader,
    inject: stallMainThread(forMs, 5),
    chaos: [
      {
        trials: 3,
        bounds: { gapMsMax: 100, stallMsMax: 100, failedMax: 0 },
        keepsTerm: true,
        clientsElsewhere: true,
        layout: 'nodes',
        verifiedIn: forMs === 500 ? ['nodes'] : [],
      },
    ],
  })),
];
