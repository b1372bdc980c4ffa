import { DiskError, nodeId, SeededRandom } from '@kvstore/std';
import { FaultyDisk, MemoryDisk } from '@kvstore/testing';
import { openStarts } from './start-file.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
let disk: MemoryDisk;
let incarnation: number;

beforeEach(() => {
  disk = new MemoryDisk();
  incarnation = 0;
});

/** Opens the file again after a power cut. */
async function start(): ReturnType<typeof openStarts> {
  disk = disk.crashImage(new SeededRandom(1), { unsynced: 'lost' });
  incarnation += 1;
  const newToken = (): string => `of ${incarnation}`;
  return openStarts({ disk, directory: '', label: 'c/g0/n1', incarnation, newToken });
}

test('a start that took part in the cluster is known to the next start, and other starts reuse their mark', async () => {
  const first = await start();
  expect(first.ownStart).toEqual({ mark: { at: 1, token: 'of 1' }, after: undefined });
  await first.recordParticipation();
  for (let i = 0; i < 2; i++) {
    const { ownStart } = await start();
    expect(ownStart).toEqual({ mark: { at: 2, token: 'of 2' }, after: first.ownStart.mark });
  }
  const third = await start();
  await third.advanceMarkPast({ at: 1, token: 'older than this one' });
  expect(third.ownStart.mark.at).toBe(2);
  await third.advanceMarkPast({ at: 9, token: 'unknown here' });
  expect((await start()).ownStart).toEqual({
    mark: { at: 10, token: 'of 4' },
    after: first.ownStart.mark,
  });
});

test('a full disk does not prevent a start without the file', async () => {
  const full = new FaultyDisk(disk);
  full.setSpace(0);
  const options = { directory: '', label: 'c/g0/n1', incarnation: 7, newToken: () => 'x' };
  const starts = await openStarts({ disk: full, ...options });
  await starts.recordStartOf(n2, { at: 1, token: 'y' });
  await starts.recordParticipation();
  expect([starts.ownStart.mark.at, starts.lastStartOf(n2)?.at]).toEqual([7, 1]);
  await starts.close();
});

test('a write to a full disk is not fatal, and the next write is durable', async () => {
  const faulty = new FaultyDisk(disk);
  const options = { directory: '', label: 'c/g0/n1', incarnation: 1, newToken: () => 'x' };
  const starts = await openStarts({ disk: faulty, ...options });
  faulty.setHook(({ kind }) => {
    if (kind === 'write') throw new DiskError('DISK_FULL', 'no space left');
  });
  await starts.recordStartOf(n1, { at: 1, token: 'of n1' });
  faulty.setHook(undefined);
  await starts.recordStartOf(n2, { at: 1, token: 'of n2' });
  const again = await start();
  expect([again.lastStartOf(n1)?.token, again.lastStartOf(n2)?.token]).toEqual(['of n1', 'of n2']);
});

test('the start marks of peers and the doubt flag survive a restart, and taking part clears the flag', async () => {
  const first = await start();
  await first.recordStartOf(n1, { at: 4, token: 'four' });
  await first.recordStartOf(n2, { at: 1, token: 'one' });
  await first.recordStartOf(n1, { at: 5, token: 'five' });
  await first.recordLostEntries();
  const second = await start();
  expect([second.lastStartOf(n1), second.lastStartOf(n2)]).toEqual([
    { at: 5, token: 'five' },
    { at: 1, token: 'one' },
  ]);
  expect(second.hasLostEntries).toBe(true);
  await second.recordParticipation();
  expect((await start()).hasLostEntries).toBe(false);
});

test('the file holds the maximum number of members with the longest names', async () => {
  const starts = await start();
  for (let i = 0; i < 70; i++) {
    await starts.recordStartOf(nodeId(`${'n'.repeat(30)}${i}`), {
      at: 2 ** 53 - 1,
      token: 'f'.repeat(16),
    });
  }
  const again = await start();
  expect(again.lastStartOf(nodeId(`${'n'.repeat(30)}69`))).toBeDefined();
  expect(again.lastStartOf(nodeId(`${'n'.repeat(30)}1`))).toBeUndefined();
});
