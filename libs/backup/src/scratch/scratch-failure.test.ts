import { DiskError } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { scratchFailure, awaitUnlessFlushesFail } from './scratch-failure.ts';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const never = new Promise<void>(() => undefined);

test('flushes that fail for half a minute abort a restore, and shorter failures do not', async () => {
  let why: string | undefined = 'no space';
  const waiting = awaitUnlessFlushesFail(never, () => why);
  const ended = expect(waiting).rejects.toThrow('no space again');
  jest.advanceTimersByTime(29_000);
  why = undefined;
  jest.advanceTimersByTime(1_000);
  why = 'no space again';
  jest.advanceTimersByTime(29_000);
  expect(jest.getTimerCount()).toBe(1);
  jest.advanceTimersByTime(1_000);
  await ended;
  expect(jest.getTimerCount()).toBe(0);
});

test('a full disk is reported with its folder, and other errors are passed on unchanged', () => {
  const full = scratchFailure('/restore', new DiskError('DISK_FULL', 'no space'));
  expect(full).toMatchObject({ code: 'SCRATCH_FAILED', message: 'no space' });
  expect((full as BackupError).remedy).toContain('/restore');
  const other = new BackupError('NOT_FOUND', 'no such backup', 'List the backups.');
  expect(scratchFailure('/restore', other)).toBe(other);
});
