import { join } from 'node:path';
import type { RestoreRequest } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { decodeUtf8, encodeUtf8, logIndex, SeededRandom } from '@kvstore/std';
import { longTest, realClock, realTimers, some } from '@kvstore/testing';
import { BackupError } from '../backup-error.ts';
import { UNCHECKED } from '../health/health-record.ts';
import { Inspection } from '../health/inspection.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { backupIdOf, type BackupRecord } from '../repository/backup-record.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import { Repository } from '../repository/repository.ts';
import {
  cleanUp,
  temporaryFolder,
  type TestBackup,
  TestHistory,
  thread,
} from '../scratch/history.test-support.ts';
import { AMPLE_ROOM, archive, MemoryCluster } from './memory-cluster.test-support.ts';
import { readCheckpoint, type RestoreCheckpoint } from './restore-checkpoint.ts';
import { RestoreProgress } from './restore-progress.ts';
import { KeyRefusedError } from './restore-target.ts';
import { runRestore } from './run-restore.ts';

const OLD = { id: '01234567-89ab-cdef-0123-456789abcdef', name: 'shop' };
const OTHER = { id: '11234567-89ab-cdef-0123-456789abcdef', name: 'shop' };
const NEW = '21234567-89ab-cdef-0123-456789abcdef';

const target = new MemoryTarget();
let history: TestHistory;
let records: readonly BackupRecord[];
let cluster: MemoryCluster;
let room = AMPLE_ROOM;
let own: { clusterId: string; archiveError?: Error } = { clusterId: NEW };

beforeAll(async () => {
  history = await TestHistory.begin(11);
  const backups: TestBackup[] = [];
  for (let n = 0; n < 3; n++) {
    await history.write(100);
    backups.push(await history.backup());
  }
  await history.write(60);
  records = await archive(target, OLD, history, backups);
});
beforeEach(() => {
  cluster = new MemoryCluster();
  room = AMPLE_ROOM;
  own = { clusterId: NEW };
});
afterAll(async () => {
  await history.close();
  await cleanUp();
});

/** Starts a restore, or resumes from the note in `folder`. */
async function restore(
  request: Partial<RestoreRequest>,
  folder = temporaryFolder(),
  from = target,
): Promise<RestoreCheckpoint> {
  const path = join(folder, 'restore.json');
  // The clock starts long before any key expires. It advances so that the note is written
  // periodically.
  let nowMs = 0;
  const clock = { ...realClock, wallMs: () => (nowMs += 100) };
  const state = { since: '', phase: 'waiting', done: 0, keys: 0, expiredKeys: 0, leasedKeys: 0 };
  const note = { request: { kind: 'restore', replace: false, ...request }, state, savedMs: 0 };
  const progress = new RestoreProgress(
    path,
    (await readCheckpoint(path)) ?? (note as unknown as RestoreCheckpoint),
    clock,
  );
  await runRestore({
    target: from,
    keys: [],
    clusterId: own.clusterId,
    archiveError: () => own.archiveError,
    cluster,
    isEncrypted: false,
    room,
    progress,
    scratch: {
      folder: join(folder, 'scratch'),
      features: APPLY_FEATURES,
      timers: realTimers,
      clock,
      thread,
    },
    signal: new AbortController().signal,
  });
  return progress.checkpoint;
}

test.each(some([1, 2, 3, 4, 5, 6], 1))(
  'interrupted at random points, a random revision is restored as it was (%i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const first = records[0]!.revision;
    const revision = first + random.below(history.revision - first + 1);
    const folder = temporaryFolder();
    let interruptions = 0;
    let done: RestoreCheckpoint | undefined;
    while (done === undefined) {
      const last = cluster.puts + 1 + random.below(5);
      cluster.onPut = (puts) => {
        if (puts >= last && interruptions < 5) throw new Error('killed');
      };
      try {
        done = await restore({ revision }, folder);
      } catch (error) {
        if ((error as Error).message !== 'killed') throw error;
        interruptions += 1;
      }
    }
    const expected = history.at(revision);
    expect(await cluster.lines()).toEqual(expected);
    expect(interruptions).toBeGreaterThan(0);
    const { state } = done;
    expect(state).toMatchObject({ phase: 'done', keys: expected.length });
    expect(state.leasedKeys).toBe(history.leasedAt(revision));
    expect(state.source).toMatchObject({ clusterId: OLD.id, revision });
    expect(cluster.present).toBeGreaterThan(revision + 1_000_000_000);
  },
);

