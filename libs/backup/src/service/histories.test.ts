/**
 * Tests stores that are copied and rolled back, and share one target. Each has a log in memory and
 * a real backup service.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeEntryBody, type LogEntry, type CommitAnnouncement } from '@kvstore/contract';
import type { ConsensusPulls } from '@kvstore/replica';
import {
  LOG_START,
  logIndex,
  logTimeMs,
  nextChain,
  SeededRandom,
  term,
  type Timers,
} from '@kvstore/std';
import { eventually, realClock, realTimers, rethrow } from '@kvstore/testing';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import { CLUSTER, recordOf, store } from '../repository/records.test-support.ts';
import { historyIdsIn, Repository } from '../repository/repository.ts';
import { entriesSince } from '../scratch/entries-since.ts';
import { findSourceCluster } from '../restore/restore-source.ts';
import type { BackupNotice } from './backup-notice.ts';
import { BackupService } from './backup-service.ts';
import { Jobs } from './jobs.ts';

const timers: Timers = {
  endOfTurn: (callback) => realTimers.endOfTurn(callback),
  after: (ms, callback) => realTimers.after(ms / 100, callback),
  every: (ms, callback) => realTimers.every(ms / 100, callback),
};
const DAY_MS = 86_400_000;

let target: MemoryTarget;
let folder: string;
let stores: Store[];
/** Each backup is a day younger than the one before, and all are old enough to be removed. */
let backupMs: number;

