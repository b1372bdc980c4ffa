import { BackupError, type BackupList, type BackupState } from '@kvstore/backup';
import { answerBackupRequest } from './backup-report.ts';
import type { OpenedService } from './open-service.ts';

const gone = new BackupError('TARGET_UNREACHABLE', 'the server does not answer', 'Start it.');
const lastList = {
  backups: [{ id: '20261223T020000Z-7', time: '2026-12-23T02:00:00.000Z', revision: 7, files: [] }],
  unreadable: [],
} as unknown as BackupList;
const idle = { lag: { ms: 0, entries: 0 } } as BackupState;

function opened(service: object): OpenedService {
  return {
    service,
    restores: { isRunning: true },
    targetName: 's3://backups',
    clusterTag: 1,
  } as unknown as OpenedService;
}

test('while the target does not answer, the known backups are listed together with the error', async () => {
  const service = { list: () => Promise.reject(gone), lastList, state: idle };
  expect(await answerBackupRequest(opened(service), { kind: 'list' })).toMatchObject({
    backups: [{ id: '20261223T020000Z-7' }],
    trouble: { code: 'TARGET_UNREACHABLE' },
  });
});

test('a job that ends while the list is read is still reported as running, because the list may lack its backup', async () => {
  const service = {
    state: { ...idle, running: { kind: 'backup', sinceMs: 0 } },
    list: () => {
      service.state = idle as typeof service.state;
      return Promise.resolve(lastList);
    },
  };
  const report = await answerBackupRequest(opened(service), { kind: 'list' });
  expect(report).toMatchObject({ running: { job: 'backup' } });
});

test('a request from a gateway of another store starts no job', async () => {
  const make = jest.fn(() => Promise.resolve());
  const service = opened({ make, list: () => Promise.resolve(lastList), state: idle });
  const refused = await answerBackupRequest(service, { kind: 'make', clusterTag: 2 });
  expect(refused).toEqual({ kind: 'other-store' });
  expect(make).not.toHaveBeenCalled();
  await answerBackupRequest(service, { kind: 'make', clusterTag: 1 });
  expect(make).toHaveBeenCalledTimes(1);
});
