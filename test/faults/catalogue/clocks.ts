/** Wall clocks that are wrong. */
import type { Fault, Log } from '../fault.ts';
import { HOUR_MS, settableClocks, shiftClocks, skewClock } from '../inject/clocks.ts';
import { atEveryConsensus, atLeader, compared, grows, LOG_OF_LEADER } from '../symptoms.ts';
import { follower, nodeOf } from '../victims.ts';

const LOG_OF_ANY_LEADER: Log = { ...LOG_OF_LEADER, writers: atEveryConsensus };
const JUMP_IS_COUNTED = grows('kvstore_raft_clock_jumps_total', atEveryConsensus);

export const clocks: readonly Fault[] = [
  {
    name: 'skewed-clock',
    needs: [settableClocks],
    victims: follower,
    inject: skewClock(3 * HOUR_MS),
    symptom: {
      title: 'the clock of one member is off',
      log: LOG_OF_LEADER,
      line: 'the clock of NODE is N h ahead of the others',
      metric: compared(
        '`kvstore_raft_clock_ahead_seconds` is above 60, or below -60',
        {
          metric: 'kvstore_raft_clock_ahead_seconds',
          at: atLeader,
          label: (target) => `member="${nodeOf(target)}"`,
        },
        (seconds) => seconds > 60,
      ),
    },
  },
  {
    name: 'clocks-jump-ahead',
    needs: [settableClocks],
    inject: async ({ site }) => shiftClocks(site.folder, 2 * HOUR_MS),
    symptom: {
      title: 'the clocks jump ahead, or the machines slept',
      log: LOG_OF_ANY_LEADER,
      line: 'the clock jumped ahead by N h',
      metric: JUMP_IS_COUNTED,
    },
  },
  {
    name: 'clocks-set-back',
    needs: [settableClocks],
    inject: async ({ site }) => shiftClocks(site.folder, -2 * HOUR_MS),
    symptom: {
      title: 'the clocks are set back',
      log: LOG_OF_ANY_LEADER,
      line: 'the clock was set back by N h',
      metric: JUMP_IS_COUNTED,
    },
  },
];