beforeEach(() => {
  [target, stores, backupMs] = [new MemoryTarget(), [], Date.UTC(2000, 0)];
  folder = mkdtempSync(join(tmpdir(), 'kvstore-histories-'));
});
afterEach(async () => {
  await Promise.all(stores.map((each) => each.stop()));
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

class Store {
  readonly name = `store-${stores.push(this)}`;
  readonly notices: BackupNotice[] = [];
  entries: LogEntry[] = [];
  /** The log has been compacted before this index. */
  firstIndex = 1;
  hasLeader = true;
  clusterId = CLUSTER;
  service: BackupService | undefined;

  get end() {
    const { index, term: at, chain } = this.entries.at(-1) ?? LOG_START;
    return { index, term: at, chain };
  }

  get state() {
    return this.service!.state;
  }

  /** The codes of the notices that the store has reported about its history. */
  get reported(): string[] {
    return this.notices.flatMap((each) => (each.kind === 'history-lost' ? each.error.code : []));
  }

  write(count = 1): this {
    for (let n = 0; n < count; n++) {
      const index = logIndex(this.end.index + 1);
      const body = encodeEntryBody({ stamp: logTimeMs(stores.indexOf(this)), epoch: 0 }, []);
      const chain = nextChain(this.end.chain, index, term(1), 1, body);
      this.entries.push({ index, term: term(1), kind: 1, chain, body });
    }
    return this;
  }

  /** Copies the store, like `cp -a` of its data directory. */
  copy(): Store {
    const copy = new Store();
    [copy.entries, copy.firstIndex] = [[...this.entries], this.firstIndex];
    const note = join(folder, this.name);
    if (existsSync(note)) cpSync(note, join(folder, copy.name));
    return copy;
  }

  start(): this {
    const pull = (_: string, from: number) => {
      const entries = from < this.firstIndex ? [] : this.entries.slice(from - 1);
      return Promise.resolve({ entries, firstIndex: this.firstIndex });
    };
    this.service = new BackupService({
      target,
      timers,
      keys: [],
      clusterId: this.clusterId,
      clock: realClock,
      archive: undefined,
      savedClaimPath: join(folder, this.name),
      location: this.name,
      jobs: new Jobs(realClock),
      schedule: undefined,
      verify: undefined,
      pulls: { nodes: ['node-1'], pull, report: () => undefined } as unknown as ConsensusPulls,
      latestAnnouncement: () =>
        ({ commitIndex: this.end.index, chain: this.end.chain, epoch: 0 }) as CommitAnnouncement,
      fetchConfirmedCommitIndex: () => Promise.resolve(this.hasLeader ? this.end.index : undefined),
      maker: {
        make: async (repository) => {
          const time = new Date((backupMs += DAY_MS)).toISOString();
          const record = { ...recordOf(time, this.end.index, [time]), position: this.end };
          await repository.writeAbout({ name: 'shop', version: 'test' });
          await store(repository, record, [time]);
          return { record, sentBytes: 1 };
        },
      },
      retention: { daily: 1, weekly: 0, monthly: 0, timeZone: 'UTC' },
      onNotice: (notice) => this.notices.push(notice),
      onFatal: rethrow,
    });
    this.service.start();
    return this;
  }

  async stop(): Promise<void> {
    await this.service?.stop();
    this.service = undefined;
  }

  /** Resolves when the service reports no backlog, and its history restores to the store's current state. */
  async archived(): Promise<this> {
    await eventually(`${this.name} is archived`, async () => {
      const { history, archived, lag } = this.state;
      if (history === undefined || archived !== this.end.index || lag.entries > 0) return false;
      return (await restored(history).catch(() => undefined)) === this.end.chain;
    });
    return this;
  }

  async backUpAndPrune(): Promise<void> {
    const prunes = (): number => this.notices.filter(({ kind }) => kind === 'removed').length;
    await eventually('no job runs', () => this.state.running === undefined);
    const before = prunes();
    await this.service!.make();
    await eventually('old backups are removed', () => prunes() > before);
  }
}

/** The chain at the end of a history, from its newest backup on. Throws if its log is not one chain. */
async function restored(history: string): Promise<number | undefined> {
  const repository = new Repository(target, history, []);
  const [backup] = (await repository.backups.list()).backups;
  if (backup === undefined) return undefined;
  let { chain } = backup.position;
  for await (const entry of entriesSince(repository, backup)) {
    chain = nextChain(chain, entry.index, entry.term, entry.kind, entry.body);
    if (chain !== entry.chain) throw new Error(`entry ${entry.index} of ${history} is foreign`);
  }
  return chain;
}

/** A store that ran with backups, and is stopped. */
async function stopped(): Promise<Store> {
  const first = await new Store().write(2).start().archived();
  await (await first.write(2).archived()).stop();
  return first;
}

const pathsOf = (history: string): string[] =>
  [...target.objects.keys()].filter((path) => path.startsWith(history));

test('a restarted store continues its history', async () => {
  const again = await (await stopped()).write().start().archived();
  expect(again.state).toMatchObject({ history: CLUSTER, made: 0, failed: 0 });
  expect(await historyIdsIn(target)).toEqual([CLUSTER]);
});

test.each([
  ['shorter than the archive', 1, false],
  ['as long as the archive', 3, false],
  ['longer than the archive', 9, false],
  ['cut just after the end of the archive', 4, true],
  ['cut far after the end of the archive', 9, true],
])(
  'a store that was rolled back, with a log %s, begins another history',
  async (_, writes, isCut) => {
    const abandoned = await stopped();
    const old = abandoned.copy();
    await (await abandoned.write(3).start().archived()).stop();
    const before = new Map(target.objects);
    old.write(writes);
    if (isCut) old.firstIndex = old.end.index;
    await (await old.start().archived()).write().archived();
    expect(old.reported).toEqual(['NEW_HISTORY']);
    expect(old.state).toMatchObject({ made: 1, failed: 1, forkedAtMs: expect.any(Number) });
    for (const [path, bytes] of before) expect(target.objects.get(path)).toBe(bytes);
    expect(await restored(CLUSTER)).toBe(abandoned.end.chain);

    const { history } = old.state;
    await old.stop();
    expect((await old.write().start().archived()).state).toMatchObject({ history, failed: 0 });
    expect(await old.service!.ownHistoryId()).toBe(history);
  },
);

/** Retries, because with the fast timers of these tests a listing times out on a busy machine. */
async function backupsOf({ service }: Store): Promise<unknown> {
  let backups: unknown;
  await eventually('the backups are listed', async () => {
    backups = (await service!.list().catch(() => undefined))?.backups;
    return backups !== undefined;
  });
  return backups;
}

/** Converts the note of a stopped service to the format of version 0.3. */
function dropClusterIdFromNote({ name }: Store): void {
  const path = join(folder, name);
  const note = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...note, clusterId: undefined }));
}

