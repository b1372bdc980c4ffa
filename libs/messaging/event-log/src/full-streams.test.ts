/** Tests full streams: rollover to the next stream, deletion of old ones, and reading across them. */
import { Limits, type LogEntry } from '@kvstore/contract';
import { logIndex } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import type { ArchiverConfig } from './archiver-config.ts';
import type { ArchiverEvent } from './archiver-report.ts';
import { Harness, type RunningArchiver, TestLog } from './log-archive.test-support.ts';

const STREAM_BYTES = 100_000;
const MESSAGE_BYTES = 10_000;
const small: Partial<ArchiverConfig> = {
  streamBytesMax: STREAM_BYTES,
  messageBytesMax: MESSAGE_BYTES,
  // After a full stream, the next epoch does not wait for the budget.
  epochPauseMsMin: 600_000,
  epochPauseMsMax: 600_000,
};

let harness: Harness;
let log: TestLog;

beforeEach(async () => {
  harness = await Harness.start();
  log = new TestLog();
});
afterEach(() => harness.end());

const archive = (config: Partial<ArchiverConfig> = small): Promise<RunningArchiver> =>
  harness.archive(log.elect(), { config });

/** Writes one message, a tenth of a stream. */
async function writeSome(running: RunningArchiver): Promise<void> {
  log.append(9, 1_000);
  await harness.level(running, log);
}

/** Writes until the log is archived under this epoch. */
async function writeUntil(running: RunningArchiver, epoch: number): Promise<void> {
  while (log.epoch < epoch) await writeSome(running);
}

const ofKind = <Kind extends ArchiverEvent['kind']>({ events }: RunningArchiver, kind: Kind) =>
  events.filter((event): event is Extract<ArchiverEvent, { kind: Kind }> => event.kind === kind);

async function entriesOf(epoch: number): Promise<readonly LogEntry[]> {
  return (await harness.messages(epoch)).flat();
}

async function bytesOf(epoch: number): Promise<number> {
  return (await harness.manager.streams.info(harness.streamName(epoch))).state.bytes;
}

test('the next stream continues where a full one ends, and no more than two are kept', async () => {
  const running = await archive();
  const epoch = 5;
  await writeUntil(running, epoch);
  expect(await harness.streamNames()).toEqual(
    [epoch - 1, epoch].map((each) => harness.streamName(each)),
  );
  const former = await entriesOf(epoch - 1);
  const from = (former.at(-1)?.index ?? 0) + 1;
  await harness.expectWhole(epoch, log, from);
  expect(former.map(({ chain }) => chain)).toEqual(
    log.entries.slice(from - 1 - former.length, from - 1).map(({ chain }) => chain),
  );
  for (const each of [epoch - 1, epoch]) expect(await bytesOf(each)).toBeLessThan(STREAM_BYTES);
  const { counters } = running.archiver;
  expect(counters).toMatchObject({ losses: 0, deleted: epoch - 2, entries: log.entries.length });
  expect(ofKind(running, 'stream-deleted').map((event) => event.epoch)).toEqual(
    Array.from({ length: epoch - 2 }, (_, i) => i + 1),
  );
});

test('both streams give way when the disk gets short', async () => {
  let roomBytes = Infinity;
  const running = await harness.archive(log.elect(), { config: small, roomBytes: () => roomBytes });
  await writeUntil(running, 2);
  roomBytes = STREAM_BYTES / 2;
  await writeSome(running);
  expect(await harness.streamNames()).toEqual([harness.streamName(2)]);
  await writeUntil(running, 3);
  expect(await bytesOf(2)).toBeLessThan(roomBytes);
});

test('an oversized stream of an earlier leader is replaced at once, and deleted', async () => {
  const before = await archive({ messageBytesMax: MESSAGE_BYTES });
  for (let i = 0; i < 20; i++) await writeSome(before);
  await before.kill();
  const from = log.entries.length + 1;
  const running = await archive();
  await harness.level(running, log);
  expect(log.epoch).toBe(2);
  await harness.expectWhole(2, log, from);
  expect(await harness.streamNames()).toEqual([harness.streamName(2)]);
});

test('after a loss, as much of the log is archived again as fits in a stream', async () => {
  const running = await archive({ ...small, epochPauseMsMin: 10, epochPauseMsMax: 20 });
  const lost = 3;
  await writeUntil(running, lost);
  await harness.manager.streams.delete(harness.streamName(lost));
  await eventually('another epoch', () => log.epoch > lost);
  await harness.level(running, log);
  const anew = await entriesOf(lost + 1);
  expect(anew[0]?.index).toBeGreaterThan(1);
  expect(anew.length * 1_000).toBeGreaterThan(STREAM_BYTES / 2);
  await writeSome(running);
  const later = log.epoch === lost + 1 ? [] : await entriesOf(log.epoch);
  const from = log.entries.length - anew.length - later.length;
  expect([...anew, ...later].map(({ chain }) => chain)).toEqual(
    log.entries.slice(from).map(({ chain }) => chain),
  );
});