test('the latest state replaces no keys while the archive is failing, unless it is named', async () => {
  await restore({});
  own = { clusterId: OLD.id, archiveError: new Error('the folder is full') };
  await expect(restore({ replace: true })).rejects.toMatchObject({
    message: expect.stringContaining(
      'later writes would be lost for good: the folder is full',
    ) as string,
    remedy: expect.stringContaining(`--revision ${history.revision}`) as string,
  });
  expect((await restore({ replace: true, revision: history.revision })).state.phase).toBe('done');
});

test('only what differs is changed, and a dry run counts it first', async () => {
  const request = { backup: records[0]!.id, from: OLD.id, replace: true };
  await restore(request);
  const [wrong = '', missing = ''] = cluster.keys.keys();
  const key = cluster.keys.get(wrong)!;
  cluster.keys.set(wrong, { ...key, contentType: 'wrong' });
  cluster.keys.delete(missing);
  cluster.keys.set('more\0k', { ...key, namespace: 'more', key: encodeUtf8('k') });
  const [before, { puts, present }] = [await cluster.lines(), cluster];
  const counts = { writtenKeys: 2, deletedKeys: 1 };
  expect((await restore({ ...request, kind: 'restore-preview' })).state).toMatchObject(counts);
  expect([await cluster.lines(), cluster.present]).toEqual([before, present]);
  expect((await restore(request)).state).toMatchObject(counts);
  expect([await cluster.lines(), cluster.puts]).toEqual([
    history.at(records[0]!.revision),
    puts + 2,
  ]);
});

describe('a restore with the plan of a dry run', () => {
  const request = () => ({ backup: records[0]!.id, from: OLD.id, replace: true });
  const planOf = async (range = {}) =>
    (await restore({ ...request(), ...range, kind: 'restore-preview' })).state.plan;
  const addKey = (name: string) => {
    const [like] = cluster.keys.values();
    cluster.keys.set(`more\0${name}`, { ...like!, namespace: 'more', key: encodeUtf8(name) });
  };
  beforeEach(() => restore(request()));

  test('is refused if it would change other keys, even as many', async () => {
    addKey('a');
    const expectedPlan = await planOf();
    cluster.keys.delete('more\0a');
    addKey('b');
    await expect(restore({ ...request(), expectedPlan })).rejects.toMatchObject({
      code: 'PLAN_CHANGED',
      message: expect.stringContaining('write 0 keys and delete 1 key') as string,
    });
    expect(cluster.keys.has('more\0b')).toBe(true);
  });

  longTest()('resumes, although its own changes have altered the plan', async () => {
    cluster.keys.clear();
    const [confirmed, folder] = [{ ...request(), expectedPlan: await planOf() }, temporaryFolder()];
    const last = cluster.puts + 5;
    cluster.onPut = (puts) => {
      if (puts >= last) throw new Error('killed');
    };
    await expect(restore(confirmed, folder)).rejects.toThrow('killed');
    cluster.onPut = () => undefined;
    await restore(confirmed, folder);
    expect(await cluster.lines()).toEqual(history.at(records[0]!.revision));
  });

  longTest()('may empty a range that the backup lacks, which is otherwise refused', async () => {
    const range = { ...request(), namespace: 'more' };
    await expect(planOf(range)).rejects.toMatchObject({ code: 'NO_KEYS' });
    addKey('a');
    const expectedPlan = await planOf(range);
    await expect(restore(range)).rejects.toMatchObject({
      code: 'EMPTY_SOURCE',
      remedy: expect.stringContaining(`--plan ${expectedPlan}`) as string,
    });
    expect((await restore({ ...range, expectedPlan })).state.deletedKeys).toBe(1);
  });
});

test.each(['inStore', 'forScratch'])('without room %s, nothing is changed', async (place) => {
  room = { ...AMPLE_ROOM, [place]: async () => 100 };
  await expect(restore({})).rejects.toMatchObject({
    code: 'NO_SPACE',
    message: expect.stringMatching(
      /needs about .+ of disk space, and 100 .+ can be spared/,
    ) as string,
  });
  expect([cluster.present, cluster.marks.size]).toEqual([0, 0]);
});

