/**
 * When memory is short, the process re-executes itself once, with the same pid and arguments, to
 * make two changes that are only possible at startup.
 *
 * First, it lowers the allocator's mmap threshold, so that each large buffer is a separate mapping,
 * returned when it is freed. That costs page faults, so the start commands choose `REUSING_ALLOCATOR`.
 * By default, once a large buffer has been freed, glibc serves buffers
 * of up to 32 MiB from one heap, which fragments: 30 MiB of live buffers were seen to hold 110 MiB.
 *
 * Second, it turns off large pages. Code in large pages cannot be reclaimed, whereas file-backed
 * code is part of the page cache.
 */
import { readProc } from '@kvstore/system';

export interface CommandLine {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

const MMAP_THRESHOLD = 'MALLOC_MMAP_THRESHOLD_';
/**
 * Socket buffers (64 KiB) are above the threshold and get their own mappings, because a burst of
 * uploads would otherwise fragment the heap. Node's pooled buffers (32 KiB) are below it and stay
 * on the heap, because small requests allocate them all the time.
 */
const LEAN_ALLOCATOR = {
  [MMAP_THRESHOLD]: String(40 * 1024),
  MALLOC_TRIM_THRESHOLD_: String(128 * 1024),
  MALLOC_ARENA_MAX: '2',
};

/**
 * The buffers of log entries and frames are reused, instead of being mapped anew. Those of a MiB or
 * more, such as the chunks of memtables, still go back to the system. `package.json`, `Dockerfile`,
 * `scripts/kvstore.bin` and the supervisor repeat these values.
 */
export const REUSING_ALLOCATOR: Readonly<Record<string, string>> = {
  [MMAP_THRESHOLD]: String(1024 * 1024),
  MALLOC_TRIM_THRESHOLD_: String(16 * 1024 * 1024),
  MALLOC_ARENA_MAX: '2',
};

/**
 * Returns the command to re-execute, or undefined if nothing needs to change. Allocator settings
 * in the environment override `LEAN_ALLOCATOR`, unless they are those of the start commands.
 */
export function lowMemoryCommand({ args, env }: CommandLine): CommandLine | undefined {
  const lean = args.filter((word) => !word.startsWith('--use-largepages'));
  const chosen = Object.fromEntries(
    Object.entries(env).filter(([name, value]) => value !== REUSING_ALLOCATOR[name]),
  );
  if (chosen[MMAP_THRESHOLD] !== undefined && lean.length === args.length) return undefined;
  return { args: lean, env: { ...LEAN_ALLOCATOR, ...chosen } };
}

/** Does not return if it re-executes. Linux only. */
export function reExecForLowMemory(): void {
  // Not `process.argv`, which the CLI may have rewritten.
  const words = readProc('self/cmdline')?.toString().split('\0').slice(0, -1);
  if (words === undefined || process.execve === undefined) return;
  const lean = lowMemoryCommand({ args: words, env: process.env });
  if (lean !== undefined) process.execve(process.execPath, lean.args, { ...lean.env });
}
