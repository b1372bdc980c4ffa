import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { failure, type RestoreState } from '@kvstore/contract';
import { APPLY_FEATURES, DEFINITION_KINDS } from '@kvstore/features/apply';
import { eventually, realClock, realTimers, rethrow } from '@kvstore/testing';
import { BackupError } from '../backup-error.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { cleanUp, temporaryFolder } from '../scratch/history.test-support.ts';
import { AMPLE_ROOM } from '../restore/memory-cluster.test-support.ts';
import type { BackupNotice } from './backup-notice.ts';
import { Jobs } from './jobs.ts';
import { RestoreService, type RestoreServiceOptions } from './restore-service.ts';

const REQUEST = { kind: 'restore', replace: false, ticketHash: 'hash' } as const;
const DAY_MS = 86_400_000;

let folder: string;
let notices: BackupNotice[];

beforeEach(() => {
  folder = temporaryFolder();
  notices = [];
});
afterAll(cleanUp);

/** Opens a restore service whose cluster never answers. */
function open(
  target = new MemoryTarget(),
  more: Partial<RestoreServiceOptions> = {},
): RestoreService {
  const silent = async () => failure('NO_LEADER', 'No leader.');
  return new RestoreService({
    features: APPLY_FEATURES,
    target,
    keys: [],
    isEncrypted: false,
    clusterId: 'first',
    ownHistoryId: () => Promise.resolve('01234567-89ab-cdef-0123-456789abcdef'),
    wasTakenOver: () => Promise.resolve(false),
    archiveError: () => undefined,
    client: {
      write: silent,
      query: silent,
      get: silent,
      definitionKinds: DEFINITION_KINDS,
      featureLevel: 1,
      upgradePending: [],
    },
    jobs: new Jobs(realClock),
    folder,
    room: AMPLE_ROOM,
    clock: realClock,
    logClock: { ...realClock, sync: async () => true },
    timers: realTimers,
    onNotice: (notice) => notices.push(notice),
    onFatal: rethrow,
    ...more,
  });
}

function noteOf(phase: RestoreState['phase'], savedMs: number): void {
  mkdirSync(folder, { recursive: true });
  const state = { since: new Date(savedMs).toISOString(), phase, keys: 5, expiredKeys: 0 };
  writeFileSync(join(folder, 'restore.json'), JSON.stringify({ request: REQUEST, state, savedMs }));
}

test('only one restore runs at a time, and a restore that a stop interrupts is resumed', async () => {
  const service = open();
  await service.start();
  expect(service.state).toBeUndefined();
  // The restore has started, and is waiting for the cluster.
  await service.restore(REQUEST);
  expect(service.state?.phase).toBe('choosing');
  await expect(service.restore(REQUEST)).rejects.toMatchObject({ code: 'BUSY' });
  const since = service.state?.since;
  await service.stop();

  const next = open();
  await next.start();
  expect(next.state?.since).toBe(since);
  await eventually('it goes on', () => next.state?.phase === 'choosing');
  await next.stop();
  expect(notices).toEqual([]);
});

test('a cancelled restore is not resumed, also if it was waiting for another job', async () => {
  const jobs = new Jobs(realClock);
  const backup = Promise.withResolvers<void>();
  const service = open(new MemoryTarget(), { jobs });
  const cancelled = { phase: 'failed', trouble: { code: 'CANCELLED' } };
  const otherJob = jobs.run('backup', () => backup.promise);
  for (const phase of ['waiting', 'choosing']) {
    const started = service.restore(REQUEST).catch((error: unknown) => error);
    await eventually(`it is ${phase}`, () => service.state?.phase === phase);
    await service.cancel({ accepts: false });
    expect([await started, service.state]).toMatchObject([{ code: 'CANCELLED' }, cancelled]);
    backup.resolve();
    await otherJob;
  }
  const next = open();
  await next.start();
  expect(next.state).toMatchObject(cancelled);
});

