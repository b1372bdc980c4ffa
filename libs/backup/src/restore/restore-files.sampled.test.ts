import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { openLsmStore } from '@kvstore/sqlite';
import { decodeResult, KEY_RULES, type RangeResult, StateMachine } from '@kvstore/state-machine';
import { logIndex, SeededRandom } from '@kvstore/std';
import { amount, filesMatching, longTest, MemoryKeyring, realTimers } from '@kvstore/testing';
import { rewrapManifestForBackup } from '../capture/backup-manifest.ts';
import { UNCHECKED, writeHealth } from '../health/health-record.ts';
import { BackupKey } from '../objects/backup-key.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import { Repository } from '../repository/repository.ts';
import {
  cleanUp,
  linesOf,
  temporaryFolder,
  type TestBackup,
  TestHistory,
  thread,
} from '../scratch/history.test-support.ts';
import { LiveKeys } from '../scratch/live-keys.ts';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { AMPLE_ROOM, archive, MemoryCluster } from './memory-cluster.test-support.ts';
import type { RestoreCheckpoint } from './restore-checkpoint.ts';
import { restoreFiles, type RestoreFilesOptions } from './restore-files.ts';
import { RestoreProgress } from './restore-progress.ts';
import { runRestore } from './run-restore.ts';

const OLD = { id: '01234567-89ab-cdef-0123-456789abcdef', name: 'shop' };
const KEYS = [new BackupKey(new Uint8Array(32).fill(1))];
const PLAIN_TEXT = /alice|text\/plain/;

interface Old {
  readonly history: TestHistory;
  readonly backup: TestBackup;
  readonly target: MemoryTarget;
}

let plain: Old;

beforeAll(async () => {
  plain = await oldCluster();
});
afterAll(cleanUp);

async function oldCluster(master?: Keyring): Promise<Old> {
  const history = await TestHistory.begin(11, master);
  await history.write(80);
  const made = await history.backup();
  const backup = { ...made, manifest: await rewrapManifestForBackup(made.manifest, master, KEYS) };
  await history.write(40);
  await history.close();
  const target = new MemoryTarget();
  await archive(target, OLD, history, [backup], KEYS);
  return { history, backup, target };
}

/** Restores, and opens the result as a node does. */
async function fromFiles(
  { target }: Old,
  request: RestoreFilesOptions['request'],
  nowMs: number,
  keyring?: Keyring,
) {
  const folder = temporaryFolder();
  const storage = { directory: 'storage/g0', label: 'new/g0/node-1', keyring };
  const shared = { timers: realTimers, clock: { wallMs: () => nowMs }, thread };
  const progress = { beginPhase: () => undefined, update: () => undefined };
  const options = { target, keys: KEYS, request, progress };
  const restored = await restoreFiles({
    ...options,
    store: { folder, storage, features: APPLY_FEATURES, ...shared },
  });
  const store = await openLsmStore({
    ...storage,
    ...shared,
    disk: new NodeDisk(folder),
    root: folder,
    keys: KEY_RULES,
    setsAside: false,
    onFatal: (error) => expect(error).toBeUndefined(),
  });
  try {
    const machine = new StateMachine(store, APPLY_FEATURES);
    expect(store.applied).toEqual(restored.position);
    expect(machine.appliedIndex).toBe(restored.position.index);
    expect([machine.leaseCount, machine.liveSessionIds(1)]).toEqual([0, []]);
    const first = { modRevision: restored.newRevision };
    const ask: ScratchStore['query'] = (query) => {
      const answer = machine.query(query, () => false);
      const result: object = decodeResult(query.kind, answer);
      const { entries = [] } = result as Partial<RangeResult>;
      for (const { record } of entries) {
        expect(record).toMatchObject(first);
        expect(record?.createRevision).toBeLessThanOrEqual(restored.source.revision);
      }
      return result as never;
    };
    const keys = new LiveKeys({ machine, query: ask } as ScratchStore, restored.newRevision);
    return { restored, folder, lines: await linesOf(keys) };
  } finally {
    await store.close();
  }
}

