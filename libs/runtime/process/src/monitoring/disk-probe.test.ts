import { setImmediate as turn } from 'node:timers/promises';
import type { DirectoryFault } from '@kvstore/contract';
import { DiskProbe, STALL_TICKS } from './disk-probe.ts';

function probed() {
  const disk = {
    place: undefined as DirectoryFault | undefined,
    writes: [] as PromiseWithResolvers<void>[],
    isStopping: false,
  };
  const probe = new DiskProbe({
    checkDirectory: async () => disk.place,
    write() {
      const write = Promise.withResolvers<void>();
      disk.writes.push(write);
      return write.promise;
    },
    isStopping: () => disk.isStopping,
  });
  const faultAfter = async (ticks: number) => {
    for (let i = 0; i < ticks; i++) await turn(probe.tick());
    return probe.fault;
  };
  return { disk, probe, faultAfter };
}

test('a write that hangs is a stall until it ends, and no second one begins', async () => {
  const { disk, faultAfter } = probed();
  expect(await faultAfter(STALL_TICKS)).toBeUndefined();
  expect(await faultAfter(1)).toBe('disk-stalled');
  expect(disk.writes).toHaveLength(1);
  disk.writes[0]?.resolve();
  expect(await faultAfter(1)).toBeUndefined();
});

test.each([
  ['EIO', 'disk-failing'],
  ['EROFS', 'disk-failing'],
  ['ENOSPC', undefined],
  ['EMFILE', undefined],
])('a write that ends with %s gives the fault %s', async (code, fault) => {
  const { disk, faultAfter } = probed();
  await faultAfter(1);
  disk.writes[0]?.reject(Object.assign(new Error(code), { code }));
  expect(await faultAfter(1)).toBe(fault);
});

test('file operations wait until the directory is back, or the process stops', async () => {
  const { disk, probe, faultAfter } = probed();
  const outcomes: string[] = [];
  const operate = () =>
    void probe.untilInPlace().then(
      () => outcomes.push('done'),
      () => outcomes.push('failed'),
    );
  disk.place = 'directory-replaced';
  expect(await faultAfter(1)).toBe('directory-replaced');
  operate();
  await faultAfter(4);
  expect([outcomes, disk.writes]).toEqual([[], []]);
  disk.place = undefined;
  await faultAfter(3);
  disk.place = 'directory-missing';
  operate();
  disk.isStopping = true;
  await faultAfter(1);
  expect(outcomes).toEqual(['done', 'failed']);
});