test('a key that is refused midway is left out, and named with the way back', async () => {
  cluster.present = 7;
  cluster.onPut = (puts) => {
    if (puts === 2) throw new KeyRefusedError('REFUSED', 'the quota is full', 'Raise it.');
  };
  const folder = temporaryFolder();
  const error = await restore({ from: OLD.id }, folder).catch((thrown: unknown) => thrown);
  const restored = await cluster.lines();
  const missing = history.at(history.revision).filter((line) => !restored.includes(line));
  const note = (await readCheckpoint(join(folder, 'restore.json')))!;
  expect([missing.length, cluster.marks.size]).toEqual([1, 1]);
  const progress = new RestoreProgress('', note, realClock);
  progress.fail(error as BackupError);
  expect(progress.checkpoint.state.trouble).toEqual({
    code: 'REFUSED',
    message: expect.stringContaining(`except 1 of ${restored.length + 1} changes`),
    remedy: expect.stringContaining(`--from ${NEW} --revision 7 --replace`),
  });
  // Run again, it needs no `replace`, and writes only that key.
  const { state } = await restore({ from: OLD.id });
  expect([state.writtenKeys, cluster.marks.size]).toEqual([1, 0]);
});

test('a part of another cluster skips its ids in a cluster in use, and warns of lower revisions', async () => {
  cluster.present = 1;
  const { state } = await restore({ namespace: 'a', from: OLD.id });
  expect(cluster.idBase).toBeGreaterThan(2 ** 40);
  expect(state.warnings).toEqual([expect.stringContaining('keeps its revisions')]);
});

test('an old point continues above the revision of the newest backup', async () => {
  const from = new MemoryTarget();
  const backup = await history.backup();
  const later = { ...backup, revision: 2 ** 50, logTime: backup.logTime + 1_000 };
  const [old] = await archive(from, OLD, history, [backup, later]);
  await restore({ backup: old!.id }, undefined, from);
  expect(cluster.present).toBeGreaterThan(2 ** 50);
});

test.each(some(['the log', 'the log after damage', 'the log before a backup that hides it'], 1))(
  'an old point continues above a skip of revisions in %s',
  async (where) => {
    const skipping = await TestHistory.begin(12);
    const backups = [await skipping.backup()];
    await skipping.write(5);
    const { revision } = skipping;
    const before = skipping.entries.length;
    await skipping.beginAnew(2 ** 50);
    if (where.endsWith('hides it')) backups.push({ ...(await skipping.backup()), revision });
    await skipping.close();
    const from = new MemoryTarget();
    const [old] = await archive(from, OLD, skipping, backups);
    if (where.endsWith('damage')) {
      const { log } = new Repository(from, OLD.id, []);
      const rest = { first: logIndex(before + 1), last: logIndex(skipping.entries.length) };
      await log.remove(await log.list(0));
      await log.put({ first: logIndex(1), last: logIndex(before) }, encodeEntries([]));
      await log.put(rest, encodeEntries(skipping.entries.slice(before)));
    }
    await restore({ backup: old!.id }, undefined, from);
    expect(cluster.present).toBeGreaterThan(2 ** 50);
  },
);

longTest()(
  'an old point continues above the revisions and ids that a failover skipped to',
  async () => {
    const advanced = await TestHistory.begin(12);
    const backups = [await advanced.backup()];
    await advanced.advance(2 ** 50);
    await advanced.close();
    const from = new MemoryTarget();
    const [old] = await archive(from, OLD, advanced, backups);
    await restore({ backup: old!.id }, undefined, from);
    expect(cluster.present).toBeGreaterThan(2 ** 50);
    expect(cluster.idBase).toBeGreaterThan(2 ** 50);
  },
);

test('the latest, a time and a backup alone are different points', async () => {
  await restore({});
  expect(await cluster.lines()).toEqual(history.at(history.revision));

  const { revision, logTime } = history.positions[250]!;
  cluster = new MemoryCluster();
  await restore({ time: new Date(logTime).toISOString() });
  const last = history.positions.findLast((each) => each.logTime === logTime)?.revision;
  expect(await cluster.lines()).toEqual(history.at(last ?? revision));

  cluster = new MemoryCluster();
  await restore({ backup: records[1]!.id });
  expect(await cluster.lines()).toEqual(history.at(records[1]!.revision));
});

/** A key that both states have keeps the later of its expiries. */
function withoutExpiries(lines: readonly string[]): string[] {
  return lines.map((line) => line.replace(/,"expiresAt":\d+/, ''));
}

