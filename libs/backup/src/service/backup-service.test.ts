/** Tests what a backup service reports while its target or its backups are faulty. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeEntryBody, type LogEntry, type CommitAnnouncement } from '@kvstore/contract';
import type { ConsensusPulls } from '@kvstore/replica';
import { LOG_START, logIndex, logTimeMs, nextChain, term, type Timers } from '@kvstore/std';
import { eventually, realClock, realTimers, rethrow } from '@kvstore/testing';
import { BackupError } from '../backup-error.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { CLUSTER, recordOf, store } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { Schedule } from '../schedule.ts';
import type { BackupNotice } from './backup-notice.ts';
import { BackupService, type BackupServiceOptions } from './backup-service.ts';
import { Jobs } from './jobs.ts';

/** These timers run 20 times as fast as real time. */
const timers: Timers = {
  endOfTurn: (callback) => realTimers.endOfTurn(callback),
  after: (ms, callback) => realTimers.after(ms / 20, callback),
  every: (ms, callback) => realTimers.every(ms / 20, callback),
};
const DENIED = new BackupError('TARGET_DENIED', 'the credentials are refused', 'Correct them.');

let folder: string;
let target: MemoryTarget;
let repository: Repository;
let entries: LogEntry[];
/** The indexes from which the cluster was asked to keep its log. */
let held: number[];
/** The log has been compacted before this index. */
let firstIndex: number;
let notices: BackupNotice[];
let service: BackupService;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kvstore-backup-'));
  target = new MemoryTarget();
  repository = new Repository(target, CLUSTER, []);
  [entries, held, firstIndex, notices] = [[], [], 1, []];
  await store(repository, { ...recordOf(new Date().toISOString(), 0), position: LOG_START });
});
afterEach(async () => {
  await service.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

function begin(options: Partial<BackupServiceOptions> = {}): void {
  const pulls = {
    nodes: ['node-1'],
    report: (_: string, { from = 0 }: { from?: number }) => held.push(from),
    pull: (_: string, from: number) => {
      const found = from < firstIndex ? [] : entries.slice(from - 1);
      return Promise.resolve({ entries: found, firstIndex });
    },
  };
  service = new BackupService({
    target,
    timers,
    clock: realClock,
    jobs: new Jobs(realClock),
    archive: undefined,
    keys: [],
    clusterId: CLUSTER,
    savedClaimPath: join(folder, 'history.json'),
    location: 'here',
    fetchConfirmedCommitIndex: () => Promise.resolve(entries.length),
    pulls: pulls as unknown as ConsensusPulls,
    latestAnnouncement: () =>
      ({ commitIndex: logIndex(entries.length), epoch: 0 }) as CommitAnnouncement,
    maker: { make: () => Promise.reject(DENIED) },
    schedule: new Schedule('0 0 1 1 *', 'UTC'),
    retention: { daily: 1, weekly: 0, monthly: 0, timeZone: 'UTC' },
    verify: undefined,
    onNotice: (notice) => notices.push(notice),
    onFatal: rethrow,
    ...options,
  });
  service.start();
}

function append(): void {
  const last = entries.at(-1) ?? LOG_START;
  const index = logIndex(last.index + 1);
  const body = encodeEntryBody({ stamp: logTimeMs(index), epoch: 0 }, []);
  const chain = nextChain(last.chain, index, term(1), 1, body);
  entries.push({ index, term: term(1), kind: 1, chain, body });
}

test('a stop archives what was committed just before', async () => {
  begin();
  append();
  await eventually('the log is archived', () => service.state.archived === 1);
  append();
  append();
  expect(service.state.lag.entries).toBe(2);
  await service.stop();
  expect(service.state).toMatchObject({ archived: 3, lag: { entries: 0 } });
});

test('a stop archives entries whose commit has not been announced yet', async () => {
  const announcement = { commitIndex: logIndex(1), epoch: 0 } as CommitAnnouncement;
  append();
  begin({ latestAnnouncement: () => announcement });
  await eventually('the log is archived', () => service.state.archived === 1);
  append();
  await service.stop();
  expect(service.state.archived).toBe(2);
});

test('a backup that is dated in the future does not delay the next one', async () => {
  await store(repository, { ...recordOf('2999-01-01T00:00:00.000Z', 0), position: LOG_START });
  begin();
  await eventually('a backup is tried', () => service.state.error === DENIED);
});

test('a copy that hangs delays neither the archive nor backups, and a stop does not wait for it', async () => {
  const second = new MemoryTarget();
  const hanging = Promise.withResolvers<void>();
  second.put = () => (hanging.resolve(), new Promise(() => {}));
  const record: BackupRecord = { ...recordOf(new Date().toISOString(), 5), position: LOG_START };
  begin({
    copy: {
      target: second,
      retention: { daily: 1, weekly: 0, monthly: 0, timeZone: 'UTC' },
    },
    maker: { make: () => store(repository, record).then(() => ({ record, sentBytes: 1 })) },
  });
  await hanging.promise;
  append();
  await eventually('the log is archived', () => service.state.archived === 1);
  expect(await service.make()).toBe(record);
  await service.stop();
  expect(service.state).toMatchObject({ error: undefined, copy: { newest: undefined } });
});

test('an archive error is reported until archiving resumes', async () => {
  begin();
  append();
  await eventually('the log is archived', () => service.state.archived === 1);
  target.onChange = () => {
    throw DENIED;
  };
  append();
  await eventually('it is told', () => service.state.error === DENIED);
  target.onChange = () => {};
  await eventually('the log is archived', () => service.state.archived === 2);
  expect(service.state.error).toBeUndefined();
  expect(notices.filter(({ kind }) => kind === 'archive-resumed')).toHaveLength(1);
});

test('the cluster keeps the log from where it is not archived yet', async () => {
  begin();
  await eventually('it is asked to', () => held.at(-1) === 1);
  for (let n = 0; n < 3; n++) append();
  await eventually('the log is archived', () => service.state.archived === 3);
  await eventually('it need not keep that', () => held.at(-1) === 4);
});

test('a service that starts during an outage of its target keeps renewing the hold', async () => {
  target.onChange = () => {
    throw DENIED;
  };
  begin();
  await eventually('it is renewed', () => held.length > 1);
  expect(held.slice(0, 2)).toEqual([0, 0]);
  target.onChange = () => {};
  await eventually('it names its position', () => held.at(-1) === 1);
});

test('a service whose target hangs from the start holds the log', async () => {
  const answer = Promise.withResolvers<void>();
  const put = target.put.bind(target);
  target.put = (path, parts) => answer.promise.then(() => put(path, parts));
  begin();
  await eventually('it holds the log', () => held.length > 0).finally(answer.resolve);
  expect(held[0]).toBe(0);
  await eventually('it names its position', () => held.at(-1) === 1);
});

test('a backup that is found to be wrong is reported, replaced three times, and expires no other', async () => {
  const record: BackupRecord = { ...recordOf(new Date().toISOString(), 5), position: LOG_START };
  begin({
    maker: {
      make: async () => {
        await store(repository, record);
        return { record, sentBytes: 1 };
      },
    },
    verify: () => Promise.resolve({ keys: 10, compared: 10, differing: 1, differences: [] }),
  });
  await service.make();
  await service.verifyAll();
  expect(service.state).toMatchObject({ made: 4, health: { isRestorable: false } });
  expect(notices.map(({ kind }) => kind)).not.toContain('removed');
  expect(service.state.error).toMatchObject({ code: 'DAMAGED' });
});

test('a verification that the target has interrupted is retried automatically', async () => {
  const record: BackupRecord = { ...recordOf(new Date().toISOString(), 5), position: LOG_START };
  const make = async (): Promise<{ record: BackupRecord; sentBytes: number }> => {
    await store(repository, record);
    return { record, sentBytes: 1 };
  };
  let interruptions = 1;
  const gone = new BackupError('TARGET_UNREACHABLE', 'the server does not answer', 'Start it.');
  const same = { keys: 10, compared: 10, differing: 0, differences: [] };
  const verify = (): Promise<typeof same> =>
    interruptions-- > 0 ? Promise.reject(gone) : Promise.resolve(same);
  begin({ maker: { make }, verify });
  await service.make();
  await eventually('it is verified', () => notices.some(({ kind }) => kind === 'verified'));
  expect((await service.list()).backups[0]?.verified).toBeDefined();
  await eventually('nothing is wrong any more', () => service.state.error === undefined);
});

test('while the target does not answer, the list says so soon', async () => {
  begin();
  await eventually('the backups are known', () => service.state.newest !== undefined);
  const { list } = target;
  let answer = (): void => undefined;
  const answered = new Promise<void>((resolve) => (answer = resolve));
  target.list = async function* (prefix) {
    await answered;
    yield* list.call(target, prefix);
  };
  await expect(service.list()).rejects.toMatchObject({ code: 'TARGET_UNREACHABLE' });
  expect(service.lastList?.backups).toHaveLength(1);
  answer();
  expect((await service.list()).backups).toHaveLength(1);
});

test('if the log was compacted before it was archived, the archive continues from a new backup', async () => {
  for (let n = 0; n < 5; n++) append();
  firstIndex = 4;
  const make = async (): Promise<{ record: BackupRecord; sentBytes: number }> => {
    const { index, term: at, chain } = entries[4]!;
    const position = { index, term: at, chain };
    const record = { ...recordOf(new Date().toISOString(), 5), position };
    await store(repository, record);
    return { record, sentBytes: 1 };
  };
  begin({ maker: { make } });
  await eventually('what follows the backup is kept', () => held.includes(6));
  await eventually('the archive goes on from it', () => service.state.archived === 5);
  append();
  await eventually('the log after it is archived', () => service.state.archived === 6);
  expect(notices.slice(0, 2).map(({ kind }) => kind)).toEqual(['archive-failed', 'made']);
  expect(service.state.error).toBeUndefined();
});

describe('a backup that is ahead of the archive', () => {
  async function backUp(): Promise<void> {
    const { index, term: at, chain } = entries.at(-1)!;
    const position = { index, term: at, chain };
    await store(repository, { ...recordOf(new Date().toISOString(), index), position });
  }

  async function archivedEntries(): Promise<number[]> {
    await eventually('the log is archived', () => service.state.archived === entries.length);
    const pieces = await repository.log.list(0);
    const indexes = entries.map(({ index }) => index);
    return indexes.filter((n) => pieces.some(({ first, last }) => first <= n && n <= last));
  }

  test.each(['a failure', 'a restart'])('leaves no gap in the log after %s', async (cause) => {
    begin();
    append();
    await archivedEntries();
    const { put } = target;
    target.put = (path, ...rest) =>
      path.includes('/log/') ? Promise.reject(DENIED) : put.call(target, path, ...rest);
    append();
    await backUp();
    append();
    await backUp();
    append();
    const failures = notices.length;
    await eventually('a round has seen the backups', () => notices.length > failures + 1);
    if (cause === 'a restart') await service.stop();
    target.put = put;
    if (cause === 'a restart') begin();
    expect(await archivedEntries()).toEqual([1, 2, 3, 4]);
  });

  test('is continued if the log before it is gone, and the gap is reported', async () => {
    for (let n = 1; n <= 7; n++) {
      append();
      if (n % 2 === 0) await backUp();
    }
    firstIndex = 4;
    begin();
    expect(await archivedEntries()).toEqual([5, 6, 7]);
    const failures = notices.filter(({ kind }) => kind === 'archive-failed');
    expect(failures).toMatchObject([{ error: { from: 1 } }, { error: { from: 3 } }]);
  });
});

test('a target that does not answer does not delay a stop', async () => {
  begin();
  await eventually('the backups are known', () => service.state.archived === 0);
  let isAsked = false;
  target.put = () => {
    isAsked = true;
    return new Promise(() => undefined);
  };
  append();
  await eventually('the log is sent', () => isAsked);
  await service.stop();
  expect(service.state.archived).toBe(0);
});

test('an unavailable destination is reported as a failure, and gets a backup when it returns', async () => {
  const record: BackupRecord = { ...recordOf(new Date().toISOString(), 5), position: LOG_START };
  begin({
    maker: { make: () => store(repository, record).then(() => ({ record, sentBytes: 1 })) },
  });
  await eventually('the backups are known', () => service.state.archived === 0);
  const { get } = target;
  const away = new BackupError('TARGET_INVALID', 'it is not mounted', 'Mount it.');
  target.get = () => {
    throw away;
  };
  await eventually('it is noticed without a write', () => service.state.error === away);
  expect(service.state).toMatchObject({ made: 0, archiveError: away });
  expect(service.state.failed).toBeGreaterThan(0);
  append();
  target.get = get;
  await eventually('it has a backup', () => service.state.made === 1);
  await eventually('the log has no gap', () => service.state.archived === 1);
  expect(service.state.archiveError).toBeUndefined();
});

test('a service without contact to the leader does not report an empty backlog', async () => {
  let nowMs = 0;
  const announcement = { commitIndex: 0, restMs: 1_000 } as CommitAnnouncement;
  begin({
    latestAnnouncement: () => announcement,
    clock: { wallMs: Date.now, monotonicMs: () => nowMs },
  });
  await eventually('the backups are known', () => service.state.archived === 0);
  nowMs = 5_000;
  expect(service.state.lag.ms).toBe(0);
  nowMs = 70_000;
  expect(service.state.lag.ms).toBe(70_000);
});

test('a backup that failed says when the next one is tried', async () => {
  begin();
  await eventually('the backups are known', () => service.state.newest !== undefined);
  await expect(service.make()).rejects.toBe(DENIED);
  const nextInMs = (service.state.nextAtMs ?? 0) - realClock.wallMs();
  const [notice] = notices;
  expect(notice).toMatchObject({ kind: 'failed', job: 'backup' });
  expect((notice as { readonly againInMs: number }).againInMs).toBeGreaterThanOrEqual(nextInMs);
});
