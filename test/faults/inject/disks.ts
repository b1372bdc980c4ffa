/** Injectors that freeze a file system, or take a data directory away from running processes. */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LoopDisk } from '../../support/host/loop-disk.ts';
import type { Injector, Repair, Target } from '../fault.ts';
import type { Need } from '../site.ts';
import { dataOf } from './files.ts';

/** A file system of its own at this path below the data directory. */
export function freezableDisk(path: string): Need<LoopDisk> {
  return ({ folder, dataDir, beforeStop, onStop }) => {
    const image = join(folder, `${path.replaceAll('/', '-')}.img`);
    const disk = new LoopDisk(image, join(dataDir, path));
    beforeStop(() => disk.thaw());
    onStop(() => disk.unmount());
    return disk;
  };
}

export function freezeDisk(need: Need<LoopDisk>): Injector {
  return async ({ site }) => {
    const disk = site.provided(need);
    await disk.freeze();
    return () => disk.thaw();
  };
}

export async function moveDataAway(target: Target): Promise<Repair> {
  const [data, aside] = [dataOf(target), join(target.site.folder, 'moved')];
  renameSync(data, aside);
  return async () => renameSync(aside, data);
}

/** The copy has the same identity and contents, but the processes still write to the original. */
export async function swapDataForCopy(target: Target): Promise<Repair> {
  const moveBack = await moveDataAway(target);
  cpSync(join(target.site.folder, 'moved'), dataOf(target), { recursive: true });
  return () => {
    rmSync(dataOf(target), { recursive: true });
    return moveBack();
  };
}