test('a prefix is made equal to the backup, and nothing else is touched', async () => {
  await restore({});
  const before = await cluster.lines();
  const { present } = cluster;
  const isInside = (line: string): boolean => line.startsWith('a/k/0');
  await expect(restore({ namespace: 'a', prefix: 'k/0', from: OLD.id })).rejects.toMatchObject({
    code: 'NOT_EMPTY',
    message: expect.stringMatching(/namespace a has \d+ keys? that begins? with "k\/0"/) as string,
    remedy: expect.stringContaining('--replace') as string,
  });
  expect(await cluster.lines()).toEqual(before);

  const { revision } = records[0]!;
  await restore({ namespace: 'a', prefix: 'k/0', from: OLD.id, revision, replace: true });
  const then = history.at(revision).filter(isInside);
  const outside = before.filter((line) => !isInside(line));
  const after = await cluster.lines();
  expect(after.filter((line) => !isInside(line))).toEqual(outside);
  expect(withoutExpiries(after.filter(isInside))).toEqual(withoutExpiries(then));
  expect(cluster.present).toBeLessThan(present + 1_000);
});

longTest()('keys of a cluster stay without replace, and go with it', async () => {
  await restore({ revision: records[0]!.revision });
  const before = await cluster.lines();
  await expect(restore({ from: OLD.id })).rejects.toMatchObject({
    code: 'NOT_EMPTY',
    message: expect.stringContaining(`has ${before.length} keys`) as string,
  });
  expect(await cluster.lines()).toEqual(before);
  await restore({ from: OLD.id, replace: true });
  expect(withoutExpiries(await cluster.lines())).toEqual(
    withoutExpiries(history.at(history.revision)),
  );
});

longTest()(
  'the last good backup is proven and restored after any number of damaged ones',
  async () => {
    const from = new MemoryTarget();
    const [good] = await archive(from, OLD, history, [await history.backup()]);
    const repository = new Repository(from, OLD.id, []);
    for (let n = 1; n <= 8; n++) {
      const timeMs = Date.parse(good!.time) + n * 1_000;
      const manifest = String(n).repeat(64);
      from.objects.set(`${OLD.id}/files/${manifest}`, Buffer.from('damaged'));
      await repository.backups.finish({
        ...good!,
        id: backupIdOf(timeMs, good!.revision),
        time: new Date(timeMs).toISOString(),
        manifest,
      });
    }
    const health = await new Inspection(repository, UNCHECKED).run({}, 0);
    const { state } = await restore({}, undefined, from);
    expect([health.point?.backup, state.source?.backup]).toEqual([good!.id, good!.id]);
  },
);

longTest()('a backup with a missing part is passed over, and alone it is an error', async () => {
  const damaged = new MemoryTarget();
  for (const [path, bytes] of target.objects) damaged.objects.set(path, bytes);
  const older = new Set(records.slice(0, 2).flatMap(({ files }) => files.map((f) => f.sha256)));
  const part = records[2]!.files.find(({ sha256 }) => !older.has(sha256))!.sha256;
  damaged.objects.delete(`${OLD.id}/files/${part}`);
  const only = restore({ backup: records[2]!.id }, undefined, damaged);
  await expect(only).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect([cluster.puts, cluster.present]).toEqual([0, 0]);
  await expect(restore({ backup: '20260101T000000Z-1' })).rejects.toMatchObject({
    message: expect.stringContaining('no complete backup 20260101T000000Z-1') as string,
    remedy: expect.stringContaining(records[2]!.id) as string,
  });
  const { state } = await restore({}, undefined, damaged);
  expect(state.source?.backup).toBe(records[1]!.id);
  expect(state.warnings).toContainEqual(
    expect.stringMatching(`^The backup ${records[2]!.id} was skipped: .* have the same data`),
  );
  expect(await cluster.lines()).toEqual(history.at(history.revision));
});

longTest()('a restore warns of the writes that only a damaged backup has', async () => {
  const damaged = new MemoryTarget();
  const older = new Set(records.slice(0, 2).flatMap(({ files }) => files.map((f) => f.sha256)));
  const part = records[2]!.files.find(({ sha256 }) => !older.has(sha256))!.sha256;
  for (const [path, bytes] of target.objects) {
    if (!path.includes('/log/') && !path.endsWith(part)) damaged.objects.set(path, bytes);
  }
  const { state } = await restore({}, undefined, damaged);
  expect(state.source?.revision).toBe(records[1]!.revision);
  expect(state.warnings).toContainEqual(
    expect.stringContaining(`to revision ${records[2]!.revision} are missing`),
  );
});

