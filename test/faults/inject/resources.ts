/** Injectors that take disk space, disk speed, CPU time or file descriptors away. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fillDisk, mountTmpfs } from '../../support/host/tmpfs.ts';
import { Program } from '../../support/program.ts';
import type { Injector, Repair, Target } from '../fault.ts';
import { writeSetting } from '../preloaded/settings.ts';
import type { Need } from '../site.ts';

const VALUE_BYTES = 100_000;
/** More than any small disk holds. */
const WRITES_MAX = 5_000;

/** A file system of its own at this path below the site's folder. Provides the whole path. */
export function smallDisk(path: string, megabytes: number): Need<string> {
  return ({ folder, onStop }) => {
    const disk = join(folder, path);
    mkdirSync(disk, { recursive: true });
    const mounted = mountTmpfs(disk, `size=${megabytes}m`);
    onStop(() => mounted.unmount());
    return disk;
  };
}

/** Fills the disk with an unrelated file, leaving `freeShare` of it free. The repair removes the file. */
export async function fill(disk: string, freeShare = 0): Promise<Repair> {
  const ballast = join(disk, 'ballast');
  const { blocks, bfree, bsize } = statfsSync(disk);
  if (freeShare === 0) await fillDisk(ballast);
  else writeFileSync(ballast, Buffer.alloc((bfree - Math.floor(freeShare * blocks)) * bsize));
  return async () => rmSync(ballast);
}

/** Writes large values, which use up the space that the store has allocated in advance. */
export async function writeUntil(
  { cluster }: Target,
  isFull: (wasAccepted: boolean) => boolean,
): Promise<void> {
  const put = { method: 'PUT', body: Buffer.alloc(VALUE_BYTES, 1) };
  for (let writes = 0; writes < WRITES_MAX; writes++) {
    const answer = await fetch(`${cluster.http[0]}/api/v1/keys/large`, put).catch(() => undefined);
    if (isFull(answer?.ok === true)) return;
  }
  throw new Error(`the disk is not full after ${WRITES_MAX} writes`);
}

export const slowableDisks: Need = ({ preload }) => preload('slow-disk');

/** Delays each write of every process. Needs `slowableDisks`. */
export function slowDisks(delayMs: number): Injector {
  return async ({ site }) => {
    writeSetting(site.folder, 'slow-disk', delayMs);
    return async () => writeSetting(site.folder, 'slow-disk', 0);
  };
}

/** Sets only the soft limit, which can be raised again. */
export function setSoftFileLimit(pid: number, limit: number): void {
  execFileSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`]);
}

/** Lowers the hard limit too, to which Node.js raises its soft limit. In most containers this cannot be undone. */
export function limitOpenFiles(pid: number, limit: number): void {
  execFileSync('prlimit', ['--pid', String(pid), `--nofile=${limit}`]);
}

/** For this long, 32 callers put values of 2 KB and 32 get them, as fast as the cluster answers. */
export function saturate(minutes: number): Injector {
  return async ({ site, cluster }) => {
    const value = join(site.folder, 'value');
    writeFileSync(value, randomBytes(1_000).toString('hex'));
    const urls = Array.from({ length: 1_000 }, (_, n) => `${cluster.http[0]}/api/v1/keys/${n}`);
    const load = (...flags: readonly string[]) =>
      new Program(['h2load', '--h1', '-c32', `-D${minutes}m`, ...flags, ...urls]).result();
    await Promise.all([load('-d', value, '-H', ':method: PUT'), load()]);
  };
}
