import { encodeUtf8, logTimeMs, SeededRandom } from '@kvstore/std';
import type { LogEntry } from '@kvstore/contract';
import type { LsmConfig } from '@kvstore/lsm';
import { longTest } from '@kvstore/testing';
import {
  cleanUp,
  linesOf,
  openScratch,
  revisionOf,
  take,
  temporaryFolder,
  type TestBackup,
  TestHistory,
} from './history.test-support.ts';
import { LiveKeys } from './live-keys.ts';
import { replay } from './replay.ts';
import type { RestorePoint } from './restore-point.ts';
import type { ScratchStore } from './scratch-store.ts';

let history: TestHistory;
const backups: TestBackup[] = [];

beforeAll(async () => {
  history = await TestHistory.begin(7);
  for (let n = 0; n < 4; n++) {
    await history.write(80);
    backups.push(await history.backup());
  }
  await history.write(80);
});

afterAll(async () => {
  await history.close();
  await cleanUp();
});

/** Opens a store with a backup, and closes it afterwards. */
async function within<T>(
  backup: TestBackup,
  use: (scratch: ScratchStore) => Promise<T>,
  folder?: string,
  config?: Partial<LsmConfig>,
): Promise<T> {
  const scratch = await openScratch(folder, config);
  try {
    await take(scratch, backup);
    return await use(scratch);
  } finally {
    await scratch.close();
  }
}

const at = (revision: number): RestorePoint => ({
  kind: 'revision',
  revision: revisionOf(revision),
});
const atTime = (time: number): RestorePoint => ({ kind: 'time', time: logTimeMs(time) });
const [first, last] = [() => backups[0]!, () => backups.at(-1)!];
const linesAt = (scratch: ScratchStore, revision: number): Promise<string[]> =>
  linesOf(new LiveKeys(scratch, revisionOf(revision)));

test('random revisions are restored from a backup and the log', async () => {
  const random = new SeededRandom(11);
  for (const backup of backups) {
    const later = history.revision - backup.revision + 1;
    const wanted = Array.from({ length: 5 }, () => backup.revision + random.below(later));
    await within(backup, async (scratch) => {
      // The revisions are sorted, because each replay continues from the previous one.
      for (const each of wanted.toSorted((a, b) => a - b)) {
        const { revision } = await replay(scratch, history.log(backup.index), at(each));
        expect(revision).toBe(each);
        const keys = new LiveKeys(scratch, revision);
        expect(await linesOf(keys)).toEqual(history.at(each));
        expect(keys.leftOut.leasedKeys).toBe(history.leasedAt(each));
        expect(keys.leftOut.sessions).toBe(1);
      }
    });
  }
});

test('a time selects the last entry that is not after it', async () => {
  const { positions } = history;
  for (const index of [first().index + 10, first().index + 101, positions.length - 2]) {
    const { logTime } = positions[index]!;
    const expected = positions.findLast((position) => position.logTime <= logTime)!;
    await within(first(), async (scratch) => {
      const replayed = await replay(scratch, history.log(), atTime(logTime));
      expect(replayed).toMatchObject({ revision: expected.revision, logTime });
      expect(replayed.index).toBe(positions.lastIndexOf(expected) + 1);
      expect(await linesAt(scratch, replayed.revision)).toEqual(history.at(expected.revision));
    });
  }
});

test('a replay to the end applies the whole log, and earlier points are found in the history', async () => {
  await within(first(), async (scratch) => {
    const { revision } = await replay(scratch, history.log(), { kind: 'end' });
    expect(revision).toBe(history.revision);
    expect(await linesAt(scratch, revision)).toEqual(history.at(revision));
    const { leases } = new LiveKeys(scratch, revision).leftOut;
    expect(leases).toBe(history.leases);
    const { logTime } = history.positions[first().index + 50]!;
    const present = history.positions.findLast((position) => position.logTime <= logTime)!;
    expect((await replay(scratch, history.log(), atTime(logTime))).revision).toBe(present.revision);
    expect(await linesAt(scratch, present.revision)).toEqual(history.at(present.revision));
  });
});

longTest()(
  'earlier revisions stay as they were while the store is written and merged',
  async () => {
    const small = { memtableBytes: 20_000, numMemtables: 1, levelZeroSegments: 2 };
    const readAll = async (scratch: ScratchStore): Promise<void> => {
      await replay(scratch, history.log(), { kind: 'end' });
      for (let revision = first().revision; revision <= history.revision; revision += 5) {
        expect(await linesAt(scratch, revision)).toEqual(history.at(revision));
      }
    };
    await within(first(), readAll, undefined, small);
  },
);

