import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import type { Config } from './config-table.ts';
import {
  BACKUP_CLAIM_FILE,
  refuseLostAudit,
  refuseLostBackupOptions,
  refuseLostBackups,
} from './lost-settings.ts';

const folder = directoryForEachTest();

const BACKUPS = { backupFolder: '/backups' };

function start(settings: Partial<Config>): void {
  for (const check of [refuseLostBackups, refuseLostBackupOptions, refuseLostAudit])
    check(settings as Config, folder.path);
}

test('a destination is required only once backups have been made', () => {
  start(BACKUPS);
  start({});
  writeFileSync(join(folder.path, BACKUP_CLAIM_FILE), '{}');
  expect(() => start({})).toThrow('no destination is set now');
  start(BACKUPS);
  start({ backupType: 'none' });
});

test.each<[string, Partial<Config>, Partial<Config>]>([
  ['no backup key', { backupKey: 'key' }, { backupEncryption: 'none' }],
  ['audit.destinations is not set', { auditDestinations: [] }, { auditEnabled: 'false' }],
])('a start with %s is refused until it is turned off', (cause, setting, turnedOff) => {
  start({ ...BACKUPS, ...setting });
  expect(() => start(BACKUPS)).toThrow(cause);
  start({ ...BACKUPS, ...turnedOff });
  start(BACKUPS);
});

test('a start without the copy names the file that ends the copies', () => {
  start({ ...BACKUPS, backupCopyBucket: 'far' });
  const mark = join(folder.path, 'copied');
  expect(existsSync(mark)).toBe(true);
  expect(() => start(BACKUPS)).toThrow(
    expect.objectContaining({ remedy: expect.stringContaining(mark) as string }),
  );
});
