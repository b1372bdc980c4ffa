/** Backup destinations that are lost, and a history that forks. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import type { Fault } from '../fault.ts';
import { ONE_NODE, ONE_NODE_AND_BACKUP } from '../flags.ts';
import { DAY_MS, settableClocks, shiftClocks } from '../inject/clocks.ts';
import { copyData } from '../inject/files.ts';
import { freeze, shutDown } from '../inject/processes.ts';
import { send } from '../inject/requests.ts';
import { smallDisk } from '../inject/resources.ts';
import type { Need } from '../site.ts';
import { sumOf } from '../symptoms.ts';
import { aimedAt, every } from '../victims.ts';

export const backupFolder = folderOf('KVSTORE_BACKUP_FOLDER', 'backups');
export const backupCopyFolder = folderOf('KVSTORE_BACKUP_COPY_FOLDER', 'copies');

function folderOf(variable: string, name: string): Need<string> {
  return ({ folder, setVariables }) => {
    const path = join(folder, name);
    mkdirSync(path);
    setVariables({ [variable]: path });
    return path;
  };
}

/** Simulates two days without a backup: to Prometheus, the first backup is that old. */
const clocksTwoDaysBehind: Need = ({ folder }) => shiftClocks(folder, -2 * DAY_MS);

export const backups: readonly Fault[] = [
  {
    name: 'lost-backups',
    needs: [backupFolder, settableClocks, clocksTwoDaysBehind],
    async inject(target) {
      const path = target.site.provided(backupFolder);
      rmSync(path, { recursive: true, maxRetries: 5 });
      writeFileSync(path, '');
      await send(target, 'POST', 'admin/backup');
    },
    alerts: {
      fires: ['BackupFails', 'BackupTooOld', 'BackupLogLags'],
      flags: ONE_NODE_AND_BACKUP,
      minutes: 6.5,
    },
  },
  {
    name: 'unmounted-backups',
    needs: [backupFolder, smallDisk('backups', 50)],
    inject: async ({ site }) => void execFileSync('umount', ['-l', site.provided(backupFolder)]),
    alerts: { fires: ['BackupPlaceLost'], flags: ONE_NODE_AND_BACKUP, minutes: 2.5 },
  },
  {
    name: 'lost-backup-copy',
    needs: [backupFolder, backupCopyFolder],
    inject: async ({ site }) =>
      renameSync(site.provided(backupCopyFolder), join(site.folder, 'gone')),
    alerts: { fires: ['BackupCopyFails', 'BackupNotRestorable'], flags: ONE_NODE, minutes: 3 },
  },
  {
    // The only node goes back to an older copy of its data. Later the backup service stops.
    name: 'put-back-data',
    needs: [backupFolder],
    victims: every('consensus'),
    async inject(target) {
      const thaw = await freeze(target);
      const putBack = copyData(target);
      await thaw();
      await sleep(15_000);
      await putBack();
      const forkTime = (): Promise<number> =>
        sumOf(target.cluster, ['backup-1'], 'kvstore_backup_fork_timestamp_seconds');
      await eventually('another history has begun', async () => (await forkTime()) > 0);
      await sleep(30_000);
      return shutDown(aimedAt(target, 'backup-1'));
    },
    alerts: { fires: ['BackupForked', 'BackupStopped'], flags: ONE_NODE_AND_BACKUP, minutes: 6 },
  },
];
