/** Limits that several chaos runs have in common. */
import type { Bounds } from './fault.ts';

/** Clients must not notice the fault. */
export const UNNOTICED: Bounds = { gapMsMax: 300, stallMsMax: 300 };
/** From the signal to the first acknowledged write, including the start of every process. */
export const RESTART_MS_MAX = 5_000;
export const FAILOVER_MS_MAX = 3_000;