longTest()('a damaged end of the log is refused with the last revision that works', async () => {
  const damaged = new MemoryTarget();
  for (const [path, bytes] of target.objects) damaged.objects.set(path, bytes);
  const pieces = [...target.objects].filter(([path]) => path.includes('/log/'));
  const [path, bytes] = pieces.sort(([a], [b]) => a.localeCompare(b)).at(-1)!;
  damaged.objects.set(path, bytes.subarray(0, bytes.length >> 1));
  const refusal = (await restore({}, undefined, damaged).catch((e: unknown) => e)) as BackupError;
  expect(refusal.code).toBe('DAMAGED');
  const intact = Number(/`--revision (\d+)`/.exec(refusal.remedy)?.[1]);
  await restore({ revision: intact }, undefined, damaged);
  expect(await cluster.lines()).toEqual(history.at(intact));
});

longTest()('a restore warns of a backup whose record is damaged', async () => {
  const damaged = new MemoryTarget();
  for (const [path, bytes] of target.objects) damaged.objects.set(path, bytes);
  damaged.objects.set(`${OLD.id}/backups/${records[2]!.id}.json`, Buffer.from('{'));
  const { state } = await restore({}, undefined, damaged);
  expect(state.warnings).toContainEqual(
    expect.stringMatching(`cannot be read was skipped: .*${records[2]!.id}`),
  );
});

longTest()('a point outside of the archive is refused before anything changes', async () => {
  const first = records[0]!;
  const early = new Date(Date.parse(first.time) - 1).toISOString();
  const late = '2030-01-01T00:00:00.000Z';
  for (const [request, message] of [
    [{ time: early }, `${early} is before the first backup, which is from ${first.time}`],
    [{ revision: first.revision - 1 }, 'is before the first backup'],
    [{ time: late }, `${late} is after the end of the archived log`],
    [{ revision: history.revision + 1 }, 'is after the end of the archived log'],
  ] as const) {
    await expect(restore(request)).rejects.toMatchObject({
      code: 'OUT_OF_RANGE',
      message: expect.stringContaining(message) as string,
    });
  }
  expect([cluster.puts, cluster.present]).toEqual([0, 0]);
});

longTest().each([{ time: '2030-01-01T00:00:00.000Z' }, { revision: 1_000_000 }])(
  'after the end of the archive, %j is refused with the option that works',
  async (request) => {
    const refusal = (await restore(request).catch((error: unknown) => error)) as BackupError;
    const [, option, value] = /`--(time|revision) (\S+)`/.exec(refusal.remedy) ?? [];
    await restore(option === 'time' ? { time: value } : { revision: Number(value) });
    expect(await cluster.lines()).toEqual(history.at(history.revision));
  },
);

longTest()(
  'a revision before many backups of an empty cluster, which skipped it, is restored',
  async () => {
    const emptied = await TestHistory.begin(12);
    await emptied.write(60);
    const backups = [await emptied.backup()];
    await emptied.write(60);
    const { revision } = emptied;
    await emptied.beginAnew(1_000_000);
    const removed = emptied.positions.at(-2)!.revision;
    for (let n = 0; n < 6; n++) {
      await emptied.touch();
      const backup = await emptied.backup();
      // Sets the revision as a real record would, and spreads the times, which would otherwise fall
      // in the same second.
      backups.push({ ...backup, revision: removed, logTime: backup.logTime + n * 1_000 });
    }
    const from = new MemoryTarget();
    await archive(from, OLD, emptied, backups);
    await restore({ revision }, undefined, from);
    expect(await cluster.lines()).toEqual(emptied.at(revision));
    const skipped = restore({ revision: removed + 1, replace: true }, undefined, from);
    await expect(skipped).rejects.toMatchObject({
      message: expect.stringContaining(`there is no revision ${removed + 1}`) as string,
    });
    await emptied.close();
  },
);