longTest()('a replay that was interrupted goes on, and applies nothing twice', async () => {
  const folder = temporaryFolder();
  const random = new SeededRandom(3);
  const end = at(history.revision);
  let applied = first().index;
  for (let n = 0; n < 4; n++) {
    const last = applied + 1 + random.below(60);
    const interrupted = async function* (): AsyncGenerator<LogEntry, void> {
      yield* history.entries.slice(0, last);
      throw new Error('interrupted');
    };
    const attempt = (scratch: ScratchStore): Promise<unknown> => {
      expect(scratch.appliedPosition.index).toBe(applied);
      return replay(scratch, interrupted(), end);
    };
    await expect(within(first(), attempt, folder)).rejects.toThrow('interrupted');
    applied = last;
  }
  const goOn = async (scratch: ScratchStore): Promise<void> => {
    expect(scratch.appliedPosition.index).toBe(applied);
    await replay(scratch, history.log(), end);
    expect(scratch.appliedPosition.index).toBe(history.entries.length);
    expect(await linesAt(scratch, history.revision)).toEqual(history.at(history.revision));
  };
  // The memtable is so small that the replay has to wait for flushes.
  await within(first(), goOn, folder, { memtableBytes: 4_096, numMemtables: 1 });
});

longTest()('a point outside of backup and log names what there is', async () => {
  const { revision, logTime } = last();
  const end = history.positions.at(-1)!;
  const iso = (time: number): string => new Date(time).toISOString();
  const cases = [
    [
      at(revision - 1),
      `revision ${revision - 1} is before this backup, which starts at ${revision}`,
    ],
    [at(end.revision + 1), `ends at revision ${end.revision}`],
    [atTime(logTime - 1), `before this backup, which starts at ${iso(logTime)}`],
    [atTime(end.logTime + 1), `ends at time ${iso(end.logTime)}`],
  ] as const;
  await within(last(), async (scratch) => {
    for (const [point, message] of cases) {
      const replayed = replay(scratch, history.log(), point);
      await expect(replayed).rejects.toMatchObject({
        code: 'OUT_OF_RANGE',
        message: expect.stringContaining(message),
      });
    }
  });
});

test('a gap and a foreign entry end the replay before them', async () => {
  const { index } = last();
  const changed = (entries: readonly LogEntry[]) =>
    (async function* () {
      yield* entries;
    })();
  const after = history.entries.slice(index);
  const body = encodeUtf8('another');
  const foreign = after.map((entry, n) => (n === 5 ? { ...entry, body } : entry));
  const cases = [
    ['OUT_OF_RANGE', after.filter((_, n) => n !== 5)],
    ['FOREIGN_LOG', foreign],
  ] as const;
  for (const [code, entries] of cases) {
    await within(last(), async (scratch) => {
      await expect(replay(scratch, changed(entries), { kind: 'end' })).rejects.toMatchObject({
        code,
      });
      expect(scratch.appliedPosition.index).toBe(index + 5);
      await replay(scratch, history.log(), { kind: 'end' });
      expect(await linesAt(scratch, history.revision)).toEqual(history.at(history.revision));
    });
  }
});

longTest()('the log goes on through an earlier restore, which skipped revisions', async () => {
  const restored = await TestHistory.begin(9);
  await restored.write(30);
  const backup = await restored.backup();
  await restored.write(30);
  const to = 1_000_000;
  await restored.beginAnew(to);
  const before = restored.positions.at(-2)!.revision;
  await restored.write(30);
  const replayed = (point: RestorePoint): Promise<string[]> =>
    within(backup, async (scratch) => {
      const { revision } = await replay(scratch, restored.log(), point);
      return linesAt(scratch, revision);
    });
  for (const revision of [before - 3, before, to, to + 1, restored.revision]) {
    expect(await replayed(at(revision))).toEqual(restored.at(revision));
  }
  expect(await replayed({ kind: 'end' })).toEqual(restored.at(restored.revision));
  for (const revision of [before + 1, to - 1]) {
    await expect(replayed(at(revision))).rejects.toMatchObject({
      code: 'OUT_OF_RANGE',
      message: expect.stringContaining(`after revision ${before} the cluster was restored`),
      remedy: `Restore up to revision ${before}, or from ${to} on.`,
    });
  }
  await restored.close();
});

longTest()('the log of another cluster is refused at the last entry of the backup', async () => {
  const other = await TestHistory.begin(8);
  await other.write(last().index + 10);
  await within(last(), async (scratch) => {
    const replayed = replay(scratch, other.log(), { kind: 'end' });
    await expect(replayed).rejects.toMatchObject({ code: 'FOREIGN_LOG' });
    expect(scratch.appliedPosition.index).toBe(last().index);
  });
  await other.close();
});