test.each([
  ['this version', false],
  ['version 0.3', true],
])('a service with a note of %s keeps a new store apart from the former one', async (_, isOld) => {
  const next = (await stopped()).copy();
  if (isOld) dropClusterIdFromNote(next);
  const before = new Map(target.objects);
  [next.clusterId, next.entries] = ['f'.repeat(32), []];
  const { service } = next.write().start();
  expect(await backupsOf(next)).toEqual([]);
  await (await next.archived()).backUpAndPrune();
  expect(next.state).toMatchObject({ history: next.clusterId, failed: 0 });
  for (const [path, bytes] of before) expect(target.objects.get(path)).toBe(bytes);

  const clusterId = await service!.ownHistoryId();
  const options = { target, keys: [], clusterId, isNew: true, prefersOwn: false, from: undefined };
  expect(await findSourceCluster(options)).toMatchObject({ id: CLUSTER });
});

test('a note of version 0.3 still names the history that a copy has begun', async () => {
  const original = await stopped();
  const copy = original.copy();
  await (await original.write().start().archived()).stop();
  const { history } = (await copy.write().start().archived()).state;
  await copy.stop();
  dropClusterIdFromNote(copy);
  copy.write(2).firstIndex = copy.end.index;
  expect(await copy.start().service!.ownHistoryId()).toBe(history);
});

test('a restore asks which history to use, and names the writer of each', async () => {
  const original = await stopped();
  const copy = original.copy();
  await original.write().start().archived();
  await copy.write().start().archived();
  const options = { target, keys: [], clusterId: 'f'.repeat(32), isNew: true, prefersOwn: false };
  const refusal = findSourceCluster({ ...options, from: undefined });
  await expect(refusal).rejects.toMatchObject({ code: 'SEVERAL_CLUSTERS' });
  for (const { name } of [original, copy]) await expect(refusal).rejects.toThrow(name);
  const from = copy.state.history;
  expect((await findSourceCluster({ ...options, from })).backups[0]?.position).toEqual(copy.end);
  expect((await findSourceCluster({ ...options, from })).warnings).toEqual([]);
  expect((await findSourceCluster({ ...options, from: CLUSTER })).warnings).toEqual([
    expect.stringContaining(`branched from the restored one: ${from}`),
  ]);
  await eventually('the original notices', () =>
    original.notices.some(({ kind }) => kind === 'copy-found'),
  );
  expect(original.state).toMatchObject({ history: CLUSTER, forkedAtMs: copy.state.forkedAtMs });
});

test('a running store that loses its history to a copy continues in a new history', async () => {
  const original = await (await stopped()).start().archived();
  const copy = await original.copy().write().start().archived();
  await eventually('it notices while idle', () => original.reported.includes('NEW_HISTORY'));
  await original.write().archived();
  expect(original.reported[0]).toBe('SECOND_WRITER');
  await copy.write().archived();
});

test('retention spares the other history and the past of both, until the other is removed', async () => {
  const original = await stopped();
  const copy = original.copy();
  await original.write().start().archived();
  await copy.write().start().archived();
  await eventually('its jobs are done', () => copy.notices.some(({ kind }) => kind === 'removed'));
  const other = copy.state.history!;
  const [shared, copied] = [pathsOf(CLUSTER), pathsOf(other)];
  for (let n = 0; n < 3; n++) await (await original.write().archived()).backUpAndPrune();
  expect(pathsOf(CLUSTER)).toEqual(expect.arrayContaining(shared));
  expect(pathsOf(other)).toEqual(copied);
  expect(await backupsOf(original)).toHaveLength(2);
  expect(pathsOf(`${CLUSTER}/log/`)).toEqual(shared.filter((path) => path.includes('/log/')));

  await copy.stop();
  for (const path of copied) target.objects.delete(path);
  await original.backUpAndPrune();
  expect(await backupsOf(original)).toHaveLength(1);
  expect(original.state.forkedAtMs).toBeUndefined();
});

