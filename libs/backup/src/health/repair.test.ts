/** A backup service whose destinations get damaged. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeEntryBody, type LogEntry, type CommitAnnouncement } from '@kvstore/contract';
import type { ConsensusPulls } from '@kvstore/replica';
import { LOG_START, logIndex, logTimeMs, nextChain, term, type Timers } from '@kvstore/std';
import { eventually, realTimers, rethrow, succeeds } from '@kvstore/testing';
import { BackupError } from '../backup-error.ts';
import { BackupKey } from '../objects/backup-key.ts';
import { type BackupRecord, fileHashesOf } from '../repository/backup-record.ts';
import { pieceName } from '../repository/log-archive.ts';
import { CLUSTER, recordOf, sha256Of, store } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { entriesSince } from '../scratch/entries-since.ts';
import { BackupService } from '../service/backup-service.ts';
import { Jobs } from '../service/jobs.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const KEY = new BackupKey(Buffer.alloc(32, 1));
const SHARED = `${CLUSTER}/files/${sha256Of('shared')}`;
const pieceOf = (index: number): string =>
  `${CLUSTER}/${pieceName({ first: logIndex(index), last: logIndex(index) })}`;
const timers: Timers = {
  endOfTurn: (callback) => realTimers.endOfTurn(callback),
  after: (ms, callback) => realTimers.after(ms / 200, callback),
  every: (ms, callback) => realTimers.every(ms / 200, callback),
};

type Place = 'first' | 'copy';

let folder: string;
let targets: Record<Place, MemoryTarget>;
let entries: LogEntry[];
/** The cluster has compacted its log before this entry. */
let firstIndex: number;
let hasSource: boolean;
let hasScratch: boolean;
let nowMs: number;
let service: BackupService;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kvstore-backup-'));
  targets = { first: new MemoryTarget(), copy: new MemoryTarget() };
  entries = [];
  firstIndex = 1;
  hasSource = true;
  hasScratch = true;
  nowMs = Date.parse('2026-01-01T02:00:00Z');
  append();
  await start();
  while (entries.length < 4) {
    append();
    await eventually('the entry is archived', () => service.state.archived === entries.length);
  }
  await service.verifyAll();
});
afterEach(async () => {
  await service.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

async function start(key = KEY): Promise<void> {
  const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs };
  const retention = { daily: 1, weekly: 0, monthly: 0, timeZone: 'UTC' };
  const pull = async (_: string, from: number) => ({
    entries: from < firstIndex ? [] : entries.slice(from - 1),
    firstIndex,
  });
  service = new BackupService({
    target: targets.first,
    copy: { target: targets.copy, retention },
    retention,
    timers,
    clock,
    jobs: new Jobs(clock),
    archive: undefined,
    keys: [key],
    clusterId: CLUSTER,
    savedClaimPath: join(folder, 'history.json'),
    location: 'here',
    fetchConfirmedCommitIndex: async () => entries.length,
    pulls: { nodes: ['node-1'], pull, report: () => undefined } as unknown as ConsensusPulls,
    latestAnnouncement: () =>
      ({ commitIndex: logIndex(entries.length), epoch: 0 }) as CommitAnnouncement,
    maker: { make },
    schedule: undefined,
    verify,
    onNotice: () => undefined,
    onFatal: rethrow,
  });
  service.start();
  await eventually('the state is known', () => healthOf('first').isRestorable !== undefined);
}

function append(): void {
  const last = entries.at(-1) ?? LOG_START;
  const index = logIndex(last.index + 1);
  const body = encodeEntryBody({ stamp: logTimeMs(nowMs), epoch: 0 }, []);
  const chain = nextChain(last.chain, index, term(1), 1, body);
  entries.push({ index, term: term(1), kind: 1, chain, body });
}

async function make(repository: Repository) {
  if (!hasSource) throw new BackupError('NO_SOURCE', 'no storage serves', 'Wait.');
  nowMs += 1_000;
  const { index, chain } = entries.at(-1)!;
  const contents = [`manifest ${nowMs}`, 'shared'];
  const position = { index, term: term(1), chain };
  const record = { ...recordOf(new Date(nowMs).toISOString(), index, contents), position };
  await store(repository, record, contents);
  return { record, sentBytes: 1 };
}

async function verify(backup: BackupRecord, { files }: Repository) {
  if (!hasScratch) throw new BackupError('SCRATCH_FAILED', 'the disk is full', 'Make space.');
  for (const sha256 of fileHashesOf(backup)) await Array.fromAsync(files.get(sha256));
  return { keys: 1, compared: 1, differing: 0, differences: [] };
}

const healthOf = (place: Place) =>
  (place === 'first' ? service.state : service.state.copy!).health!;
const repositoryOf = (place: Place) => new Repository(targets[place], CLUSTER, [KEY]);
const backupsOf = async (place: Place) => (await repositoryOf(place).backups.list()).backups;

function truncate(place: Place, path: string): void {
  const { objects } = targets[place];
  objects.set(path, objects.get(path)!.subarray(0, -1));
}

/** Reads what a restore of the latest state reads. */
async function expectRestorable(place: Place): Promise<void> {
  const newest = (await backupsOf(place))[0]!;
  await verify(newest, repositoryOf(place));
  const log = await Array.fromAsync(entriesSince(repositoryOf(place), newest));
  expect(newest.position.index + log.length).toBe(entries.length);
  const point = { backup: newest.id, position: { index: entries.length } };
  expect(healthOf(place)).toMatchObject({ isRestorable: true, point });
}

describe.each(['first', 'copy'] as const)('in the %s destination', (place) => {
  test.each([
    ['a file', [SHARED]],
    ['two pieces of the log', [pieceOf(2), pieceOf(4)]],
  ])('a verification repairs damage to %s', async (_, paths) => {
    for (const path of paths) truncate(place, path);
    await service.verifyAll();
    await expectRestorable(place);
    expect(healthOf(place).repaired?.message).toContain('is truncated');
  });

  test.each([
    ['file', SHARED],
    ['piece of the log', pieceOf(3)],
    ['end of the log', pieceOf(4)],
  ])('a missing %s is repaired automatically', async (_, path) => {
    targets[place].objects.delete(path);
    nowMs += MINUTE_MS;
    await eventually('it is repaired', () => succeeds(expectRestorable(place)));
  });

  test('a verification fails until the latest write is archived', async () => {
    targets[place].onChange = (_, path) => {
      if (path.includes('/log/')) throw new BackupError('TARGET_FULL', 'it is full', 'Make space.');
    };
    append();
    await service.verifyAll();
    expect(healthOf(place)).toMatchObject({ isRestorable: false, error: { code: 'TARGET_FULL' } });
    expect(healthOf('copy').isRestorable).toBe(false);
    targets[place].onChange = () => {};
    // A write that began while the destination was full can still fail one verification.
    await eventually('a verification succeeds', async () => {
      await service.verifyAll();
      return healthOf(place).isRestorable === true;
    });
    await expectRestorable(place);
  });

  test('the last good backup expires only when a newer one is proven', async () => {
    const [{ id }] = (await backupsOf(place)) as [BackupRecord];
    const target = targets[place];
    const put = target.put.bind(target);
    target.put = async (path, parts) => {
      await put(path, parts);
      if (path.includes('/files/')) truncate(place, path);
    };
    nowMs += 3 * DAY_MS;
    await service.make();
    await service.verifyAll();
    expect(healthOf(place)).toMatchObject({ isRestorable: false, point: { backup: id } });
    expect((await backupsOf(place)).at(-1)?.id).toBe(id);
    target.put = put;
    await service.verifyAll();
    await expectRestorable(place);
    expect((await backupsOf(place)).at(-1)?.id).not.toBe(id);
  });
});

test('a trial restore that cannot run proves nothing, and is repeated', async () => {
  hasScratch = false;
  await service.verifyAll();
  expect(healthOf('first')).toMatchObject({
    isRestorable: false,
    error: { code: 'SCRATCH_FAILED' },
  });
  hasScratch = true;
  nowMs += MINUTE_MS;
  await eventually('it is proven', () => healthOf('first').isRestorable === true);
});

test.each(['missing', 'damaged'])('a %s piece stays a gap after a new backup', async (harm) => {
  const times: number[] = [];
  const archiveOne = async (): Promise<void> => {
    times[entries.length + 1] = nowMs += 1_000;
    append();
    await eventually('the entry is archived', () => service.state.archived === entries.length);
  };
  while (entries.length < 7) await archiveOne();
  await service.verifyAll();
  firstIndex = 8;
  if (harm === 'missing') targets.first.objects.delete(pieceOf(6));
  else truncate('first', pieceOf(6));
  await service.verifyAll();
  await archiveOne();
  await service.verifyAll();
  expect(service.state.ranges).toMatchObject([
    { toMs: times[5]! - 1, endsAtGap: true },
    { fromMs: times[8], toMs: times[8], endsAtGap: false },
  ]);
  expect(service.state.copy?.ranges).toMatchObject([{ toMs: times[8], endsAtGap: false }]);
});

test('a gap that the cluster cannot fill is closed by a new backup', async () => {
  firstIndex = 5;
  targets.first.objects.delete(pieceOf(3));
  await service.verifyAll();
  await expectRestorable('first');
});

test('damage is remembered after a restart, and repaired when the cluster serves again', async () => {
  hasSource = false;
  truncate('first', SHARED);
  await service.verifyAll();
  await service.stop();
  await start();
  await eventually('the repair has failed', () => service.state.error?.code === 'NO_SOURCE');
  expect(service.state).toMatchObject({ newest: undefined, health: { isRestorable: false } });
  hasSource = true;
  nowMs += MINUTE_MS;
  await eventually('it is repaired', () => healthOf('first').isRestorable === true);
  await expectRestorable('first');
  expect(service.state).toMatchObject({ made: 1, health: { damagedBackups: [] } });
});

test('a wrong key is reported, and replaces no file', async () => {
  await service.stop();
  await start(new BackupKey(Buffer.alloc(32, 2)));
  await eventually('it is reported', () => healthOf('first').error?.code === 'WRONG_KEY');
  await service.verifyAll();
  expect(service.state.made).toBe(0);
  await service.stop();
  await start();
  await eventually('the right key proves it', () => healthOf('first').isRestorable === true);
  await expectRestorable('first');
});

test('a full copy stays unrestorable while the copier tries again', async () => {
  const healthAtWrites: unknown[] = [];
  targets.copy.onChange = (_, path) => {
    if (!path.includes('/log/')) return;
    healthAtWrites.push(healthOf('copy'));
    throw new BackupError('TARGET_FULL', 'it is full', 'Make space.');
  };
  append();
  await service.verifyAll();
  await service.verifyAll();
  expect(healthAtWrites.at(-1)).toMatchObject({
    isRestorable: false,
    error: { code: 'TARGET_FULL' },
  });
});