describe('a leader dies while the epoch changes', () => {
  const quick = { ...small, epochPauseMsMin: 10, epochPauseMsMax: 20 };

  /** The archive must end with the log and have no hole, and no other stream may be left. */
  async function expectGoesOn(): Promise<void> {
    const next = await archive(quick);
    await harness.level(next, log);
    await writeSome(next);
    const entries = await entriesOf(log.epoch);
    await harness.expectWhole(log.epoch, log, entries[0]?.index);
    const names = await harness.streamNames();
    expect(names).toContain(harness.streamName(log.epoch));
    for (const name of names) {
      expect([log.epoch - 1, log.epoch].map((each) => harness.streamName(each))).toContain(name);
    }
  }

  test('before its entry is committed: the next leader proposes it again', async () => {
    const leader = log.elect();
    const running = await harness.archive(leader, { config: quick });
    await writeUntil(running, 2);
    leader.proposes = false;
    const asked = leader.proposedAtMs.length;
    while (leader.proposedAtMs.length === asked) {
      log.append(9, 1_000);
      await eventually('archived, or full', () => {
        return running.archiver.status().lagEntries === 0 || leader.proposedAtMs.length > asked;
      });
    }
    await running.kill();
    expect(log.epoch).toBe(2);
    await expectGoesOn();
    expect(log.epoch).toBe(3);
    expect(await harness.streamNames()).toHaveLength(2);
  });

  test('before the stream is made', async () => {
    const running = await archive(quick);
    await writeUntil(running, 3);
    await running.kill();
    log.beginEpoch();
    await expectGoesOn();
  });

  test('before the stream holds anything, and before the former ones were deleted', async () => {
    const running = await archive(quick);
    await writeUntil(running, 2);
    await running.kill();
    for (let next = 3; next <= 5; next++) {
      log.beginEpoch();
      const subjects = [harness.subject(next)];
      await harness.manager.streams.add({ name: harness.streamName(next), subjects });
    }
    await expectGoesOn();
  });
});

test('streams of other groups, other clusters and other purposes are never deleted', async () => {
  const others = ['KV_LOG_test_g1_1', 'KV_LOG_other_g0_1', 'KV_LOG_test_g0_x', 'KV_LOG_test_g0_01'];
  for (const name of others) {
    await harness.manager.streams.add({ name, subjects: [`of.${name}`] });
  }
  await harness.manager.streams.add({ name: 'MIRROR', subjects: ['kv.test.g0.log.copy'] });
  const running = await archive();
  await writeUntil(running, 3);
  expect(await harness.streamNames()).toEqual(expect.arrayContaining([...others, 'MIRROR']));
});

describe('a reader', () => {
  test('continues from the former stream into the later one', async () => {
    const running = await archive();
    await writeUntil(running, 4);
    await writeSome(running);
    const { archive: reader } = await harness.reader();
    const [first] = await entriesOf(log.epoch - 1);
    const read: LogEntry[] = [];
    for (let next = first?.index ?? 0; next <= log.entries.length;) {
      const entries = await reader.read(log.epoch, logIndex(next), 30_000);
      expect(entries[0]?.index).toBe(next);
      read.push(...entries);
      next += entries.length;
    }
    expect(read.map(({ chain }) => chain)).toEqual(
      log.entries.slice(-read.length).map(({ chain }) => chain),
    );
    expect(read.length).toBeGreaterThan((await entriesOf(log.epoch)).length);
    const before = logIndex((first?.index ?? 0) - 1);
    expect(await reader.read(log.epoch, before, 1_000)).toEqual([]);
  });

  test('gets nothing more from the former stream once that is deleted', async () => {
    const running = await archive();
    await writeUntil(running, 2);
    const { archive: reader } = await harness.reader();
    expect(await reader.read(2, logIndex(1), 1)).toHaveLength(1);
    await writeUntil(running, 3);
    // This also holds with announcements of earlier epochs. The reader still gives what it has in
    // memory.
    for (const epoch of [1, 2, 3]) {
      expect(await reader.read(epoch, logIndex(30), 1)).toHaveLength(0);
    }
    expect(await reader.read(3, log.lastIndex, Limits.entryBytesMax)).toHaveLength(1);
  });

  test('does not read a former stream of another history', async () => {
    const other = new TestLog(2);
    const before = await harness.archive(other.elect(), { config: small });
    other.append(50, 1_000);
    await harness.level(before, other);
    await before.kill();
    log.append(20, 1_000);
    const first = log.entries.length;
    log.beginEpoch();
    log.beginEpoch();
    await harness.manager.streams.add({
      name: harness.streamName(2),
      subjects: [harness.subject(2)],
    });
    await harness.append(2, log.entries.slice(first), 0);
    const { archive: reader } = await harness.reader();
    expect(await reader.read(2, logIndex(first + 1), 1_000)).not.toEqual([]);
    expect(await reader.read(2, logIndex(first), 1_000)).toEqual([]);
    expect(await reader.read(2, logIndex(1), 1_000)).toEqual([]);
  });
});