longTest()('of several clusters one is named', async () => {
  const both = new MemoryTarget();
  for (const [path, bytes] of target.objects) both.objects.set(path, bytes);
  // A cluster without a backup does not count.
  await new Repository(both, OTHER.id, []).writeAbout({ name: 'shop', version: 'test' });
  await restore({ revision: records[0]!.revision }, undefined, both);
  const small = await TestHistory.begin(5);
  await small.write(10);
  await archive(both, OTHER, small, [await small.backup()]);
  await small.close();
  cluster = new MemoryCluster();
  for (const from of [undefined, 'shop']) {
    const refused = restore({ from }, undefined, both);
    await expect(refused).rejects.toThrow(BackupError);
    await expect(refused).rejects.toMatchObject({
      code: 'SEVERAL_CLUSTERS',
      message: expect.stringMatching(new RegExp(`${OLD.id}.*${OTHER.id}`)) as string,
    });
  }
  await restore({ from: OTHER.id }, undefined, both);
  expect(await cluster.lines()).toEqual(small.at(small.revision));
  cluster = new MemoryCluster();
  await expect(restore({ from: 'shoe' }, undefined, both)).rejects.toMatchObject({
    code: 'NOT_FOUND',
    message: expect.stringContaining('"shoe"') as string,
  });
});

longTest()('a part comes from the own backups only if they can be meant', async () => {
  const own = await TestHistory.begin(5);
  const backups = [await own.backup()];
  await own.write(40);
  const both = new MemoryTarget();
  for (const [path, bytes] of target.objects) both.objects.set(path, bytes);
  await archive(both, { id: NEW, name: 'shop' }, own, backups);
  await own.close();

  await restore({ namespace: 'z' }, undefined, both);
  const { puts } = cluster;
  for (const point of [
    {},
    // For these points, this cluster's own backups have no matching keys, or do not cover the
    // point.
    { time: new Date(backups[0]!.logTime).toISOString(), prefix: 'none' },
    { revision: history.revision },
    { backup: records[1]!.id },
  ]) {
    await expect(restore({ namespace: 'a', ...point }, undefined, both)).rejects.toMatchObject({
      code: 'SEVERAL_CLUSTERS',
      message: expect.stringContaining(`${NEW} (shop, this cluster`) as string,
      remedy: expect.stringContaining('--from') as string,
    });
  }
  expect(cluster.puts).toBe(puts);
  const { state } = await restore({ namespace: 'a', revision: own.revision }, undefined, both);
  expect(state.source?.clusterId).toBe(NEW);
  expect(state.keys).toBeGreaterThan(0);
});

longTest()('the revisions of restores from one backup do not meet', async () => {
  const { id, revision } = records[0]!;
  const revisions: number[] = [revision];
  for (const range of [{}, {}, { namespace: 'a' }]) {
    cluster = new MemoryCluster();
    await restore({ backup: id, ...range });
    for (const other of revisions) expect(Math.abs(cluster.present - other)).toBeGreaterThan(1_000);
    revisions.push(cluster.present);
  }
});

longTest()('a key of a live lease stays in place of that of the backup', async () => {
  const request = { backup: records[0]!.id, replace: true };
  const { state: first } = await restore(request);
  const [id, key] = [...cluster.keys].toSorted(([a], [b]) => (a < b ? -1 : 1))[0]!;
  cluster.keys.set(id, { ...key, contentType: 'lock' });
  cluster.leased.add(id);
  const before = await cluster.lines();
  const { state } = await restore(request);
  expect(await cluster.lines()).toEqual(before);
  expect(state).toMatchObject({ phase: 'done', keys: first.keys - 1, keptKeys: 1 });
  expect(state.warnings).toEqual([expect.stringContaining('the same names as 1 of the backup')]);
});

test('without replace, a key that a client writes first is kept and reported', async () => {
  await restore({});
  const [id, key] = [...cluster.keys].at(-1)!;
  cluster = new MemoryCluster();
  cluster.onPut = () => void cluster.keys.set(id, { ...key, contentType: 'changed' });
  await expect(restore({})).rejects.toMatchObject({ code: 'CHANGED' });
  expect([cluster.keys.get(id)?.contentType, cluster.marks.size]).toEqual(['changed', 0]);
});