async function throughLog({ target }: Old, point: RestoreFilesOptions['request'], nowMs: number) {
  const [folder, cluster] = [temporaryFolder(), new MemoryCluster()];
  const clock = { wallMs: () => nowMs };
  const note = {
    request: { kind: 'restore', ...point, replace: false },
    state: { since: '', keys: 0, expiredKeys: 0 },
  };
  const progress = new RestoreProgress(join(folder, 'note'), note as RestoreCheckpoint, clock);
  await runRestore({
    target,
    keys: KEYS,
    clusterId: '',
    cluster,
    isEncrypted: false,
    room: AMPLE_ROOM,
    archiveError: () => undefined,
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
  return { state: progress.checkpoint.state, lines: await cluster.lines() };
}

test('restoring from files matches a restore through the log at every point', async () => {
  const { history, backup } = plain;
  const random = new SeededRandom(1);
  const after = history.positions.slice(backup.index);
  const inner = Array.from(
    { length: history.revision - backup.revision },
    (_, n) => history.revision - n,
  ).filter((at) => !after.some(({ revision }) => revision === at));
  const revisions = new Set<number>();
  for (let n = 0; n < amount(2, 60); n++) {
    const { logTime } = after[random.below(after.length)]!;
    const revision = inner[random.below(inner.length)]!;
    const point = n % 2 === 0 ? { time: new Date(logTime).toISOString() } : { revision };
    const nowMs = after.at(-1)!.logTime + 1_000;
    const { restored, lines } = await fromFiles(plain, point, nowMs);
    const expected = await throughLog(plain, point, nowMs);
    expect([point, lines]).toEqual([point, expected.lines]);
    const { source, keys, settings, warnings } = expected.state;
    expect(restored).toMatchObject({ source, keys, settings, warnings });
    expect([keys > 0, warnings]).toEqual([true, [expect.stringContaining('in plain text')]]);
    expect(revisions.add(restored.newRevision).size).toBe(n + 1);
  }
});

longTest()(
  'an encrypted storage has no plain text, and needs only its own master key',
  async () => {
    const encrypted = await oldCluster(new MemoryKeyring('old'));
    for (const old of [plain, encrypted]) {
      const { restored, folder, lines } = await fromFiles(old, {}, 0, new MemoryKeyring('new'));
      expect(lines).toEqual(old.history.at(old.history.revision));
      expect([restored.warnings, filesMatching(folder, PLAIN_TEXT)]).toEqual([[], []]);
    }
    await expect(fromFiles(encrypted, {}, 0)).rejects.toMatchObject({ code: 'WRONG_KEY' });
  },
);

describe('a destination that was proven restorable, and has lost objects', () => {
  async function without(lost: RegExp): Promise<Old> {
    const { history, backup } = plain;
    const target = new MemoryTarget();
    const [record] = await archive(target, OLD, history, [backup], KEYS);
    const position = { ...record!.position, index: logIndex(history.entries.length) };
    const point = { backup: record!.id, position, timeMs: 0, listFrom: 1 };
    await writeHealth(new Repository(target, OLD.id, KEYS).folder, { ...UNCHECKED, point });
    for (const path of target.objects.keys()) if (lost.test(path)) target.objects.delete(path);
    return { ...plain, target };
  }

  test('restores completely without the files that only describe it', async () => {
    const whole = await fromFiles(plain, {}, 0);
    for (const lost of [/about[.]json$/, /(about|writer|health)[.]json$/]) {
      const { lines, restored } = await fromFiles(await without(lost), {}, 0);
      expect([lines, restored.warnings]).toEqual([whole.lines, whole.restored.warnings]);
    }
  });

  test('warns, both ways, if the end of its log is lost', async () => {
    const old = await without(/[/]log[/]/);
    const warning = expect.stringContaining('its end is lost');
    expect((await fromFiles(old, {}, 0)).restored.warnings).toContainEqual(warning);
    expect((await throughLog(old, {}, 0)).state.warnings).toContainEqual(warning);
  });

  test('names the last revision before a gap in its log', async () => {
    const old = await without(/[/]log[/]/);
    const { entries } = old.history;
    const last = logIndex(entries.length);
    const { log } = new Repository(old.target, OLD.id, KEYS);
    await log.put({ first: last, last }, encodeEntries(entries.slice(-1)));
    await expect(fromFiles(old, {}, 0)).rejects.toMatchObject({
      code: 'OUT_OF_RANGE',
      remedy: expect.stringContaining(`--revision ${old.backup.revision}`),
    });
  });
});
