/** The port through which a feature observes the keys that callers use. */
import type { WriteRequest } from '@kvstore/state-machine';

/** The monitor is called once for each permitted request, and must copy the bytes that it keeps. */
export interface KeyMonitor {
  read(namespace: string, key: Uint8Array): void;
  recordWrite(request: WriteRequest): void;
  reportOfAllThreads(): Promise<SampledKeys>;
}

export interface KeyAccesses {
  readonly namespace: string;
  readonly key: string;
  reads: number;
  writes: number;
}

export interface SampledKeys {
  /** The length of the sampling period. */
  readonly seconds: number;
  /** The sampled keys, hottest first. */
  readonly keys: readonly KeyAccesses[];
}

export const NO_KEY_MONITOR: KeyMonitor = {
  read() {},
  recordWrite() {},
  reportOfAllThreads: async () => ({ seconds: 1, keys: [] }),
};
