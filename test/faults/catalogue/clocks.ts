/** Wall clocks that are wrong. */
import type { Fault, Log } from '../fault.ts';
import { ONE_NODE } from '../flags.ts';
import { DAY_MS, HOUR_MS, settableClocks, shiftClocks, skewClock } from '../inject/clocks.ts';
import { libfaketime, wrongClock } from '../inject/faketime.ts';
import { atEveryConsensus, atLeader, compared, grows, LOG_OF_LEADER } from '../symptoms.ts';
import { every, follower, followerNode, leader, nodeOf, oneOf, storage } from '../victims.ts';
import { backupFolder } from './backups.ts';

const LOG_OF_ANY_LEADER: Log = { ...LOG_OF_LEADER, writers: atEveryConsensus };
const MONTH_MS = 30 * DAY_MS;
const JUMP_IS_COUNTED = grows('kvstore_raft_clock_jumps_total', atEveryConsensus);

export const clocks: readonly Fault[] = [
  {
    name: 'skewed-clock',
    needs: [settableClocks],
    victims: follower,
    inject: skewClock(3 * HOUR_MS),
    symptom: {
      title: 'the clock of one member is off',
      problem: 'wrong-clock',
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
    name: 'leader-clock-ahead',
    needs: [libfaketime, backupFolder],
    victims: leader,
    inject: wrongClock(MONTH_MS),
  },
  {
    name: 'follower-clock-behind',
    needs: [libfaketime, backupFolder],
    victims: followerNode,
    inject: wrongClock(-MONTH_MS),
  },
  {
    name: 'gateway-clock-behind',
    needs: [libfaketime, backupFolder],
    victims: oneOf(every('gateway')),
    inject: wrongClock(-MONTH_MS),
  },
  {
    name: 'storage-clock-behind',
    needs: [libfaketime, backupFolder],
    victims: storage,
    inject: wrongClock(-MONTH_MS),
  },
  {
    name: 'backup-clock-ahead',
    needs: [libfaketime, backupFolder],
    victims: async (cluster) => cluster.names('backup'),
    inject: wrongClock(MONTH_MS),
  },
  {
    name: 'only-clock-ahead',
    needs: [libfaketime, backupFolder],
    victims: leader,
    inject: wrongClock(MONTH_MS),
    spoilsCluster: true,
    alerts: { fires: ['ClockWrong'], flags: ONE_NODE, minutes: 2 },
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
    async inject({ site }) {
      shiftClocks(site.folder, -2 * HOUR_MS);
      return async () => shiftClocks(site.folder, 2 * HOUR_MS);
    },
    symptom: {
      title: 'the clocks are set back',
      problem: 'log-time-ahead',
      log: LOG_OF_ANY_LEADER,
      line: 'the clock was set back by N h',
      metric: JUMP_IS_COUNTED,
    },
  },
];
