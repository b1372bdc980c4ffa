/** Tests how the log is cut into pieces, over a target in memory. */
import type { LogEntry } from '@kvstore/contract';
import { LOG_START, logIndex, nextChain, term } from '@kvstore/std';
import { eventually, realTimers } from '@kvstore/testing';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { CLUSTER } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { LogArchiver } from './log-archiver.ts';
import type { LogTail } from './log-tail.ts';

const MIB = 1024 * 1024;

let target: MemoryTarget;
let repository: Repository;
let archived: number;

beforeEach(() => {
  target = new MemoryTarget();
  repository = new Repository(target, CLUSTER, []);
  archived = 0;
});

/** One entry of each size. */
function log(sizes: readonly number[]): LogEntry[] {
  let { chain } = LOG_START;
  return sizes.map((size, at) => {
    const index = logIndex(at + 1);
    const body = new Uint8Array(size).fill(at);
    chain = nextChain(chain, index, term(1), 1, body);
    return { index, term: term(1), kind: 1, chain, body };
  });
}

/** Archives what `read` gives. */
function archive(read: () => AsyncGenerator<readonly LogEntry[]>): Promise<void> {
  return new LogArchiver({
    repository,
    tail: { read } as LogTail,
    // Each piece is due at once.
    timers: { ...realTimers, after: (_, callback) => (callback(), { cancel: () => undefined }) },
    onArchived: (last) => (archived = last),
  }).run();
}

async function pieces(): Promise<string[]> {
  const found: string[] = [];
  for await (const { first, last } of repository.log.coveringPieces(logIndex(1))) {
    found.push(`${first}-${last}`);
  }
  return found;
}

test('small pieces are joined, and full ones stay as they are', async () => {
  const entries = log([1, 1, 1, 8 * MIB, 8 * MIB, 1, 8 * MIB, 1]);
  await archive(async function* () {
    for (const entry of entries) yield [entry];
  });
  expect(await pieces()).toEqual(['1-3', '4-4', '5-5', '6-6', '7-7', '8-8']);
  expect(archived).toBe(8);
});

test('many small pieces become one', async () => {
  const entries = log(Array.from({ length: 70 }, () => 1));
  await archive(async function* () {
    for (const entry of entries) yield [entry];
  });
  expect(await pieces()).toEqual(['1-64', ...[65, 66, 67, 68, 69, 70].map((n) => `${n}-${n}`)]);
});

test('the next piece is read while one is written', async () => {
  const entries = log([1, 1]);
  let isRead = false;
  const { put } = target;
  target.put = async (...object) => {
    await eventually('the second entry is read', () => isRead);
    await put.apply(target, object);
  };
  await archive(async function* () {
    for (const entry of entries) {
      isRead = entry.index === 2;
      yield [entry];
    }
  });
  expect(archived).toBe(2);
});

test("a target's error is thrown, even if nothing more is written", async () => {
  const [entry] = log([1]) as [LogEntry];
  const denied = new Error('denied');
  target.onChange = () => {
    throw denied;
  };
  const archiving = archive(async function* () {
    yield [entry];
    for (;;) {
      await new Promise(setImmediate);
      yield [];
    }
  });
  await expect(archiving).rejects.toBe(denied);
});