test('a piece that arrives after its writer lost the claim does not replace that of the new writer', async () => {
  const original = await (await stopped()).start().archived();
  const copy = original.copy();
  const [held, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const put = target.put.bind(target);
  target.put = async (path, parts) => {
    if (path.includes('/log/')) {
      target.put = put;
      held.resolve();
      await released.promise;
    }
    return put(path, parts);
  };
  original.write();
  await held.promise;
  await (await copy.write().start().archived()).write().archived();
  released.resolve();
  await original.archived();
  await copy.archived();
  expect([copy.state.history, await restored(CLUSTER)]).toEqual([CLUSTER, copy.end.chain]);
});

test.each([1, 9])('an archive without a claim is continued, log from %i on', async (firstIndex) => {
  const upgraded = new Store().write(2);
  const repository = new Repository(target, CLUSTER, []);
  await store(repository, { ...recordOf('1999-01-01', 2), position: upgraded.end });
  const piece = { first: logIndex(3), last: logIndex(4) };
  await repository.log.put(piece, encodeEntries(upgraded.write(2).entries.slice(2)));
  upgraded.write(6).firstIndex = firstIndex;
  await upgraded.start().archived();
  expect([upgraded.state.history, upgraded.reported]).toEqual([CLUSTER, []]);
});

test('after a gap in the log a store continues the history that it claimed last', async () => {
  const paused = (await stopped()).write(5);
  paused.firstIndex = paused.end.index;
  expect((await paused.start().archived()).state).toMatchObject({ history: CLUSTER, made: 1 });
});

test('another node of the cluster takes the history over', async () => {
  const next = new Store();
  const first = await stopped();
  next.entries = first.write().entries;
  expect((await next.start().archived()).state).toMatchObject({ history: CLUSTER, failed: 0 });
  await next.stop();
  expect(await first.start().service!.wasTakenOver()).toBe(true);
  await first.stop();
  expect(await first.start().service!.wasTakenOver()).toBe(false);
});

test('a node that is cut off leaves the history to the one that has taken over', async () => {
  const cutOff = await (await stopped()).start().archived();
  cutOff.hasLeader = false;
  const next = await cutOff.copy().start().archived();
  const failures = (): number =>
    cutOff.notices.filter(({ kind }) => kind === 'archive-failed').length;
  await eventually('it has tried again', () => failures() >= 3);
  expect([cutOff.reported, next.reported]).toEqual([['SECOND_WRITER'], []]);
});

test('a cluster that is rolled back while its service runs begins another history', async () => {
  const running = await (await stopped()).start().archived();
  running.entries.length -= 1;
  await running.archived();
  expect(running.reported).toEqual(['NEW_HISTORY']);
});

test('an emptied destination is reported as a failure, and gets a full backup', async () => {
  const running = await (await stopped()).start().archived();
  target.objects.clear();
  await running.archived();
  expect(running.reported).toEqual(['ARCHIVE_LOST']);
  expect(running.state).toMatchObject({ history: CLUSTER, made: 1, failed: 1, error: undefined });
});

const seeds =
  process.env['SEED'] === undefined ? [1, 2, 3, 4, 5, 6] : [Number(process.env['SEED'])];

test.each(seeds)('seed %i: every store gets a history that restores to its state', async (seed) => {
  const random = new SeededRandom(seed);
  await stopped();
  for (let step = 0; step < 40; step++) {
    const one = stores[random.below(stores.length)]!;
    const action = random.below(8);
    if (action === 0 && stores.length < 4) one.copy();
    else if (one.service === undefined) one.write().start();
    else if (action === 1) await one.stop();
    else if (action === 2) one.service.make().catch(() => undefined);
    else if (action === 3) one.firstIndex = one.end.index;
    else one.write(1 + random.below(3));
    await new Promise<void>((resolve) => void timers.after(random.below(1_500), resolve));
  }
  const running = stores.filter(({ service }) => service !== undefined);
  for (const each of running) each.write();
  for (const each of [...running, ...running]) await each.archived();
  expect(new Set(running.map(({ state }) => state.history)).size).toBe(running.length);
  await Promise.all(stores.map((each) => each.stop()));
  const chains = stores.flatMap(({ entries }) => entries.map(({ chain }) => chain));
  for (const history of await historyIdsIn(target))
    expect(chains).toContain(await restored(history));
});
