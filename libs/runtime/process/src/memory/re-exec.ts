/**
 * When memory is short, the process re-executes itself once, with the same pid and arguments, to
 * make three changes that are only possible at startup.
 *
 * First, it lowers the allocator's mmap threshold, so that each large buffer is a separate mapping,
 * returned when it is freed. That costs page faults, so the start commands choose `REUSING_ALLOCATOR`.
 * By default, once a large buffer has been freed, glibc serves buffers
 * of up to 32 MiB from one heap, which fragments: 30 MiB of live buffers were seen to hold 110 MiB.
 *
 * Second, it turns off large pages. Code in large pages cannot be reclaimed, whereas file-backed
 * code is part of the page cache.
 *
 * Third, it fits V8's young generations to the memory limit. V8 knows only a container's limit, and
 * otherwise lets that of the main thread alone take a quarter of 256 MiB.
 */
import { isDeepStrictEqual } from 'node:util';
import { readProc } from '@kvstore/system';

export interface CommandLine {
  /** The first is the name of the program. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

const MIB = 1024 ** 2;
const SEMI_SPACE_FLAG = '--max-semi-space-size';
/** A young generation has two semi-spaces. V8 itself gives each this share of a container. */
const SEMI_SPACE_SHARE = 1 / 128;
/** The flag applies to all threads, so a larger size would raise the limit of a `ServiceThread`. */
const SEMI_SPACE_MIB_MAX = 8;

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
export function lowMemoryCommand(
  current: CommandLine,
  limitBytes: number,
): CommandLine | undefined {
  const { args, env } = current;
  const lean = args
    .filter((word) => !word.startsWith('--use-largepages'))
    .toSpliced(1, 0, ...missingHeapFlags(current, limitBytes));
  const chosen = Object.fromEntries(
    Object.entries(env).filter(([name, value]) => value !== REUSING_ALLOCATOR[name]),
  );
  if (chosen[MMAP_THRESHOLD] !== undefined && isDeepStrictEqual(lean, args)) return undefined;
  return { args: lean, env: { ...LEAN_ALLOCATOR, ...chosen } };
}

/** A size that the user has given to Node.js is kept. */
function missingHeapFlags({ args, env }: CommandLine, limitBytes: number): readonly string[] {
  const sizeMib = Math.ceil((limitBytes * SEMI_SPACE_SHARE) / MIB);
  const isGiven = [...args, env['NODE_OPTIONS'] ?? ''].some((text) =>
    text.replaceAll('_', '-').includes(SEMI_SPACE_FLAG),
  );
  return isGiven || sizeMib > SEMI_SPACE_MIB_MAX ? [] : [`${SEMI_SPACE_FLAG}=${sizeMib}`];
}

/** Does not return if it re-executes. Linux only. */
export function reExecForLowMemory(limitBytes: number): void {
  // Not `process.argv`, which the CLI may have rewritten.
  const words = readProc('self/cmdline')?.toString().split('\0').slice(0, -1);
  if (words === undefined || process.execve === undefined) return;
  const lean = lowMemoryCommand({ args: words, env: process.env }, limitBytes);
  if (lean !== undefined) process.execve(process.execPath, lean.args, { ...lean.env });
}
