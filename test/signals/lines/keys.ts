import { linesOf, type Subject } from '../line.ts';
import { alert, check, logLine, problem } from '../signals.ts';

const UNAVAILABLE = 'the master key is unavailable';
const signals = [
  problem('master-key', UNAVAILABLE),
  check('master-key'),
  logLine(() => ['node-1'], { red: UNAVAILABLE, green: 'the master key is available again' }),
  alert('MasterKeyUnavailable'),
];
const LOST = 'a restart would not find the secret';
const backupKey = {
  dependency: 'the file of `backup_key`',
  signals: [
    problem('secrets', LOST),
    logLine(() => ['node-1'], { red: LOST, green: 'the secret in … is back' }),
    alert('SecretFileLost'),
  ],
  withinSeconds: 15,
};
const AHEAD = { kind: 'clock', example: '400 days ahead', isHarmless: true } as const;

export const keys: Subject = {
  title: 'Keys',
  remarks:
    'KMS bills each request, so it is checked every five minutes, or at each rotation if that is sooner. By default, add five minutes to its times. A wrong clock is not tested with KMS, because the test server does not check signatures. The files of other secrets have the signals of `backup_key` when they hang or are missing. A backup service that is a process of its own reports them only by its log and the alert.',
  lines: [
    ...linesOf('key-file', { dependency: '`encryption.key_file`', signals, withinSeconds: 20 }, [
      { kind: 'hangs', example: 'a read never ends' },
      { kind: 'missing', example: 'deleted' },
      { kind: 'replaced', example: 'a new key' },
      { ...AHEAD, withinSeconds: 12 },
    ]),
    ...linesOf('vault', { dependency: 'Vault', signals, withinSeconds: 50 }, [
      { kind: 'hangs', example: 'no answer' },
      { kind: 'missing', example: 'connections are closed' },
      { kind: 'replaced', example: 'a new Vault' },
      { ...AHEAD, withinSeconds: 32 },
    ]),
    ...linesOf('kms', { dependency: 'KMS, with `rotation: 10s`', signals, withinSeconds: 35 }, [
      { kind: 'hangs', example: 'no answer' },
      { kind: 'missing', example: 'connections are closed' },
      { kind: 'replaced', example: 'another account with the same alias' },
    ]),
    ...linesOf('backup-key', backupKey, [
      { kind: 'hangs', example: 'a read never ends' },
      { kind: 'missing', example: 'deleted' },
      { kind: 'replaced', example: 'a new key' },
    ]),
  ],
};
