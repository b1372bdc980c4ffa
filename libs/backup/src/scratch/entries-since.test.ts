import { encodeUtf8, LOG_START, type LogIndex, logIndex, nextChain, term } from '@kvstore/std';
import type { LogEntry } from '@kvstore/contract';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import { CLUSTER } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { entriesSince } from './entries-since.ts';

const log: LogEntry[] = [];
for (let n = 1; n <= 12; n++) {
  const last = log.at(-1) ?? LOG_START;
  const entry = { index: logIndex(n), term: term(1), kind: 1, body: encodeUtf8(`${n}`) } as const;
  const chain = nextChain(last.chain, entry.index, entry.term, entry.kind, entry.body);
  log.push({ ...entry, chain });
}

let repository: Repository;
beforeEach(() => {
  repository = new Repository(new MemoryTarget(), CLUSTER, []);
});

const piece = (first: number, last = first) => ({ first: logIndex(first), last: logIndex(last) });
const put = (first: number, last = first): Promise<void> =>
  repository.log.put(piece(first, last), encodeEntries(log.slice(first - 1, last)));

/** Reads all entries after `index`. `meanwhile` is called after each one. */
async function readAfter(
  index: number,
  meanwhile: (read: LogIndex) => Promise<void> = async () => undefined,
): Promise<number[]> {
  const read: number[] = [];
  const backup = { position: { ...LOG_START, index: logIndex(index) }, keyId: undefined };
  for await (const entry of entriesSince(repository, backup)) {
    read.push(entry.index);
    await meanwhile(entry.index);
  }
  return read;
}

test('every entry after the backup is read once, whatever pieces have it', async () => {
  await Promise.all([put(1, 3), put(4), put(5, 8), put(6, 7), put(7, 12)]);
  expect(await readAfter(2)).toEqual([3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
  expect(await readAfter(12)).toEqual([]);
});

test('pieces that are joined while they are read are found again', async () => {
  for (let n = 1; n <= 12; n++) await put(n);
  const joinAt = async (read: number, first: number, last: number): Promise<void> => {
    if (read !== first + 1) return;
    await put(first, last);
    const small = Array.from({ length: last - first + 1 }, (_, n) => piece(first + n));
    await repository.log.remove(small);
  };
  const read = await readAfter(0, async (at) => {
    await joinAt(at, 1, 6);
    await joinAt(at, 7, 12);
  });
  expect(read).toEqual(log.map(({ index }) => index));
});

test('entries that are archived during the read need not be returned', async () => {
  await put(1, 2);
  const read = await readAfter(0, async (at) => (at < 12 ? put(at + 1) : undefined));
  expect(read).toEqual([1, 2]);
});

test('a piece that lacks the entries in its name is reported as damaged', async () => {
  await repository.log.put(piece(1, 5), encodeEntries(log.slice(0, 3)));
  await expect(readAfter(0)).rejects.toMatchObject({
    code: 'DAMAGED',
    message: expect.stringContaining('does not have entry 4'),
  });
});

test('missing entries are reported after the preceding entries are returned', async () => {
  await Promise.all([put(1, 3), put(6, 12)]);
  const read: number[] = [];
  const reading = readAfter(0, async (at) => void read.push(at));
  await expect(reading).rejects.toMatchObject({
    code: 'OUT_OF_RANGE',
    message: expect.stringContaining('entries 4 to 5'),
  });
  expect(read).toEqual([1, 2, 3]);
});
