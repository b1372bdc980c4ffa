/**
 * Tunes V8's garbage collector, to correct two defaults (ADR 28).
 *
 * Under load, V8 starts full collections that have little to free. It begins marking as soon as the
 * old generation has less free room than the size of the young generation, which is large under
 * load. A gateway with 37 MiB of live objects then marks after every second scavenge (minor GC).
 * `tuneHeaps` sets percentage triggers instead, and caps the young generation.
 *
 * V8 also keeps too much garbage: about 130 MiB off the heap (requests, frames and blocks), and on
 * the heap several times the size of the live objects. `limitGarbage` forces a collection whenever
 * the garbage exceeds a budget. So full collections follow the amount of garbage.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import {
  getHeapSpaceStatistics,
  getHeapStatistics,
  type HeapSpaceInfo,
  setFlagsFromString,
} from 'node:v8';
import { collectConcurrently, collectNow, systemClock, systemTimers } from '@kvstore/lifecycle';
import { residentBytes } from '@kvstore/system';
import { createScavengeHandler } from './forced-gc.ts';
import { GcMonitor } from './gc-monitor.ts';
import type { MemoryBudget } from './memory-budget.ts';

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };
type GarbageBudget = Pick<MemoryBudget, 'garbageBytes' | 'pauseAboveBytes'>;

/**
 * V8's two thresholds for starting to mark, as percentages of the headroom. The headroom is V8's
 * allocation limit minus the heap size after the last collection.
 */
const SOFT_TRIGGER = 80;
const HARD_TRIGGER = 95;
/**
 * The size of the dummy buffer in `heldBytes`. A smaller one would be allocated on the heap, and
 * would not update V8's count of external memory.
 */
const DUMMY_BUFFER_BYTES = 128;
const MIB = 1024 ** 2;
/** Limit of the young generation, which otherwise grows to 128 MiB under load, mostly empty. */
const YOUNG_HEAP_BYTES = 32 * MIB;

/**
 * Sets V8's GC flags, and calls `limitGarbage`. Call this once, in the main thread, because the
 * flags apply to all threads. Changing flags invalidates cached compiled code, so the best time is
 * after all code has been loaded.
 *
 * `garbageBytes` is how much garbage may accumulate. One half is for newly allocated ("young")
 * buffers. V8 frees those by its own limit, which cannot be set, so they may exceed their half. The
 * other half is for older garbage, which `limitGarbage` bounds.
 */
export function tuneHeaps(budget: GarbageBudget): void {
  setFlagsFromString(`--incremental-marking-soft-trigger=${SOFT_TRIGGER}`);
  setFlagsFromString(`--incremental-marking-hard-trigger=${HARD_TRIGGER}`);
  let growthFactor = 2;
  afterEachGc(() => {
    // A factor of 1 stops the young generation from growing. The factor is chosen after each GC,
    // because V8 shrinks that generation when idle, and it then has to grow again.
    const nextGrowthFactor = heapSpaceStatistics('new_space').space_size < YOUNG_HEAP_BYTES ? 2 : 1;
    if (nextGrowthFactor !== growthFactor)
      setFlagsFromString(`--semi-space-growth-factor=${nextGrowthFactor}`);
    growthFactor = nextGrowthFactor;
  });
  limitGarbage(budget);
}

/**
 * Keeps the old garbage of this thread at about half of `garbageBytes`. After every GC, this
 * function checks how much has accumulated since the last full GC, and starts a full GC if needed.
 * An idle thread is not woken.
 *
 * While the process's RSS is at most `pauseAboveBytes`, these collections are concurrent.
 * `GcMonitor` also limits the time spent on them, so a burst of load can exceed the garbage limit
 * for a while. Once the RSS is above `pauseAboveBytes`, a collection pauses the thread.
 */
export function limitGarbage({ garbageBytes, pauseAboveBytes }: GarbageBudget): void {
  const isNearMemoryLimit = (): boolean =>
    pauseAboveBytes !== undefined && (residentBytes() ?? Infinity) > pauseAboveBytes;
  const monitor = new GcMonitor(garbageBytes / 2, isNearMemoryLimit);
  let isMarking = false;
  const collectUnlessMarking = () => (isMarking ? undefined : collectConcurrently());
  const collect = () => (isNearMemoryLimit() ? collectNow() : collectUnlessMarking());
  const collector = { clock: systemClock, timers: systemTimers, heldBytes, collect };
  const check = createScavengeHandler(monitor, collector, isNearMemoryLimit);
  afterEachGc((kind) => {
    if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true;
    else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) isMarking = false;
    check();
  });
}

function afterEachGc(callback: (kind: number) => void): void {
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) callback((entry as GcEntry).detail.kind);
  });
  observer.observe({ entryTypes: ['gc'] });
}

/**
 * Returns the bytes held in off-heap buffers and in the old generation. Excludes shared memory,
 * because a growing memtable is not garbage.
 */
function heldBytes(): number {
  // Allocate a dummy buffer, because V8 subtracts freed buffers from `external_memory` only at the
  // next allocation.
  Buffer.allocUnsafeSlow(DUMMY_BUFFER_BYTES);
  return getHeapStatistics().external_memory + heapSpaceStatistics('old_space').space_used_size;
}

function heapSpaceStatistics(name: string): HeapSpaceInfo {
  return getHeapSpaceStatistics().find(({ space_name }) => space_name === name) as HeapSpaceInfo;
}
