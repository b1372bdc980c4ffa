/**
 * Keeps a scratch store (the temporary store of a restore) within the memory limit of its
 * process, which it may share with a serving node. `scratchSizes` sizes its buffers and caches,
 * and `replayMemoryGuard` stops at a log entry that is too heavy.
 */
import type { LsmConfig } from '@kvstore/lsm';
import type { EntryMonitor } from '@kvstore/replica';
import { type StateMachine, WORK_LIMIT_MAX, workLimitFor } from '@kvstore/state-machine';
import { sizeText } from '@kvstore/std';
import { containerMemoryBytes } from '@kvstore/system';
import { BackupError } from '../backup-error.ts';

const MIB = 1024 ** 2;
/**
 * Upper bound on the memtable size and on the sizes derived from it, except that a value file may
 * be twice as large. The bound is smaller than in the storage service, because each entry and key
 * is read only once, in order.
 */
const SIZE_MAX = 32 * MIB;
const SIZE_MIN = 2 * MIB;
/** A memtable gets 1/128 of the memory: 8 MiB in a container of 1 GiB. */
const MEMORY_PER_MEMTABLE_BYTE = 128;
/**
 * A process's work limit is the bytes that it can afford for applying one command. The limit leaves
 * room for caches and requests, so memory runs out only at about this multiple of it.
 */
const FATAL_LIMIT_FACTOR = 3;

/** The lower of the option `memory_limit` and the container's limit. Infinity without either. */
export function scratchMemory(memoryLimit = Infinity): number {
  return Math.min(memoryLimit, containerMemoryBytes() ?? Infinity);
}

export function scratchSizes(memoryBytes: number): Partial<LsmConfig> {
  const size = Math.min(
    SIZE_MAX,
    Math.max(SIZE_MIN, Math.floor(memoryBytes / MEMORY_PER_MEMTABLE_BYTE)),
  );
  return {
    memtableBytes: size,
    numMemtables: 2,
    blockCacheBytes: Math.floor(size / 2),
    indexCacheBytes: Math.min(SIZE_MAX, 2 * size),
    segmentBytes: Math.min(SIZE_MAX, 2 * size),
    valueFileBytes: 2 * size,
  };
}

/**
 * Aborts the replay of the archived log before an entry runs this process out of memory. A cluster
 * with more memory may have written such an entry. A restore resumes at each start, so without this
 * guard the node would crash in a loop.
 */
export function replayMemoryGuard(
  machine: Pick<StateMachine, 'workLimit'>,
  memoryBytes: number,
): EntryMonitor {
  const ownLimit = workLimitFor(memoryBytes);
  let currentEntryIndex = 0;
  return {
    // No cluster has a limit above `WORK_LIMIT_MAX`, so the guard is off in a process that can
    // afford that much.
    threshold: ownLimit < WORK_LIMIT_MAX ? FATAL_LIMIT_FACTOR * ownLimit : Infinity,
    beforeApply(next) {
      currentEntryIndex = next;
      // True would request an estimate of the entry's work before it is applied.
      return false;
    },
    // Called when an entry's work exceeds `threshold`.
    onHeavyWork() {
      // The threshold is only an estimate. The cluster that wrote the entry has applied it, so this
      // process can too, if its limit is at least as high as that cluster's.
      const writerLimit = machine.workLimit?.bytes ?? Infinity;
      if (writerLimit <= ownLimit) return;
      throw new BackupError(
        'SCRATCH_FAILED',
        `entry ${currentEntryIndex} of the archived log needs more than the ${sizeText(memoryBytes)} of memory that this process has`,
        'Restore with as much memory as the members had when they wrote it (also in `memory_limit`, if that is set), or from a backup that was made after it.',
      );
    },
    onApplyFailed: () => undefined,
    onDurable: () => undefined,
  };
}
