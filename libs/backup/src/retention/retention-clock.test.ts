import { join } from 'node:path';
import { SeededRandom } from '@kvstore/std';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { recordOf } from '../repository/records.test-support.ts';
import type { ClockJump } from './kept-backups.ts';
import { retainedBackups } from './prune.ts';
import { RetentionClock } from './retention-clock.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START = Date.UTC(2027, 0, 6, 12);
const RULE = { daily: 2, weekly: 2, monthly: 2, timeZone: 'UTC' };
const backupAt = (ms: number, index: number) => recordOf(new Date(ms).toISOString(), index);
const indexes = (backups: Iterable<BackupRecord>) =>
  Array.from(backups, ({ position }) => position.index);

test.each([1, 2, 3])(
  'clock jumps remove no backup that a correct clock would keep (%i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const jumps: ClockJump[] = [];
    const [right, wrong]: [BackupRecord[], BackupRecord[]] = [[], []];
    for (let n = 1, nowMs = START, offMs = 0; n <= 20; n++) {
      right.push(backupAt(nowMs, n));
      wrong.push(backupAt(nowMs + offMs, n));
      expect(indexes(retainedBackups(wrong, { ...RULE, jumps }, nowMs + offMs))).toEqual(
        expect.arrayContaining(indexes(retainedBackups(right, RULE, nowMs))),
      );
      const ms = random.below(3) === 0 ? (1 + random.below(1_000)) * HOUR_MS : 0;
      if (ms > 0) jumps.push({ atMs: nowMs + offMs + ms / 2, ms });
      offMs += ms;
      nowMs += random.below(n % 2 === 0 ? 9 * DAY_MS : HOUR_MS);
    }
  },
);

test('the backups that a jump has spared are removed when their time has passed', () => {
  const jumps = [{ atMs: START + DAY_MS, ms: 30 * DAY_MS }];
  const backups = [0, 0, 30, 32].map((days, n) => backupAt(START + days * DAY_MS, n + 1));
  const rule = { ...RULE, weekly: 0, monthly: 0, jumps };
  expect(indexes(retainedBackups(backups, rule, START + 32 * DAY_MS))).toEqual([4, 3]);
});

describe('the retention clock', () => {
  const folder = directoryForEachTest();
  let time: { logMs: number; monotonicMs: number };
  beforeEach(() => {
    time = { logMs: START, monotonicMs: 0 };
  });

  const start = ({ isSingleNode = true, isKnown = true } = {}) =>
    new RetentionClock({
      clock: { isKnown, wallMs: () => time.logMs, monotonicMs: () => time.monotonicMs },
      stateFilePath: join(folder.path, 'clock.json'),
      isSingleNode: () => isSingleNode,
      backups: async () => [backupAt(START - HOUR_MS, 1)],
      onJump: () => undefined,
    });
  const skipped = async (clock: RetentionClock) => (await clock.read()).jumps.map(({ ms }) => ms);

  test('notes the log time that it has not seen pass, and remembers it', async () => {
    const clock = start();
    expect(await skipped(clock)).toEqual([]);
    time = { logMs: START + DAY_MS + HOUR_MS, monotonicMs: HOUR_MS };
    expect([await skipped(clock), await skipped(start())]).toEqual([[DAY_MS], [DAY_MS]]);
  });

  test.each([true, false])(
    'counts downtime as a jump on a single node (%s)',
    async (isSingleNode) => {
      await start().read();
      time.logMs += DAY_MS;
      expect(await skipped(start({ isSingleNode }))).toEqual(isSingleNode ? [DAY_MS] : []);
    },
  );

  test('counts from the newest backup if it has no note', async () => {
    time.logMs += DAY_MS;
    expect(await skipped(start())).toEqual([DAY_MS + HOUR_MS]);
  });

  test('keeps every backup while log time is unknown', async () => {
    const { nowMs } = await start({ isKnown: false }).read();
    expect(retainedBackups([backupAt(DAY_MS, 1), backupAt(DAY_MS, 2)], RULE, nowMs).size).toBe(2);
  });
});
