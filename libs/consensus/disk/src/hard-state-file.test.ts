import { logIndex, nodeId, SeededRandom, term } from '@kvstore/std';
import type { Disk } from '@kvstore/std';
import type { HardState } from '@kvstore/raft';
import { failNext, FaultyDisk, ManualTimers, MemoryDisk, UNSYNCED_FATES } from '@kvstore/testing';
import { decodeStored, openHardState } from './hard-state-file.ts';
import type { HardStateFile } from './hard-state-file.ts';
import { openSlotFile } from './slot-file.ts';

const PATH = 'state/hard-state';

function open(
  disk: Disk,
  label = 'c/g0/a',
  mustExist = false,
  timers = new ManualTimers(),
): Promise<HardStateFile> {
  return openHardState({ disk, directory: 'state', label, mustExist, timers });
}

async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise<void>((resolve) => setImmediate(resolve));
}

const voted = (inTerm: number, vote = 'a'): HardState => ({
  term: term(inTerm),
  vote: nodeId(vote),
});

async function saved(...states: readonly HardState[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const file = await open(disk);
  for (const state of states) await file.save(state);
  await file.close();
  return disk;
}

test('a version that knows nothing of torn tails still reads term and vote', async () => {
  const disk = await saved(voted(3));
  const file = await open(disk);
  await file.recordTornTail(logIndex(9));
  await file.close();
  const identity = { magic: 'KVHARDST', label: 'c/g0/a' };
  const read = await openSlotFile(disk, PATH, identity, decodeStored, (_, newest) =>
    Promise.resolve(newest?.value),
  );
  expect(read).toEqual({ state: { term: 4, vote: undefined }, repairTerm: 0 });
});

test('every crash leaves the last released state or a later one, also during recovery', async () => {
  const memory = new MemoryDisk();
  const random = new SeededRandom(3);
  const images: { disk: MemoryDisk; released: number; called: number; killed: boolean }[] = [];
  let released = 0;
  let called = 0;
  const disk = new FaultyDisk(memory, () => {
    for (const unsynced of UNSYNCED_FATES) {
      images.push({
        disk: memory.crashImage(random, { unsynced }),
        released,
        called,
        killed: false,
      });
    }
    images.push({ disk: memory.killImage(), released, called, killed: true });
  });
  const file = await open(disk);
  for (let next = 1; next <= 5; next++) {
    called = next;
    await file.save(voted(next));
    released = next;
  }
  await file.close();

  for (const image of images) {
    const second: MemoryDisk[] = [];
    const during = new FaultyDisk(image.disk, () => {
      for (const unsynced of UNSYNCED_FATES)
        second.push(image.disk.crashImage(random, { unsynced }));
    });
    const reopened = await open(during);
    const found = reopened.recovered.term;
    expect(found).toBeGreaterThanOrEqual(image.released);
    expect(found).toBeLessThanOrEqual(image.called);
    await reopened.close();
    const after = await open(image.disk.crashImage(random, { unsynced: 'lost' }));
    expect(after.recovered.term).toBe(found);
    for (const crashed of second) {
      const again = await open(crashed);
      expect(again.recovered.term).toBeGreaterThanOrEqual(image.released);
      await again.close();
    }
  }
  expect(images.length).toBeGreaterThan(100);
});

test('a bit flip anywhere in one copy never loses a released state', async () => {
  const disk = await saved(voted(4), voted(7, 'b'));
  const bytes = disk.peek(PATH);
  for (let offset = 0; offset < bytes.length; offset += offset % 4096 < 96 ? 1 : 97) {
    const damaged = bytes.slice();
    damaged[offset] = (damaged[offset] ?? 0) ^ (1 << (offset % 8));
    disk.damage(PATH, damaged);
    const file = await open(disk);
    expect(file.recovered).toEqual(voted(7, 'b'));
    await file.close();
    // Opening repaired the copy, so now the other one may be damaged.
    const other = disk.peek(PATH);
    other.fill(0, offset < 4096 ? 4096 : 0, offset < 4096 ? 8192 : 4096);
    disk.damage(PATH, other);
    const mended = await open(disk);
    expect(mended.recovered).toEqual(voted(7, 'b'));
    await mended.close();
  }
});

test('two damaged copies, a short file and a missing file are refused with specific errors', async () => {
  const disk = await saved(voted(4));
  const corrupt = { code: 'HARD_STATE_CORRUPT', message: expect.stringContaining(PATH) };
  const bytes = disk.peek(PATH);
  for (const damaged of [
    bytes.map((byte) => byte ^ 1),
    bytes.subarray(0, 100),
    new Uint8Array(0),
  ]) {
    disk.damage(PATH, damaged);
    await expect(open(disk)).rejects.toMatchObject(corrupt);
  }
  await disk.unlink(PATH);
  await expect(open(disk, 'c/g0/a', true)).rejects.toMatchObject(corrupt);
});

test('the file of another node is refused', async () => {
  const disk = await saved(voted(4));
  await expect(open(disk, 'c/g0/b')).rejects.toMatchObject({
    code: 'LOG_FOREIGN',
    message: expect.stringContaining('another'),
  });
});

test('a failed sync fails the save and every one after it', async () => {
  const disk = new FaultyDisk(new MemoryDisk());
  const file = await open(disk);
  await file.save(voted(1));
  disk.setHook(failNext('sync', 'IO'));
  await expect(file.save(voted(2))).rejects.toMatchObject({ code: 'FSYNC_FAILED' });
  await expect(file.save(voted(3))).rejects.toMatchObject({ code: 'FSYNC_FAILED' });
  await file.close();
});

test.each(['DISK_FULL', 'NO_RESOURCES'] as const)(
  'a sync that fails with %s delays a vote, which is on the disk when it is released',
  async (code) => {
    for (const slot of [0, 1]) {
      const memory = new MemoryDisk();
      const timers = new ManualTimers();
      const file = await open(memory, undefined, undefined, timers);
      await file.save(voted(1));
      memory.failSync(code, slot);
      let released = false;
      const saving = file.save(voted(2)).then(() => (released = true));
      await until(() => timers.pending.length > 0);
      expect(released).toBe(false);
      timers.fire();
      await saving;
      const image = memory.crashImage(new SeededRandom(1), { unsynced: 'lost' });
      // A released state is whole in both copies, so either one may be damaged.
      for (const from of [0, 4096]) {
        const damaged = image.peek(PATH);
        damaged.fill(0, from, from + 4096);
        const copy = image.killImage();
        copy.damage(PATH, damaged);
        expect((await open(copy)).recovered).toEqual(voted(2));
      }
    }
  },
);

test('a term that goes back and a second vote in a term are bugs', async () => {
  const file = await open(new MemoryDisk());
  await file.save(voted(5));
  expect(() => file.save(voted(4))).toThrow('went back');
  expect(() => file.save(voted(5, 'b'))).toThrow('changed');
  expect(() => file.save({ term: term(5), vote: undefined })).toThrow('changed');
  await file.close();
});