describe('of a backup with users', () => {
  const rules = { users: [{ username: 'ann' }], roles: [{ name: 'admin' }] };
  const limits = [{ namespace: 'batch', requests_per_second: 1_000 }];
  const from = new MemoryTarget();
  const rulesNow = (): unknown => JSON.parse(decodeUtf8(cluster.access.document));
  const setRules = (document: object): void => {
    const revision = cluster.access.revision + 1;
    cluster.access = { revision, document: encodeUtf8(JSON.stringify(document)) };
  };

  beforeAll(async () => {
    const ruled = await TestHistory.begin(12);
    await ruled.write(20);
    await ruled.rule(encodeUtf8(JSON.stringify(rules)));
    await archive(from, OLD, ruled, [await ruled.backup()]);
    await ruled.close();
  });

  test("users are restored before the first key and the cluster's limits are kept, even after an interruption", async () => {
    setRules({ users: [], roles: [], limits });
    const folder = temporaryFolder();
    cluster.onPut = () => {
      throw new Error('killed');
    };
    await expect(restore({ isProtected: false }, folder, from)).rejects.toThrow('killed');
    expect(rulesNow()).toEqual({ ...rules, limits });
    cluster.onPut = () => undefined;
    const { state } = await restore({}, folder, from);
    expect(state.settings).toMatchObject({ users: 'restored', roles: 'restored', limits: 'kept' });
    expect(state.warnings).toEqual([]);
  });

  longTest()('a user that is created meanwhile is not replaced', async () => {
    const own = { users: [{ username: 'bob' }], roles: [] };
    const setAccess = cluster.setAccess.bind(cluster);
    cluster.setAccess = (document, replaces) => {
      setRules(own);
      return setAccess(document, replaces);
    };
    const { state } = await restore({}, undefined, from);
    expect([state.settings?.users, rulesNow()]).toEqual(['kept', own]);
  });

  test('a partial restore is refused by a store that serves everybody, unless that is meant', async () => {
    const part = { namespace: 'a', from: OLD.id, replace: true };
    await expect(restore(part, undefined, from)).rejects.toMatchObject({ code: 'REFUSED' });
    expect(cluster.keys.size).toBe(0);
    for (const gateway of [{ isProtected: true }, { hasOpenAccess: true }]) {
      const { state } = await restore({ ...part, ...gateway }, undefined, from);
      expect(state).toMatchObject({ settings: { users: 'skipped' }, warnings: [] });
    }
    expect(cluster.access.revision).toBe(0);
  });
});

longTest().each([
  ['the mark', { needs_credentials: true }, true],
  ['a user', { users: [{ name: 'ann' }] }, true],
  ['neither', {}, false],
])(
  'a point from before %s is restored with the protection of the newest state',
  async (_, later, isMarked) => {
    const from = new MemoryTarget();
    const source = await TestHistory.begin(13);
    await source.write(5);
    const early = await source.backup();
    await source.rule(encodeUtf8(JSON.stringify({ users: [], roles: [], ...later })));
    const [record] = await archive(from, OLD, source, [early]);
    await source.close();
    await restore({ backup: record!.id }, undefined, from);
    expect(decodeUtf8(cluster.access.document).includes('"needs_credentials":true')).toBe(isMarked);
  },
);

longTest()('a later backup shows the protection, even if the log lacks its change', async () => {
  const from = new MemoryTarget();
  const source = await TestHistory.begin(13);
  await source.write(5);
  const [early] = await archive(from, OLD, source, [await source.backup()]);
  await source.close();
  await new Repository(from, OLD.id, []).backups.finish({
    ...early!,
    id: backupIdOf(Date.parse(early!.time) + 1_000, early!.revision),
    protection: { rulesRevision: 1, needsCredentials: true },
  });
  await restore({ backup: early!.id }, undefined, from);
  expect(decodeUtf8(cluster.access.document)).toContain('"needs_credentials":true');
});

test('the mark that a store needs credentials comes back after the last key', async () => {
  const rules = { users: [], roles: [{ name: 'app' }], limits: [] };
  const from = new MemoryTarget();
  const marked = await TestHistory.begin(13);
  await marked.write(20);
  await marked.rule(encodeUtf8(JSON.stringify({ ...rules, needs_credentials: true })));
  await archive(from, OLD, marked, [await marked.backup()]);
  await marked.close();
  const rulesAtPuts = new Set<string>();
  cluster.onPut = () => void rulesAtPuts.add(decodeUtf8(cluster.access.document));

  const { state } = await restore({ isProtected: false }, undefined, from);
  expect([...rulesAtPuts].map((text): unknown => JSON.parse(text))).toEqual([rules]);
  expect(JSON.parse(decodeUtf8(cluster.access.document))).toEqual({
    ...rules,
    needs_credentials: true,
  });
  expect(state.warnings).toEqual([]);
});
