/** Injectors that change what a node has stored. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Repair, type Target, withFault } from '../fault.ts';
import { nodeOf } from '../victims.ts';
import { shutDown } from './processes.ts';

/** The data directory of the victim's node, or a path below it. */
export function dataOf(target: Target, path = ''): string {
  return join(target.cluster.dataDir, nodeOf(target), path);
}

/** Stops the victims, makes the change, and starts them again. */
export function whileStopped(target: Target, change: () => unknown): Promise<void> {
  return withFault(shutDown, target, async () => change());
}

export function wipe(target: Target, path = ''): void {
  rmSync(dataOf(target, path), { recursive: true });
}

/** Flips one bit in the byte at `from`, and in every `step`-th byte after it. */
export function flipBits(path: string, from: number, step = Number.POSITIVE_INFINITY): void {
  const bytes = readFileSync(path);
  for (let i = from; i < bytes.length; i += step) bytes[i] = (bytes[i] as number) ^ 8;
  writeFileSync(path, bytes);
}

/** Damages the manifest of the victim's storage, except for its header. */
export function damageStorage(target: Target): Promise<void> {
  return whileStopped(target, () => flipBits(dataOf(target, 'storage/g0/manifest.db'), 100, 97));
}

/** Overwrites a file, and restarts the victims with it. The repair restores the file. */
export async function restartWithFile(target: Target, path: string, text: string): Promise<Repair> {
  const original = readFileSync(path);
  await whileStopped(target, () => writeFileSync(path, text));
  return async () => writeFileSync(path, original);
}

/** Copies the data of the victims, which must not be running. Returns a step that restarts them on that copy. */
export function copyData(target: Target): () => Promise<void> {
  const copy = join(target.site.folder, 'copy-of-data');
  cpSync(dataOf(target), copy, { recursive: true });
  return () =>
    whileStopped(target, () => {
      wipe(target);
      renameSync(copy, dataOf(target));
    });
}