test('a dry run is not the last restore, and gives way to a restore', async () => {
  const service = open();
  const dryRun = service.restore({ ...REQUEST, kind: 'restore-preview' }).catch(() => undefined);
  await eventually('it runs', () => service.preview?.phase === 'choosing');
  expect(service.state).toBeUndefined();
  const restore = service.restore(REQUEST).catch(() => undefined);
  await eventually('the restore runs', () => service.state?.phase === 'choosing');
  expect(service.preview?.trouble?.code).toBe('CANCELLED');
  await service.cancel({ accepts: false });
  await Promise.all([dryRun, restore]);
});

test('an interrupted restore does not resume in a new cluster', async () => {
  const service = open();
  await service.start();
  await service.restore(REQUEST);
  await service.stop();

  const next = open(new MemoryTarget(), { clusterId: 'second' });
  await next.load();
  expect(next.state).toBeUndefined();
  await next.start();
  expect(next.state).toBeUndefined();
});

test('a request right after the end of a restore is not refused as busy', async () => {
  let next: Promise<unknown> | undefined;
  const service = open(new MemoryTarget(), {
    ownHistoryId: () => Promise.reject(new BackupError('NOT_FOUND', 'no backup', 'Make one.')),
    onNotice: () => {
      next ??= service.restore(REQUEST).catch((error: unknown) => error);
    },
  });
  await expect(service.restore(REQUEST)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect(await next).toMatchObject({ code: 'NOT_FOUND' });
  await service.stop();
});

test('a finished restore is only reported, and a week-old unfinished one is abandoned', async () => {
  noteOf('done', realClock.wallMs());
  const service = open();
  await service.start();
  expect(service.state).toMatchObject({ phase: 'done', keys: 5 });
  await service.stop();

  noteOf('copying', realClock.wallMs() - 7 * DAY_MS);
  const next = open();
  await next.start();
  expect(next.state).toMatchObject({ phase: 'failed', trouble: { code: 'BUSY' } });
  expect(notices).toHaveLength(1);
  await next.stop();
});

test.each([
  [0, 'hash'],
  [DAY_MS, undefined],
])('%i ms after the end of a restore, its ticket is %s', async (ms, ticketHash) => {
  noteOf('done', realClock.wallMs() - ms);
  const service = open();
  await service.start();
  expect(service.state).toMatchObject({ phase: 'done', ticketHash });
});

test('before its start, the service knows an interrupted restore and its ticket, and begins no other', async () => {
  noteOf('copying', realClock.wallMs());
  const service = open();
  await service.load();
  expect(service.state).toMatchObject({ phase: 'copying', ticketHash: 'hash' });
  const other = { ...REQUEST, ticketHash: 'other' };
  await expect(service.restore(other)).rejects.toMatchObject({ code: 'BUSY' });
  await service.start();
  await eventually('it goes on', () => service.state?.phase === 'choosing');
  expect(service.state?.ticketHash).toBe('hash');
  await service.stop();
});

test('an interrupted restore is abandoned if another node has run the service since', async () => {
  noteOf('copying', realClock.wallMs());
  const service = open(new MemoryTarget(), { wasTakenOver: () => Promise.resolve(true) });
  await service.start();
  await eventually('it is given up', () => service.state?.phase === 'failed');
  expect(service.state?.trouble?.message).toContain('another node');
  await service.stop();
});

test('a target that does not answer does not delay a stop', async () => {
  const savedMs = realClock.wallMs();
  const state = { since: new Date(savedMs).toISOString(), phase: 'choosing', done: 0 };
  const note = { request: REQUEST, state, savedMs };
  writeFileSync(join(folder, 'restore.json'), JSON.stringify(note));
  let isAsked = false;
  const service = open(new MemoryTarget(), {
    ownHistoryId: () => {
      isAsked = true;
      return new Promise<never>(() => undefined);
    },
  });
  await service.start();
  await eventually('it reads the target', () => isAsked);
  await service.stop();
  expect(service.state?.phase).toBe('choosing');
});

test('a damaged note is not treated as a restore', async () => {
  writeFileSync(join(folder, 'restore.json'), '{"request":');
  const service = open();
  await service.start();
  expect(service.state).toBeUndefined();
});
