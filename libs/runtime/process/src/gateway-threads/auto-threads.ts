/** The resources that decide how many gateway threads a machine can use. */
export interface Machine {
  /** The usable cores, capped by the container's CPU quota. */
  readonly cores: number;
  /** The memory limit. */
  readonly limitBytes: number;
}

/**
 * The memory required per thread. The thread itself needs far less. The rest keeps the caches and
 * the largest requests at a useful size.
 */
const LIMIT_BYTES_PER_THREAD = 512 * 1024 ** 2;
/** More gateway threads would only wait for the storage thread. */
const AUTO_THREADS_MAX = 8;

/**
 * Returns the thread count for `gateway_threads: auto`. One core is reserved for the storage and
 * consensus services.
 */
export function autoThreads({ cores, limitBytes }: Machine): number {
  const affordable = Math.min(cores - 1, Math.floor(limitBytes / LIMIT_BYTES_PER_THREAD));
  return Math.max(1, Math.min(affordable, AUTO_THREADS_MAX));
}
