/** Several faults at once, and the control runs without any. */
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { RESTART_MS_MAX } from '../bounds.ts';
import { type Fault, withFault } from '../fault.ts';
import { THREE_NODES } from '../flags.ts';
import { HOUR_MS, settableClocks, skewClock } from '../inject/clocks.ts';
import { damageStorage } from '../inject/files.ts';
import { kill, storm } from '../inject/processes.ts';
import { limitOpenFiles, saturate } from '../inject/resources.ts';
import { aimedAt, everyProcess, followers } from '../victims.ts';
import { backupCopyFolder, backupFolder } from './backups.ts';

export const mixtures: readonly Fault[] = [
  {
    name: 'storm',
    victims: everyProcess,
    inject: storm(10_000),
    chaos: [{ trials: 10, bounds: { gapMsMax: 3 * RESTART_MS_MAX } }],
  },
  {
    // One follower has a wrong clock and few file descriptors. The other has damaged data, and crashes.
    name: 'bad-machines',
    needs: [settableClocks],
    victims: followers,
    async inject(target) {
      const [crashing, other] = target.victims as [string, string];
      await skewClock(HOUR_MS)(aimedAt(target, other));
      const { pid } = target.cluster.member(other);
      limitOpenFiles(pid, readdirSync(`/proc/${pid}/fd`).length + 8);
      await damageStorage(aimedAt(target, crashing));
      for (let kills = 0; kills < 3; kills++) {
        await sleep(45_000);
        await withFault(kill, aimedAt(target, crashing));
      }
    },
    spoilsCluster: true,
    alerts: {
      fires: ['Restarts', 'DataDamaged', 'ClockSkew', 'OpenFiles'],
      flags: THREE_NODES,
      minutes: 5,
    },
  },
  {
    name: 'quiet',
    needs: [backupFolder, backupCopyFolder],
    alerts: { fires: [], flags: ['--nats', '3'], minutes: 10 },
  },
  {
    // Record it alone: it takes the whole machine.
    name: 'saturated',
    inject: saturate(6),
    alerts: { fires: [], flags: THREE_NODES, minutes: 6 },
  },
];
