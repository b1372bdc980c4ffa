/**
 * The only module that reads `/proc` or cgroups, or asks whether this is Linux. On other systems
 * each read returns undefined, so the compiler makes every caller handle that case.
 *
 * Tests set `KV_PLATFORM=darwin` to run that handling on Linux. They cannot override
 * `process.platform`, because native addons choose their binaries by it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { cgroupCores, cgroupMemoryBytes, type SystemFiles } from './cgroup.ts';

const systemFiles: SystemFiles = {
  read: (path) => onLinux(() => readFileSync(path, 'utf8')),
  readProc: (path) => readProc(path)?.toString(),
};

export function isLinux(): boolean {
  return process.platform === 'linux' && process.env['KV_PLATFORM'] !== 'darwin';
}

/**
 * Reads a file such as `self/io`. Also undefined for a process that has exited or belongs to
 * another user.
 */
export function readProc(path: string): Buffer | undefined {
  return onLinux(() => readFileSync(`/proc/${path}`));
}

export function listProc(path = ''): readonly string[] | undefined {
  return onLinux(() => readdirSync(`/proc/${path}`));
}

/** A path that opens the file of `descriptor` again, with other flags. */
export function descriptorPath(descriptor: number): string | undefined {
  return onLinux(() => `/proc/self/fd/${descriptor}`);
}

/**
 * The lowest memory limit of this process's cgroup and its ancestors. Without a limit: more than the
 * machine has.
 */
export function containerMemoryBytes(): number | undefined {
  return onLinux(() =>
    Math.min(process.constrainedMemory() || Infinity, cgroupMemoryBytes(systemFiles)),
  );
}

/** The RSS. Undefined while no file descriptor is free, because Linux reports it in `/proc`. */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch {
    return undefined;
  }
}

/** The whole cores that this process can use within its CPU quota, and at least one. */
export function availableCores(): number {
  return Math.max(1, Math.min(availableParallelism(), Math.floor(cgroupCores(systemFiles))));
}

function onLinux<T>(call: () => T): T | undefined {
  try {
    return isLinux() ? call() : undefined;
  } catch {
    return undefined;
  }
}
